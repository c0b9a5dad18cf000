//! [`Rules`]: decides what happens to each statement of one node. Sans-I/O.

use std::time::Duration;

use treewarden_base::random::Random;

use super::statement::{Kind, Statement};

/// The payload of a full-size packet on Ethernet, rounded down.
const PACKET_BYTES: usize = 1400;

/// The faults of a noisy wire. The errors are a cancellation, a deadlock and a lock timeout.
const NOISE: [Effect; 8] = [
    Effect::Cut,
    Effect::CutThenRun(Duration::ZERO),
    Effect::CutThenRun(Duration::ZERO),
    Effect::CutThenRun(Duration::from_secs(5)),
    Effect::Delay(Duration::from_millis(300)),
    Effect::Error("57014"),
    Effect::Error("40P01"),
    Effect::Error("55P03"),
];

/// What the proxy does with a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// The server gets it after this time.
    Delay(Duration),
    /// The connection breaks, and the server gets nothing.
    Cut,
    /// The client's connection breaks, and the server gets the statement after this time.
    CutThenRun(Duration),
    /// The server runs nothing, and reports this SQLSTATE.
    Error(&'static str),
    /// Nothing passes any more, and the server's connection stays open forever.
    Silence,
    /// The same, but only the final `Sync` is lost, so the statement keeps its locks.
    Unfinished,
    /// It waits, and is then decided again, as if TCP retransmitted it.
    Retransmit,
}

/// The fault of a node's path to the database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    Healthy,
    /// Random statements are cut, delayed or refused.
    Noisy,
    /// The next statement of this kind is hit, and the path is then healthy.
    Once(Kind, Effect),
    /// Full-size packets are dropped, as with a wrong MTU.
    LosesLargePackets,
    /// All statements except the commits pass.
    LosesCommits,
}

pub(super) struct Rules {
    pub(super) condition: Condition,
    /// The number of statements that noise has hit.
    pub(super) disturbed: usize,
    latency: Duration,
    random: Random,
}

impl Rules {
    pub(super) fn new(latency: Duration, seed: u64) -> Self {
        Self {
            condition: Condition::Healthy,
            disturbed: 0,
            latency,
            random: Random::new(seed),
        }
    }

    pub(super) fn decide(&mut self, statement: &Statement) -> Effect {
        let noise_rate = match statement.kind {
            Kind::Commit | Kind::Export | Kind::Inbox => 0.08,
            Kind::Lease => 0.03,
            Kind::Other => 0.01,
        };

        match self.condition {
            Condition::Noisy if self.random.chance(noise_rate) => {
                self.disturbed += 1;
                NOISE[self.random.below(NOISE.len())]
            }
            Condition::Once(kind, effect) if kind == statement.kind => {
                self.condition = Condition::Healthy;
                effect
            }
            Condition::LosesLargePackets if statement.bytes.len() > PACKET_BYTES => {
                Effect::Retransmit
            }
            Condition::LosesCommits if statement.kind == Kind::Commit => Effect::Retransmit,
            _ => Effect::Delay(self.latency),
        }
    }
}
