//! The task of a projection: delivers events, retries after failures, and executes commands.
//!
//! A command interrupts the projection only between two calls, or during a call that has stalled.
//! Otherwise a transaction of the old instance could commit after the read model was reset.
//!
//! An *instance* is one value of the projection, and an *attempt* is its lifetime. A *part* is a
//! range of a batch that is delivered in one call. The *suspects* are the events of the last
//! failure. They are delivered one transaction at a time, to find the event that causes it.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{Failure, Panic};

use super::environment::Environment;
use super::handle::{Command, ProjectionError, Request};
use super::isolation::{Suspects, shorten};
use super::skipped::Skip;
use super::status::{EventId, Operation, Part, ProjectionFailure, Status};
use super::{BatchTooLarge, Projection, ProjectionOptions, Undecoded, report, skipped};
use crate::follow::existing::find_deleted;
use crate::follow::{Batch, Cursor, Follow, FollowError, Follower};
use crate::log_limit::LogPeriod;
use crate::{AppendError, Journal, Store};

/// The delay before a retry doubles between these bounds.
const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// The longest pause while the storage is full or unavailable.
const OUTAGE_BACKOFF_MAX: Duration = Duration::from_secs(2);
/// A longer interval could overflow the clock.
const INTERVAL_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The text of an error is cut after this many bytes.
const ERROR_MAX: usize = 2048;

/// The reason why an attempt has ended.
enum Interruption {
    Stopped,
    Command(Command),
    Failed(Failure),
}

impl<E: Into<Failure>> From<E> for Interruption {
    fn from(error: E) -> Self {
        Self::Failed(error.into())
    }
}

pub(super) struct Runner {
    environment: Environment,
    name: Arc<str>,
    store: Store,
    follow: Follow,
    skip_journal: Journal,
    status: Arc<Status>,
    commands: mpsc::Receiver<Command>,
    suspects: Arc<Mutex<Suspects>>,
    /// The last part whose delivery has started, unless it has succeeded.
    delivering: Option<Part>,
    /// The part that has the events of the current failure.
    failing: Option<Part>,
    interval: Duration,
    backoff: Duration,
    /// Whether the current attempt has resumed and started to read.
    is_reading: bool,
    /// Whether the last failure came from a read. Only catching up shows that it is over, because
    /// an in-memory read model processes the earlier events again in each attempt.
    must_catch_up: bool,
    /// Each read model has its own limit, so that one cannot hide the failure of another.
    log: Arc<LogPeriod>,
}

impl Runner {
    /// Creates a runner that has not started yet. It is reported under `name`. The caller owns
    /// `suspects`, so that they can outlive this runner.
    pub(super) fn new(
        environment: Environment,
        store: &Store,
        follow: &Follow,
        name: Arc<str>,
        options: &ProjectionOptions,
        suspects: &Arc<Mutex<Suspects>>,
    ) -> Self {
        let (sender, commands) = mpsc::channel(1);
        let status = Arc::new(Status {
            path: environment.path().clone(),
            is_child: matches!(environment, Environment::Child(_)),
            commands: sender,
            store: Arc::downgrade(&store.inner.shared),
            progress: Arc::default(),
            reached: Default::default(),
            hurry: Default::default(),
            stall_timeout: options.stall_timeout,
            failure: Mutex::default(),
            operation: Mutex::default(),
            to_skip: Mutex::default(),
            skipped: 0.into(),
        });
        Self {
            environment,
            // This journal records the events that an operator has skipped. It belongs to the
            // reader, whose name can differ from the reported one.
            skip_journal: skipped::journal(store, follow.name.as_ref().unwrap_or(&name)),
            name,
            store: store.clone(),
            follow: follow.clone(),
            status,
            commands,
            suspects: suspects.clone(),
            delivering: None,
            failing: None,
            interval: options.interval.min(INTERVAL_MAX),
            backoff: BACKOFF_MIN,
            is_reading: false,
            must_catch_up: false,
            // `run` replaces this with the limit that all projections of this name share.
            log: Arc::default(),
        }
    }

    pub(super) fn status(&self) -> &Arc<Status> {
        &self.status
    }

    /// Runs one instance after another until the child is told to stop.
    pub(super) async fn run<P: Projection>(mut self, mut factory: impl FnMut() -> P) {
        let system = self.environment.system();
        let registered = report::register(system, self.name.clone(), self.status.clone());
        self.log = registered.log.clone();

        // A command or a backoff can itself be interrupted. That interruption is then handled
        // before another instance starts.
        let mut next = None;
        loop {
            let interruption = match next.take() {
                Some(interruption) => interruption,
                None => match caught(self.attempt(&mut factory)).await {
                    Err(interruption) => interruption,
                },
            };
            // The instance is gone, and its successor may start from an earlier position.
            self.status.reached.send_replace(None);

            let outcome = match interruption {
                Interruption::Stopped => return,
                Interruption::Command(command) => self.execute(command, &mut factory).await,
                // Another process has moved the saved cursor. That is not reported as a failure,
                // and a new instance resumes from that cursor.
                Interruption::Failed(error)
                    if matches!(error.downcast_ref(), Some(FollowError::CursorChanged)) =>
                {
                    *self.status.operation.locked() = None;
                    self.interruptible(sleep(BACKOFF_MIN)).await
                }
                Interruption::Failed(error) => {
                    self.record_failure(&error);
                    // An outage of the storage is not the projection's fault. The shorter limit
                    // lets it resume soon after the outage ends.
                    let delay = if error.chain().any(crate::Store::is_outage) {
                        self.backoff.min(OUTAGE_BACKOFF_MAX)
                    } else {
                        self.backoff
                    };
                    self.backoff = (delay * 2).min(BACKOFF_MAX);
                    self.interruptible(sleep(delay)).await
                }
            };
            next = outcome.err();
        }
    }

    /// Creates an instance and delivers events to it until something interrupts that.
    async fn attempt<P: Projection>(
        &mut self,
        factory: &mut impl FnMut() -> P,
    ) -> Result<std::convert::Infallible, Interruption> {
        self.is_reading = false;
        if self.store.is_closed() {
            return Err(AppendError::Closed.into());
        }

        // The projection has caught up once it reaches this position.
        let end_at_start = *self.store.durable().borrow();
        let journal = self.skip_journal.clone();
        let to_skip = self.read(skipped::load(&journal)).await?;
        self.status.to_skip.locked().replace(to_skip);

        let mut projection = factory();
        let resuming = projection.resume();
        // `resume` can report that the read model is outdated. That is not a failure: like a cursor
        // of another history, it leads to a reset.
        let opened = match self.call("Projection::resume", None, resuming).await {
            Err(Interruption::Failed(error)) => match error.downcast_ref() {
                Some(FollowError::Outdated(reason)) => Err(FollowError::Outdated(reason.clone())),
                _ => return Err(error.into()),
            },
            cursor => self.open(cursor?),
        };
        let mut follower = match opened {
            Err(why @ (FollowError::OtherHistory { .. } | FollowError::Outdated(_))) => {
                // This empties the read model, and returns a follower at the first event.
                self.reset(&mut projection, why).await?
            }
            opened => opened?,
        };

        let mut has_read = false;
        let mut has_caught_up = false;
        // The earliest time at which a commit may wake an idle projection.
        let mut next_wake = Instant::now();
        self.is_reading = true;
        loop {
            let end_before_read = *self.store.durable().borrow();
            let page = async { Ok::<_, Failure>(follower.page().await) };
            let batch = match self.read(page).await? {
                // On the first read, this means that the store no longer retains the saved cursor,
                // so the read model is rebuilt. If the reader falls behind later, the attempt
                // fails, and the next one checks the cursor that was saved.
                Err(why @ FollowError::Gone { .. }) if !has_read => {
                    follower = self.reset(&mut projection, why).await?;
                    has_read = true;
                    continue;
                }
                batch => batch?,
            };
            has_read = true;

            // A milestone is a batch that reaches another log file. Its cursor must be saved even
            // without events, because the store does not retain the earlier files.
            let is_idle = batch.is_empty() && !batch.is_milestone && !projection.needs_batch();
            if !is_idle {
                self.deliver(&mut projection, Arc::new(batch)).await?;
            }
            // `reached` is `None`, which is below any position, until the existing events have been
            // read.
            if !has_caught_up && follower.reached() >= Some(end_at_start) {
                has_caught_up = true;
                projection.on_caught_up();
                // A suspect that has not been delivered by now no longer exists, and must not keep
                // the projection reported as failing.
                self.suspects.locked().clear();
                self.must_catch_up = false;
                self.environment.ready();
            }

            self.record_progress();

            // This marks the batch as processed, for the lag that the projection reports.
            follower.mark_processed();
            self.status.reached.send_replace(follower.reached());

            if is_idle {
                match self.unless_hurried(follower.wait()).await? {
                    // `wait` returns `false` if the store was closed, and `true` after a commit.
                    // `None` means that a caller waits for the projection.
                    Some(false) => return Err(AppendError::Closed.into()),
                    // Commits to other journals must not cause a read each either.
                    Some(true) if Instant::now() < next_wake => {
                        self.unless_hurried(sleep_until(next_wake)).await?;
                    }
                    _ => {}
                }
                next_wake = Instant::now() + self.interval;
            } else if !self.interval.is_zero() && follower.reached() >= Some(end_before_read) {
                // The interval applies only at the end of the log, so a backlog is read without
                // pauses.
                self.unless_hurried(sleep(self.interval)).await?;
            }
        }
    }

    /// Awaits `future`. Returns `None` early if a caller waits for the projection to catch up.
    async fn unless_hurried<F: Future>(
        &mut self,
        future: F,
    ) -> Result<Option<F::Output>, Interruption> {
        let status = self.status.clone();
        let waiting = async {
            tokio::select! {
                biased;
                output = future => Some(output),
                () = status.hurry.notified() => None,
            }
        };
        self.interruptible(waiting).await
    }

    fn open(&self, cursor: Cursor) -> Result<Follower, FollowError> {
        let mut follower = self.follow.open(&self.store, cursor)?;
        follower.progress = self.status.progress.clone();
        Ok(follower)
    }

    /// Empties a read model whose cursor is no longer valid.
    async fn reset<P: Projection>(
        &mut self,
        projection: &mut P,
        why: FollowError,
    ) -> Result<Follower, Interruption> {
        let reason = why.to_string();
        // The read model may be the only remaining record of those events.
        let deleted = find_deleted(&self.store, &self.follow).await;
        if let Some(deleted) = deleted.map_err(Failure::from)? {
            let error = ProjectionError::Incomplete(deleted);
            return Err(Failure::msg(format!("{reason}; {error}")).into());
        }
        let is_expected = matches!(why, FollowError::Outdated(_));
        let resetting = projection.reset(why);
        self.call("Projection::reset", None, resetting).await?;
        let path = &self.status.path;
        if is_expected {
            tracing::info!(%path, reason, "rebuilding a read model");
        } else {
            tracing::warn!(%path, reason, "rebuilding a read model");
        }
        Ok(self.open(Cursor::start())?)
    }

    /// Delivers a batch. It is split into parts if it contains suspects, or is too large.
    async fn deliver<P: Projection>(
        &mut self,
        projection: &mut P,
        batch: Arc<Batch>,
    ) -> Result<(), Interruption> {
        let mut start = 0;
        // Only a `BatchTooLarge` lowers this limit, and only for the rest of this batch.
        let mut events_max = usize::MAX;
        loop {
            // Each part is delivered with the cursor after it. An empty batch is one empty part, so
            // that its cursor is saved.
            let (end, cursor) = self.suspects.locked().split(&batch, start);
            let limit = events_max.min(projection.batch_events_max());
            let (end, cursor) = shorten(&batch, (start, end), limit).unwrap_or((end, cursor));
            let part = Part {
                batch: batch.clone(),
                range: start..end,
            };

            // This stays set after a failure, so that a command to skip an event can find it.
            self.delivering = Some(part.clone());
            let events = self.unskipped(&part);
            // The box keeps the future of an idle projection small.
            let handling = Box::pin(async { projection.handle_undecoded(events, &cursor).await });
            let handled = self
                .call("Projection::handle", Some(part.clone()), handling)
                .await;

            // The projection can ask for a smaller part. That is a failure only if the part cannot
            // be shortened.
            if let Err(Interruption::Failed(error)) = &handled
                && let Some(&BatchTooLarge(fewer)) = error.downcast_ref()
                && shorten(&batch, (start, end), fewer).is_some()
            {
                events_max = fewer;
                continue;
            }
            handled?;

            self.delivering = None;
            self.suspects.locked().passed(&part);
            self.count_skipped(&part);
            if end == batch.len() {
                return Ok(());
            }

            // A stop or a command need not wait for the remaining parts.
            start = end;
            self.interruptible(tokio::task::yield_now()).await?;
        }
    }

    /// Returns the events of `part`, except those to skip.
    fn unskipped(&self, part: &Part) -> Undecoded {
        let has_skips = !self.status.to_skip.locked().is_empty();
        let is_skipped = |index| {
            let event = Skip::at(&part.batch, index);
            self.status.to_skip.locked().contains(&event)
        };
        let indices = part.range.clone();
        let wanted = indices.filter(|index| !(has_skips && is_skipped(*index)));
        Undecoded {
            batch: part.batch.clone(),
            indices: wanted.collect(),
        }
    }

    fn count_skipped(&self, part: &Part) {
        if self.status.to_skip.locked().is_empty() {
            return;
        }
        for index in part.range.clone() {
            let event = Skip::at(&part.batch, index);
            let is_first_time = self.status.to_skip.locked().mark(&event);
            if is_first_time {
                self.status.skipped.fetch_add(1, Ordering::Relaxed);
                tracing::warn!(path = %self.status.path, event = %event.id, "a read model skipped an event, as requested");
            }
        }
    }

    /// Awaits a call of the projection. It can be interrupted only after it has stalled.
    async fn call<T, E: Into<Failure>>(
        &mut self,
        name: &'static str,
        part: Option<Part>,
        call: impl Future<Output = Result<T, E>>,
    ) -> Result<T, Interruption> {
        let started = Instant::now();
        *self.status.operation.locked() = Some(Operation {
            name,
            started,
            part,
        });
        let mut call = pin!(async { call.await.map_err(Into::<Failure>::into) });
        let outcome = match timeout(self.status.stall_timeout, &mut call).await {
            Ok(outcome) => outcome,
            Err(_) => {
                self.record_stall();
                self.interruptible(call).await?
            }
        };
        // After an error the operation stays, because it names the events.
        let output = outcome?;
        *self.status.operation.locked() = None;
        Ok(output)
    }

    /// Awaits a read from the store, which is safe to interrupt at any time.
    async fn read<T>(
        &mut self,
        read: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Interruption> {
        if let Ok(command) = self.commands.try_recv() {
            return Err(Interruption::Command(command));
        }
        let environment = self.environment.clone();
        tokio::select! {
            biased;
            () = environment.cancelled() => Err(Interruption::Stopped),
            output = self.call("a read from the store", None, read) => output,
        }
    }

    async fn interruptible<F: Future>(&mut self, future: F) -> Result<F::Output, Interruption> {
        tokio::select! {
            biased;
            () = self.environment.cancelled() => Err(Interruption::Stopped),
            Some(command) = self.commands.recv() => Err(Interruption::Command(command)),
            output = future => Ok(output),
        }
    }

    fn record_failure(&mut self, error: &Failure) {
        let operation = self.status.operation.locked().take();
        let events = match (error.downcast_ref(), operation) {
            (
                Some(FollowError::Unreadable {
                    journal, sequence, ..
                }),
                None,
            ) => {
                vec![EventId::new(journal.clone(), *sequence)]
            }
            (_, Some(operation)) => self.status.events_of(&operation),
            (_, None) => Vec::new(),
        };
        self.must_catch_up |= self.is_reading && events.is_empty();
        let mut error = format!("{error:#}");
        error.truncate(error.floor_char_boundary(ERROR_MAX));
        self.report(ProjectionFailure {
            events,
            error,
            is_stalled: false,
        });
    }

    fn record_stall(&mut self) {
        if let Some(stall) = self.status.failure() {
            self.report(stall);
        }
    }

    /// Publishes a failure. Logs it if it is the first one, or if it names other events.
    fn report(&mut self, failure: ProjectionFailure) {
        self.failing.clone_from(&self.delivering);
        self.suspects.locked().failed(&failure.events);
        let before = self.status.failure.locked().replace(failure.clone());
        let has_other_events = |before: ProjectionFailure| {
            !failure.events.is_empty() && failure.events != before.events
        };
        if before.is_none_or(has_other_events) {
            let path = &self.status.path;
            if failure.is_stalled {
                tracing::warn!(%path, %failure, "a read model is stalled");
            } else {
                crate::log_limited!(within self.log, warn, %path, %failure, "a read model is failing; retrying with backoff");
            }
        }
        self.environment.ready();
    }

    /// Clears the failure once the projection is past its cause.
    fn record_progress(&mut self) {
        if self.must_catch_up || !self.suspects.locked().is_empty() {
            return;
        }
        self.backoff = BACKOFF_MIN;
        self.delivering = None;
        self.failing = None;
        let failure = self.status.failure.locked().take();
        if failure.is_some() {
            tracing::info!(path = %self.status.path, "a read model has recovered");
        }
    }

    /// Executes a command and replies to it. The next attempt then starts without a delay.
    async fn execute<P: Projection>(
        &mut self,
        Command { request, reply }: Command,
        factory: &mut impl FnMut() -> P,
    ) -> Result<(), Interruption> {
        let executing = async {
            match request {
                Request::Skip(event) => self.skip(&event).await,
                Request::Rebuild => self.rebuild(factory).await,
                Request::Resume => Ok(Ok(())),
            }
        };
        let (outcome, next) = match caught(executing).await {
            Ok(outcome) => (outcome, Ok(())),
            Err(Interruption::Failed(error)) => (Err(ProjectionError::Failed(error)), Ok(())),
            Err(Interruption::Stopped) => {
                (Err(ProjectionError::NotRunning), Err(Interruption::Stopped))
            }
            Err(later @ Interruption::Command(_)) => {
                let error = Failure::msg("it stalled, and a later request has replaced it");
                (Err(ProjectionError::Failed(error)), Err(later))
            }
        };
        *self.status.operation.locked() = None;
        self.backoff = BACKOFF_MIN;
        // The caller may have stopped waiting.
        let _ = reply.send(outcome);
        next
    }

    async fn skip(&mut self, event: &EventId) -> Result<Result<(), ProjectionError>, Interruption> {
        if let Err(error) = self.status.check_failing_at(event) {
            return Ok(Err(error));
        }
        let journal = self.skip_journal.clone();
        if let Some(Part { batch, range }) = self.failing.clone() {
            for index in range {
                let skip = Skip::at(&batch, index);
                if skip.id == *event {
                    let recording = skipped::record(&journal, &skip);
                    self.call("a write to the store", None, recording).await?;
                }
            }
        }
        Ok(Ok(()))
    }

    async fn rebuild<P: Projection>(
        &mut self,
        factory: &mut impl FnMut() -> P,
    ) -> Result<Result<(), ProjectionError>, Interruption> {
        // The read model may be the only remaining record of those events.
        let deleted = find_deleted(&self.store, &self.follow).await;
        if let Some(deleted) = deleted.map_err(Failure::from)? {
            return Ok(Err(ProjectionError::Incomplete(deleted)));
        }
        let mut projection = factory();
        let resetting = projection.reset(FollowError::RebuildRequested);
        match self.call("Projection::reset", None, resetting).await {
            // The default `reset` returns its argument.
            Err(Interruption::Failed(error))
                if matches!(error.downcast_ref(), Some(FollowError::RebuildRequested)) =>
            {
                let resuming = projection.resume();
                if self.call("Projection::resume", None, resuming).await? != Cursor::start() {
                    return Ok(Err(ProjectionError::NoReset));
                }
            }
            reset => reset?,
        }
        let journal = self.skip_journal.clone();
        let clearing = skipped::clear(&journal);
        self.call("a write to the store", None, clearing).await?;
        tracing::info!(path = %self.status.path, "rebuilding a read model, as requested");
        Ok(Ok(()))
    }
}

/// Turns a panic in `future` into a failure.
async fn caught<T>(
    future: impl Future<Output = Result<T, Interruption>>,
) -> Result<T, Interruption> {
    let mut future = pin!(future);
    poll_fn(|cx| {
        catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx))).unwrap_or_else(|payload| {
            let panic = Panic::from_payload(payload);
            Poll::Ready(Err(Failure::msg(format!("panic: {panic}")).into()))
        })
    })
    .await
}
