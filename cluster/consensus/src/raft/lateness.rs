//! Decides when a leader's network is too slow for it to lead (sans-I/O).
//!
//! Followers start no election while heartbeats arrive, however late. The leader, however, ignores
//! a response that takes longer than one heartbeat interval, so it can confirm no read and renew no
//! lease. It cannot tell whether another member would do better, so it tries that ever less often.

use std::collections::BTreeMap;
use std::time::Duration;

/// A late heartbeat adds two to the score of a follower, and a prompt one subtracts one. A follower
/// is late from this score on, which takes at least 20 heartbeats.
const LATE: u32 = 40;
/// A follower that has been silent for this many heartbeats is gone, and not late.
const GONE_AFTER: u32 = 20;
/// The shortest pause between two resignations, in heartbeats.
const PAUSE_MIN: u32 = 50;
/// The longest pause between two resignations, in heartbeats.
const PAUSE_MAX: u32 = 3200;

#[derive(Debug, Default)]
pub(super) struct Lateness {
    scores: BTreeMap<u64, u32>,
    /// The heartbeats since the last resignation, and how many the next one requires.
    since_resigned: u32,
    pause: u32,
}

impl Lateness {
    /// Records one heartbeat interval. `silences` has the age of the latest request that each
    /// follower has acknowledged. If `is_busy`, this member's own processor or disk is behind, so a
    /// delay says nothing about the network.
    pub(super) fn beat(
        &mut self,
        interval: Duration,
        is_busy: bool,
        silences: impl Iterator<Item = (u64, Duration)>,
    ) {
        self.since_resigned = self.since_resigned.saturating_add(1);
        let present = silences.filter(|(_, silence)| *silence < interval * GONE_AFTER);
        let scores = present.map(|(id, silence)| {
            let score = self.scores.get(&id).copied().unwrap_or(0);
            if is_busy {
                (id, score / 2)
            } else if silence > interval * 3 / 2 {
                (id, (score + 2).min(LATE + LATE / 2))
            } else {
                (id, score.saturating_sub(1))
            }
        });
        self.scores = scores.collect();
    }

    pub(super) fn is_late(&self, follower: u64) -> bool {
        self.scores.get(&follower) >= Some(&LATE)
    }

    /// Returns whether a follower has rarely been late.
    pub(super) fn is_prompt(&self, follower: u64) -> bool {
        self.scores.get(&follower) < Some(&(LATE / 2))
    }

    /// Returns whether the last resignation was long enough ago, and if so records another.
    pub(super) fn try_resign(&mut self) -> bool {
        if self.since_resigned < self.pause {
            return false;
        }
        self.pause = if std::mem::take(&mut self.since_resigned) >= 2 * PAUSE_MAX {
            PAUSE_MIN
        } else {
            (2 * self.pause).clamp(PAUSE_MIN, PAUSE_MAX)
        };
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the beats at which a leader resigns. `beat` returns whether the leader is busy, and
    /// its follower's silence in heartbeats.
    fn resignations(beat: fn(u32) -> (bool, u32)) -> Vec<u32> {
        let mut lateness = Lateness::default();
        let interval = Duration::from_millis(150);
        let resigns = |number: &u32| {
            let (is_busy, silence) = beat(*number);
            lateness.beat(interval, is_busy, [(2, interval * silence)].into_iter());
            lateness.is_late(2) && lateness.try_resign()
        };
        (1..1000).filter(resigns).collect()
    }

    #[test]
    fn leader_with_late_responses_resigns_ever_less_often() {
        assert_eq!(resignations(|_| (false, 3)), [20, 70, 170, 370, 770]);
    }

    #[test]
    fn rare_delays_a_dead_follower_and_a_busy_leader_do_not_count() {
        assert!(resignations(|beat| (false, 1 + u32::from(beat % 4 == 0))).is_empty());
        assert!(resignations(|beat| (false, beat)).is_empty());
        assert!(resignations(|beat| (beat % 8 == 0, 3)).is_empty());
    }
}
