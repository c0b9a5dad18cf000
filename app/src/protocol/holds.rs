//! [`StoredHolds`]: the pauses, suspects, handovers and slots of a range.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Attempted, QueueKind, Record, Suspect};

/// The start of the name of a pause of an entity type or of an entity.
pub(crate) const ENTITIES: &str = "entities/";
/// The length of an older pause of a queue is added to the next one.
const PAUSE_TIMES_MAX: usize = 8;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredHolds {
    /// Each is `entities/TYPE`, `entities/TYPE/KEY`, `outbox/NAME` or `activity/NAME`.
    pub(crate) paused: BTreeSet<String>,
    pub(crate) suspects: Vec<Suspect>,
    pub(crate) handovers: Vec<Handover>,
    /// The cluster's slots that this range has granted: the queue of each holder, by its token.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) slots: BTreeMap<u64, String>,
    /// The Unix times at which the latest pauses of each activity's queue have started and ended.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pause_times: BTreeMap<String, Vec<(u64, Option<u64>)>>,
}

impl StoredHolds {
    /// Starts or ends a pause, and returns whether that is a change.
    pub(crate) fn set_paused(&mut self, name: &str, is_paused: bool, now_ms: u64) -> bool {
        let has_changed = if is_paused {
            self.paused.insert(name.into())
        } else {
            self.paused.remove(name)
        };
        if has_changed && QueueKind::Activity.has(name) {
            let times = self.pause_times.entry(name.into()).or_default();
            if is_paused {
                times.push((now_ms, None));
            } else if let Some(last) = times.last_mut() {
                last.1 = Some(now_ms);
            }
            if times.len() > PAUSE_TIMES_MAX {
                let (start, end) = times.remove(0);
                times[0].0 = times[0]
                    .0
                    .saturating_sub(end.unwrap_or(start).saturating_sub(start));
            }
        }
        has_changed
    }

    /// Returns for how long an activity's queue was paused between two Unix times.
    pub(crate) fn paused_ms(&self, queue: &str, from_ms: u64, now_ms: u64) -> u64 {
        let times = self.pause_times.get(queue).into_iter().flatten();
        times
            .map(|(start, end)| end.unwrap_or(now_ms).saturating_sub(from_ms.max(*start)))
            .sum()
    }
}

impl Record for StoredHolds {
    const NAME: &str = "holds";
}

/// An outside call that an earlier owner of the range has started.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Handover {
    pub(crate) outbox: String,
    pub(crate) id: u64,
    pub(crate) at_ms: u64,
    /// How long the record waits from then on.
    pub(crate) wait: Duration,
    pub(crate) outcome: Option<Attempted>,
    /// What was left of an activity's lease when its range moved on. A renewal clears it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lease_left: Option<Duration>,
}

impl Handover {
    pub(crate) fn is_of(&self, outbox: &str, id: u64) -> bool {
        self.id == id && self.outbox == outbox
    }

    /// Returns the remaining wait in a process with this age. A wrong clock cannot extend it.
    pub(crate) fn remaining(&self, now_ms: u64, uptime: Duration) -> Duration {
        let age = Duration::from_millis(now_ms.saturating_sub(self.at_ms));
        match self.outcome {
            None => self.wait.saturating_sub(age),
            Some(Attempted::Cancelled) if uptime > age => self.wait.saturating_sub(age),
            Some(_) => Duration::ZERO,
        }
    }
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
                lease_left: None,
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
