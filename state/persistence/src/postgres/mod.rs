//! [`Postgres`], a storage in a PostgreSQL database.
//!
//! Invariants:
//!
//! - Each change is atomic, and is durable when it returns. No lock is held between calls, and
//!   `sync` has nothing to flush.
//! - An append takes one round trip, which it shares with other stores. It checks that this writer
//!   is not fenced, and that the file ends at the offset of the append.
//! - Changes are idempotent, so one whose connection breaks is sent again.
//! - Only a direct connection has a session, so a pooler may use another connection for each
//!   transaction.
//!
//! A request passes through `writing` or `reading`, `operations`, the retries in `link`, `format2`
//! and `batch` to a connection of `pool`, and is executed by a function of `schema.sql`.

mod admin;
mod batch;
mod cache;
mod failure;
mod format1;
mod format2;
mod home;
mod link;
mod operations;
mod path;
mod pool;
mod reading;
mod registry;
mod right;
mod rows;
mod schema;
mod server;
mod service;
mod writing;

use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_postgres::Address;

use self::failure::Failure;
use self::link::Link;
use self::pool::Limits;
use self::schema::Schema;
use self::server::Server;
use self::service::Member;
pub use self::service::PostgresService;
use self::writing::Writer;
use crate::pool::block_on;
use crate::storage::{StorageError, supported_file_length};

/// The default length at which the store starts a new file.
const LENGTH: u64 = 32 << 20;
/// The default outlasts an automatic failover.
const RETRY_TIMEOUT: Duration = Duration::from_secs(120);
const LIMITS: Limits = Limits {
    connections: 10,
    idle_timeout: Duration::from_secs(60),
};
/// The maximum length of a store's name, in bytes.
const NAME_MAX: usize = 255;

/// A storage that keeps its files in a schema of PostgreSQL 12 or later.
///
/// ```no_run
/// use treewarden_persistence::{Store, storage::Postgres};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let url = "postgres://app:password@db.example/shop";
/// let orders = Store::open(Postgres::at(url).store("orders")).await?;
/// let carts = Store::open(Postgres::at(url).store("carts")).await?;
/// # Ok(())
/// # }
/// ```
///
/// All storages of a process that have the same URL and pool options share one thread and at most
/// [10 connections](Self::max_connections). Their concurrent appends share transactions.
///
/// The first start creates the tables, unless an administrator has applied
/// [`schema_sql`](Self::schema_sql). The process that opened a store last is its only writer. The
/// previous writer is fenced, even if it is still running.
///
/// While the server is unavailable, appends wait and then resume automatically. See
/// [Storing state in PostgreSQL](https://github.com/treewarden/treewarden/blob/main/docs/guides/postgresql.md) for privileges, connection options, limits and failover.
///
#[doc = include_str!("../../docs/postgres.md")]
#[cfg(feature = "postgres")]
pub struct Postgres {
    url: String,
    schema: String,
    store: String,
    length: u64,
    retry_timeout: Duration,
    limits: Limits,
    service: Option<PostgresService>,
    rows: Option<crate::rows::RowOptions>,
    /// Created on first use, or the reason why the options are invalid.
    link: OnceLock<Result<Arc<Link>, Failure>>,
    writer: Writer,
}

impl Postgres {
    /// Creates a storage for the default store of the schema `treewarden`. It connects when it is
    /// first used.
    ///
    /// `url` is a libpq connection URL: `postgres://user:password@host:port/database?option=value`.
    /// Omitted options come from `PGPASSWORD`, `PGSSLROOTCERT` and libpq's other variables and
    /// files. Unlike `psql`, the storage verifies the server's certificate and host name with
    /// `sslmode=prefer`, `require` and `verify-ca`, unless the URL contains `uselibpqcompat=true`.
    pub fn at(url: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            schema: "treewarden".into(),
            store: String::new(),
            length: LENGTH,
            retry_timeout: RETRY_TIMEOUT,
            limits: LIMITS,
            service: None,
            rows: None,
            link: OnceLock::new(),
            writer: Writer::default(),
        }
    }

    /// Sets the schema that has the tables.
    ///
    /// The name has up to 63 of the characters `a` to `z`, `0` to `9` and `_`, and does not start
    /// with a digit or `pg_`. Any other name makes opening the store fail.
    #[must_use]
    pub fn schema(mut self, name: &str) -> Self {
        self.schema = name.into();
        self.unlinked()
    }

    /// Selects a store by name. Any number of stores can share the tables of one schema.
    ///
    /// The name has up to 255 bytes and no control characters, such as `ranges/17`. Any other name
    /// makes opening the store fail. The default is the empty name, which selects the schema's
    /// *default store*.
    #[must_use]
    pub fn store(mut self, name: impl Into<String>) -> Self {
        self.store = name.into();
        self.unlinked()
    }

    /// Sets the maximum number of connections in the pool, from 1 to 1,000. The default is 10.
    /// While a statement is silent for over three seconds, one more connection probes the server.
    ///
    /// Storages share a pool only if they have the same URL, maximum and
    /// [`idle_timeout`](Self::idle_timeout), so give all of them the same values.
    #[must_use]
    pub fn max_connections(mut self, connections: usize) -> Self {
        self.limits.connections = connections.clamp(1, 1000);
        self.unlinked()
    }

    /// Sets the time after which the pool closes an unused connection.
    ///
    /// The default is one minute, and the minimum is 100 milliseconds.
    #[must_use]
    pub fn idle_timeout(mut self, timeout: Duration) -> Self {
        self.limits.idle_timeout = timeout.max(Duration::from_millis(100));
        self.unlinked()
    }

    /// Sets the length in bytes at which the store starts a new file.
    ///
    /// Space is reclaimed one file at a time. The default is 32 MiB, the minimum is 64 KiB, and
    /// the maximum is 2 GiB.
    #[must_use]
    pub fn file_length(mut self, bytes: u64) -> Self {
        self.length = supported_file_length(bytes);
        self
    }

    /// Sets how long appends and reads are retried while the server is unavailable.
    ///
    /// After this timeout they fail, and the store must be reopened. The default is two minutes.
    /// The first connection is not retried, so a wrong address fails immediately.
    #[must_use]
    pub fn retry_timeout(mut self, timeout: Duration) -> Self {
        self.retry_timeout = timeout;
        self.unlinked()
    }

    /// Makes changed options take effect, even if the storage was already used.
    fn unlinked(mut self) -> Self {
        self.link = OnceLock::new();
        self.writer = Writer::default();
        self
    }

    fn linked(&self) -> &Result<Arc<Link>, Failure> {
        self.link.get_or_init(|| {
            let schema = Schema::new(&self.schema).map_err(Failure::Refused)?;
            let store = self.store.as_str();
            if store.len() > NAME_MAX || store.contains(char::is_control) {
                return Err(Failure::Refused(format!(
                    "invalid store name {store:?}: use up to {NAME_MAX} bytes and no control characters"
                )));
            }
            let server = Server::shared(&self.url, self.limits)?;
            let member = self.service.clone().map(Member::new);
            let link = Link::new(server, schema, store.into(), self.retry_timeout, member);
            Ok(Arc::new(link))
        })
    }

    fn link(&self) -> Result<&Arc<Link>, Failure> {
        self.linked().as_ref().map_err(Failure::clone)
    }

    fn error(&self, failure: Failure, attempt: &str) -> StorageError {
        storage_error(self.linked(), failure, attempt)
    }
}

fn storage_error(
    link: &Result<Arc<Link>, Failure>,
    failure: Failure,
    attempt: &str,
) -> StorageError {
    let place = link
        .as_ref()
        .map_or_else(|_| "PostgreSQL".into(), |link| link.place());
    failure.into_storage(format!("{attempt}, in {place}"))
}

impl fmt::Debug for Postgres {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The URL can contain a password.
        let address = Address::parse(&self.url);
        let place = address.as_ref().map_or("PostgreSQL", Address::place);
        write!(f, "Postgres({place})")
    }
}
