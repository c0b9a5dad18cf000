//! What this node has of one kind of entity: which ranges it takes, has and gives back. Pure.
//!
//! | a range is | it becomes | when |
//! |---|---|---|
//! | away | taken | the table gives it to this node's session |
//! | taken | open | those who had it have handed it over, and its shards are open |
//! | open | closing | its next owner asks for it; or this node was written off; or its session is over |
//! | closing | away | nothing of it runs here any more |
//!
//! - An open range that goes to somebody else stays open until that one asks for it. So the next owner is there before the old one stops.
//! - Whoever was asked with a token never takes the range with a lower one, whatever an old table says.

use crate::table::{Owner, Ownership, RANGES, Range, Table};

/// Where a range is in its life on this node, with the token by which it is here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Away,
    Taken(u64),
    Open(u64),
    Closing(u64),
}

/// What the shell is to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// Have it handed over by those who may have it, and open it.
    Take { range: Range, token: u64 },
    /// Stop whatever takes it or runs in it.
    Close { range: Range },
}

/// What somebody hears who asks for a range as its next owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    /// It isn't here.
    Free,
    /// It has to be closed first: by whoever asked.
    Close,
    /// It's being closed for another reason. Ask again.
    Busy,
    /// Somebody with a later token has asked before, or it is here by one.
    TooLate,
}

#[derive(Debug)]
pub(crate) struct Holdings {
    stages: Vec<Stage>,
    /// The highest token with which somebody asked for a range.
    asked: Vec<u64>,
}

impl Default for Holdings {
    fn default() -> Self {
        Self {
            stages: vec![Stage::Away; RANGES],
            asked: vec![0; RANGES],
        }
    }
}

impl Holdings {
    pub(crate) fn stage(&self, range: Range) -> Stage {
        self.stages[range.index()]
    }

    /// The table is this, and the session that; or one of them was before, and something has changed here.
    pub(crate) fn follow(&mut self, table: &Table, me: Option<&Owner>) -> Vec<Order> {
        let orders = table.places().filter_map(|(range, place)| {
            let order = self.follow_one(range, place, me)?;
            self.stages[range.index()] = match order {
                Order::Take { token, .. } => Stage::Taken(token),
                Order::Close { .. } => Stage::Closing(self.token(range)),
            };
            Some(order)
        });
        orders.collect()
    }

    fn follow_one(&self, range: Range, place: &Ownership, me: Option<&Owner>) -> Option<Order> {
        let token = place.token;
        let is_mine =
            me.is_some() && place.owner.as_ref() == me && token > self.asked[range.index()];
        let close = Some(Order::Close { range });
        match self.stage(range) {
            Stage::Closing(_) => None,
            Stage::Away => is_mine.then_some(Order::Take { range, token }),
            Stage::Taken(has) | Stage::Open(has) if is_mine => match has == token {
                true => None,
                // It was given to others meanwhile, and comes back by another right.
                false => close,
            },
            Stage::Taken(_) => close,
            Stage::Open(_) => {
                let is_to_wait = me.is_some_and(|me| place.from.contains(me));
                if is_to_wait { None } else { close }
            }
        }
    }

    fn token(&self, range: Range) -> u64 {
        match self.stage(range) {
            Stage::Away => 0,
            Stage::Taken(token) | Stage::Open(token) | Stage::Closing(token) => token,
        }
    }

    /// Its next owner asks for a range.
    pub(crate) fn ask(&mut self, range: Range, token: u64) -> Asked {
        let asked = &mut self.asked[range.index()];
        if token < *asked {
            return Asked::TooLate;
        }
        let stage = self.stages[range.index()];
        match stage {
            Stage::Taken(has) | Stage::Open(has) if has >= token => Asked::TooLate,
            Stage::Away => {
                *asked = token;
                Asked::Free
            }
            Stage::Closing(_) => {
                *asked = token;
                Asked::Busy
            }
            Stage::Taken(has) | Stage::Open(has) => {
                *asked = token;
                self.stages[range.index()] = Stage::Closing(has);
                Asked::Close
            }
        }
    }

    /// A range that was [taken](Order::Take) is open. False: it isn't wanted any more, and is being closed.
    pub(crate) fn opened(&mut self, range: Range, token: u64) -> bool {
        let is_wanted = self.stage(range) == Stage::Taken(token);
        if is_wanted {
            self.stages[range.index()] = Stage::Open(token);
        }
        is_wanted
    }

    /// Nothing of a range runs here any more. [Follow](Self::follow) the table again: it may be this node's anew.
    pub(crate) fn closed(&mut self, range: Range) {
        self.stages[range.index()] = Stage::Away;
    }

    /// What is open, by its token.
    pub(crate) fn open(&self) -> impl Iterator<Item = (Range, u64)> {
        Range::all().filter_map(|range| match self.stage(range) {
            Stage::Open(token) => Some((range, token)),
            _ => None,
        })
    }

    /// Whether nothing is here, nor about to be.
    pub(crate) fn is_empty(&self) -> bool {
        self.stages.iter().all(|stage| *stage == Stage::Away)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::tests::owner;
    use crate::table::{Change, To, Why};

    const R: Range = Range(7);

    fn given(to: &Owner, from: &[&Owner], token: u64) -> Table {
        let change = Change {
            range: R,
            to: To::New(to.clone()),
            from: from.iter().map(|owner| (*owner).clone()).collect(),
            why: Why::Balance,
        };
        Table::default().changed(&[change], token)
    }

    fn with_open(me: &Owner, token: u64) -> Holdings {
        let mut holdings = Holdings::default();
        let take = Order::Take { range: R, token };
        assert_eq!(holdings.follow(&given(me, &[], token), Some(me)), [take]);
        assert!(holdings.opened(R, token));
        holdings
    }

    #[test]
    fn the_old_owner_goes_on_until_the_next_one_asks() {
        let (a, b) = (owner("a", 1), owner("b", 2));
        let mut holdings = with_open(&a, 10);
        let moving = given(&b, &[&a], 11);
        assert_eq!(holdings.follow(&moving, Some(&a)), []);
        assert_eq!(holdings.stage(R), Stage::Open(10));
        assert_eq!(holdings.ask(R, 11), Asked::Close);
        assert_eq!(holdings.ask(R, 11), Asked::Busy);
        holdings.closed(R);
        assert_eq!(holdings.follow(&moving, Some(&a)), []);
        assert_eq!(holdings.ask(R, 11), Asked::Free);
    }

    #[test]
    fn who_was_written_off_or_lost_its_session_closes_at_once() {
        let (a, b) = (owner("a", 1), owner("b", 2));
        let close = Order::Close { range: R };
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.follow(&given(&b, &[], 11), Some(&a)), [close]);
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.follow(&given(&a, &[], 10), None), [close]);
        holdings.closed(R);
        // The same table, and another session.
        assert_eq!(
            holdings.follow(&given(&a, &[], 10), Some(&owner("a", 5))),
            []
        );
    }

    #[test]
    fn an_old_table_gives_nothing_back_that_was_handed_over() {
        let a = owner("a", 1);
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.ask(R, 11), Asked::Close);
        holdings.closed(R);
        assert_eq!(holdings.follow(&given(&a, &[], 10), Some(&a)), []);
        let take = Order::Take {
            range: R,
            token: 12,
        };
        assert_eq!(holdings.follow(&given(&a, &[], 12), Some(&a)), [take]);
        assert_eq!(holdings.ask(R, 11), Asked::TooLate);
    }

    #[test]
    fn what_comes_back_by_another_right_is_closed_first() {
        let a = owner("a", 1);
        let mut holdings = with_open(&a, 10);
        let again = given(&a, &[&owner("b", 2)], 12);
        assert_eq!(
            holdings.follow(&again, Some(&a)),
            [Order::Close { range: R }]
        );
        holdings.closed(R);
        let take = Order::Take {
            range: R,
            token: 12,
        };
        assert_eq!(holdings.follow(&again, Some(&a)), [take]);
    }
}
