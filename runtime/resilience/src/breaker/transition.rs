//! The states of a breaker, and its transitions with their causes.

use std::fmt;
use std::time::Instant;

/// The state of a circuit breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum State {
    /// Calls pass and are counted.
    Closed,
    /// Calls are rejected. The breaker stays open until the first call after its wait, which makes
    /// it half-open.
    Open,
    /// A few probes are admitted, and their outcomes decide the next state.
    HalfOpen,
    /// Calls are rejected until an operator releases it.
    ForcedOpen,
    /// Calls pass and are not counted, until an operator releases it.
    ForcedClosed,
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            State::Closed => "closed",
            State::Open => "open",
            State::HalfOpen => "half-open",
            State::ForcedOpen => "forced open",
            State::ForcedClosed => "forced closed",
        })
    }
}

/// Why a breaker changed its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Cause {
    /// Too large a share of the calls failed.
    Failures,
    /// Too large a share of the calls was slow.
    SlowCalls,
    /// A call arrived after the wait had elapsed.
    WaitOver,
    /// All probes completed, and few enough of them were bad.
    ProbesPassed,
    /// Too many probes were bad.
    ProbesFailed,
    /// The probes timed out, and another round starts.
    ProbesLost,
    /// An operator forced or released the breaker.
    Operator,
}

/// A state change, as passed to the listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Transition {
    /// The sequence number, starting at 1 for each breaker. Listeners are called without a lock, so
    /// two threads may report 7 before 6.
    pub number: u64,
    /// The state before.
    pub from: State,
    /// The state after.
    pub to: State,
    /// The reason.
    pub cause: Cause,
    /// The time of the change.
    pub at: Instant,
}
