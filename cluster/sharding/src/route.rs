//! Decides where this node sends the messages of one range. Sans-I/O.
//!
//! While a range moves, messages go to its first previous owner. That node handles them until the
//! handoff, and forwards later ones. After the move they go to the new owner, but only once the
//! previous owner has been flushed. This keeps the messages of each sender in order.

use crate::holdings::Stage;
use crate::table::{Owner, Ownership};

/// The next step for a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// Deliver it to an entity on this node.
    Here,
    /// Send it to this owner.
    To(Owner),
    /// First wait until this owner confirms that all earlier messages have arrived.
    Flush(Owner),
    /// No node can take it yet. Try again after the next change.
    Wait,
}

/// The owner to which the latest messages of one range were sent.
#[derive(Debug, Default)]
pub(crate) struct Route {
    sent_to: Option<Owner>,
    /// The number of failed attempts to flush that owner.
    failed_flushes: u32,
}

impl Route {
    pub(crate) fn next(&mut self, place: &Ownership, me: Option<&Owner>, stage: Stage) -> Next {
        match stage {
            Stage::Open(_) => return Next::Here,
            // The messages that are queued at its entities must go first.
            Stage::Closing(_) => return Next::Wait,
            Stage::Taken(_) | Stage::Away => {}
        }
        let Some(owner) = &place.owner else {
            return Next::Wait;
        };
        if Some(owner) == me {
            return Next::Wait;
        }
        // A previous owner forwards messages to the new owner.
        let has_had_it = me.is_some_and(|me| place.from.contains(me));
        let first = place.from.first().filter(|_| !has_had_it);
        let target = first.unwrap_or(owner);
        match &self.sent_to {
            Some(sent_to) if sent_to != target => {
                if !place.was_lost() {
                    return Next::Flush(sent_to.clone());
                }
                self.flushed();
            }
            _ => {}
        }
        Next::To(target.clone())
    }

    /// Records that a message was sent to `owner`.
    pub(crate) fn sent(&mut self, owner: &Owner) {
        if self.sent_to.as_ref() != Some(owner) {
            self.sent_to = Some(owner.clone());
        }
    }

    /// Returns the owner to which messages may be in flight.
    pub(crate) fn sent_to(&self) -> Option<&Owner> {
        self.sent_to.as_ref()
    }

    /// Records that all messages sent so far have arrived or are lost.
    pub(crate) fn flushed(&mut self) {
        *self = Self::default();
    }

    /// Records a failed attempt to flush, and returns the number of such attempts.
    pub(crate) fn flush_failed(&mut self) -> u32 {
        self.failed_flushes += 1;
        self.failed_flushes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::Why;
    use crate::table::tests::owner;

    fn place(to: &Owner, from: &[&Owner], was_lost: bool) -> Ownership {
        Ownership {
            owner: Some(to.clone()),
            token: 1,
            from: from.iter().map(|owner| (*owner).clone()).collect(),
            why: if was_lost { Why::Lost } else { Why::Balance },
        }
    }

    #[test]
    fn messages_follow_a_move_in_order() {
        let a = owner("a", 1);
        let b = owner("b", 2);
        let me = owner("c", 3);
        let mut route = Route::default();
        let mut next = |place: &Ownership| {
            let next = route.next(place, Some(&me), Stage::Away);
            match &next {
                Next::To(owner) => route.sent(owner),
                Next::Flush(_) => route.flushed(),
                _ => {}
            }
            next
        };
        assert_eq!(next(&place(&a, &[], false)), Next::To(a.clone()));
        assert_eq!(next(&place(&b, &[&a], false)), Next::To(a.clone()));
        assert_eq!(next(&place(&b, &[], false)), Next::Flush(a.clone()));
        assert_eq!(next(&place(&b, &[], false)), Next::To(b.clone()));
        // A lost owner cannot confirm anything.
        assert_eq!(next(&place(&a, &[], true)), Next::To(a));
    }

    #[test]
    fn previous_owner_forwards_and_next_owner_waits_for_the_range() {
        let a = owner("a", 1);
        let b = owner("b", 2);
        let moving = place(&b, &[&a], false);
        let next = |me, stage| Route::default().next(&moving, Some(me), stage);
        assert_eq!(next(&a, Stage::Open(1)), Next::Here);
        assert_eq!(next(&a, Stage::Closing(1)), Next::Wait);
        assert_eq!(next(&a, Stage::Away), Next::To(b.clone()));
        assert_eq!(next(&b, Stage::Taken(2)), Next::Wait);
        assert_eq!(next(&b, Stage::Away), Next::Wait);
        assert_eq!(next(&b, Stage::Open(2)), Next::Here);
    }
}
