//! The names, units and sizes of the workloads, and the measurements that produce their results.
//!
//! A [`Workload`] is a row of the report. A [`Measurement`] is the work of one process. Most
//! measurements produce one workload, but some produce several. For example, the life cycle of idle
//! actors gives spawn, bytes and stop, and crashes give two percentiles.
//!
//! This module only holds definitions, and depends on no actor runtime.

use std::fmt;
use std::time::Duration;

/// A row of the report. Every result is a cost: lower is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Workload {
    Tell1,
    Tell4,
    Tell1Wide,
    Tell4Wide,
    Ask1,
    Ask64,
    PingPong,
    Ring,
    FanOut,
    Spawn,
    Stop,
    Bytes,
    CrashP50,
    CrashP99,
    Restart,
    ChildStart,
    ChildStop,
    ChildBytes,
    PeakMemory,
}

impl Workload {
    /// In the order of the report.
    pub(crate) const ALL: [Workload; 19] = [
        Workload::Tell1,
        Workload::Tell4,
        Workload::Tell1Wide,
        Workload::Tell4Wide,
        Workload::Ask1,
        Workload::Ask64,
        Workload::PingPong,
        Workload::Ring,
        Workload::FanOut,
        Workload::Spawn,
        Workload::Stop,
        Workload::Bytes,
        Workload::CrashP50,
        Workload::CrashP99,
        Workload::Restart,
        Workload::ChildStart,
        Workload::ChildStop,
        Workload::ChildBytes,
        Workload::PeakMemory,
    ];

    /// Returns whether a workload of `savina` has replaced this row, so that only `--only` runs it.
    pub(crate) fn is_replaced(self) -> bool {
        matches!(
            self,
            Workload::PingPong | Workload::Ring | Workload::ChildStart | Workload::ChildStop
        )
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            Workload::Tell1 => "tell-1",
            Workload::Tell4 => "tell-4",
            Workload::Tell1Wide => "tell-1-64b",
            Workload::Tell4Wide => "tell-4-64b",
            Workload::Ask1 => "ask-1",
            Workload::Ask64 => "ask-64",
            Workload::PingPong => "ping-pong",
            Workload::Ring => "ring",
            Workload::FanOut => "fan-out",
            Workload::Spawn => "spawn",
            Workload::Stop => "stop",
            Workload::Bytes => "bytes",
            Workload::CrashP50 => "crash-p50",
            Workload::CrashP99 => "crash-p99",
            Workload::Restart => "restart",
            Workload::ChildStart => "child-start",
            Workload::ChildStop => "child-stop",
            Workload::ChildBytes => "child-bytes",
            Workload::PeakMemory => "peak-memory",
        }
    }

    pub(crate) fn from_name(name: &str) -> Option<Workload> {
        Workload::ALL
            .into_iter()
            .find(|workload| workload.name() == name)
    }

    pub(crate) fn unit(self) -> &'static str {
        match self {
            Workload::Bytes | Workload::ChildBytes => "bytes",
            Workload::CrashP50 | Workload::CrashP99 => "us",
            Workload::PeakMemory => "MB",
            _ => "ns",
        }
    }

    /// Returns a one-line description for the table's heading.
    pub(crate) fn meaning(self) -> &'static str {
        match self {
            Workload::Tell1 => "one sender, u64 messages; time for each message",
            Workload::Tell4 => "four senders, u64 messages; time for each message",
            Workload::Tell1Wide => "one sender, 64-byte messages; time for each message",
            Workload::Tell4Wide => "four senders, 64-byte messages; time for each message",
            Workload::Ask1 => "one client, one question after the other; time for each answer",
            Workload::Ask64 => {
                "64 clients, each one question after the other; time for each answer"
            }
            Workload::PingPong => "two actors, one message between them; time for each hop",
            Workload::Ring => "1000 actors in a ring, one message in it; time for each hop",
            Workload::FanOut => {
                "one message to each of 10 000 idle actors, round after round; time for each message"
            }
            Workload::Spawn => "idle actors; time for each until all have started",
            Workload::Stop => "idle actors; time for each until all have stopped",
            Workload::Bytes => {
                "idle actors; resident memory of each, the state's 8 bytes and its reference's target included"
            }
            Workload::CrashP50 => {
                "from the crash of a supervised actor until its next incarnation has answered; median"
            }
            Workload::CrashP99 => {
                "from the crash of a supervised actor until its next incarnation has answered; 99th percentile"
            }
            Workload::Restart => {
                "one supervised actor that returns an error as soon as it has started, again and again; time for each restart"
            }
            Workload::ChildStart => {
                "children of one supervisor; time for each until all have started"
            }
            Workload::ChildStop => {
                "the end of their supervisor; time for each child until all have been dropped"
            }
            Workload::ChildBytes => "idle children of one supervisor; resident memory of each",
            Workload::PeakMemory => {
                "one fast sender to an actor that needs 500 ns a message; the most memory that its data takes"
            }
        }
    }

    pub(crate) fn measurement(self) -> Measurement {
        match self {
            Workload::Tell1 => Measurement::Tell1,
            Workload::Tell4 => Measurement::Tell4,
            Workload::Tell1Wide => Measurement::Tell1Wide,
            Workload::Tell4Wide => Measurement::Tell4Wide,
            Workload::Ask1 => Measurement::Ask1,
            Workload::Ask64 => Measurement::Ask64,
            Workload::PingPong => Measurement::PingPong,
            Workload::Ring => Measurement::Ring,
            Workload::FanOut => Measurement::FanOut,
            Workload::Spawn | Workload::Stop | Workload::Bytes => Measurement::Lives,
            Workload::CrashP50 | Workload::CrashP99 => Measurement::Crash,
            Workload::Restart => Measurement::Restart,
            Workload::ChildStart | Workload::ChildStop | Workload::ChildBytes => {
                Measurement::Family
            }
            Workload::PeakMemory => Measurement::PeakMemory,
        }
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The work of one measurement process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Measurement {
    Tell1,
    Tell4,
    Tell1Wide,
    Tell4Wide,
    Ask1,
    Ask64,
    PingPong,
    Ring,
    FanOut,
    /// Spawn, bytes and stop of idle actors.
    Lives,
    /// Both percentiles of the crash recovery time.
    Crash,
    Restart,
    /// Start, bytes and stop of the children of one supervisor.
    Family,
    PeakMemory,
}

impl Measurement {
    pub(crate) const ALL: [Measurement; 14] = [
        Measurement::Tell1,
        Measurement::Tell4,
        Measurement::Tell1Wide,
        Measurement::Tell4Wide,
        Measurement::Ask1,
        Measurement::Ask64,
        Measurement::PingPong,
        Measurement::Ring,
        Measurement::FanOut,
        Measurement::Lives,
        Measurement::Crash,
        Measurement::Restart,
        Measurement::Family,
        Measurement::PeakMemory,
    ];

    /// Whether it needs a supervisor.
    pub(crate) fn is_of_supervision(self) -> bool {
        matches!(
            self,
            Measurement::Crash | Measurement::Restart | Measurement::Family
        )
    }

    /// The name on the command line of the measuring process.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Measurement::Tell1 => "tell-1",
            Measurement::Tell4 => "tell-4",
            Measurement::Tell1Wide => "tell-1-64b",
            Measurement::Tell4Wide => "tell-4-64b",
            Measurement::Ask1 => "ask-1",
            Measurement::Ask64 => "ask-64",
            Measurement::PingPong => "ping-pong",
            Measurement::Ring => "ring",
            Measurement::FanOut => "fan-out",
            Measurement::Lives => "lives",
            Measurement::Crash => "crash",
            Measurement::Restart => "restart",
            Measurement::Family => "family",
            Measurement::PeakMemory => "peak-memory",
        }
    }
}

/// The tokio runtime that a measurement runs on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RuntimeKind {
    /// `multi_thread` with two workers.
    Multi,
    /// `multi_thread` with 4 and with 16 workers, regardless of the number of cores.
    Multi4,
    Multi16,
    /// `current_thread`.
    Current,
}

impl RuntimeKind {
    pub(crate) const ALL: [RuntimeKind; 4] =
        [Self::Multi, Self::Multi4, Self::Multi16, Self::Current];
    pub(crate) const USUAL: [RuntimeKind; 2] = [Self::Multi, Self::Current];

    pub(crate) fn workers(self) -> usize {
        match self {
            Self::Current => 1,
            Self::Multi => 2,
            Self::Multi4 => 4,
            Self::Multi16 => 16,
        }
    }

    pub(crate) fn name(self) -> &'static str {
        match self {
            RuntimeKind::Multi => "multi",
            RuntimeKind::Multi4 => "multi-4",
            RuntimeKind::Multi16 => "multi-16",
            RuntimeKind::Current => "current",
        }
    }
}

/// Messages that a bounded mailbox holds, for every system that has bounded mailboxes.
pub(crate) const CAPACITY: usize = 1024;
/// Clients of `ask-64`.
pub(crate) const CLIENTS: u64 = 64;
/// Actors of `ring`.
pub(crate) const RING: usize = 1000;
/// Actors of `fan-out`.
pub(crate) const FAN: usize = 10_000;
/// Time that the slow actor of `peak-memory` computes for each message.
pub(crate) const SLOW_WORK: Duration = Duration::from_nanos(500);

/// How much of each workload a process runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scale {
    /// The approximate duration of a measurement that repeats one operation.
    pub(crate) budget: Duration,
    /// The number of actors for spawn, bytes and stop.
    pub(crate) idle_actors: usize,
    /// The number of crashes for the percentiles, and the number of restarts.
    pub(crate) crashes: usize,
    /// Children of one supervisor.
    pub(crate) children: usize,
    /// Messages to the slow actor.
    pub(crate) slow_messages: u64,
    /// The timeout of a measurement process.
    pub(crate) limit: Duration,
}

impl Scale {
    /// The sizes for published results.
    pub(crate) const FULL: Scale = Scale {
        budget: Duration::from_millis(1500),
        idle_actors: 1_000_000,
        crashes: 20_000,
        children: 100_000,
        slow_messages: 10_000_000,
        limit: Duration::from_secs(300),
    };

    /// Smaller sizes that finish within minutes.
    pub(crate) const QUICK: Scale = Scale {
        budget: Duration::from_millis(300),
        idle_actors: 100_000,
        crashes: 3_000,
        children: 20_000,
        slow_messages: 1_000_000,
        limit: Duration::from_secs(30),
    };

    pub(crate) fn name(self) -> &'static str {
        if self == Scale::QUICK {
            "quick"
        } else {
            "full"
        }
    }
}
