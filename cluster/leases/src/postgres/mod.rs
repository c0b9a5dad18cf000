//! Leases from PostgreSQL 12 or later, and a fencing check for writers to the same database.
//!
//! Each lease is a row. The server's clock decides when it expires, so the clients' clocks do not
//! matter. A new fencing token is the previous one plus 1, and at least the wall-clock time in
//! milliseconds. Tokens therefore increase even if the row is deleted or a backup is restored,
//! unless the clock was set back.
//!
//! # Limits
//!
//! - There is no minimum TTL, but each request takes a few milliseconds.
//! - Setting the server's clock forward ends leases early. Setting it back extends them by at most
//!   one TTL. For that, a table from release 0.1.4 needs one more column, which the provider adds if
//!   its role owns the table. Otherwise an administrator runs [`setup`] again.
//! - A snapshot that stays open for hours makes each request slower, until it ends.
//! - After a failover, an asynchronous standby may lack the latest grants. Set
//!   `synchronous_standby_names`, or rely on fencing tokens.
//! - Any connection pooler works, because each statement is a separate transaction.
//!
//! # Checking the fencing token
//!
//! A writer calls `treewarden_leases.require_token` at the start of its transaction. If the lease
//! has expired, the call fails with the code `TW001`, and nothing is written. Otherwise no other
//! owner can acquire the lease until the transaction ends.
//!
//! ```sql
//! BEGIN;
//! SELECT treewarden_leases.require_token('billing', 1789000000000);
//! INSERT INTO invoices VALUES (...);
//! COMMIT;
//! ```
//!
//! Keep such transactions short, because an open one blocks the takeover of an expired lease. Set
//! `idle_in_transaction_session_timeout` to end the transactions of hung clients.
//!
//! # Privileges
//!
//! The first request creates the schema and the table if the role may do so. Otherwise an
//! administrator runs the SQL from [`setup`], and grants `USAGE` on the schema and `SELECT`,
//! `INSERT` and `UPDATE` on its table. A role that only checks tokens needs only `USAGE`.

mod link;
mod statements;

use std::time::Duration;

use tokio::time::timeout;
use treewarden_base::lease::Token;
use treewarden_postgres::pool::{Abandoned, Connection};
use treewarden_postgres::{Address, AddressError};

use crate::provider::{Ask, Failure, Provider, RELEASE_EACH, Server, impl_lease};
use crate::settings::SettingError;
use link::Link;
use statements::{Schema, Statements};

/// The default time after which the next of several servers is tried.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A lease provider that stores its leases in PostgreSQL.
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
    /// Creates a provider. It connects when the first lease is requested.
    ///
    /// `url` is a libpq connection URL: `postgres://user:password@host:port/database?option=value`.
    /// Omitted options come from `PGPASSWORD`, `PGSSLROOTCERT` and libpq's other variables and
    /// files. Unlike `psql`, the provider verifies the server's certificate and host name with
    /// `sslmode=prefer`, `require` and `verify-ca`, unless the URL contains `uselibpqcompat=true`.
    /// See [Storing state in PostgreSQL](https://github.com/treewarden/treewarden/blob/main/docs/guides/postgresql.md) for all options.
    ///
    /// # Errors
    ///
    /// Returns an error if the URL is invalid or a certificate file is unusable.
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

    /// Sets the schema of the lease table. The default is `treewarden_leases`.
    ///
    /// All processes that share leases need the same schema.
    ///
    /// # Errors
    ///
    /// Returns an error unless `name` has 1 to 63 bytes and contains neither NUL nor `$$`.
    pub fn schema(mut self, name: &str) -> Result<Self, SettingError> {
        let schema = Schema::new(name).map_err(SettingError::new)?;
        self.provider.server.statements = Statements::new(&schema);
        Ok(self)
    }
}

/// Returns the SQL that creates the lease table and `require_token` in a schema. It is idempotent.
///
/// # Errors
///
/// Returns an error if the name is invalid; see [`Postgres::schema`].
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
                // Another process with the same owner name may have acquired it first.
                None => statements.keep(&client, ask).await,
            }
        };
        match within(ask.time_each(), &client, done).await {
            Ok(Ok(Some(token))) => Ok(token),
            Ok(Ok(None)) => Err(Failure::Held),
            Err(_) => Err(self.link.timed_out(&client)),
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
        match within(RELEASE_EACH, &client, released).await {
            Ok(Ok(())) => Ok(()),
            Err(_) => Err(self.link.timed_out(&client)),
            Ok(Err(error)) => Err(self.link.failed(&client, &error, &self.statements).await),
        }
    }
}

/// Runs statements with a timeout.
async fn within<T>(
    limit: Duration,
    client: &Connection,
    statements: impl Future<Output = T> + Send,
) -> Result<T, Abandoned> {
    let watched = timeout(limit, client.watch(statements)).await;
    watched.unwrap_or(Err(Abandoned))
}

/// Converts a TTL to microseconds, rounding up.
fn micros(ttl: Duration) -> i64 {
    // A TTL is at most a day, so this cannot overflow.
    i64::try_from(ttl.as_nanos().div_ceil(1000)).unwrap_or(i64::MAX)
}
