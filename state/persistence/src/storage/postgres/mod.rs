//! [`Postgres`], a storage in one schema of a PostgreSQL database.
//!
//! Invariants:
//!
//! - Each change is one transaction, and is durable when it returns. No lock is held between calls,
//!   and `sync` has nothing to flush.
//! - An append is one statement and one round trip. It checks that this writer is not fenced, and
//!   that the file ends at the offset of the append.
//! - Changes are idempotent, so one whose connection breaks is sent again.
//! - Nothing depends on the session, so a pooler may use another connection for each transaction.

mod change;
mod end;
mod failure;
mod home;
mod known;
mod link;
mod reading;
mod right;
mod schema;
mod server;

use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use self::change::{Change, Restructuring};
use self::failure::Failure;
use self::home::Home;
use self::known::Known;
use self::link::Link;
use self::reading::PostgresReader;
use self::right::{Right, new_stamp};
use self::schema::Schema;
use self::server::Server;
use super::{
    DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageErrorKind,
};

/// The default length at which the store starts a new file.
const LENGTH: u64 = 32 << 20;
/// The default outlasts an automatic failover.
const RETRY_TIMEOUT: Duration = Duration::from_secs(120);

/// A storage that keeps its files in a schema of PostgreSQL 12 or later.
///
/// ```no_run
/// use treewarden_persistence::{Store, storage::Postgres};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let store = Store::open(Postgres::at("postgres://app:password@db.example/shop")).await?;
/// # Ok(())
/// # }
/// ```
///
/// The first start creates the tables. The process that opened the store last is its only writer.
/// The previous writer is fenced, even if it is still running.
///
/// While the server is unavailable, appends wait and then resume automatically. See
/// `docs/guides/postgresql.md` for privileges, connection options, limits and failover.
pub struct Postgres {
    url: String,
    schema: Result<Schema, String>,
    length: u64,
    retry_timeout: Duration,
    links: OnceLock<Links>,
    known: Arc<Known>,
    right: Option<Right>,
    home: Home,
    /// The error that has stopped all writes.
    ended: Option<StorageError>,
    /// Whether something was changed since the last sync.
    has_changed: bool,
    /// The lengths of the files that this writer has created or changed.
    ends: HashMap<FileName, u64>,
    /// The file that the last recorded mark names.
    marked: Option<FileName>,
}

/// Separate connections, so that long reads do not delay the writer.
struct Links {
    writing: Arc<Link>,
    reading: Arc<Link>,
}

impl Postgres {
    /// Creates a storage in the schema `treewarden`. It connects when it is first used.
    ///
    /// `url` is a libpq connection URL: `postgres://user:password@host:port/database?option=value`.
    /// Omitted options come from `PGPASSWORD`, `PGSSLROOTCERT` and libpq's other variables and
    /// files. Unlike `psql`, the storage verifies the server's certificate and host name with
    /// `sslmode=prefer`, `require` and `verify-ca`, unless the URL contains `uselibpqcompat=true`.
    pub fn at(url: impl Into<String>) -> Self {
        Self {
            url: url.into(),
            schema: Schema::new("treewarden"),
            length: LENGTH,
            retry_timeout: RETRY_TIMEOUT,
            links: OnceLock::new(),
            known: Arc::default(),
            right: None,
            home: Home::default(),
            ended: None,
            has_changed: false,
            ends: HashMap::new(),
            marked: None,
        }
    }

    /// Sets the schema. Each store needs its own.
    ///
    /// The name has up to 63 of the characters `a` to `z`, `0` to `9` and `_`, and does not start
    /// with a digit or `pg_`. Any other name makes opening the store fail.
    #[must_use]
    pub fn schema(mut self, name: &str) -> Self {
        self.schema = Schema::new(name);
        self
    }

    /// Sets the length in bytes at which the store starts a new file.
    ///
    /// Space is reclaimed one file at a time. The default is 32 MiB, and the minimum is 64 KiB.
    #[must_use]
    pub fn file_length(mut self, bytes: u64) -> Self {
        self.length = bytes.max(64 << 10);
        self
    }

    /// Sets how long appends and reads are retried while the server is unavailable.
    ///
    /// After this timeout they fail, and the store must be reopened. The default is two minutes.
    /// The first connection is not retried, so a wrong address fails immediately.
    #[must_use]
    pub fn retry_timeout(mut self, timeout: Duration) -> Self {
        self.retry_timeout = timeout;
        self
    }

    /// Sets the [`retry_timeout`](Self::retry_timeout).
    #[deprecated(since = "0.1.0", note = "renamed to `retry_timeout`")]
    #[must_use]
    pub fn patience(self, time: Duration) -> Self {
        self.retry_timeout(time)
    }

    fn links(&self) -> &Links {
        self.links.get_or_init(|| {
            let server = Arc::new(Server::new(&self.url));
            let link = || Arc::new(Link::new(server.clone(), self.retry_timeout));
            Links {
                writing: link(),
                reading: link(),
            }
        })
    }

    /// Sends a request that changes no file.
    fn ask<T, F>(
        &self,
        attempt: &str,
        request: impl Fn(Change) -> F + Send + Sync + 'static,
    ) -> Result<T, StorageError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send,
    {
        self.request(Right::default(), request)
            .map_err(|failure| self.error(failure, attempt))
    }

    /// Sends a change, unless this writer has been fenced or has failed.
    fn change<T, F>(
        &mut self,
        attempt: &str,
        request: impl Fn(Change) -> F + Send + Sync + 'static,
    ) -> Result<T, StorageError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send,
    {
        let right = self.right(attempt)?;
        match self.request(right, request) {
            Ok(done) => {
                self.has_changed = true;
                Ok(done)
            }
            Err(failure) => {
                let is_certain = failure.is_certain();
                let error = self.error(failure, attempt);
                if !is_certain {
                    self.ended = Some(error.clone());
                }
                Err(error)
            }
        }
    }

    fn restructure(&mut self, attempt: &str, what: Restructuring) -> Result<(), StorageError> {
        let next = new_stamp().map_err(|failure| self.error(failure, attempt))?;
        let right = self.change(attempt, move |change| {
            let what = what.clone();
            async move { change.restructure(&what, next).await }
        })?;
        self.right = Some(right);
        Ok(())
    }

    fn request<T, F>(
        &self,
        right: Right,
        request: impl Fn(Change) -> F + Send + Sync + 'static,
    ) -> Result<T, Failure>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send,
    {
        let schema = self.schema.clone().map_err(Failure::Refused)?;
        self.links().writing.request(move |client, is_again| {
            request(Change {
                client,
                schema: schema.clone(),
                right,
                is_again,
            })
        })
    }

    fn right(&self, attempt: &str) -> Result<Right, StorageError> {
        if let Some(ended) = &self.ended {
            return Err(ended.clone());
        }
        let text = "the store has not been claimed";
        let unclaimed = || self.error(Failure::found(StorageErrorKind::Fenced, text), attempt);
        self.right.ok_or_else(unclaimed)
    }

    fn error(&self, failure: Failure, attempt: &str) -> StorageError {
        let place = self.links().writing.server.place();
        failure.into_storage(format!("{attempt}, in {place}"))
    }

    fn number(&self, file: &FileName, attempt: &str) -> Result<i64, StorageError> {
        if let Some(number) = self.known.number(file) {
            return Ok(number);
        }
        let name = file.clone();
        let number = self.ask(attempt, move |change| {
            let name = name.clone();
            async move { change.schema.number(&change.client, name.as_str()).await }
        })?;
        self.known.set_number(file, number);
        Ok(number)
    }
}

impl Storage for Postgres {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        let server = self.links().writing.server.clone();
        let (right, home) = self.ask("claim the store", move |change| {
            let server = server.clone();
            async move {
                change.schema.prepare(&change.client).await?;
                let right = right::claim(&server, &change.client, &change.schema, floor).await?;
                let home = Home::find(&change.client, &change.schema).await?;
                change.drop_removed().await;
                Ok((right, home))
            }
        })?;
        self.right = Some(right);
        self.home = home;
        self.ended = None;
        self.has_changed = false;
        self.ends.clear();
        self.marked = None;
        Ok(Epoch(right.epoch as u64))
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        self.ask(
            "list the files",
            |change| async move { change.list().await },
        )
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        let attempt = format!("create {file}");
        self.restructure(&attempt, Restructuring::Create(file.clone()))?;
        self.ends.insert(file.clone(), 0);
        Ok(self.length)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        let attempt = format!("append {} bytes at offset {offset} of {file}", bytes.len());
        self.right(&attempt)?;
        let number = self.number(file, &attempt)?;
        if bytes.is_empty() {
            return Ok(());
        }
        let end = offset + bytes.len() as u64;
        let bytes: Arc<[u8]> = bytes.into();
        self.change(&attempt, move |change| {
            let bytes = bytes.clone();
            async move { change.append(number, offset as i64, &bytes).await }
        })?;
        self.ends.insert(file.clone(), end);
        Ok(())
    }

    /// Each change was durable when it returned.
    fn sync(&mut self) -> Result<(), StorageError> {
        let right = self.right("sync")?;
        if !std::mem::take(&mut self.has_changed) {
            self.change("sync", move |change| async move {
                right.check(&change.client, &change.schema).await
            })?;
            self.has_changed = false;
        }
        Ok(())
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        // A rejected append leaves no bytes, and no space is reserved, so there is nothing to do.
        if self.ends.get(file) == Some(&length) {
            return Ok(());
        }
        let attempt = format!("truncate {file} to {length} bytes");
        let number = self.number(file, &attempt)?;
        self.restructure(&attempt, Restructuring::Truncate(number, length as i64))?;
        self.known.forget_blocks(number);
        self.ends.insert(file.clone(), length);
        Ok(())
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        let attempt = format!("remove {file}");
        self.restructure(&attempt, Restructuring::Remove(file.clone()))?;
        self.known.forget_number(file);
        self.ends.remove(file);
        self.ask(&attempt, |change| async move {
            change.drop_removed().await;
            Ok(())
        })
    }

    fn is_copy(&self) -> bool {
        self.home.is_copy()
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        if !self.home.is_settled() {
            let home = self.home.clone();
            self.home = self.change("settle", move |change| {
                let home = home.clone();
                async move {
                    home.settle(&change.client, &change.schema, change.right)
                        .await
                }
            })?;
        }
        Ok(())
    }

    /// Records only the first mark of each file, so that a commit stays one round trip.
    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        if self.marked.as_ref() == Some(&end.file) {
            return Ok(());
        }
        let attempt = "record the end of the log";
        let right = self.right(attempt)?;
        // A failure is not retried with each commit.
        self.marked = Some(end.file.clone());
        let end = end.clone();
        let recorded = self.request(right, move |change| end::record(change, end.clone()));
        recorded.map_err(|failure| self.error(failure, attempt))
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        self.ask("read the end of the log", end::read)
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(PostgresReader {
            link: self.links().reading.clone(),
            schema: self.schema.clone(),
            known: self.known.clone(),
        })
    }
}

impl fmt::Debug for Postgres {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The URL can contain a password.
        let place = self.links().writing.server.place();
        write!(f, "Postgres({place})")
    }
}
