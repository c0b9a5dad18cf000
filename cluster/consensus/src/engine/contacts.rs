//! Tracks when each voter last responded, and whether a majority is reachable (sans-I/O).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::VoterId;

/// The time of the last contact with each voter, on the local clock.
#[derive(Debug)]
pub(super) struct Contacts {
    /// The start time, which counts as the last contact with a voter that never responded.
    begun: Duration,
    heard: BTreeMap<u64, Duration>,
    /// When the majority was lost.
    lost: Option<Duration>,
    /// The voters that were silent at the last check.
    silent: Vec<VoterId>,
}

/// The input of [`Contacts::update`].
pub(super) struct Situation<'s> {
    pub(super) me: u64,
    /// The sets of voters: normally one, and two during a membership change.
    pub(super) voters: &'s [BTreeSet<u64>],
    /// The leader, which may be this voter.
    pub(super) leader: Option<u64>,
    /// How long a voter may be silent before it counts as unreachable.
    pub(super) timeout: Duration,
}

impl Contacts {
    pub(super) fn new(now: Duration) -> Self {
        Self {
            begun: now,
            heard: BTreeMap::new(),
            lost: None,
            silent: Vec::new(),
        }
    }

    pub(super) fn heard(&mut self, voter: u64, now: Duration) {
        self.heard.insert(voter, now);
    }

    pub(super) fn last(&self, voter: u64) -> Duration {
        self.heard.get(&voter).copied().unwrap_or(self.begun)
    }

    /// Checks whether a majority is reachable, and records the result for [`lost`](Self::lost).
    pub(super) fn update(&mut self, now: Duration, situation: &Situation<'_>) {
        let Situation {
            me,
            voters,
            leader,
            timeout,
        } = *situation;
        let is_reachable =
            |voter: &u64| *voter == me || now.saturating_sub(self.last(*voter)) < timeout;
        let is_majority = |set: &BTreeSet<u64>| {
            set.iter().filter(|voter| is_reachable(voter)).count() > set.len() / 2
        };

        // A follower need not hear from the other followers, so contact with its leader is enough.
        // During a membership change, each set of voters needs its own majority. `voters` is empty
        // if this member has no vote, and then it never reports a lost majority.
        let follows = leader.is_some_and(|leader| leader != me && is_reachable(&leader));
        if voters.is_empty() || follows || voters.iter().all(is_majority) {
            self.lost = None;
            self.silent.clear();
            return;
        }

        let all: BTreeSet<u64> = voters.iter().flatten().copied().collect();
        self.silent = all
            .iter()
            .filter(|voter| !is_reachable(voter))
            .map(|voter| VoterId(*voter))
            .collect();

        // The loss dates from when the last needed voter fell silent, not from this check.
        let lost_by = |set: &BTreeSet<u64>| {
            let last = |voter: &u64| if *voter == me { now } else { self.last(*voter) };
            let mut heard: Vec<Duration> = set.iter().map(last).collect();
            heard.sort_unstable();

            // The voters from this index on are the smallest majority that was heard most recently.
            heard[(set.len() - 1) / 2]
        };
        let lost = voters.iter().map(lost_by).min();

        // The time of the loss stays fixed until a majority is reachable again.
        self.lost = self.lost.or(lost);
    }

    /// Returns when the majority was lost, and which voters are silent.
    pub(super) fn lost(&self) -> Option<(Duration, &[VoterId])> {
        self.lost.map(|since| (since, &self.silent[..]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(contacts: &mut Contacts, now: u64, leader: Option<u64>) -> Option<(u64, Vec<u64>)> {
        let situation = Situation {
            me: 1,
            voters: &[BTreeSet::from([1, 2, 3])],
            leader,
            timeout: Duration::from_secs(4),
        };
        contacts.update(Duration::from_secs(now), &situation);
        let (since, silent) = contacts.lost()?;
        Some((
            since.as_secs(),
            silent.iter().map(|voter| voter.0).collect(),
        ))
    }

    #[test]
    fn minority_reports_when_and_which_voters_fell_silent() {
        let mut contacts = Contacts::new(Duration::ZERO);
        contacts.heard(2, Duration::from_secs(1));
        contacts.heard(3, Duration::from_secs(2));
        assert_eq!(update(&mut contacts, 5, Some(1)), None);
        assert_eq!(update(&mut contacts, 6, Some(1)), Some((2, vec![2, 3])));
        assert_eq!(update(&mut contacts, 9, None), Some((2, vec![2, 3])));
        contacts.heard(3, Duration::from_secs(9));
        assert_eq!(update(&mut contacts, 9, None), None);
    }

    #[test]
    fn follower_needs_contact_only_with_its_leader() {
        let mut contacts = Contacts::new(Duration::ZERO);
        contacts.heard(2, Duration::from_secs(9));
        assert_eq!(update(&mut contacts, 10, Some(2)), None);
        assert_eq!(update(&mut contacts, 13, Some(2)), Some((9, vec![2, 3])));
    }
}
