//! [`Guarded`]: protects the process from a read model that kills it or hangs.
//!
//! The first batch after a store was opened is suspect. After a crash in a batch, its events are
//! tried one transaction at a time. A quarantined event fails the read model like any other error,
//! so an operator can skip it. A batch that only waits for its target is not suspect.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::timeout;
use treewarden_base::task;
use treewarden_persistence::Store;
use treewarden_persistence::follow::{
    Cursor, EventId, FollowError, Followed, Projection, Undecoded,
};
use treewarden_runtime::Failure;

use crate::base::Ranges;
use crate::node::Shared;
use crate::protocol::Subject;
use crate::scheduler::Suspicion;
use crate::tables::{Messaging, RangeState, watched};

/// The size of a full batch, which the previous owner may have been running.
const INHERITED_EVENTS: usize = 8192;

pub(super) type Handling<'a> = BoxFuture<'a, Result<(), Failure>>;

/// The steps of a batch. Only [`apply`](Self::apply) is blamed for a crash.
pub(super) trait Steps: Send {
    /// Limits a suspect batch, and thus the events that are tried one at a time after a kill.
    fn suspect_events_max(&self) -> usize {
        usize::MAX
    }

    /// Waits until the batch can run.
    fn before(&mut self) -> Handling<'_> {
        Box::pin(async { Ok(()) })
    }

    /// Decodes the events, and runs the program's code for them.
    fn apply<'a>(&'a mut self, events: Undecoded, cursor: &'a Cursor) -> Handling<'a>;

    /// Stores the results, unless `apply` has.
    fn after(&mut self) -> Handling<'_> {
        Box::pin(async { Ok(()) })
    }
}

/// The state of one read model for one opening of a store.
pub(super) struct Guard {
    range: Arc<RangeState>,
    target: String,
    handler_timeout: Option<Duration>,
    /// How many of the next events may have been running when the previous owner ended.
    inherited: AtomicUsize,
    /// The number of events that have passed one at a time.
    passed: AtomicUsize,
}

impl Guard {
    pub(super) fn new(
        shared: &Shared,
        name: &str,
        ranges: Ranges,
        store: &Store,
        handler_timeout: Option<Duration>,
    ) -> Arc<Self> {
        Arc::new(Self {
            range: shared.get::<Messaging>().range(ranges.home(), store),
            target: format!("read-model/{name}"),
            handler_timeout,
            inherited: AtomicUsize::new(INHERITED_EVENTS),
            passed: AtomicUsize::new(0),
        })
    }

    /// Returns the number of events among which one has crashed a process, if any.
    fn suspect_events(&self) -> Option<usize> {
        self.range.holds.read(|holds| {
            let own = holds
                .suspects()
                .filter(|suspect| suspect.subject.target == self.target);
            own.map(|suspect| suspect.subject.batch_events().unwrap_or(1))
                .max()
        })
    }

    /// Cancels the handling of a batch after the `handler_timeout`.
    async fn limit(&self, handling: Handling<'_>) -> Result<(), Failure> {
        let Some(limit) = self.handler_timeout else {
            return handling.await;
        };
        let late = || format!("the batch was cancelled after its handler_timeout of {limit:?}");
        timeout(limit, handling)
            .await
            .map_err(|_| Failure::msg(late()))?
    }

    /// Runs the steps of one batch, and clears the records of crashes that the batch has disproved.
    fn run<'a>(
        &'a self,
        steps: &'a mut dyn Steps,
        events: Undecoded,
        cursor: &'a Cursor,
    ) -> Handling<'a> {
        Box::pin(async move {
            steps.before().await?;

            // After a crash, this is the number of events that must pass one at a time.
            let suspect_events = self.suspect_events();
            let first = events.first();
            let count = events.count();
            let batch_max = steps.suspect_events_max();
            let work = Box::pin(self.limit(steps.apply(events, cursor)));
            match first {
                Some(first) => {
                    self.try_events(&first, count, suspect_events.is_some(), work)
                        .await?;

                    // A batch counts as full whatever its size. Without a limit, only the first
                    // batch is therefore suspect.
                    let left = self.inherited.load(Relaxed).saturating_sub(batch_max);
                    self.inherited.store(left, Relaxed);
                }
                // A batch without events has nothing to blame for a crash.
                None => work.await?,
            }
            self.limit(steps.after()).await?;

            if let Some(suspect_events) = suspect_events {
                // The cursor is now past the event that had a record. It may have been skipped. The
                // record of a whole batch stays until all its events have passed.
                let is_last = self.passed.fetch_add(count, Relaxed) + count >= suspect_events;
                self.clear(|subject| is_last || subject.batch_events().is_none());
                self.range.holds.save().await?;
            }
            Ok(())
        })
    }

    /// Runs `handling` for `count` events from `first` on, unless a quarantine holds them.
    ///
    /// `has_crashed` is whether this read model has a recorded crash. Suspect work runs as a
    /// *trial*, for which a crash is stored in advance and removed if the process survives.
    async fn try_events(
        &self,
        first: &EventId,
        count: usize,
        has_crashed: bool,
        handling: Handling<'_>,
    ) -> Result<(), Failure> {
        let suspicion = if has_crashed {
            Suspicion::Crashed
        } else if self.inherited.load(Relaxed) > 0 {
            Suspicion::Interrupted
        } else {
            Suspicion::None
        };

        // After a crash, the record names one event, so that only it can be quarantined.
        let work = if has_crashed || count == 1 {
            format!("event {first}")
        } else {
            Subject::batch(count)
        };
        let holds = &self.range.holds;
        let subject = Subject {
            target: self.target.clone(),
            work,
        };

        let trial = holds.admit(|| subject.clone(), suspicion).await;
        let trial = trial.map_err(|held| Failure::msg(held.to_string()))?;
        let handled = watched(holds, move || subject.clone(), handling).await;
        // Only a crash of the process counts against the events, so an error also clears them.
        trial.survived();
        handled
    }

    fn clear(&self, is_cleared: impl Fn(&Subject) -> bool) {
        let is_cleared = |subject: &Subject| subject.target == self.target && is_cleared(subject);
        self.range.holds.change(|holds| holds.forget(is_cleared));
    }

    fn load(&self) -> Handling<'_> {
        Box::pin(self.range.holds.load())
    }

    /// No event is left that an earlier owner can have started.
    fn caught_up(&self) {
        self.inherited.store(0, Relaxed);
        if self.suspect_events().is_some() {
            self.clear(|_| true);
            let holds = self.range.holds.clone();
            // After an error, the next owner clears the record in the same way.
            task::spawn(async move { holds.save().await });
        }
    }
}

pub(super) struct Guarded<P>(pub(super) P, pub(super) Arc<Guard>);

impl<P: Projection + Steps> Projection for Guarded<P> {
    type Event = P::Event;
    type Error = Failure;

    async fn resume(&mut self) -> Result<Cursor, Failure> {
        self.1.load().await?;
        self.0.resume().await.map_err(Into::into)
    }

    fn reset(&mut self, why: FollowError) -> impl Future<Output = Result<(), Failure>> + Send {
        self.0.reset(why)
    }

    async fn handle(
        &mut self,
        events: Vec<Followed<P::Event>>,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        self.0.handle(events, cursor).await.map_err(Into::into)
    }

    async fn handle_undecoded(
        &mut self,
        events: Undecoded,
        cursor: &Cursor,
    ) -> Result<(), Failure> {
        let Self(projection, guard) = self;
        guard.run(projection, events, cursor).await
    }

    fn batch_events_max(&self) -> usize {
        match self.1.suspect_events() {
            Some(_) => 1,
            None if self.1.inherited.load(Relaxed) > 0 => self.0.suspect_events_max(),
            None => usize::MAX,
        }
    }

    fn needs_batch(&self) -> bool {
        self.0.needs_batch()
    }

    fn on_caught_up(&self) {
        self.1.caught_up();
    }
}
