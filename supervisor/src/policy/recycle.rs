//! Periodic restarts of healthy children: [`Recycle`]. The rules are in `driver/core/recycling.rs`.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::duration::capped;
use treewarden_runtime::plumbing::Contained;

/// The minimum age, because each recycling costs a start.
const AGE_MIN: Duration = Duration::from_secs(1);

type Measure = dyn Fn() -> u64 + Send + Sync;

/// The policy for restarting a healthy child periodically, to limit growing state, stale
/// connections or leaks. The first limit that is reached applies. See
/// [`Child::recycle`](crate::Child::recycle).
///
/// ```
/// use std::time::Duration;
/// use treewarden_supervisor::{Child, Recycle};
///
/// let child = Child::future("indexer", || async { /* ... */ })
///     .recycle(Recycle::new().age(Duration::from_secs(24 * 3600)));
/// ```
#[derive(Clone, Default)]
#[must_use = "it does nothing until a child has it"]
pub struct Recycle {
    pub(crate) age: Option<Duration>,
    pub(crate) messages: Option<u64>,
    pub(crate) memory: Option<(u64, Memory)>,
}

/// Why a child is recycled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Due {
    /// It has run for long enough.
    Age,
    /// It has handled enough messages.
    Messages,
    /// It holds too much memory.
    Memory,
}

impl fmt::Display for Due {
    /// Describes the threshold that was reached.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Due::Age => "it has run for long enough",
            Due::Messages => "it has handled enough messages",
            Due::Memory => "it holds too much memory",
        })
    }
}

/// The source of the memory measurement.
#[derive(Clone)]
pub(crate) enum Memory {
    /// The child is a process, and its kind measures the memory.
    #[cfg_attr(not(all(unix, feature = "process")), allow(dead_code))]
    Own,
    Measured(Arc<Measure>),
}

impl Recycle {
    /// Creates a policy without limits, which never recycles.
    pub fn new() -> Self {
        Self::default()
    }

    /// Recycles the child after this time, reduced by up to 10% jitter. The minimum is one second.
    /// The time counts from the end of the child's start.
    pub fn age(mut self, age: Duration) -> Self {
        self.age = Some(capped(age).max(AGE_MIN));
        self
    }

    /// Recycles an actor after this many messages. The count is checked once a second, so it can be
    /// exceeded. A stashed message counts only when it is finally handled.
    pub fn messages(mut self, messages: u64) -> Self {
        self.messages = Some(messages.max(1));
        self
    }

    /// Recycles the child when `measure` returns more than `bytes_max`. The function is called once
    /// a second, and must not block. Rust cannot measure the memory of an actor, so let the actor
    /// report it, for example by writing its cache size to a shared atomic.
    pub fn memory(
        mut self,
        bytes_max: u64,
        measure: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> Self {
        let measure = Contained::new(measure, "the memory measurement of a child");
        self.memory = Some((bytes_max, Memory::Measured(Arc::new(move || (*measure)()))));
        self
    }

    /// Recycles a [`Child::process`](crate::Child::process) when its memory (the resident set, on
    /// Linux) exceeds this limit. It is checked once a second.
    ///
    /// Only the spawned process is measured, and not the processes that it starts. In a shell
    /// command, use `exec`. For a group of processes, pass your own function to
    /// [`memory`](Self::memory).
    #[cfg(all(unix, feature = "process"))]
    pub fn process_memory(mut self, bytes_max: u64) -> Self {
        self.memory = Some((bytes_max, Memory::Own));
        self
    }

    /// Returns whether the policy needs periodic measurements.
    pub(crate) fn is_measured(&self) -> bool {
        self.messages.is_some() || self.memory.is_some()
    }
}

impl PartialEq for Memory {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Memory::Own, Memory::Own) => true,
            (Memory::Measured(one), Memory::Measured(other)) => Arc::ptr_eq(one, other),
            _ => false,
        }
    }
}

impl PartialEq for Recycle {
    fn eq(&self, other: &Self) -> bool {
        (self.age, self.messages, &self.memory) == (other.age, other.messages, &other.memory)
    }
}

impl fmt::Debug for Recycle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recycle")
            .field("age", &self.age)
            .field("messages", &self.messages)
            .field("memory", &self.memory.as_ref().map(|(bytes, _)| bytes))
            .finish()
    }
}
