//! [`PostgresRows`]: the rows of one store of a service.
//!
//! Its requests share the pool, the retries and the guards of the log's requests. Reads and deletions
//! also share their batches. A commit passes through `writing`, the `committer` and its `window` to
//! a `statement`.

mod calls;
mod check;
mod committer;
mod statement;
pub(super) mod tables;
mod window;
mod writing;

use std::sync::{Arc, Mutex};

use tokio_postgres::Row;

pub(super) use self::committer::Committer;
use super::batch::{Argument, Call, Function};
use super::failure::Failure;
use super::link::{Attempt, Link};
use super::service::Member;
use crate::rows::{Commit, Found, Garbage, Query, Request, RowBackend, RowOptions, Select};
use crate::storage::{StorageErrorKind, StorageFuture};

pub(super) struct PostgresRows {
    link: Arc<Link>,
    options: RowOptions,
    /// The tags of the commits count up from a random number.
    last_tag: Mutex<Option<i64>>,
}

impl PostgresRows {
    pub(super) fn new(link: Arc<Link>, options: RowOptions) -> Self {
        Self {
            link,
            options,
            last_tag: Mutex::default(),
        }
    }

    fn member(&self) -> &Member {
        self.link.member.as_ref().expect("only a service has rows")
    }

    fn run<'a, T>(
        &'a self,
        attempt: &'a str,
        work: impl Future<Output = Result<T, Failure>> + Send + 'a,
    ) -> StorageFuture<'a, T> {
        let describe = move |failure: Failure| {
            failure.into_storage(format!("{attempt}, in {}", self.link.place()))
        };
        Box::pin(async move { work.await.map_err(describe) })
    }

    /// Makes an idempotent call, and repeats it while the server is unavailable. `bytes` is the
    /// estimated size of the call, which decides whether it can join a batch.
    async fn call<T: Send + 'static>(
        &self,
        function: Function,
        (arguments, bytes): (Vec<Argument>, usize),
        decode: impl Fn(Vec<Row>) -> Result<T, Failure> + Copy + Send + Sync + 'static,
    ) -> Result<T, Failure> {
        let call = Call {
            function,
            schema: self.link.schema.clone(),
            // The link adds the current guard to each attempt.
            guard: None,
            arguments: arguments.into(),
            bytes,
        };

        // The first attempt nearly always succeeds, and needs no task. It is not made here if the
        // call needs its own statement, if the service has not verified the database, or if the
        // claim has been revoked.
        let mut first_failure = match self
            .link
            .call_if_batched(call.clone())
            .await
            .map(|rows| decode(rows?))
        {
            Some(Ok(result)) => return Ok(result),
            Some(Err(failure)) => Some(failure),
            None => None,
        };

        // The retry loop receives that failure as the result of its own first attempt. The loop
        // thus decides whether to retry, and reports the failure to the service.
        let repeating = self.link.request(move |Attempt { link, .. }| {
            let call = call.clone();
            let first_failure = first_failure.take();
            async move {
                match first_failure {
                    Some(failure) => Err(failure),
                    None => decode(link.call(call).await?),
                }
            }
        });
        repeating.await
    }
}

impl RowBackend for PostgresRows {
    fn options(&self) -> RowOptions {
        self.options
    }

    fn has_tables(&self) -> StorageFuture<'_, bool> {
        let finding = self.link.request(|Attempt { link, .. }| async move {
            let client = link.server.pool.get().await?;
            client.watch(tables::exist(&client, &link.schema)).await
        });
        self.run("find the tables for rows", finding)
    }

    fn create_tables(&self) -> StorageFuture<'_, Result<(), String>> {
        let creating = self
            .link
            .request(|Attempt { link, .. }| tables::create(link));
        self.run("create the tables for rows", creating)
    }

    fn read(&self, query: Query) -> StorageFuture<'_, Found> {
        self.run("read rows", async move {
            // `rows_read` has no action for this request, so it has a dedicated query.
            if let Request::Size(key, positions) = query.0 {
                let measuring = self.link.request(move |Attempt { link, .. }| {
                    let positions = positions.clone();
                    async move {
                        let client = link.server.pool.get().await?;
                        client
                            .watch(tables::size(&client, &link.schema, key, positions))
                            .await
                    }
                });
                return measuring.await;
            }

            // The read fails if the store has another epoch, or fewer commits than are known.
            let (right, known_commits) = self.member().acknowledged();
            // `SearchRows` calls the same SQL function as `ReadRows`. It gives long reads a
            // separate queue, so that activations do not wait for them.
            let function = match query.0 {
                Request::Changes { .. }
                | Request::Heads(
                    Select::Changed(_) | Select::Page { .. } | Select::Part { .. },
                    _,
                ) => Function::SearchRows,
                _ => Function::ReadRows,
            };
            let arguments = calls::read(&self.link.store, (right, known_commits), query.0);
            let (found, commits) = self
                .call(function, arguments, move |rows| calls::found(&rows, right))
                .await?;
            // This raises the number of commits that later reads require. Only a read of the header
            // returns a number above 0.
            self.member().record_commits(commits);
            Ok(found)
        })
    }

    fn write(&self, commit: Commit) -> StorageFuture<'_, ()> {
        self.run("commit rows", self.commit(commit))
    }

    fn delete(&self, garbage: Garbage) -> StorageFuture<'_, usize> {
        let (right, known) = self.member().acknowledged();
        let arguments = calls::delete(&self.link.store, (right, known), garbage);
        let deleting = self.call(Function::DeleteRows, arguments, move |rows| {
            calls::deleted(&rows, right)
        });
        self.run("delete obsolete rows", deleting)
    }

    fn revoke(&self, kind: StorageErrorKind, cause: &str) {
        self.member().revoke(kind, cause);
    }
}
