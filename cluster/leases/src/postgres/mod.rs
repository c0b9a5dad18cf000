//! Leases from PostgreSQL 12 or later, and a check for those who write into the same database.
//!
//! Each lease is a row. The server's clock says when it ends, so the clocks of its clients don't matter. The token is the last one plus 1, and at least the
//! wall clock in milliseconds; so it also rises when the row is gone.
//!
//! | | |
//! |---|---|
//! | least ttl | none; the server needs some milliseconds for each request |
//! | the server's clock is set | forward by more than a ttl: leases end early. Backward: they last longer |
//! | after a failover | an asynchronous standby may lack the last leases: set `synchronous_standby_names`, or rely on tokens |
//! | after a backup was restored | tokens rise all the same, unless the clock went back |
//! | pooler | any; each request is one statement |
//!
//! # A resource that checks the token
//!
//! A writer calls `treewarden_leases.require_token` first in its own transaction. If the lease is over, that fails with the code `TW001`, and nothing is written.
//! If it isn't, nobody else gets the lease before the transaction ends.
//!
//! ```sql
//! BEGIN;
//! SELECT treewarden_leases.require_token('billing', 1789000000000);
//! INSERT INTO invoices VALUES (...);
//! COMMIT;
//! ```
//!
//! Keep such transactions short: as long as one is open, a lease that ran out can't go to somebody else. `idle_in_transaction_session_timeout` ends those whose
//! client stands still.
//!
//! # Rights
//!
//! The tables are created with the first lease, if the role may do that. Otherwise somebody else runs [`setup`], and `GRANT USAGE ON SCHEMA`, and `SELECT`,
//! `INSERT` and `UPDATE` on its table. Who only checks tokens needs the usage alone.

mod link;
mod statements;

use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::lease::Token;
use treewarden_postgres::{Address, AddressError};

use crate::provider::{Ask, Failure, Provider, RELEASE_EACH, Server, impl_lease};
use crate::settings::SettingError;
use link::Link;
use statements::{Schema, Statements};

/// After this time the next of several servers is tried, if the address doesn't say another one.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Grants leases that are kept in PostgreSQL.
///
/// ```
/// use treewarden_leases::postgres::Postgres;
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let leases = Postgres::new("postgres://app:s3cret@db/shop")?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Postgres {
    provider: Provider<Rows>,
}

impl_lease!(Postgres);

impl Postgres {
    /// Leases in the schema `treewarden_leases` of the database at this address. Nothing is asked before the first lease.
    ///
    /// The address is written as for PostgreSQL's own programs: `postgres://user:password@host:port/database?option=value`.
    ///
    /// # Errors
    ///
    /// An address or a file that can't be used.
    pub fn new(url: &str) -> Result<Self, SettingError> {
        let invalid = |error: AddressError| SettingError::new(error.to_string());
        let address = Address::parse(url).map_err(invalid)?;
        address.check_files().map_err(invalid)?;
        let rows = Rows {
            link: Link::new(address.default_connect_timeout(CONNECT_TIMEOUT)),
            statements: Statements::new(&Schema::default()),
        };
        Ok(Self {
            provider: Provider::new(rows),
        })
    }

    /// The schema with the leases, `treewarden_leases` if it isn't said. All who share leases need the same.
    ///
    /// # Errors
    ///
    /// No schema can be called so.
    pub fn schema(mut self, name: &str) -> Result<Self, SettingError> {
        let schema = Schema::new(name).map_err(SettingError::new)?;
        self.provider.server.statements = Statements::new(&schema);
        Ok(self)
    }
}

/// The statements that create the tables of leases in a schema, for somebody who may. They can be run again.
///
/// # Errors
///
/// No schema can be called so.
pub fn setup(schema: &str) -> Result<String, SettingError> {
    let schema = Schema::new(schema).map_err(SettingError::new)?;
    Ok(Statements::new(&schema).setup)
}

#[derive(Debug)]
struct Rows {
    link: Link,
    statements: Statements,
}

impl Server for Rows {
    async fn acquire(&self, ask: &Ask<'_>) -> Result<Token, Failure> {
        let statements = &self.statements;
        let client = self.link.client().await?;
        let before = ask.set_uncertain(true);
        let done = async {
            let kept = statements.keep(&client, ask).await?;
            if kept.is_some() {
                return Ok(kept);
            }
            let taken = statements.take(&client, ask).await?;
            match taken {
                Some(_) => Ok(taken),
                // Another process that goes by the same name may have been faster.
                None => statements.keep(&client, ask).await,
            }
        };
        match timeout(ask.time_each(), done).await {
            Ok(Ok(Some(token))) => Ok(token),
            Ok(Ok(None)) => Err(Failure::Held),
            Err(_) => Err(self.link.timed_out(&client).await),
            Ok(Err(error)) => {
                if link::is_refused(&error) {
                    ask.set_uncertain(before);
                }
                Err(self.link.failed(&client, &error, statements).await)
            }
        }
    }

    async fn release(&self, name: &str, owner: &str, token: Token) -> Result<(), Failure> {
        let client = self.link.client().await?;
        let released = self.statements.release(&client, name, owner, token);
        match timeout(RELEASE_EACH, released).await {
            Ok(Ok(())) => Ok(()),
            Err(_) => Err(self.link.timed_out(&client).await),
            Ok(Err(error)) => Err(self.link.failed(&client, &error, &self.statements).await),
        }
    }
}

/// A duration as the server adds it to a time.
fn micros(ttl: Duration) -> i64 {
    // No ttl is longer than a day.
    i64::try_from(ttl.as_nanos().div_ceil(1000)).unwrap_or(i64::MAX)
}
