//! The sans-I/O pipelining of the messages from one range to each receiver.
//!
//! A [`Round`] is an attempt of a receiver's oldest message, and some later messages that are sent
//! *ahead*. Each of those is a separate request that names its predecessor. The receiver declines it
//! unless it has handled that predecessor, so the order depends on neither the network nor this file.
//!
//! The scheduler takes the outcomes in order. A message counts as tried only once its predecessor
//! has ended, and the first one that is not delivered ends the round. So a round takes one slot,
//! and only a receiver's oldest message can be failing, paused or blocked.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::protocol::{Attempted, Cause};

/// The most messages that a range has sent ahead, to all its receivers together.
pub(crate) const AHEAD_MAX: usize = 64;
/// A round has at most this many times the messages of the previous one.
const GROWTH: usize = 4;
/// Rounds are sized to take at most this long, or a quarter of the timeout. Otherwise they would
/// expire in the queue of a slow receiver, and delay the messages of other ranges.
const DURATION_MAX: Duration = Duration::from_millis(500);
/// This many rounds do not grow after the receiver has declined a message.
const STEADY_ROUNDS: u8 = 16;

#[derive(Default)]
pub(crate) struct Pipelines {
    /// The receivers that have had a round, and still have messages.
    windows: BTreeMap<Arc<str>, Window>,
    /// The sum of `reserved` in all running rounds.
    reserved: usize,
}

#[derive(Default)]
struct Window {
    /// The number of messages that the next round may send ahead.
    ahead: usize,
    steady_rounds: u8,
    /// The last message that was in flight when the receiver's process may have died.
    suspect_to: u64,
}

pub(crate) struct Round {
    pub(crate) receiver: Arc<str>,
    /// The messages that were sent ahead of the current one.
    pub(crate) ahead: VecDeque<u64>,
    pub(crate) delivered: usize,
    reserved: usize,
    started: Instant,
}

impl Pipelines {
    /// Starts a round with some of the `waiting` messages. The range has `rounds`, including this one.
    pub(crate) fn start(
        &mut self,
        receiver: Arc<str>,
        waiting: impl Iterator<Item = u64>,
        rounds: usize,
        now: Instant,
    ) -> Round {
        let wanted = self.windows.get(&receiver).map_or(0, |window| window.ahead);
        let share = (AHEAD_MAX / rounds).min(AHEAD_MAX - self.reserved);
        let ahead: VecDeque<_> = waiting.take(wanted.min(share)).collect();
        self.reserved += ahead.len();
        Round {
            receiver,
            reserved: ahead.len(),
            ahead,
            delivered: 0,
            started: now,
        }
    }

    /// Ends a round. If its receiver has more messages, its `last` outcome sizes the next round.
    pub(crate) fn end(
        &mut self,
        round: &Round,
        last: Option<&Attempted>,
        timeout: Duration,
        now: Instant,
    ) {
        self.reserved -= round.reserved;
        let Some(last) = last else {
            return;
        };
        let window = self.windows.entry(round.receiver.clone()).or_default();
        window.steady_rounds = match last {
            Attempted::NotStarted => STEADY_ROUNDS,
            _ => window.steady_rounds.saturating_sub(1),
        };
        let size = match last {
            Attempted::Delivered if window.steady_rounds == 0 => GROWTH * round.delivered,
            Attempted::Delivered | Attempted::NotStarted => round.delivered,
            _ => 0,
        };
        let limit = DURATION_MAX.min(timeout / 4);
        let took = now - round.started;
        let timely = round.delivered as u128 * limit.as_micros() / took.as_micros().max(1);
        window.ahead = size.min(timely as usize).saturating_sub(1);
        if let (Attempted::Failed(Cause::Interrupted, ..), Some(&id)) = (last, round.ahead.back()) {
            window.suspect_to = window.suspect_to.max(id);
        }
    }

    /// Returns whether a message was sent ahead in a round that got no response.
    pub(super) fn is_suspect(&self, receiver: &str, id: u64) -> bool {
        self.windows
            .get(receiver)
            .is_some_and(|window| id <= window.suspect_to)
    }

    /// Forgets a receiver that has no more messages.
    pub(crate) fn forget(&mut self, receiver: &str) {
        self.windows.remove(receiver);
    }

    /// Notes that all rounds were dropped with their worker.
    pub(crate) fn restart(&mut self) {
        self.reserved = 0;
    }
}
