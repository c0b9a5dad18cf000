//! Where the messages of this node for one range go. Pure.
//!
//! While a range moves, messages go to whoever had it first: that one handles them until it hands the range over, and passes on what comes later. Once the
//! move is done they go to the new owner, but not before the old one has said that nothing of this node is under way any more. So the messages of one
//! sender stay in order, whoever handles them.

use crate::holdings::Stage;
use crate::table::{Owner, Ownership};

/// What to do with a message now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    /// It's for an entity of this node.
    Here,
    /// Send it there.
    To(Owner),
    /// Before anything goes elsewhere, this one has to say that all that was sent to it has arrived.
    Settle(Owner),
    /// Nobody can take it yet. Look again when something has changed.
    Wait,
}

/// To whom messages for one range went.
#[derive(Debug, Default)]
pub(crate) struct Route {
    told: Option<Owner>,
}

impl Route {
    pub(crate) fn next(&mut self, place: &Ownership, me: Option<&Owner>, stage: Stage) -> Next {
        match stage {
            Stage::Open(_) => return Next::Here,
            // What waits in its entities has to go first.
            Stage::Closing(_) => return Next::Wait,
            Stage::Taken(_) | Stage::Away => {}
        }
        let Some(owner) = &place.owner else {
            return Next::Wait;
        };
        if Some(owner) == me {
            return Next::Wait;
        }
        // Whoever handed it over passes messages on.
        let has_had_it = me.is_some_and(|me| place.from.contains(me));
        let first = place.from.first().filter(|_| !has_had_it);
        let target = first.unwrap_or(owner);
        match &self.told {
            Some(told) if told != target => {
                if !place.was_lost() {
                    return Next::Settle(told.clone());
                }
                self.told = None;
            }
            _ => {}
        }
        Next::To(target.clone())
    }

    /// A message went to this owner.
    pub(crate) fn sent(&mut self, owner: &Owner) {
        if self.told.as_ref() != Some(owner) {
            self.told = Some(owner.clone());
        }
    }

    /// To whom something may be under way.
    pub(crate) fn told(&self) -> Option<&Owner> {
        self.told.as_ref()
    }

    /// All that was sent has arrived, or is lost.
    pub(crate) fn settled(&mut self) {
        self.told = None;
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
        let (a, b, me) = (owner("a", 1), owner("b", 2), owner("c", 3));
        let mut route = Route::default();
        let mut next = |place: &Ownership| {
            let next = route.next(place, Some(&me), Stage::Away);
            match &next {
                Next::To(owner) => route.sent(owner),
                Next::Settle(_) => route.settled(),
                _ => {}
            }
            next
        };
        assert_eq!(next(&place(&a, &[], false)), Next::To(a.clone()));
        assert_eq!(next(&place(&b, &[&a], false)), Next::To(a.clone()));
        assert_eq!(next(&place(&b, &[], false)), Next::Settle(a.clone()));
        assert_eq!(next(&place(&b, &[], false)), Next::To(b.clone()));
        // Whoever was lost says nothing any more.
        assert_eq!(next(&place(&a, &[], true)), Next::To(a));
    }

    #[test]
    fn the_old_owner_passes_on_to_the_next_and_that_one_waits_until_it_has_the_range() {
        let (a, b) = (owner("a", 1), owner("b", 2));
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
