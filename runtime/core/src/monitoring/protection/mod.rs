//! Monitoring of circuit breakers, limiters and other named guards of calls; see [`Protections`].
//!
//! A protection is read only on request, and never on the path of a call. The registry does not
//! keep a protection alive, and removes it once it is gone. No lock is held while a protection or a
//! recorder is called.

use std::{
    borrow::Cow,
    fmt, mem,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use treewarden_base::sync::MutexExt;

use crate::{mailbox::ByClass, monitoring::snapshot::TreeSnapshot};

#[cfg(feature = "metrics")]
mod meters;

/// The path of the node that lists protections in a [`Snapshot`](crate::Snapshot). No actor can
/// have this path.
const PATH: &str = "protections";

/// Which calls a protection currently admits, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Passage {
    /// All calls are admitted.
    Free,
    /// Some calls are admitted, because the protection is probing or at its limit.
    Limited,
    /// No call is admitted.
    Blocked,
}

/// The value of one metric of a protection.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum MetricValue {
    /// A value that can increase and decrease.
    Gauge(f64),
    /// A value that only increases.
    Count(u64),
}

/// One protection at one moment. Build it with [`new`](Self::new) and the methods that add to it.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct ProtectionSnapshot {
    /// The name that it was given.
    pub name: Arc<str>,
    /// The type of the protection, in `snake_case`: `breaker`, `limiter`, ... It is the prefix of
    /// the metric names.
    pub kind: &'static str,
    /// Its state in words: `open`, `at its limit`, ...
    pub state: Cow<'static, str>,
    /// Which calls it admits.
    pub passage: Passage,
    /// How long it has been in this state, if it knows.
    pub since: Option<Duration>,
    /// Its metrics, with names in `snake_case`.
    pub figures: Vec<(&'static str, MetricValue)>,
}

impl ProtectionSnapshot {
    /// Creates a snapshot without metrics.
    pub fn new(
        name: impl Into<Arc<str>>,
        kind: &'static str,
        state: impl Into<Cow<'static, str>>,
        passage: Passage,
    ) -> Self {
        Self {
            name: name.into(),
            kind,
            state: state.into(),
            passage,
            since: None,
            figures: Vec::new(),
        }
    }

    /// How long it has been in this state.
    pub fn since(mut self, since: Duration) -> Self {
        self.since = Some(since);
        self
    }

    /// Adds a metric.
    pub fn metric(mut self, name: &'static str, value: MetricValue) -> Self {
        self.figures.push((name, value));
        self
    }

    /// Returns whether the protection restricts any calls.
    pub fn is_degraded(&self) -> bool {
        self.passage != Passage::Free
    }

    /// Formats the state and metrics for a node of the tree.
    fn in_words(&self) -> String {
        let mut words = self.state.clone().into_owned();
        if let Some(since) = self.since {
            words += &format!(" for {} s", since.as_secs());
        }
        for (name, figure) in &self.figures {
            words += &format!(", {} {figure}", name.replace('_', " "));
        }
        words
    }
}

impl fmt::Display for ProtectionSnapshot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} [{}] {}", self.name, self.kind, self.in_words())
    }
}

impl fmt::Display for MetricValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MetricValue::Gauge(value) if value.fract() != 0.0 => write!(f, "{value:.2}"),
            MetricValue::Gauge(value) => write!(f, "{value}"),
            MetricValue::Count(count) => write!(f, "{count}"),
        }
    }
}

type Look = Box<dyn Fn() -> Option<ProtectionSnapshot> + Send + Sync>;

struct Shown {
    look: Look,
    is_gone: AtomicBool,
    #[cfg(feature = "metrics")]
    published: Mutex<meters::Published>,
}

impl Shown {
    fn look(&self) -> Option<ProtectionSnapshot> {
        let seen = (self.look)();
        if seen.is_none() {
            self.is_gone.store(true, Ordering::Relaxed);
        }
        seen
    }

    /// Returns whether the entry can be removed.
    fn is_over(&self) -> bool {
        #[cfg(feature = "metrics")]
        if !self.published.locked().is_empty() {
            return false; // Its gauges must be reset first.
        }
        self.is_gone.load(Ordering::Relaxed)
    }
}

/// The registered protections of one [`System`](crate::System).
///
/// [`System::snapshot`](crate::System::snapshot) lists those that restrict calls, below a root
/// `protections`. [`snapshot`](Self::snapshot) has all of them.
#[derive(Default)]
pub struct Protections {
    all: Mutex<All>,
}

#[derive(Default)]
struct All {
    shown: Vec<Arc<Shown>>,
    /// The number of entries that remained after the last cleanup.
    left: usize,
}

impl Protections {
    /// Registers a protection, whose current state `look` returns. It is removed permanently when
    /// `look` returns `None`.
    ///
    /// `look` must not block, and should hold only a weak reference to the protection. Give each
    /// protection a unique name.
    ///
    /// ```
    /// use std::sync::Arc;
    /// use treewarden_runtime::System;
    /// use treewarden_runtime::protection::{MetricValue, Passage, ProtectionSnapshot};
    ///
    /// let system = System::new("shop");
    /// let permits = Arc::new(tokio::sync::Semaphore::new(0));
    /// let weak = Arc::downgrade(&permits);
    /// system.protections().add(move || {
    ///     let left = weak.upgrade()?.available_permits();
    ///     let (state, passage) = match left {
    ///         0 => ("exhausted", Passage::Blocked),
    ///         _ => ("free", Passage::Free),
    ///     };
    ///     let seen = ProtectionSnapshot::new("printer", "semaphore", state, passage);
    ///     Some(seen.metric("permits_left", MetricValue::Gauge(left as f64)))
    /// });
    /// let text = system.snapshot().to_string();
    /// assert!(text.contains("printer [semaphore] exhausted, permits left 0"), "{text}");
    /// ```
    pub fn add(&self, look: impl Fn() -> Option<ProtectionSnapshot> + Send + Sync + 'static) {
        let many = {
            let mut all = self.all.locked();
            all.shown.push(Arc::new(Shown {
                look: Box::new(look),
                is_gone: AtomicBool::new(false),
                #[cfg(feature = "metrics")]
                published: Mutex::default(),
            }));
            all.shown.len() >= 2 * all.left.max(32)
        };
        // Remove dropped protections even if no caller ever takes a snapshot.
        if many {
            self.snapshot();
        }
    }

    /// All protections that still exist, as they are now, in the order in which they were added.
    pub fn snapshot(&self) -> Vec<ProtectionSnapshot> {
        let seen = self.shown().into_iter().filter_map(|shown| shown.look());
        let seen = seen.collect();
        self.forget_those_over();
        seen
    }

    /// Returns a tree node that lists the protections that restrict calls, if there are any.
    pub(crate) fn degraded(&self) -> Option<TreeSnapshot> {
        let mut seen = self.snapshot();
        let all = seen.len();
        seen.retain(ProtectionSnapshot::is_degraded);
        let children: Vec<_> = seen.iter().map(tree_snapshot).collect();
        let state = format!("{} of {all} degraded", children.len());
        (!children.is_empty()).then(|| node(PATH.into(), "group", state, children))
    }

    fn shown(&self) -> Vec<Arc<Shown>> {
        self.all.locked().shown.clone()
    }

    fn forget_those_over(&self) {
        let over: Vec<_> = {
            let mut all = self.all.locked();
            let shown = mem::take(&mut all.shown).into_iter();
            let (over, left) = shown.partition(|shown| shown.is_over());
            all.shown = left;
            all.left = all.shown.len();
            over
        };
        // The captures of `look` have foreign destructors, so they are dropped outside the lock.
        drop(over);
    }
}

impl fmt::Debug for Protections {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.snapshot()).finish()
    }
}

fn tree_snapshot(seen: &ProtectionSnapshot) -> TreeSnapshot {
    // A node is displayed with the last segment of its path, which must be the whole name.
    let path = format!("{PATH}/{}", seen.name.replace('/', ":"));
    node(path.into(), seen.kind, seen.in_words(), Vec::new())
}

fn node(
    path: Arc<str>,
    kind: &'static str,
    state: String,
    children: Vec<TreeSnapshot>,
) -> TreeSnapshot {
    TreeSnapshot {
        path,
        kind: kind.into(),
        state: state.into(),
        queue_depth: None,
        handled: None,
        shed: ByClass::default(),
        restarts: 0,
        last_exits: Vec::new(),
        since_last_exit: None,
        children,
    }
}
