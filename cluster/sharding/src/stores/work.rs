//! Background work that runs on the owner of each range.

use std::fmt;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::backoff::grown;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_entities::internal::wake_for_timers;
use treewarden_entities::{Entities, Key};
use treewarden_persistence::{AppendError, OpenError, Store};
use treewarden_runtime::Failure;

use super::{REOPEN_BACKOFF_MAX, Stores};
use crate::table::Range;

/// The first pause before failed work is restarted.
const BACKOFF_MIN: Duration = Duration::from_millis(100);
/// The longest pause before failed work is restarted.
const BACKOFF_MAX: Duration = Duration::from_secs(10);

type Start = dyn Fn(u16, Store, Leaving) -> BoxFuture<'static, Result<(), Failure>> + Send + Sync;

pub(super) struct Work {
    what: String,
    start: Box<Start>,
    /// Whether a move waits for it to return.
    is_graceful: bool,
    /// Whether it starts in a range that has no store yet, and thereby creates one.
    creates_store: bool,
}

/// The tasks of one range.
#[derive(Default)]
pub(super) struct Working {
    /// The fencing token of the ownership, once all entity types have opened the range.
    token: Option<Token>,
    is_leaving: watch::Sender<bool>,
    graceful: JoinSet<()>,
    others: JoinSet<()>,
}

impl Working {
    pub(super) fn announce_leaving(&self) {
        self.is_leaving.send_replace(true);
    }

    /// Waits for the graceful work until `deadline`, and then cancels all tasks.
    pub(super) async fn stop(mut self, range: Range, deadline: Instant) {
        self.announce_leaving();
        let finished = async { while self.graceful.join_next().await.is_some() {} };
        if timeout_at(deadline, finished).await.is_err() {
            treewarden_persistence::log_limited!(warn, %range, "cancelled work that did not finish while its range was leaving");
        }
        self.graceful.shutdown().await;
        self.others.shutdown().await;
    }
}

/// The signal that a range is leaving this node. See [`Stores::for_each_range_gracefully`].
#[derive(Clone)]
pub struct Leaving(watch::Receiver<bool>);

impl Leaving {
    /// Returns whether the range has started to leave.
    #[must_use]
    pub fn has_started(&self) -> bool {
        *self.0.borrow()
    }

    /// Waits until the range starts to leave.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe.
    pub async fn started(&self) {
        // An error means that the range has left.
        let _ = self.0.clone().wait_for(|is_leaving| *is_leaving).await;
    }
}

impl fmt::Debug for Leaving {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Leaving").field(&self.has_started()).finish()
    }
}

impl Stores {
    /// Runs `work` once for each range on the node that owns it, for example to build a read model.
    /// Call this before the sharding starts.
    ///
    /// `work` gets the number of the range and its store, when all entity types of these stores
    /// have opened the range. Its future is dropped after their entities have stopped and before
    /// the range moves, and the next owner starts it again. If it returns `Ok`, it is finished for
    /// this ownership. After an error or a panic it is restarted with backoff. `what` names it in
    /// the log.
    pub fn for_each_range<F>(
        &self,
        what: impl Into<String>,
        work: impl Fn(u16, Store) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        self.0.works.locked().push(Arc::new(Work {
            what: what.into(),
            start: Box::new(move |range, store, _| Box::pin(work(range, store))),
            is_graceful: false,
            creates_store: true,
        }));
    }

    /// Like [`for_each_range`](Self::for_each_range), for work that finishes a step before its
    /// range moves.
    ///
    /// [`Leaving`] signals when the entities of the range start to stop. The store stays open until
    /// `work` returns, for at most [`hand_over_within`](crate::ShardingConfig::hand_over_within)
    /// from then, or until the session of this node ends. Callers of the range wait in the
    /// meantime. The work gets no signal if the process is killed, and it is dropped and restarted
    /// if its store fails.
    ///
    /// # Examples
    ///
    /// ```
    /// use std::time::Duration;
    /// use treewarden_persistence::storage::Files;
    /// use treewarden_sharding::Stores;
    ///
    /// let stores = Stores::new(|range| Files::at(format!("data/{range}")));
    /// stores.for_each_range_gracefully("reporting", |range, store, leaving| async move {
    ///     while !leaving.has_started() {
    ///         println!("range {range} is at position {}", store.position());
    ///         let _ = tokio::time::timeout(Duration::from_secs(60), leaving.started()).await;
    ///     }
    ///     Ok(())
    /// });
    /// ```
    pub fn for_each_range_gracefully<F>(
        &self,
        what: impl Into<String>,
        work: impl Fn(u16, Store, Leaving) -> F + Send + Sync + 'static,
    ) where
        F: Future<Output = Result<(), Failure>> + Send + 'static,
    {
        self.0.works.locked().push(Arc::new(Work {
            what: what.into(),
            start: Box::new(move |range, store, leaving| Box::pin(work(range, store, leaving))),
            is_graceful: true,
            creates_store: true,
        }));
    }

    /// Makes the owner of each range activate the entities that have durable timers.
    pub(crate) fn wake_for_timers<K: Key, M: Send + 'static>(&self, entities: &Entities<K, M>) {
        let what = format!("durable timers of {}", entities.kind());
        // The entities refer to these stores.
        let entities = entities.shards().downgrade();
        let start = move |_, store: Store, _| {
            let entities = entities();
            let waking = async move {
                match entities {
                    Some(entities) => wake_for_timers(&entities, &store).await,
                    None => Ok(()),
                }
            };
            waking.boxed()
        };
        self.0.works.locked().push(Arc::new(Work {
            what,
            start: Box::new(start),
            is_graceful: false,
            creates_store: false,
        }));
    }

    /// Waits until a range has a store, without creating one.
    async fn until_stored(&self, range: Range) -> Result<(), OpenError> {
        let mut latest = self.local(range).latest.subscribe();
        if latest.borrow().is_none() && !self.has_store(range).await? {
            // The sender outlives this call.
            let _ = latest.wait_for(Option::is_some).await;
        }
        Ok(())
    }

    /// Starts the background work of a range that all entity types have opened.
    pub(super) fn start_work(&self, range: Range, token: Token) {
        let mut working = self.local(range).working.locked();
        // A type may have abandoned an earlier ownership since the last work was stopped.
        working.is_leaving.send_replace(false);
        working.token = Some(token);
        let retrying = self.clone().retry_failed_opens(range, token);
        working.others.spawn(task::erased(retrying));
        working
            .others
            .spawn(task::erased(self.clone().reopen_when_revoked(range, token)));
        for work in self.0.works.locked().clone() {
            let leaving = Leaving(working.is_leaving.subscribe());
            let tasks = if work.is_graceful {
                &mut working.graceful
            } else {
                &mut working.others
            };
            tasks.spawn(task::erased(
                self.clone().keep_working(range, token, work, leaving),
            ));
        }
    }

    /// Returns the store of a range that this node owns, for a caller that is not an entity.
    pub(crate) async fn open_if_owned(&self, range: Range) -> Result<Store, String> {
        const MOVING: &str = "the range is moving";
        let (send, opened) = oneshot::channel();
        {
            let mut working = self.local(range).working.locked();
            let stores = self.clone();
            let token = working.token.ok_or(MOVING)?;
            while working.others.try_join_next().is_some() {}
            // As work of the range, this cannot open the store again after the range has left.
            let opening = async move { drop(send.send(stores.of_range(range, token).await)) };
            working.others.spawn(task::erased(opening));
        }
        let opened = opened.await.map_err(|_| MOVING)?;
        opened.map_err(|error| error.to_string())
    }

    /// Runs one work of a range until it returns `Ok`. It restarts the work after an error or a
    /// panic, and when its store is replaced.
    async fn keep_working(self, range: Range, token: Token, work: Arc<Work>, leaving: Leaving) {
        let mut failures = 0;
        loop {
            let begun = Instant::now();
            let mut latest = self.local(range).latest.subscribe();
            let attempt = async {
                if !work.creates_store {
                    Box::pin(self.until_stored(range)).await?;
                }

                // A move waits for graceful work, so that work must not wait for a store once the
                // range is leaving. Other work is cancelled instead. The future is boxed, because
                // the task keeps the size of its largest state while it runs.
                let opening = Box::pin(async {
                    tokio::select! {
                        store = self.of_range(range, token) => Some(store),
                        () = leaving.started(), if work.is_graceful => None,
                    }
                });
                let Some(store) = opening.await.transpose()? else {
                    return Ok(());
                };

                // Only a store that is opened after this one may end the pause below.
                latest.mark_unchanged();
                let mut replaced = self.local(range).replaced.subscribe();
                // A store that has failed may have been replaced before the subscription.
                if store.has_failed() {
                    return Err(AppendError::Closed.into());
                }
                tokio::select! {
                    done = (work.start)(range.0, store, leaving.clone()) => done,
                    _ = replaced.changed() => Err(AppendError::Closed.into()),
                }
            };

            let error = match AssertUnwindSafe(attempt).catch_unwind().await {
                Ok(Ok(())) => return,
                Ok(Err(error)) => error,
                Err(_) => Failure::msg("the work panicked"),
            };

            // After a long run, the backoff starts over.
            failures = if begun.elapsed() > BACKOFF_MAX {
                1
            } else {
                failures + 1
            };
            let mut pause = grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures);

            let is_unopened = error.downcast_ref::<OpenError>().is_some();
            // After an outage of the storage, the work pauses no longer than a store does before it
            // is reopened. A store that does not open needs no such limit: one task of the range
            // retries it, and its success ends the pause.
            if !is_unopened && error.chain().any(Store::is_outage) {
                pause = pause.min(REOPEN_BACKOFF_MAX);
            }

            // The store or the health check has reported these causes, which affect all work alike.
            if is_unopened || matches!(error.downcast_ref(), Some(AppendError::Closed)) {
                tracing::debug!(%range, what = work.what, %error, "the work of a range waits for its store");
            } else {
                treewarden_persistence::log_limited!(warn, %range, what = work.what, %error, "the work of a range has failed; restarting it");
            }

            tokio::select! {
                biased;
                () = leaving.started(), if work.is_graceful => return,
                _ = latest.changed() => {}
                () = sleep(pause) => {}
            }
        }
    }
}
