//! [`Claimant`]: decides whether a service may use an inbox or a read model. Sans-I/O.
//!
//! The owner keeps raising a *heartbeat*, first in its store and then in the object's record. That
//! shows other services that it runs, and leaves each copy of its store behind permanently.
//!
//! | The service has | It is | Result |
//! |---|---|---|
//! | The token or the site | The owner after a failover or a restart | It continues at once. |
//! | The last heartbeat | The owner after a reboot or a move | It waits for [`SILENCE`]. |
//! | A record that another store has saved | A restored backup | The same, but one heartbeat refuses it. |
//! | Anything else | A stale copy, or unrelated | It is refused until a take-over. |
//!
//! An object without an owner goes only to a service that has no running [`Rival`].

use std::time::Duration;

use tokio::time::Instant;
use treewarden_postgres::scripts::ANY_SERVICE;

use crate::protocol::sql_owner::Owner;

/// An owner without a heartbeat for this long has stopped.
const SILENCE: Duration = Duration::from_secs(10);

/// Whether another service of the app is running.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rival {
    Absent,
    Possible,
    Present,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Take,
    Wait,
    Refuse,
}

pub(super) struct Claimant {
    /// The record in the store, but with the present site.
    pub(super) own: Owner,
    pub(super) is_restored: bool,
    /// Whether a record has refused this service. The loss of that record then frees nothing.
    was_refused: bool,
    has_seen_heartbeat: bool,
    silence: Option<Silence>,
}

/// The records of other services, and since when they have had no heartbeat.
struct Silence {
    others: Vec<Owner>,
    since: Instant,
}

impl Claimant {
    pub(super) fn new(own: Owner, is_restored: bool) -> Self {
        Self {
            own,
            is_restored,
            was_refused: false,
            has_seen_heartbeat: false,
            silence: None,
        }
    }

    /// Records that the target was unreachable, which must not count as the owner's silence.
    pub(super) fn interrupt(&mut self) {
        self.silence = None;
    }

    /// Compares records with those of the previous check.
    pub(super) fn observe(&mut self, mut others: Vec<Owner>, now: Instant) -> Rival {
        others.retain(|other| !other.site.is_empty() && other.site != self.own.site);

        // A lower heartbeat only shows that the target was restored.
        let is_known = |silence: &Silence, other: &Owner| {
            let mut known = silence.others.iter();
            known.any(|known| known.token == other.token && known.heartbeat >= other.heartbeat)
        };
        let since = match &self.silence {
            Some(silence) if others.iter().all(|other| is_known(silence, other)) => silence.since,
            previous => {
                self.has_seen_heartbeat |= previous.is_some();
                now
            }
        };

        let rival = if self.has_seen_heartbeat {
            Rival::Present
        } else if others.is_empty() {
            Rival::Absent
        } else {
            Rival::Possible
        };
        self.silence = Some(Silence { others, since });
        rival
    }

    /// Returns whether this service has a heartbeat from stores whose original has lived on.
    /// `rival` covers all its objects.
    pub(super) fn is_proven_copy(&self, owner: &Owner, rival: Rival) -> bool {
        if self.is_restored {
            // Each backup is behind its original, so only a running owner shows a rehearsal.
            return rival == Rival::Present;
        }
        owner.service == self.own.service && (1..owner.heartbeat).contains(&self.own.heartbeat)
    }

    /// Decides about an object that this service does not hold. `rival` covers all its objects.
    pub(super) fn decide(&mut self, owner: &Owner, rival: Rival, now: Instant) -> Decision {
        let is_eligible = if owner.is_vacant() {
            !self.was_refused && rival != Rival::Present
        } else if owner.service == self.own.service {
            self.is_restored || self.own.heartbeat >= owner.heartbeat
        } else {
            owner.service == ANY_SERVICE
        };
        if !is_eligible {
            self.was_refused |= !owner.is_vacant();
            return Decision::Refuse;
        }

        let is_over = |silence: &Silence| now - silence.since >= SILENCE;
        if rival == Rival::Absent || self.silence.as_ref().is_some_and(is_over) {
            Decision::Take
        } else {
            Decision::Wait
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Decision::{Refuse, Take, Wait};
    use super::*;

    fn copy(is_restored: bool) -> Claimant {
        Claimant::new(Owner::decode("shop token here 5"), is_restored)
    }

    fn check(claimant: &mut Claimant, record: &str, now: Instant) -> Decision {
        let rival = claimant.observe(vec![Owner::decode(record)], now);
        claimant.decide(&Owner::decode(record), rival, now)
    }

    #[test]
    fn silent_owner_yields_to_its_latest_data_a_restore_or_a_take_over() {
        let start = Instant::now();
        for (is_restored, record, expected) in [
            (false, "shop token there 5", [Wait, Take]),
            (false, "shop token there 6", [Refuse, Refuse]),
            (true, "shop token there 6", [Wait, Take]),
            (true, "other token there 1", [Refuse, Refuse]),
            (false, "* token there 6", [Wait, Take]),
            (false, "", [Take, Take]),
        ] {
            let mut claimant = copy(is_restored);
            let decisions = [start, start + SILENCE].map(|now| check(&mut claimant, record, now));
            assert_eq!(decisions, expected, "{record}");
        }
    }

    #[test]
    fn outage_of_the_target_is_no_silence() {
        let start = Instant::now();
        let mut claimant = copy(false);
        check(&mut claimant, "shop token there 5", start);
        claimant.interrupt();
        assert_eq!(
            check(&mut claimant, "shop token there 5", start + SILENCE),
            Wait
        );
    }

    #[test]
    fn new_object_stays_refused_once_a_neighbor_has_had_a_heartbeat() {
        let start = Instant::now();
        for (later, expected) in [
            ("other token there 1", Take),
            ("other token there 2", Refuse),
        ] {
            let mut claimant = copy(false);
            claimant.observe(vec![Owner::decode("other token there 1")], start);
            claimant.observe(vec![Owner::decode(later)], start);
            let rival = claimant.observe(vec![Owner::decode(later)], start + SILENCE);
            assert_eq!(
                claimant.decide(&Owner::default(), rival, start + SILENCE),
                expected
            );
        }
    }
}
