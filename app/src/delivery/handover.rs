//! Outside calls that outlast the ownership of their range.
//!
//! A range does not wait for its outside calls when it moves. The previous owner stores a
//! [`Handover`] for each, lets it finish, and reports its outcome to the
//! next owner. That owner takes the outcome in place of an attempt of its own. Without a report, it
//! repeats the call once the first one has certainly timed out. An activity can run for hours, so
//! its attempt has a short handover, which it keeps renewing.
//!
//! An owner that cannot tell whether its handovers were stored, as during an outage of the
//! database, cancels their calls and then *withdraws* them. The next owner repeats those at once.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::Failure;

use super::kinds::activities::run_of;
use crate::base::Range;
use crate::deployment::Wiring;
use crate::entity::Run;
use crate::node::Shared;
use crate::protocol::{Attempted, Handover, REPORT, WITHDRAW};
use crate::tables::{Busy, Holds, Messaging, Phase, Queue, serve_range};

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

        let lease = || activity.map_or(Duration::ZERO, |run| lease_left(holds, &known, run));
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

/// Returns what is left of an activity's lease, which does not depend on the wall clock. Until the
/// first renewal, the lease counts from when this owner opened the range.
fn lease_left(holds: &Holds, handover: &Handover, run: &Run) -> Duration {
    let (length, since) = match *run.renewed.locked() {
        _ if handover.outcome.is_some() => return Duration::ZERO,
        Some(renewed) => (handover.wait, renewed),
        None => (handover.lease_left.unwrap_or(handover.wait), holds.opened),
    };
    length.saturating_sub(since.elapsed())
}

/// Records what is left of the leases that a leaving range has been waiting for, so that its next
/// owner does not start the wait again. `name` is that of the queue of an activity.
pub(super) fn pass_on_leases(holds: &Holds, queue: &Queue, name: &str, own: &[Handover]) {
    let mut inherited = holds.read(|holds| holds.stored.handovers.clone());
    inherited.retain(|handover| handover.outbox == name && !own.contains(handover));
    for handover in inherited {
        if let Some(run) = run_of(queue, handover.id) {
            let left = lease_left(holds, &handover, &run);
            holds.change(|holds| holds.set_lease_left(name, handover.id, Some(left)));
        }
    }
}

/// The outbox, and the IDs and outcomes of records.
type Report = (String, Vec<(u64, Attempted)>);

/// The attempts of one queue whose range has left.
pub(super) struct Calls {
    pub(super) shared: Arc<Shared>,
    pub(super) range: Range,
    pub(super) outbox: String,
    /// The handovers whose calls this node makes, until their outcomes are reported. The other
    /// attempts only wait for a call on a still earlier owner.
    pub(super) own: Vec<Handover>,
    pub(super) attempts: JoinSet<(u64, Attempted)>,
}

impl Calls {
    /// Lets the calls finish and reports them, if their handovers are stored. Otherwise it cancels
    /// them, because the next owner may not wait. `busy` makes a stopping node wait for the calls.
    pub(super) async fn finish(mut self, is_stored: oneshot::Receiver<()>, busy: Busy) {
        if self.own.is_empty() {
            return;
        }
        if is_stored.await.is_ok() {
            self.report_outcomes().await;
        }
        self.attempts.shutdown().await;
        drop(busy);

        let drain = self.shared.get::<Messaging>().drain.clone();
        tokio::select! {
            biased;
            () = drain.until(|phase| phase == Phase::Cancelling) => {}
            () = self.withdraw() => {}
        }
    }

    async fn report_outcomes(&mut self) {
        let outbox = &self.outbox;

        // Attempts that have ended together share one report.
        while let Some(first) = self.attempts.join_next().await {
            let others = std::iter::from_fn(|| self.attempts.try_join_next());
            let ended = std::iter::once(first).chain(others).flatten();
            let is_own = |id| self.own.iter().any(|handover| handover.id == id);
            let report: Report = (
                outbox.clone(),
                ended.filter(|(id, _)| is_own(*id)).collect(),
            );
            if report.1.is_empty() {
                continue;
            }

            match self.shared.notify_range(self.range, REPORT, &report).await {
                Ok(()) => (self.own).retain(|own| report.1.iter().all(|(id, _)| *id != own.id)),
                Err(error) => tracing::warn!(
                    target: "treewarden::app",
                    outbox, %error, calls = report.1.len(),
                    "failed to report outbox calls to their range's new owner; they will be repeated"
                ),
            }
        }
    }

    /// Tells the range's owner that the unreported calls have stopped, however long the range stays
    /// without one.
    async fn withdraw(&self) {
        if self.own.is_empty() {
            return;
        }

        // Each notification already retries with backoff, so the loop needs no pause.
        let notify = || self.shared.notify_range(self.range, WITHDRAW, &self.own);
        while notify().await.is_err() {}
    }
}

/// Registers the services with which a range's new owner receives the outcomes of the calls that an
/// earlier owner has started.
pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        WITHDRAW,
        |_, state, withdrawn: Vec<Handover>| async move {
            state.holds.change(|holds| {
                for Handover {
                    outbox, id, at_ms, ..
                } in withdrawn
                {
                    // If the handover was never stored, a later owner may have made its own.
                    let is_same =
                        |known: &Handover| known.at_ms == at_ms && known.outcome.is_none();
                    if holds.handover(&outbox, id).is_some_and(is_same) {
                        holds.leave_outcome(&outbox, id, Attempted::NotStarted);
                    }
                }
            });
            state.holds.save().await
        },
    );

    serve_range(
        wiring,
        REPORT,
        |shared, state, (outbox, ended): Report| async move {
            // The protocol allows an empty report, which needs no write.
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
