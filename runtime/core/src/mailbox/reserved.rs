//! The messages in reserved slots, for the disciplines that do not serve in arrival order.
//!
//! They overtake the ordinary messages. But a handler can cause the next one, by pulling work or by
//! outlasting the period of its timer, so strict priority would starve the ordinary messages.
//!
//! # Rules
//!
//! * Urgent messages are served before all others.
//! * The others are served in rounds. A round includes those that were queued at its start.
//! * If the next round is due as soon as one ends, the ordinary messages first get as many turns as
//!   there are of them. Otherwise, a round starts as soon as its first message arrives.

use std::collections::VecDeque;

use super::discipline::Slot;

/// Whether a message in a reserved slot ever waits for ordinary messages that it could overtake.
#[derive(Clone, Copy)]
pub(super) enum Precedence {
    Urgent,
    InRounds,
}

/// See the [module](self).
#[derive(Default)]
pub(super) struct ReservedQueue {
    urgent: VecDeque<Slot>,
    in_rounds: VecDeque<Slot>,
    turn: Turn,
}

/// The messages that are being served, and the number of turns that they have left.
#[derive(Clone, Copy, Default)]
enum Turn {
    #[default]
    Open,
    Reserved(usize),
    Ordinary(usize),
}

impl ReservedQueue {
    pub(super) fn len(&self) -> usize {
        self.urgent.len() + self.in_rounds.len()
    }

    pub(super) fn push(&mut self, slot: Slot, precedence: Precedence) {
        match precedence {
            Precedence::Urgent => self.urgent.push_back(slot),
            Precedence::InRounds => self.in_rounds.push_back(slot),
        }
    }

    /// Removes the next message, unless it is the turn of one of the `ordinary` queued messages.
    pub(super) fn pop(&mut self, ordinary: usize) -> Option<Slot> {
        if let Some(slot) = self.urgent.pop_front() {
            return Some(slot);
        }

        let round = self.in_rounds.len();
        self.turn = match self.turn {
            _ if round == 0 => Turn::Open,
            Turn::Reserved(left @ 1..) => Turn::Reserved(left - 1),
            Turn::Reserved(0) if ordinary > 0 => Turn::Ordinary(ordinary - 1),
            Turn::Ordinary(left @ 1..) if ordinary > 0 => Turn::Ordinary(left - 1),
            Turn::Open | Turn::Reserved(_) | Turn::Ordinary(_) => Turn::Reserved(round - 1),
        };
        match self.turn {
            Turn::Reserved(_) => self.in_rounds.pop_front(),
            Turn::Open | Turn::Ordinary(_) => None,
        }
    }

    pub(super) fn trim(&mut self) {
        self.urgent.shrink_to_fit();
        self.in_rounds.shrink_to_fit();
    }
}
