//! Tracks which ranges of one entity type this node is taking over, serving and closing. Sans-I/O.
//!
//! | From | To | When |
//! |---|---|---|
//! | away | taken | The assignment gives the range to this node's session. |
//! | taken | open | All previous owners have handed it off, and its shards are open. |
//! | open | closing | The next owner requests it, or this node's session has ended. |
//! | closing | away | None of its entities runs here any more. |
//!
//! - A reassigned range stays open until its next owner requests it, so the next owner is known to
//!   be running before the previous one stops.
//! - After a handoff request, this node never takes the range with a lower fencing token, whatever
//!   a stale assignment says.

use crate::table::{Owner, Ownership, RANGES, Range, Table};

/// The stage of a range on this node, with its fencing token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Away,
    Taken(u64),
    Open(u64),
    Closing(u64),
}

/// A command for the driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RangeCommand {
    /// Request the range from its previous owners, and open it.
    Take { range: Range, token: u64 },
    /// Stop the task that takes the range over, and all its entities.
    Close { range: Range },
}

/// The decision about a handoff request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    /// The range is not on this node.
    Free,
    /// The caller must close the range first.
    Close,
    /// The range is already being closed. The request must be repeated.
    Busy,
    /// The range is here, or was requested, with a higher fencing token.
    TooLate,
}

#[derive(Debug)]
pub(crate) struct Holdings {
    stages: Vec<Stage>,
    /// The highest fencing token of any handoff request for each range.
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

    /// Compares the stages with the assignment and the session, and returns the necessary commands.
    pub(crate) fn follow(&mut self, table: &Table, me: Option<&Owner>) -> Vec<RangeCommand> {
        let commands = table.places().filter_map(|(range, place)| {
            let command = self.follow_one(range, place, me)?;
            self.stages[range.index()] = match command {
                RangeCommand::Take { token, .. } => Stage::Taken(token),
                RangeCommand::Close { .. } => Stage::Closing(self.token(range)),
            };
            Some(command)
        });
        commands.collect()
    }

    fn follow_one(
        &self,
        range: Range,
        place: &Ownership,
        me: Option<&Owner>,
    ) -> Option<RangeCommand> {
        let token = place.token;
        let is_mine =
            me.is_some() && place.owner.as_ref() == me && token > self.asked[range.index()];
        let close = Some(RangeCommand::Close { range });
        match self.stage(range) {
            Stage::Closing(_) => None,
            Stage::Away => is_mine.then_some(RangeCommand::Take { range, token }),
            Stage::Taken(has) | Stage::Open(has) if is_mine => {
                if has == token {
                    None
                } else {
                    // It had other owners in the meantime, and returns with a new token.
                    close
                }
            }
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

    /// Handles the handoff request of a range's next owner.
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

    /// Records that a [taken](RangeCommand::Take) range is open. Returns `false` if it is already
    /// being closed.
    pub(crate) fn opened(&mut self, range: Range, token: u64) -> bool {
        let is_wanted = self.stage(range) == Stage::Taken(token);
        if is_wanted {
            self.stages[range.index()] = Stage::Open(token);
        }
        is_wanted
    }

    /// Records that a range is closed. Call [`follow`](Self::follow) next, because it may be
    /// assigned to this node again.
    pub(crate) fn closed(&mut self, range: Range) {
        self.stages[range.index()] = Stage::Away;
    }

    /// Returns the open ranges with their fencing tokens.
    pub(crate) fn open(&self) -> impl Iterator<Item = (Range, u64)> {
        Range::all().filter_map(|range| match self.stage(range) {
            Stage::Open(token) => Some((range, token)),
            _ => None,
        })
    }

    /// Returns whether no range is open, opening or closing.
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
        let take = RangeCommand::Take { range: R, token };
        assert_eq!(holdings.follow(&given(me, &[], token), Some(me)), [take]);
        assert!(holdings.opened(R, token));
        holdings
    }

    #[test]
    fn previous_owner_serves_until_the_next_one_requests_the_range() {
        let a = owner("a", 1);
        let b = owner("b", 2);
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
    fn range_closes_at_once_if_its_owner_is_lost_or_has_no_session() {
        let a = owner("a", 1);
        let b = owner("b", 2);
        let close = RangeCommand::Close { range: R };
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.follow(&given(&b, &[], 11), Some(&a)), [close]);
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.follow(&given(&a, &[], 10), None), [close]);
        holdings.closed(R);
        // The assignment is unchanged, but the node has a new session.
        assert_eq!(
            holdings.follow(&given(&a, &[], 10), Some(&owner("a", 5))),
            []
        );
    }

    #[test]
    fn stale_assignment_does_not_reopen_a_handed_off_range() {
        let a = owner("a", 1);
        let mut holdings = with_open(&a, 10);
        assert_eq!(holdings.ask(R, 11), Asked::Close);
        holdings.closed(R);
        assert_eq!(holdings.follow(&given(&a, &[], 10), Some(&a)), []);
        let take = RangeCommand::Take {
            range: R,
            token: 12,
        };
        assert_eq!(holdings.follow(&given(&a, &[], 12), Some(&a)), [take]);
        assert_eq!(holdings.ask(R, 11), Asked::TooLate);
    }

    #[test]
    fn range_that_returns_with_a_new_token_is_closed_first() {
        let a = owner("a", 1);
        let mut holdings = with_open(&a, 10);
        let again = given(&a, &[&owner("b", 2)], 12);
        assert_eq!(
            holdings.follow(&again, Some(&a)),
            [RangeCommand::Close { range: R }]
        );
        holdings.closed(R);
        let take = RangeCommand::Take {
            range: R,
            token: 12,
        };
        assert_eq!(holdings.follow(&again, Some(&a)), [take]);
    }
}
