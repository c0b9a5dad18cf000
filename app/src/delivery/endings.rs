//! The timeouts and the cancellation of an activity: what must happen before its timer fires.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_operate::keys;
use treewarden_persistence::outbox::plumbing::{QUEUED, now_ms};
use treewarden_runtime::{Failure, Severity, SystemEvent};

use super::attempt::Attempt;
use crate::base::DELAY_MAX;
use crate::client::ask_or_fail;
use crate::entity::{Function, Functions};
use crate::node::Shared;
use crate::protocol::{
    ActivityStage, ActivityTimer, Origin, Outcome, QueueKind, Record, Report, Subject,
};
use crate::supervision::has_type_of;
use crate::tables::{Holds, Queue, append, stored_timer};

/// How long an attempt whose range has moved continues without a response from the new owner.
pub(super) const MOVED_LEASE: Duration = Duration::from_secs(20);
/// During a pause, a timeout is put off by at least this time.
const EXTENSION_MIN: Duration = Duration::from_secs(60);

/// Returns the time that an activity has left because its function was paused.
pub(super) fn extension(holds: &Holds, function: &Function, started_ms: u64) -> Duration {
    let now_ms = now_ms();
    let (paused_ms, is_paused) = holds.read(|holds| {
        let paused_ms = |queue: Arc<str>| holds.stored.paused_ms(&queue, started_ms, now_ms);
        let longest = function.queues().map(paused_ms).max();
        (longest.unwrap_or(0), function.is_paused(&holds.stored))
    });

    let used = Duration::from_millis(now_ms.saturating_sub(started_ms + paused_ms));
    let left = function.options.total_timeout.saturating_sub(used);
    match paused_ms {
        _ if is_paused => left.clamp(EXTENSION_MIN, DELAY_MAX),
        0 => Duration::ZERO,
        _ => left.min(DELAY_MAX),
    }
}

/// Names the entity of an activity that has reached its total timeout.
pub(super) fn log_timeout(shared: &Shared, activity: &str, entity: &str, error: Option<&str>) {
    tracing::warn!(
        target: "treewarden::app",
        activity, entity, error, "an activity has failed to finish within its total_timeout"
    );
    emit_failure(shared, activity);
}

/// Emits the event with which the dashboard reports activities that have given up. Its text is
/// always the same, so that any number of them is merged into one event.
pub(super) fn emit_failure(shared: &Shared, activity: &str) {
    shared.system.emit_event(|| {
        let queue = QueueKind::Activity.queue(activity);
        let path = format!("app/{}/{queue}", shared.name);
        let text = "an activity has failed or timed out, and is not retried";
        SystemEvent::new(path, keys::app_queue::ACTIVITY_FAILED_EVENT, text)
            .severity(Severity::Error)
    });
}

/// Returns the outcome at the total timeout, given the error that the last attempt has returned.
pub(super) fn timed_out(error: Option<String>) -> Report {
    match error {
        Some(error) => {
            let error = format!("the total_timeout has passed; the last error was: {error}");
            Report::Outcome(ActivityStage::Failed, Outcome::Failed(error).encoded())
        }
        None => Report::Outcome(ActivityStage::TimedOut, Outcome::TimedOut.encoded()),
    }
}

/// Suspends an activity's total timeout with `None`, or else restarts it if it is suspended.
///
/// A suspension is stored as a timer that is never due.
pub(super) async fn set_timeout(
    shared: &Shared,
    timers: &Queue,
    entity: &str,
    name: &str,
    timeout: Option<Duration>,
) -> Result<(), Failure> {
    timers.catch_up().await?;

    // An activity without a timer has ended.
    let Some(timer) = stored_timer(timers, entity, name).await? else {
        return Ok(());
    };
    let is_suspended = timer
        .activity
        .as_ref()
        .is_some_and(|awaited| awaited.is_suspended);

    // The timer is already in the requested state. A running timeout must not start again.
    if is_suspended == timeout.is_none() {
        return Ok(());
    }

    // The entity makes the change, so that it is ordered with its other changes of this timer.
    if has_type_of(shared, entity) {
        let report = timeout.map_or(Report::Suspend, Report::Extend);
        let origin = Origin::Report { timer: name.into() };
        return ask_or_fail(shared, entity, report.encode().into(), &origin).await;
    }

    // This owner cannot run the entity, so no command races with this write.
    let timer = timer.with_timeout(timeout);
    let replaces = true;
    let is_compact = false;
    let queued = timer.queued(entity.into(), name.into(), replaces, now_ms(), is_compact);
    append(&timers.journal, QUEUED, &[queued]).await?;
    timers.wake();
    Ok(())
}

/// Prepares the `attempt` of an activity's timer. Returns `false` if the timer was replaced
/// instead.
///
/// In the stage `Running`, the timer is the total timeout. In any other stage, it delivers a stored
/// outcome. `queue` is that of the activity's function. A *cleanup* is an activity that was started
/// by the command that deleted its entity, so no handler takes its outcome.
pub(super) async fn may_fire(
    attempt: &Attempt,
    queue: &Queue,
    timers: &Queue,
    entity: &str,
    timer: ActivityTimer<'_>,
) -> Result<bool, Failure> {
    let function = attempt.shared.get::<Functions>().named(&timer.queue());

    // The entity may handle a cancellation only after the function has stopped, also on an evicted
    // owner of the range.
    if timer.stage == ActivityStage::Cancelled {
        attempt
            .shared
            .agreement
            .until_exclusive(attempt.holds.range)
            .await;

        // A moved attempt has stopped by then, and a function that blocks its thread may never stop.
        let _ = timeout(MOVED_LEASE, stopped(&attempt.holds, queue, function, timer)).await;
    }

    // An unreadable queue is reported, and must not keep its activities from timing out. The timer
    // of a cleanup must not fire even then, because its entity has been deleted.
    if timer.stage != ActivityStage::Running
        || (queue.catch_up().await.is_err() && !timer.is_cleanup())
    {
        return forget_suspect(&attempt.holds, timer).await.map(|()| true);
    }

    // The total timeout is due. A report replaces the timer if the timeout is extended, if the
    // outcome must include the last error, or if the entity has been deleted.
    let (started_ms, error) = queue.with(|queue, _| match queue.id_of_key(timer.key) {
        Some(id) => (queue.records.queued_ms(id), queue.returned_error(id)),
        None => (None, None),
    });

    // An activity that waits for another release must not time out, so its timeout is suspended.
    // `started_ms` is `None` if the queue does not have its record.
    let is_supported = function.is_some() && has_type_of(&attempt.shared, entity);
    if started_ms.is_some() && !is_supported {
        set_timeout(&attempt.shared, timers, entity, &timer.to_string(), None).await?;
        return Ok(false);
    }

    let left = function
        .zip(started_ms)
        .map(|(function, at)| extension(&attempt.holds, function, at));
    let left = left.filter(|left| !left.is_zero());

    // Retries of this timer do not log the timeout again.
    if left.is_none() && attempt.begin.attempt == 1 {
        log_timeout(&attempt.shared, timer.function, entity, error.as_deref());
    }
    let report = match left {
        Some(left) => Report::Extend(left),
        None if error.is_some() || timer.is_cleanup() => timed_out(error),
        // The timer's command already has the outcome `TimedOut`.
        None => return forget_suspect(&attempt.holds, timer).await.map(|()| true),
    };

    let origin = Origin::Report {
        timer: timer.to_string(),
    };
    ask_or_fail(&attempt.shared, entity, report.encode().into(), &origin).await?;
    Ok(false)
}

/// An activity that has ended gets no further trial, which would clear its crashes.
async fn forget_suspect(holds: &Holds, timer: ActivityTimer<'_>) -> Result<(), Failure> {
    let is_own = |subject: &Subject| *subject == Subject::delivery(&timer.queue(), timer.key);
    if holds.read(|state| state.suspects().any(|suspect| is_own(&suspect.subject))) {
        holds.change(|state| state.forget(is_own));
        holds.save().await?;
    }
    Ok(())
}

/// Waits until a cancelled activity has no attempt, here or on an earlier owner of its range.
async fn stopped(
    holds: &Holds,
    queue: &Queue,
    function: Option<&Function>,
    timer: ActivityTimer<'_>,
) {
    let name = timer.queue();
    if let Some(function) = function {
        drop(
            function
                .attempted
                .subscribe()
                .wait_for(|keys| !keys.contains(&timer.key))
                .await,
        );
    }

    // An attempt on an earlier owner is visible only through its handover.
    let mut moved = holds.read(|holds| {
        let handovers = holds
            .stored
            .handovers
            .iter()
            .filter(|handover| *handover.outbox == *name);
        handovers.map(|handover| handover.id).collect::<Vec<_>>()
    });

    // The ID of a record that has ended is unknown, so this waits for all such records. If the
    // queue is unreadable, it waits for all of its handovers.
    if !moved.is_empty() && queue.catch_up().await.is_ok() {
        queue.with(|pending, _| {
            moved.retain(|&id| {
                !pending.records.contains(id) || pending.id_of_key(timer.key) == Some(id)
            })
        });
    }

    holds
        .until(|holds| !moved.iter().any(|&id| holds.awaits_call(&name, id)))
        .await;
}
