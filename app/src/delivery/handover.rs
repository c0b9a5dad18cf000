//! Outside calls that outlast the ownership of their range.
//!
//! A range does not wait for its outside calls when it moves. The previous owner stores a
//! [`Handover`](crate::protocol::Handover) for each, lets it finish, and reports its outcome to the
//! next owner. That owner takes the outcome in place of an attempt of its own. Without a report, it
//! repeats the call once the first one has certainly timed out. An activity can run for hours, so
//! its attempt has a short handover, which it keeps renewing.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::deployment::Wiring;
use crate::entity::Run;
use crate::node::Shared;
use crate::protocol::{Attempted, REPORT, RangeErrorKind};
use crate::tables::{Busy, Holds, Messaging, serve_range};

/// Waits for the call that an earlier owner has started, and returns its outcome. Returns `None` if
/// the record has no handover, or if the wait has ended without a report.
///
/// `activity` is the state of an activity, with the time of its last renewal. It is `None` for the
/// call of an outbox.
pub(super) async fn outcome(
    shared: &Shared,
    holds: &Holds,
    outbox: &str,
    id: u64,
    activity: Option<&Run>,
) -> Option<Attempted> {
    let outcome = loop {
        let known = holds.read(|state| state.handover(outbox, id).cloned())?;
        let wait = known.remaining(now_ms(), shared.get::<Messaging>().started.elapsed());

        // This returns what is left of an activity's lease, which does not depend on the wall
        // clock. Until the first renewal, the lease counts from when this owner opened the range.
        let lease = || {
            let run = activity.filter(|_| known.outcome.is_none());
            let since = run.map(|run| run.renewed.locked().unwrap_or(holds.opened));
            since.map_or(Duration::ZERO, |since| {
                known.wait.saturating_sub(since.elapsed())
            })
        };
        let wait = wait.max(lease());

        // The lease is read again after the wait, because it may have been renewed in the meantime.
        let changed = holds.until(|state| state.handover(outbox, id) != Some(&known));
        let has_elapsed = wait.is_zero() || timeout(wait, changed).await.is_err();
        if has_elapsed && lease().is_zero() {
            break known.outcome.clone();
        }
    };

    // A failover of the database may have lost the outcome that the entity has acknowledged. The next
    // attempt reads the activity's timer, and ends without a call if that is gone.
    let outcome = match outcome {
        Some(Attempted::Delivered) if activity.is_some() => Some(Attempted::NotStarted),
        outcome => outcome,
    };

    // The dispatcher removes the handover of a delivered record after its `done` event.
    if outcome != Some(Attempted::Delivered) {
        holds.change(|state| state.remove_handover(outbox, id));
    }
    outcome
}

/// The outbox, and the IDs and outcomes of records.
type Report = (String, Vec<(u64, Attempted)>);

/// Lets the attempts of a range that has left finish, and reports those with the IDs `own`.
///
/// The other attempts only wait for a call on a still earlier owner. A return drops `attempts`,
/// which cancels them all. `_busy` makes a stopping node wait for this function.
pub(super) async fn finish(
    shared: Arc<Shared>,
    range: Range,
    outbox: String,
    own: Vec<u64>,
    mut attempts: JoinSet<(u64, Attempted)>,
    _busy: Busy,
) {
    if own.is_empty() {
        return;
    }

    // An earlier release repeats the calls at once, and continues with the next ones. A call that
    // kept running here could then arrive out of order.
    let empty: Report = (outbox.clone(), Vec::new());
    let probed = shared.notify_range(range, REPORT, &empty).await;
    if probed.is_err_and(|error| RangeErrorKind::UnknownService.matches(&error)) {
        tracing::warn!(
            target: "treewarden::app",
            outbox, calls = own.len(),
            "cancelled outbox calls, because their range's new owner runs 0.1.2 and repeats them"
        );
        return;
    }

    // Attempts that have ended together share one report.
    while let Some(first) = attempts.join_next().await {
        let others = std::iter::from_fn(|| attempts.try_join_next());
        let ended = std::iter::once(first).chain(others).flatten();
        let report: Report = (
            outbox.clone(),
            ended.filter(|(id, _)| own.contains(id)).collect(),
        );
        if !report.1.is_empty()
            && let Err(error) = shared.notify_range(range, REPORT, &report).await
        {
            tracing::warn!(
                target: "treewarden::app",
                outbox, %error, calls = report.1.len(),
                "failed to report outbox calls to their range's new owner; they will be repeated"
            );
        }
    }
}

/// Registers the service with which a range's new owner receives the outcomes of the calls that an
/// earlier owner has started.
pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        REPORT,
        |shared, state, (outbox, ended): Report| async move {
            // An empty report only checks whether this release supports handovers.
            if ended.is_empty() {
                return Ok(());
            }

            // A call that a stop has cancelled counts as interrupted. A report can be repeated, so
            // it counts only while the handover has no outcome yet.
            let queue = state.added_queue(shared.get(), &outbox.as_str().into());
            for (id, _) in ended
                .iter()
                .filter(|(_, outcome)| *outcome == Attempted::Cancelled)
            {
                if state.holds.read(|holds| holds.awaits_call(&outbox, *id)) {
                    queue.with(|queue, _| queue.note_interruption(*id));
                }
            }

            state.holds.change(|holds| {
                for (id, outcome) in ended {
                    // Without a handover, this owner no longer waits for the call, and may have
                    // repeated it.
                    if holds.handover(&outbox, id).is_some() {
                        holds.leave_outcome(&outbox, id, outcome);
                    }
                }
            });
            queue.wake();
            state.holds.save().await?;
            Ok::<_, Failure>(())
        },
    );
}
