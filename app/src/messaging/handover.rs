//! Outside calls that outlast the ownership of their range.
//!
//! A range does not wait for its outside calls when it moves. The previous owner stores a
//! [`Handover`] for each, lets it finish, and reports its outcome to the next owner. That owner
//! takes the outcome in place of an attempt of its own. Without a report, it repeats the call once
//! the first one has certainly timed out. An activity can run for hours, so its attempt has a short
//! handover, which it keeps renewing.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;
use tokio::time::timeout;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_runtime::Failure;

use super::activities::Run;
use super::attempt::Attempted;
use super::drain::Busy;
use super::holds::{Holds, State};
use super::ledger::DELAY_MAX;
use super::owner;
use crate::App;
use crate::ranges::Range;
use crate::shared::Shared;

const REPORT: &str = "deliveries/report";
/// How long a report may take after the timeout of its call.
const REPORT_MARGIN: Duration = Duration::from_secs(10);
/// How long a call that a stop has cancelled waits for a process that has started since. The older
/// ones are the next to stop in a rolling restart, and would cancel it again.
const RESTART_WAIT: Duration = Duration::from_secs(60);

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Handover {
    pub(super) outbox: String,
    pub(super) id: u64,
    at_ms: u64,
    /// How long the letter waits from then on.
    wait: Duration,
    outcome: Option<Attempted>,
}

impl Handover {
    fn is_of(&self, outbox: &str, id: u64) -> bool {
        self.id == id && self.outbox == outbox
    }

    /// Returns the remaining wait in a process with this age. A wrong clock cannot extend it.
    fn remaining(&self, now_ms: u64, uptime: Duration) -> Duration {
        let age = Duration::from_millis(now_ms.saturating_sub(self.at_ms));
        match self.outcome {
            None => self.wait.saturating_sub(age),
            Some(Attempted::Cancelled) if uptime > age => self.wait.saturating_sub(age),
            Some(_) => Duration::ZERO,
        }
    }
}

impl State {
    fn handover(&self, outbox: &str, id: u64) -> Option<&Handover> {
        self.stored.handovers.iter().find(|it| it.is_of(outbox, id))
    }

    fn remove_handover(&mut self, outbox: &str, id: u64) {
        self.stored.handovers.retain(|it| !it.is_of(outbox, id));
    }

    fn set_handover(&mut self, outbox: &str, id: u64, wait: Duration, outcome: Option<Attempted>) {
        self.remove_handover(outbox, id);
        self.stored.handovers.push(Handover {
            outbox: outbox.into(),
            id,
            at_ms: now_ms(),
            wait,
            outcome,
        });
    }

    /// Notes a call that continues here. Returns `false` if it runs on an earlier owner instead.
    pub(super) fn hand_over(&mut self, outbox: &str, id: u64, timeout: Duration) -> bool {
        let is_own = self.handover(outbox, id).is_none();
        if is_own {
            self.set_handover(outbox, id, timeout.min(DELAY_MAX) + REPORT_MARGIN, None);
        }
        is_own
    }

    /// Returns whether a call counts as running on an earlier owner.
    pub(super) fn awaits_call(&self, outbox: &str, id: u64) -> bool {
        self.handover(outbox, id)
            .is_some_and(|it| it.outcome.is_none())
    }

    pub(super) fn leave_outcome(&mut self, outbox: &str, id: u64, outcome: Attempted) {
        self.set_handover(outbox, id, RESTART_WAIT, Some(outcome));
    }
}

/// Waits for the call that an earlier owner has started. Returns `None` if a new one is needed.
pub(super) async fn outcome(
    shared: &Shared,
    holds: &Holds,
    outbox: &str,
    id: u64,
    activity: Option<&Run>,
) -> Option<Attempted> {
    let outcome = loop {
        let known = holds.read(|state| state.handover(outbox, id).cloned())?;
        let wait = known.remaining(now_ms(), shared.messaging().started.elapsed());
        // The lease of an activity does not depend on the wall clock.
        let lease = || {
            let run = activity.filter(|_| known.outcome.is_none());
            let since = run.map(|it| it.renewed.locked().unwrap_or(holds.opened));
            since.map_or(Duration::ZERO, |it| known.wait.saturating_sub(it.elapsed()))
        };
        let wait = wait.max(lease());
        let changed = holds.until(|state| state.handover(outbox, id) != Some(&known));
        if (wait.is_zero() || timeout(wait, changed).await.is_err()) && lease().is_zero() {
            break known.outcome.clone();
        }
    };
    // The courier removes the handover of a delivered letter after its `done` event.
    if outcome != Some(Attempted::Delivered) {
        holds.change(|state| state.remove_handover(outbox, id));
    }
    outcome.filter(|it| matches!(it, Attempted::Delivered | Attempted::Failed(..)))
}

/// The outbox, and the IDs and outcomes of letters.
type Report = (String, Vec<(u64, Attempted)>);

/// Lets the attempts of a range that has left finish, and reports those with the IDs `own`.
pub(super) async fn finish(
    shared: Arc<Shared>,
    (range, outbox): (Range, String),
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
    let probed = owner::notify(&shared, range, REPORT, &empty).await;
    if probed.is_err_and(|error| owner::is_unknown(&error)) {
        tracing::warn!(
            target: "treewarden::app",
            outbox, calls = own.len(),
            "cancelled outbox calls, because their range's new owner runs 0.1.2 and repeats them"
        );
        return;
    }
    while let Some(first) = attempts.join_next().await {
        let others = std::iter::from_fn(|| attempts.try_join_next());
        let ended = std::iter::once(first).chain(others).flatten();
        let report: Report = (
            outbox.clone(),
            ended.filter(|it| own.contains(&it.0)).collect(),
        );
        if !report.1.is_empty()
            && let Err(error) = owner::notify(&shared, range, REPORT, &report).await
        {
            tracing::warn!(
                target: "treewarden::app",
                outbox, %error, calls = report.1.len(),
                "failed to report outbox calls to their range's new owner; they will be repeated"
            );
        }
    }
}

pub(super) fn serve(app: &mut App) {
    owner::serve(
        app,
        REPORT,
        |_, state, (outbox, ended): Report| async move {
            if ended.is_empty() {
                return Ok(());
            }
            state.holds.change(|holds| {
                for (id, outcome) in ended {
                    if holds.handover(&outbox, id).is_some() {
                        holds.leave_outcome(&outbox, id, outcome);
                    }
                }
            });
            state.holds.save().await?;
            Ok::<_, Failure>(())
        },
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn next_owner_waits_for_a_report_or_a_restarted_process() {
        let seconds = Duration::from_secs;
        let remaining = |outcome, now: u64, uptime| {
            let handover = Handover {
                outbox: String::new(),
                id: 1,
                at_ms: 100_000,
                wait: seconds(40),
                outcome,
            };
            handover.remaining(now * 1000, seconds(uptime)).as_secs()
        };
        assert_eq!(
            [0, 110, 150].map(|now| remaining(None, now, 1)),
            [40, 30, 0]
        );
        assert_eq!(remaining(Some(Attempted::Delivered), 110, 99), 0);
        assert_eq!(remaining(Some(Attempted::Cancelled), 110, 99), 30);
        assert_eq!(remaining(Some(Attempted::Cancelled), 110, 5), 0);
    }
}
