//! The description of a fault, and its text form: `slow path=/app/mail by=200ms for=60s`.

mod read;
#[cfg(test)]
mod tests;
mod text;

use std::{sync::Arc, time::Duration};

use crate::pattern::Pattern;

/// A fault to inject, with its target and duration.
///
/// Parse it from a line such as `slow path=/app/mail by=200ms for=60s`. `docs/operations/chaos.md`
/// lists all kinds and their fields.
#[derive(Clone, Debug, PartialEq)]
pub struct Order {
    pub(crate) fault: Fault,
    /// How long it lasts at most. Zero: it is done at once, and nothing remains.
    pub(crate) lasts: Duration,
    /// The last healthy one may be hit as well.
    pub(crate) may_hit_last: bool,
    /// What is chosen follows from it.
    pub(crate) seed: u64,
    /// The experiment that this is a part of, which has to renew it.
    pub(crate) run: Option<Arc<str>>,
}

/// What goes wrong.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Fault {
    /// Children end as if they had crashed.
    Crash {
        children: Children,
        /// Again and again.
        every: Option<Duration>,
    },
    /// Something happens to messages before they are handled.
    Messages {
        children: Children,
        which: Which,
        harm: Harm,
    },
    /// What this node and another one send each other is held up.
    Link {
        /// `*`: all others.
        member: String,
        way: Way,
        harm: LinkHarm,
    },
    /// A disk is slow, full or broken.
    Disk { name: String, harm: DiskHarm },
    /// A breaker lets nothing pass.
    Breaker { name: String },
    /// What the program itself knows how to break.
    Own { name: String },
    /// What the process takes for the time of day is wrong.
    Clock { by: Duration, is_ahead: bool },
    /// Threads that only take processor time.
    Cpu { threads: u64 },
    /// Allocated and touched memory.
    Memory { mebibytes: u64 },
    /// Worker threads of the runtime that do nothing else.
    Workers { threads: u64 },
    /// The process stands still.
    Pause,
    /// The process is gone.
    Kill,
}

/// Some of the children whose path fits.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Children {
    pub(crate) pattern: Pattern,
    /// `None`: one.
    pub(crate) share: Option<f64>,
}

/// Which messages of an actor.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Which {
    /// 1: all.
    pub(crate) part: f64,
    /// Only those of this name.
    pub(crate) label: Option<String>,
    /// Only those of requests whose trace id begins so.
    pub(crate) trace: Option<String>,
}

/// What happens to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    /// Its handler does not come to an end before the fault does.
    Hang,
    /// It waits.
    Slow(Duration),
    /// It is not handled, and an asker is told so at once.
    Fail,
    /// It is not handled, and an asker hears nothing.
    Lose,
    /// Its actor panics.
    Panic,
}

/// In which direction, as seen from this node.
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

/// What happens between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkHarm {
    /// Nothing passes.
    Cut,
    /// What is sent takes longer.
    Lag(Duration),
    /// Links carry so many bytes in a second.
    Throttle(u64),
}

/// What happens to a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskHarm {
    /// Each write and each sync takes longer.
    Slow(Duration),
    /// There is no room.
    Full,
    /// Writes and syncs fail.
    Fails,
}

/// The kinds of faults, as they are written, with what each does.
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
    /// Its kind, as it is written.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Crash { .. } => "crash",
            Self::Messages { harm, .. } => match harm {
                Harm::Hang => "hang",
                Harm::Slow(_) => "slow",
                Harm::Fail => "fail",
                Harm::Lose => "lose",
                Harm::Panic => "panic",
            },
            Self::Link { harm, .. } => match harm {
                LinkHarm::Cut => "cut",
                LinkHarm::Lag(_) => "lag",
                LinkHarm::Throttle(_) => "throttle",
            },
            Self::Disk { harm, .. } => match harm {
                DiskHarm::Slow(_) => "disk-slow",
                DiskHarm::Full => "disk-full",
                DiskHarm::Fails => "disk-fails",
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
    /// The same as a part of an experiment, which has to renew it.
    pub(crate) fn of_run(mut self, run: impl Into<Arc<str>>) -> Self {
        self.run = Some(run.into());
        self
    }
}
