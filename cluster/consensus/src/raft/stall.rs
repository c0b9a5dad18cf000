//! Decides when the disk of a member has stalled, and which voters could lead instead (sans-I/O).
//!
//! Time is counted in heartbeats of the member. A process that was paused or starved of CPU
//! therefore does not blame its disk.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::Timing;

// Each limit is a multiple of the longest election timeout.
/// The limit for one write of the log.
const LOG_LIMIT: u32 = 1;
/// The limit for the state machine, whose checkpoints sync many files.
const MACHINE_LIMIT: u32 = 2;
/// The length of a stall after which the member rejects requests, so that they do not fill its
/// memory.
const REJECT_AFTER: u32 = 7;
/// How long a disk must work after a stall until its member is fit to lead.
const PROBATION: u32 = 3;
/// How long a voter must have responded promptly before it counts as a successor.
const STEADY: u32 = 2;

/// How long one operation has been in progress.
#[derive(Debug, Default)]
struct Wait {
    operation: Option<u64>,
    time: Duration,
}

impl Wait {
    fn beat(&mut self, operation: Option<u64>, interval: Duration) {
        self.time = if operation.is_some() && operation == self.operation {
            self.time + interval
        } else {
            Duration::ZERO
        };
        self.operation = operation;
    }
}

#[derive(Debug)]
pub(super) struct StallDetector {
    timing: Timing,
    log: Wait,
    machine: Wait,
    /// The remaining time until the last stall is forgotten.
    probation: Duration,
    /// How long each follower has responded promptly, while this member leads.
    prompt_for: BTreeMap<u64, Duration>,
}

impl StallDetector {
    pub(super) fn new(timing: Timing) -> Self {
        Self {
            timing,
            log: Wait::default(),
            machine: Wait::default(),
            probation: Duration::ZERO,
            prompt_for: BTreeMap::new(),
        }
    }

    /// Records one heartbeat interval. `log` and `machine` identify the operations in progress.
    /// `silences` has the time since the last response of each follower.
    pub(super) fn beat(
        &mut self,
        log: Option<u64>,
        machine: Option<u64>,
        silences: impl Iterator<Item = (u64, Duration)>,
    ) {
        let interval = self.timing.heartbeat;
        self.log.beat(log, interval);
        self.machine.beat(machine, interval);
        self.probation = if self.is_stalled() {
            self.limit(PROBATION)
        } else {
            self.probation.saturating_sub(interval)
        };
        let before = |id| self.prompt_for.get(&id).copied().unwrap_or_default();
        let prompt = silences.filter(|(_, silence)| *silence <= self.timing.election.0);
        self.prompt_for = prompt.map(|(id, _)| (id, before(id) + interval)).collect();
    }

    fn limit(&self, elections: u32) -> Duration {
        self.timing.election.1 * elections
    }

    pub(super) fn longest_wait(&self) -> Duration {
        self.log.time.max(self.machine.time)
    }

    pub(super) fn is_stalled(&self) -> bool {
        self.log.time >= self.limit(LOG_LIMIT) || self.machine.time >= self.limit(MACHINE_LIMIT)
    }

    /// Returns whether one write of the log has taken a whole heartbeat interval so far.
    pub(super) fn is_log_slow(&self) -> bool {
        !self.log.time.is_zero()
    }

    /// Returns whether the disk is stalled, or was a short time ago.
    pub(super) fn is_on_probation(&self) -> bool {
        !self.probation.is_zero()
    }

    pub(super) fn is_fit_to_lead(&self) -> bool {
        !self.is_on_probation() && self.longest_wait() < self.timing.election.0 / 2
    }

    pub(super) fn rejects_requests(&self) -> bool {
        self.longest_wait() >= self.limit(REJECT_AFTER)
    }

    /// Returns whether a follower keeps up. A follower whose log is slow responds only after its
    /// sync, so this is `false` if its disk has stalled too.
    pub(super) fn is_steady(&self, follower: u64) -> bool {
        self.prompt_for.get(&follower) >= Some(&self.limit(STEADY))
    }
}

#[cfg(test)]
mod tests {
    use std::iter::{empty, once};

    use super::*;

    #[test]
    fn a_busy_disk_that_makes_progress_is_not_stalled() {
        let mut detector = StallDetector::new(Timing::default());
        for beat in 0..200 {
            detector.beat(Some(beat / 8), Some(beat / 16), empty());
            assert!(!detector.is_on_probation());
        }
    }

    #[test]
    fn a_member_is_unfit_for_a_while_after_a_stall() {
        let mut detector = StallDetector::new(Timing::default());
        (0..11).for_each(|_| detector.beat(Some(1), None, empty()));
        assert!(detector.is_stalled() && !detector.rejects_requests());
        (0..29).for_each(|_| detector.beat(None, None, empty()));
        assert!(!detector.is_stalled() && !detector.is_fit_to_lead());
        detector.beat(None, None, empty());
        assert!(detector.is_fit_to_lead());
    }

    #[test]
    fn a_follower_that_responds_every_two_seconds_is_never_steady() {
        let timing = Timing::default();
        let mut detector = StallDetector::new(timing);
        for beat in 0..200 {
            let slow = once((2, timing.heartbeat * (beat % 14)));
            detector.beat(None, None, slow.chain([(3, timing.heartbeat)]));
            assert!(!detector.is_steady(2));
        }
        assert!(detector.is_steady(3));
    }
}
