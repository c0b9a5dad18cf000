//! One attempt of an activity, from the wait for a slot to the report of its outcome.
//!
//! An activity has a record in the queue of its function, and a timer of its entity. The timer
//! holds the progress and the command for the outcome, and is due at the total timeout. A *report*
//! asks the entity to change that timer, for example to store the outcome in it.

use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_resilience::breaker::State;
use treewarden_resilience::rate::Rate;
use treewarden_runtime::{Failure, Panic};

use super::attempt::{Attempt, ERROR_BYTES_MAX, EntityRequest};
use super::endings::{MOVED_LEASE, emit_failure, extension, log_timeout, set_timeout, timed_out};
use super::slots::Slot;
use crate::client::{CALLING_ACTIVITY, Caller, HEARTBEAT};
use crate::entity::{
    ActivityContext, ActivityError, Calling, Function, Functions, Reporter, Run, Saver,
    UndecodableReport, report_once,
};
use crate::node::Shared;
use crate::protocol::inspection::abbreviated;
use crate::protocol::{
    ActivityStage, ActivityTimer, Attempted, Cause, NO_RESULT, Origin, Outcome, RENEW, Record,
    Renewal, Report, Saved, Started, envelope, failure,
};
use crate::scheduler::Suspicion;
use crate::supervision::has_type_of;
use crate::tables::{Messaging, Phase, Queue, payload, stored_timer};

/// The result of a function that returns within this time is handled without being stored first.
/// That saves a commit, and a crash during the handler repeats little work.
const QUICK: Duration = Duration::from_millis(100);
/// A record of this size would hardly shrink without its input.
const SMALL_RECORD_BYTES: usize = 512;
const RENEW_EVERY: Duration = Duration::from_secs(1);
const RENEW_TIMEOUT: Duration = Duration::from_secs(5);
/// How long an attempt retries a refused outcome before it frees its slot for other activities.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// The pause while the breaker is open, or the slots of the cluster are unavailable.
const PAUSE: Duration = Duration::from_secs(1);
/// How far ahead an attempt reserves a permit of the rate limit.
const RESERVATION_MAX: Duration = Duration::from_secs(3600);
/// How often an attempt that waits for a permit checks that it can still start.
const PERMIT_CHECK: Duration = Duration::from_millis(250);

/// An attempt's access to its range. It can outlast the range, and must not keep it in memory.
#[derive(Clone)]
pub(crate) struct Link {
    pub(crate) run: Arc<Run>,
    pub(crate) queue: Weak<Queue>,
    pub(crate) timers: Weak<Queue>,
}

/// Returns the key, the record and the Unix time of a `queued` event.
fn decode(queued: &[u8]) -> Result<(u128, Started, u64), Failure> {
    let record = envelope(queued).map_err(Failure::boxed)?;
    let started = Started::of_envelope(&record).map_err(Failure::boxed)?;
    Ok((record.key, started, record.queued_ms))
}

/// Returns what an attempt keeps of its record while it waits for a slot.
pub(super) fn without_input(queued: Arc<[u8]>) -> Arc<[u8]> {
    if queued.len() <= SMALL_RECORD_BYTES {
        return queued;
    }
    match decode(&queued) {
        Ok((key, started, started_ms)) => Started {
            input: Bytes::new(),
            ..started
        }
        .queued_with(key, "", started_ms)
        .into(),
        // The attempt reports the error.
        Err(_) => queued,
    }
}

/// Cancels an activity for an operator.
pub(super) async fn discard(
    shared: &Shared,
    queue: &Queue,
    id: u64,
    operator: &str,
) -> Result<(), Failure> {
    let Some(queued) = payload(queue, id).await? else {
        return Ok(());
    };
    let (_, started, _) = decode(&queued)?;
    // An entity of a removed type cannot take an outcome.
    if !has_type_of(shared, &started.entity) {
        return Ok(());
    }
    let operator = operator.into();
    report_once(shared, &started, &Report::Discarded { operator }).await
}

/// Makes an attempt. [`Attempted::Delivered`] means that the activity has ended in any way.
pub(super) async fn run(attempt: &Attempt, link: &Link) -> Attempted {
    let (key, started, started_ms) = match decode(&attempt.queued) {
        Ok(decoded) => decoded,
        Err(error) => return failure(Cause::Unsupported, error),
    };
    let function = attempt.shared.get::<Functions>().named(&attempt.queue);
    let attempted = match function {
        Some(function) => {
            run_function(attempt, link, function, key, started.clone(), started_ms).await
        }
        None => {
            let error =
                "this program has no such activity; add it with App::activity, or as an alias";
            failure(Cause::Unsupported, error)
        }
    };

    // The total timeout must not end an activity that waits for another release, so `None` suspends
    // it. After a failure of the function itself, a suspended timeout starts again.
    let timeout = match (&attempted, function) {
        (Attempted::Failed(Cause::Unsupported, ..), _) => None,
        (
            Attempted::Failed(Cause::Transient | Cause::Interrupted | Cause::Probe, ..),
            Some(function),
        ) => Some(function.options.total_timeout),
        _ => return attempted,
    };

    // If the range is gone or leaving, an attempt on its next owner adjusts the timeout.
    let Some(timers) = link
        .timers
        .upgrade()
        .filter(|_| !attempt.departure.has_started())
    else {
        return attempted;
    };
    let Started { entity, timer, .. } = &started;
    let setting = set_timeout(&attempt.shared, &timers, entity, timer, timeout);
    match Box::pin(setting).await {
        // An unsupported activity is retried only after an hour, which could be too late to suspend
        // the timeout. `Waiting` is retried within seconds.
        Err(error) if timeout.is_none() => {
            let error =
                format!("this program cannot run it, and failed to suspend its timeout: {error}");
            failure(Cause::Waiting, error)
        }
        _ => attempted,
    }
}

/// Makes an attempt with a function that this release has. It stops early if the activity ends in
/// another way, or if its range has moved and the new owner no longer waits for this attempt.
async fn run_function(
    attempt: &Attempt,
    link: &Link,
    function: &Function,
    key: u128,
    started: Started,
    started_ms: u64,
) -> Attempted {
    if !has_type_of(&attempt.shared, &started.entity) {
        let error = "this program does not have the type of its entity";
        return failure(Cause::Unsupported, error);
    }

    let run = &link.run;
    let reporter = Reporter::new(
        attempt.shared.clone(),
        started,
        run.clone(),
        attempt.share(),
    );
    // A cancellation waits until the key has left this set. Dropping `activity` removes the key.
    function.attempted.send_if_modified(|keys| keys.insert(key));
    let is_extra = link
        .queue
        .upgrade()
        .is_some_and(|queue| queue.with(|pending, _| pending.has_extra_attempt(attempt.begin.id)));
    let activity = Activity {
        attempt,
        function,
        link,
        key,
        started_ms,
        is_extra,
        reporter,
    };

    let attempted = tokio::select! {
        biased;
        // The record has left its queue, for example after a cancellation. This branch comes first,
        // so that the function is not polled again.
        () = run.ended.notified() => Attempted::Delivered,
        attempted = activity.follow_move() => attempted,
        attempted = activity.run() => attempted.err().unwrap_or(Attempted::Delivered),
    };

    match (&attempted, link.queue.upgrade()) {
        (Attempted::Failed(_, error, _), _) => run.note_error(error.clone()),
        // The entity has ended the record, so the dispatcher needs no commit for that.
        (Attempted::Delivered, Some(queue)) => drop(queue.catch_up().await),
        _ => {}
    }
    attempted
}

/// The slots and the data that an attempt has once it may call the function.
struct Admitted<L, T> {
    /// The node's slot, which is held until the call ends.
    local: L,
    /// The slot of `cluster_concurrency`.
    slot: Option<Slot>,
    /// The turn at the rate limit, which is held until the call starts.
    turn: Option<T>,
    input: Bytes,
    /// The time until the total timeout.
    left: Duration,
    saved: Option<Saved>,
}

struct Activity<'a> {
    attempt: &'a Attempt,
    function: &'a Function,
    link: &'a Link,
    key: u128,
    started_ms: u64,
    /// Whether an operator has requested this attempt ahead of its time.
    is_extra: bool,
    reporter: Arc<Reporter>,
}

impl Drop for Activity<'_> {
    fn drop(&mut self) {
        self.function
            .attempted
            .send_if_modified(|keys| keys.remove(&self.key));
    }
}

impl Activity<'_> {
    /// Returns `Ok` once it has reported an outcome.
    async fn run(&self) -> Result<(), Attempted> {
        let (left, _) = self.stored().await?;
        let unreported = self.link.run.unreported.locked().take();
        if let Some(report) = unreported.map(|report| report.0) {
            return self.finish(report, Duration::ZERO).await;
        }
        // The timer alone would not stop the function while its entity is paused or failing.
        let (report, took) = tokio::select! {
            biased;
            called = self.call_supervised() => called?,
            () = self.expired(left) => (self.timed_out(), Duration::MAX),
        };
        if let Report::Outcome(ActivityStage::Done, outcome) = &report
            && took < QUICK
            && self.hand_in(outcome).await.is_some()
        {
            return Ok(());
        }
        self.finish(report, REPORT_TIMEOUT).await
    }

    /// Waits for the total timeout.
    async fn expired(&self, mut left: Duration) {
        while !left.is_zero() {
            sleep(left).await;
            left = self.extension();
        }
    }

    fn extension(&self) -> Duration {
        extension(&self.attempt.holds, self.function, self.started_ms)
    }

    fn timed_out(&self) -> Report {
        let queue = self.link.queue.upgrade();
        let id = self.attempt.begin.id;
        let error = queue.and_then(|shared| shared.with(|queue, _| queue.returned_error(id)));
        log_timeout(
            &self.attempt.shared,
            self.function.name(),
            &self.reporter.started.entity,
            error.as_deref(),
        );
        timed_out(error)
    }

    /// Has the entity handle a result at once, by firing the activity's timer early with the result
    /// in its command. Returns `None` if the result must be reported instead.
    async fn hand_in(&self, outcome: &[u8]) -> Option<()> {
        let attempt = self.attempt;
        let Started {
            entity,
            timer: name,
            ..
        } = &self.reporter.started;

        let drain = &attempt.shared.get::<Messaging>().drain;

        // A suspect attempt may have killed an earlier process, and another crash would count
        // against the function even if the handler caused it. A cleanup belongs to a deleted
        // entity, so no handler takes its result.
        if attempt.suspicion != Suspicion::None
            || attempt.departure.has_started()
            || drain.has_started()
            || ActivityTimer::parse(name)?.is_cleanup()
        {
            return None;
        }

        let timers = self.link.timers.upgrade()?;
        let id = timers.with(|queue, _| queue.timers().timer(entity, name))?;
        let timer = stored_timer(&timers, entity, name).await.ok()??;

        // The request below can outlast the range, and must not keep its timers in memory.
        drop(timers);
        let origin = Origin::Timer {
            name: name.clone(),
            id,
            due_ms: now_ms(),
            period_ms: None,
            is_result: true,
            cause: None,
            timeline: attempt.timeline,
            trace: timer.trace,
        };
        let request = EntityRequest {
            entity: entity.clone(),
            command: timer.with_outcome(outcome).command,
            origin,
        };

        tokio::select! {
            biased;
            _ = attempt.send(request) => {}
            () = drain.until(|phase| phase >= Phase::Draining) => {}
        }

        // The entity also acknowledges a timer that was replaced, so only the queue shows the effect.
        let queue = self.link.queue.upgrade()?;
        queue.catch_up().await.ok()?;
        queue
            .with(|pending, _| !pending.records.contains(attempt.begin.id))
            .then_some(())
    }

    /// Reports an outcome until the entity has stored it. If that fails for `limit`, the report is
    /// set aside in memory, and the next attempt sends it instead of calling the function again.
    async fn finish(&self, report: Report, limit: Duration) -> Result<(), Attempted> {
        let drain = &self.attempt.shared.get::<Messaging>().drain;
        let begun = Instant::now();

        // This returns `None` to keep retrying, or else the cause of the attempt's failure and the
        // memory that is reserved for the report.
        let set_aside = |error: &Failure| {
            let reserve = || {
                let memory = self.function.unreported.clone();
                memory
                    .try_acquire_many_owned(report.encode().len() as u32)
                    .ok()
            };

            // Only another release can decode the report, so the attempt ends even if there is no
            // memory to keep it.
            if error.downcast_ref::<UndecodableReport>().is_some() {
                return Some((Cause::Unsupported, reserve()));
            }

            // The result would be lost without a next attempt on this node, or without memory for
            // it. The retries continue in both cases.
            let has_next_attempt = !drain.has_started() && !self.attempt.departure.has_started();
            let memory = (has_next_attempt && begun.elapsed() >= limit).then(reserve)??;
            Some((Cause::Waiting, Some(memory)))
        };

        let refused = tokio::select! {
            refused = self.reporter.report_unless(&report, set_aside) => refused,
            () = drain.until(|phase| phase == Phase::Cancelling) => return Err(Attempted::Cancelled),
        };
        let Some(((cause, memory), error)) = refused else {
            return Ok(());
        };

        // The next owner may run a release whose own result fits.
        if self.attempt.departure.has_started() {
            return Err(Attempted::NotStarted);
        }
        *self.link.run.unreported.locked() = memory.map(|memory| Box::new((report, memory)));
        Err(failure(cause, error))
    }

    async fn input(&self) -> Result<Bytes, Attempted> {
        let queue = self.link.queue.upgrade().ok_or(Attempted::NotStarted)?;
        let unreadable = |error| failure(Cause::Waiting, format!("{error:#}"));
        let queued = payload(&queue, self.attempt.begin.id).await;
        let queued = queued.map_err(unreadable)?.ok_or(Attempted::Delivered)?;
        Ok(decode(&queued).map_err(unreadable)?.1.input)
    }

    /// Returns the time until the total timeout, and the progress.
    async fn stored(&self) -> Result<(Duration, Option<Saved>), Attempted> {
        let timers = self.link.timers.upgrade().ok_or(Attempted::NotStarted)?;
        let Started { entity, timer, .. } = &self.reporter.started;
        let read = async {
            timers.catch_up().await?;
            if timers.with(|queue, _| queue.timers().timer(entity, timer).is_none()) {
                // The record must not end merely because its transaction is still being applied.
                timers.journal.store().transaction().commit().await?;
                timers.catch_up().await?;
            }
            stored_timer(&timers, entity, timer).await
        };
        match read.await {
            Ok(Some(timer)) => Ok((
                timer.delay.max(self.extension()),
                timer.activity.and_then(|activity| activity.progress),
            )),
            Ok(None) => Err(Attempted::Delivered),
            Err(error) => Err(failure(Cause::Waiting, format!("{error:#}"))),
        }
    }

    /// Waits for the slots and calls the function. If that ends the activity, it returns the report
    /// and the duration of the call. Otherwise the error is the outcome of this attempt.
    async fn call_supervised(&self) -> Result<(Report, Duration), Attempted> {
        let attempt = self.attempt;
        let function = self.function;
        let run = &self.reporter.run;
        // `call_outside` polls `admission` only after any attempt on the previous owner has ended.
        // The activity counts as running during that wait.
        let elsewhere = run.running();
        let admission = async {
            drop(elsewhere);
            let local = function
                .slots
                .take(attempt.share(), attempt.begin.attempt)
                .await;
            // Only the holders of the node's slots poll an open breaker.
            while self.is_breaker_open() || self.is_other_name_paused() {
                sleep(PAUSE).await;
            }

            let slot = self.cluster_slot().await?;

            // An attempt does not keep a large input in memory while it waits for its slots. The
            // timer is read again, because the activity may have ended or saved progress during the
            // wait.
            let input = self.input().await?;
            let (mut left, saved) = self.stored().await?;
            let mut turn = None;
            if let Some(rate) = &function.options.rate_limit {
                let begun = Instant::now();

                // Only the holder of the turn waits for a permit. The attempt number 1 bypasses the
                // separate limit on retries.
                turn = Some(function.rate_turn.take(attempt.share(), 1).await);
                self.permit(rate).await?;
                // The wait counts toward the total timeout, but a pause of the function does not.
                left = left.saturating_sub(begun.elapsed()).max(self.extension());
            }

            // An operator may have paused the function during the wait for the cluster's slot.
            if self.is_other_name_paused() {
                return Err(Attempted::NotStarted);
            }
            Ok(Admitted {
                local,
                slot,
                turn,
                input,
                left,
                saved,
            })
        };

        // `call_outside` returns only an `Attempted`, so the call passes its report and its start
        // time out through these variables.
        let mut report = None;
        let mut called_at = Instant::now();
        let reported = &mut report;
        let call = |admitted: Admitted<_, _>| {
            let Admitted {
                local,
                slot,
                turn,
                input,
                left,
                saved,
            } = admitted;

            // Until now no other attempt could take a permit, so a delay has not collected any.
            drop(turn);
            called_at = Instant::now();
            async move {
                let _local = local;

                // The total timeout has passed during the admission, so the function must not
                // start.
                if left.is_zero() {
                    *reported = Some(self.timed_out());
                    return Attempted::NotStarted;
                }
                self.call_in(slot, input, saved, reported).await
            }
            .boxed()
        };

        // A report ends the activity, so `attempted` matters only if there is none.
        let attempted = attempt.call_outside(Some(run), admission, call).await;
        Ok((report.ok_or(attempted)?, called_at.elapsed()))
    }

    /// The dispatcher knows only the pause of its own queue, and a function can have aliases.
    fn is_other_name_paused(&self) -> bool {
        let Attempt { holds, queue, .. } = self.attempt;
        let mut others = self.function.queues().filter(|other| other != queue);
        others.any(|other| holds.read(|holds| holds.stored.paused.contains(&*other)))
    }

    fn is_breaker_open(&self) -> bool {
        let breaker = self.function.options.breaker.as_deref();
        breaker.is_some_and(|breaker| breaker.try_acquire(Instant::now().into_std()).is_err())
    }

    /// Waits for a permit, for as long as this attempt could start with it.
    async fn permit(&self, rate: &Rate) -> Result<(), Attempted> {
        let holds = &self.attempt.holds;
        let mut acquiring = pin!(rate.acquire(1, RESERVATION_MAX));
        loop {
            if holds.read(|state| self.function.is_paused(&state.stored)) || self.is_breaker_open()
            {
                return Err(Attempted::NotStarted);
            }
            let check_at = Instant::now() + PERMIT_CHECK;
            match timeout_at(check_at, acquiring.as_mut()).await {
                Err(_) => continue,
                Ok(Ok(())) if check_at.elapsed() <= PERMIT_CHECK => return Ok(()),
                // The permit has expired. The rate limit counts it at the time when it was due, and
                // would admit the next attempt together with this one.
                Ok(Ok(())) => {}
                Ok(Err(_)) => sleep(PAUSE).await,
            }
            acquiring.set(rate.acquire(1, RESERVATION_MAX));
        }
    }

    /// Calls the function for as long as its slot of the cluster is valid. `slot` is `None` if the
    /// function needs none. Sets `report` if no attempt follows.
    async fn call_in(
        &self,
        mut slot: Option<Slot>,
        input: Bytes,
        saved: Option<Saved>,
        report: &mut Option<Report>,
    ) -> Attempted {
        let _running = (self.link.run.running(), self.function.running.enter());
        self.link.run.open_steps.locked().get_or_insert_default();
        let begin = self.attempt.begin;
        if let Some(queue) = self.link.queue.upgrade() {
            queue.with(|queue, _| queue.stop_waiting(begin.id));
        }

        let cx = ActivityContext::new(
            self.reporter.clone(),
            self.key,
            begin.attempt,
            self.attempt.failures,
            saved,
        );
        let saver = cx.saver.clone();
        let calling = match (self.function.call)(cx, &input) {
            Ok(calling) => calling,
            Err(error) => {
                let error = format!("failed to decode its input: {error}");
                return failure(Cause::Unsupported, error);
            }
        };

        // The lease is polled first, so the function does not continue once its slot is lost.
        let lost = async {
            match &mut slot {
                Some(slot) if slot.is_valid() => slot.lost().await,
                // The lease has ended between the admission and this call.
                Some(_) => {}
                None => pending().await,
            }
        };
        tokio::select! {
            biased;
            () = lost => failure(Cause::Waiting, "failed to renew its slot of cluster_concurrency"),
            attempted = self.call(calling, &saver, report) => attempted,
        }
    }

    async fn cluster_slot(&self) -> Result<Option<Slot>, Attempted> {
        let shared = &self.attempt.shared;
        let limit = self.function.options.cluster_concurrency;
        let Some(limit) = limit.filter(|_| shared.profile.leases_slots) else {
            return Ok(None);
        };
        let slot = Slot::take(shared, self.function, limit).await.map(Some);
        if slot.is_err() {
            // It keeps the node's slot, so a large backlog does not multiply the requests.
            sleep(PAUSE).await;
        }
        slot.map_err(|error| {
            failure(
                Cause::Waiting,
                format!("failed to get a slot of cluster_concurrency: {error}"),
            )
        })
    }

    /// Runs the function with its breaker and its timeout. Sets `report` if no attempt follows.
    async fn call(
        &self,
        calling: Calling,
        saver: &Saver,
        report: &mut Option<Report>,
    ) -> Attempted {
        let options = &self.function.options;
        let now = || Instant::now().into_std();
        let breaker = options.breaker.as_deref();
        let limit = options.attempt_timeout;

        // A call through a breaker that is not closed is a probe of the called service.
        let is_probe =
            breaker.is_some_and(|breaker| matches!(breaker.state(), State::Open | State::HalfOpen));

        // The admission has checked the breaker, but has kept no permit. The breaker may have
        // opened since, or other attempts may have taken its probes.
        let Ok(permit) = breaker
            .map(|breaker| breaker.try_acquire(now()))
            .transpose()
        else {
            return Attempted::NotStarted;
        };

        // These scopes let the function's calls to entities check that the activity is still
        // pending, and stop the heartbeat's clock while they wait.
        let caller = Caller {
            entity: self.reporter.started.entity.clone(),
            queue: self.attempt.queue.clone(),
            key: self.key,
        };
        let calling = CALLING_ACTIVITY.scope(caller, AssertUnwindSafe(calling).catch_unwind());
        let calling = HEARTBEAT.scope(self.reporter.heartbeat.clone(), calling);

        // The wait for the slots must not count as silence.
        self.reporter.heartbeat.beat();
        let mut broken_step = self.reporter.broken_step.subscribe();
        let ended = tokio::select! {
            biased;
            ended = calling => Ok(ended),
            // A step that cannot be stored or read never returns, and needs a corrected release.
            _ = broken_step.changed() => return failure(Cause::Unsupported, &*broken_step.borrow()),
            () = sleep(limit) => Err(("attempt_timeout", limit)),
            limit = self.silent() => Err(("heartbeat_timeout", limit)),
        };

        let has_timed_out = ended.is_err();
        let has_panicked = matches!(ended, Ok(Err(_)));
        let result = match ended {
            Ok(Ok(result)) => result,
            Ok(Err(panic)) => Err(ActivityError::transient(format!(
                "panic: {}",
                Panic::from_payload(panic)
            ))),
            Err((option, limit)) => Err(ActivityError::transient(format!(
                "{NO_RESULT} {option} of {limit:?}"
            ))),
        };

        // Unreadable progress says nothing about the called service, so the breaker gets no result.
        if let (Err(error), Some(cause)) = (&result, &*self.reporter.undecodable.locked())
            && (error.is_format_error || has_panicked)
        {
            return failure(
                Cause::Unsupported,
                format!("failed to decode its progress: {cause}"),
            );
        }

        // A permanent error is about this activity, so it does not count against the called
        // service.
        if let Some(permit) = permit {
            permit.finish(result.as_ref().is_err_and(|error| !error.is_permanent), now);
        }

        // An attempt that has failed before any new step may just not have reached the stored ones.
        let has_advanced = self.reporter.has_advanced.load(Ordering::Relaxed);
        if has_advanced || result.as_ref().err().is_none_or(|error| error.is_permanent) {
            saver.warn_of_skipped_steps(self.function.name());
        }

        let error = match result {
            Ok(outcome) => {
                *report = Some(Report::Outcome(ActivityStage::Done, outcome));
                return Attempted::Delivered;
            }
            Err(error) => error,
        };

        self.function.failures.fetch_add(1, Ordering::Relaxed);
        let text = abbreviated(&error.cause, ERROR_BYTES_MAX);
        let attempts = self.attempt.begin.attempt;
        // An attempt that has saved new progress restarts the count of failures.
        let failures = if has_advanced {
            1
        } else {
            self.attempt.failures + 1
        };

        // A probe of the breaker, an operator's retry and a requested delay use up no attempt.
        let uses_attempt = !is_probe && !self.is_extra && error.retry_after.is_none();
        let is_exhausted = uses_attempt && failures >= options.attempts_max;
        if error.is_permanent || is_exhausted {
            tracing::warn!(
                target: "treewarden::app",
                activity = self.function.name(), entity = self.reporter.started.entity,
                attempts, error = text, "an activity has failed, and is not retried"
            );
            emit_failure(&self.attempt.shared, self.function.name());
            *report = Some(if has_timed_out {
                timed_out(None)
            } else {
                Report::Outcome(
                    ActivityStage::Failed,
                    Outcome::Failed(text.clone()).encoded(),
                )
            });
        }

        let cause = if is_probe {
            Cause::Probe
        } else if has_timed_out {
            Cause::Interrupted
        } else {
            Cause::Transient
        };
        Attempted::Failed(cause, text, error.retry_after)
    }

    /// Waits until the heartbeat timeout has passed, and returns it.
    async fn silent(&self) -> Duration {
        let Some(limit) = self.function.options.heartbeat_timeout else {
            return pending().await;
        };
        self.reporter.heartbeat.silent_for(limit).await;
        limit
    }

    /// Once the range has moved, keeps its new owner from starting another attempt. Returns when
    /// this attempt must stop.
    async fn follow_move(&self) -> Attempted {
        let Attempt { shared, holds, .. } = self.attempt;
        self.attempt.departure.started().await;
        let request = (&*self.attempt.queue, self.attempt.begin.id);
        let mut until = Instant::now() + MOVED_LEASE;
        loop {
            sleep(RENEW_EVERY).await;
            let sent = Instant::now();
            let renewal = shared.call_range_within(holds.range, RENEW, &request, RENEW_TIMEOUT);
            match timeout_at(until, renewal).await {
                Ok(Ok(Renewal::Renewed)) => until = sent + MOVED_LEASE,
                Ok(Ok(Renewal::Ended)) => return Attempted::Delivered,
                Ok(Err(_)) if sent < until => {}
                _ => return Attempted::NotStarted,
            }
        }
    }
}
