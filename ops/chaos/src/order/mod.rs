//! The description of a fault, and its text form: `slow path=/app/mail by=200ms for=60s`.

mod read;
#[cfg(test)]
mod tests;
mod text;

use std::{sync::Arc, time::Duration};

use crate::pattern::Pattern;

/// A fault to inject, with its target and duration.
///
/// Parse it from a line such as `slow path=/app/mail by=200ms for=60s`.
///
#[doc = include_str!("faults.md")]
#[derive(Clone, Debug, PartialEq)]
pub struct Order {
    pub(crate) fault: Fault,
    /// The maximum duration. It is zero for an instantaneous fault.
    pub(crate) lasts: Duration,
    /// Whether the fault may also affect the last healthy child or member.
    pub(crate) may_hit_last: bool,
    /// The seed that selects the targets.
    pub(crate) seed: u64,
    /// The run of an experiment that owns this fault, and must renew it.
    pub(crate) run: Option<Arc<str>>,
}

/// The kind of a fault, with its parameters.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Fault {
    /// Children exit as if they had crashed.
    Crash {
        children: Children,
        /// The interval at which the crash repeats, if any.
        every: Option<Duration>,
    },
    /// Messages are affected before they are handled.
    Messages {
        children: Children,
        which: Which,
        effect: MessageEffect,
    },
    /// The traffic between this node and another one is impaired.
    Link {
        /// The name of the other member, or `*` for all other members.
        member: String,
        way: Way,
        effect: LinkEffect,
    },
    /// A disk is slow, full or broken.
    Disk { name: String, effect: DiskEffect },
    /// A circuit breaker is forced open.
    Breaker { name: String },
    /// A custom fault that the program has registered.
    Own { name: String },
    /// The wall clock of the process is offset.
    Clock { by: Duration, is_ahead: bool },
    /// Threads that consume CPU time.
    Cpu { threads: u64 },
    /// Allocated and touched memory.
    Memory { mebibytes: u64 },
    /// Blocked worker threads of the runtime.
    Workers { threads: u64 },
    /// The process is paused.
    Pause,
    /// The process is killed.
    Kill,
}

/// A selection from the children whose path matches a pattern.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Children {
    pub(crate) pattern: Pattern,
    /// The fraction of the matching children to affect, or `None` for one child.
    pub(crate) share: Option<f64>,
}

/// The messages of an actor that a fault affects.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Which {
    /// The fraction of the matching messages, where 1 is all.
    pub(crate) part: f64,
    /// Matches only messages with this label.
    pub(crate) label: Option<String>,
    /// Matches only messages whose trace ID has this prefix.
    pub(crate) trace: Option<String>,
}

/// The effect on a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MessageEffect {
    /// Its handler hangs until the fault ends.
    Hang,
    /// It is delayed.
    Slow(Duration),
    /// It is dropped, and an ask fails immediately.
    Fail,
    /// It is not handled, and an ask gets no reply.
    Lose,
    /// Its actor panics.
    Panic,
}

/// The direction of the traffic, as seen from this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    Both,
    In,
    Out,
}

impl Way {
    pub(crate) const WORDS: [(&str, Self); 3] =
        [("both", Self::Both), ("in", Self::In), ("out", Self::Out)];
}

/// The effect on the traffic between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkEffect {
    /// All traffic is blocked.
    Cut,
    /// The traffic is delayed.
    Lag(Duration),
    /// The traffic is limited to this many bytes per second.
    Throttle(u64),
}

/// The effect on a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskEffect {
    /// Each write and each sync takes longer.
    Slow(Duration),
    /// The disk is full.
    Full,
    /// Writes and syncs fail.
    Fails,
}

/// The name and the description of each kind of fault.
pub(crate) const KINDS: [(&str, &str); 20] = [
    ("crash", "children end as if they had crashed"),
    ("hang", "handlers hang"),
    ("slow", "messages wait before they are handled"),
    ("fail", "messages are refused, and asks fail"),
    ("lose", "messages are dropped silently"),
    ("panic", "actors panic when they get a message"),
    (
        "cut",
        "traffic between this node and another one is blocked",
    ),
    ("lag", "traffic from this node to another one is delayed"),
    ("throttle", "links to another node are throttled"),
    ("disk-slow", "a store writes slowly"),
    ("disk-full", "the disk of a store is full"),
    ("disk-fails", "a store can't write"),
    ("breaker", "a circuit breaker rejects all calls"),
    ("own", "a custom fault of the program"),
    ("clock", "the wall clock is wrong"),
    ("cpu", "threads consume CPU time"),
    ("memory", "memory is consumed"),
    ("workers", "worker threads of the runtime are blocked"),
    ("pause", "the process is paused"),
    ("kill", "the process is killed"),
];

impl Fault {
    /// Returns the name of the fault's kind, as used in the text form.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Crash { .. } => "crash",
            Self::Messages { effect, .. } => match effect {
                MessageEffect::Hang => "hang",
                MessageEffect::Slow(_) => "slow",
                MessageEffect::Fail => "fail",
                MessageEffect::Lose => "lose",
                MessageEffect::Panic => "panic",
            },
            Self::Link { effect, .. } => match effect {
                LinkEffect::Cut => "cut",
                LinkEffect::Lag(_) => "lag",
                LinkEffect::Throttle(_) => "throttle",
            },
            Self::Disk { effect, .. } => match effect {
                DiskEffect::Slow(_) => "disk-slow",
                DiskEffect::Full => "disk-full",
                DiskEffect::Fails => "disk-fails",
            },
            Self::Breaker { .. } => "breaker",
            Self::Own { .. } => "own",
            Self::Clock { .. } => "clock",
            Self::Cpu { .. } => "cpu",
            Self::Memory { .. } => "memory",
            Self::Workers { .. } => "workers",
            Self::Pause => "pause",
            Self::Kill => "kill",
        }
    }
}

impl Order {
    /// Makes this fault part of an experiment's run, which must renew it.
    pub(crate) fn of_run(mut self, run: impl Into<Arc<str>>) -> Self {
        self.run = Some(run.into());
        self
    }
}
