//! The current status of a policy for monitoring, such as open, at its limit or exhausted.
//!
//! Policies implement [`Describe`]. [`Watch`] creates a named, weak reference through which the
//! status can be read.
//!
//! **Rules.**
//! - Monitoring adds no writes to the path of an admitted call, except that a dependency counts its
//!   calls. Some policies count rejections.
//! - A [`Watched`] does not keep its policy alive. It has no status after the policy is dropped.
//! - A status is a snapshot, whose metrics are read one after the other.
//!
//! In an application of actors, `treewarden::protection::register` adds a policy to the snapshot
//! and the metrics of a system.
//!
//! ```
//! use std::sync::Arc;
//! use std::time::Instant;
//! use treewarden_resilience::breaker::BreakerConfig;
//! use treewarden_resilience::status::{Passage, Watch};
//!
//! let breaker = Arc::new(BreakerConfig::default().min_calls(1).build()?);
//! let watched = breaker.watch("payments");
//! let now = Instant::now();
//! breaker.try_acquire(now)?.failure(now);
//! let status = watched.status(now).expect("the breaker is still there");
//! assert_eq!((&*status.state, status.passage), ("open", Passage::Blocked));
//! drop(breaker);
//! assert!(watched.status(now).is_none());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod policies;
#[cfg(feature = "tokio")]
mod shell;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Which calls a policy admits, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Passage {
    /// All calls are admitted.
    Free,
    /// Some calls are admitted, because the policy is probing or at its limit.
    Limited,
    /// No call is admitted.
    Blocked,
}

/// The value of one metric of a policy.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum MetricValue {
    /// A value that can increase and decrease.
    Gauge(f64),
    /// A value that only increases, from the creation of the policy.
    Count(u64),
}

/// A policy at one moment.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Status {
    /// The type of the policy, as the name of its module.
    pub kind: &'static str,
    /// Its state in words.
    pub state: &'static str,
    /// Which calls it admits.
    pub passage: Passage,
    /// How long the policy has been in this state, if that is known.
    pub since: Option<Duration>,
    /// Its metrics, with names in `snake_case`.
    pub figures: Vec<(&'static str, MetricValue)>,
}

impl Status {
    /// Creates a status without metrics.
    #[must_use]
    pub fn new(kind: &'static str, state: &'static str, passage: Passage) -> Self {
        Self {
            kind,
            state,
            passage,
            since: None,
            figures: Vec::new(),
        }
    }

    /// Adds a gauge, which can increase and decrease.
    #[must_use]
    pub fn gauge(mut self, name: &'static str, value: impl Into<f64>) -> Self {
        self.figures.push((name, MetricValue::Gauge(value.into())));
        self
    }

    /// Adds a counter, which only increases.
    #[must_use]
    pub fn count(mut self, name: &'static str, value: u64) -> Self {
        self.figures.push((name, MetricValue::Count(value)));
        self
    }
}

/// A policy that reports its status.
pub trait Describe {
    /// Returns the status at `now`. Changes nothing, and does not block.
    fn status(&self, now: Instant) -> Status;
}

/// A shared policy whose status can be monitored under a name.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be watched, because it is not shared",
    note = "put a breaker, a rate, a budget or a throttle into an `Arc`, and pass a reference to that"
)]
pub trait Watch {
    /// Returns a named reference for monitoring this policy. It does not keep the policy alive.
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched;

    /// Returns references to the policies that this one is made of, such as the breaker of a
    /// dependency. They all have this name, and each has its own [kind](Status::kind).
    fn watch_parts(&self, _name: &Arc<str>) -> Vec<Watched> {
        Vec::new()
    }
}

impl<P: Describe + Send + Sync + 'static> Watch for Arc<P> {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let policy = Arc::downgrade(self);
        Watched::new(name, move |now| Some(policy.upgrade()?.status(now)))
    }
}

type Look = dyn Fn(Instant) -> Option<Status> + Send + Sync;

/// A named, weak reference to a policy, created by [`Watch::watch`].
pub struct Watched {
    name: Arc<str>,
    look: Box<Look>,
}

impl Watched {
    /// `look` must hold the policy weakly.
    pub(crate) fn new(
        name: impl Into<Arc<str>>,
        look: impl Fn(Instant) -> Option<Status> + Send + Sync + 'static,
    ) -> Self {
        Self {
            name: name.into(),
            look: Box::new(look),
        }
    }

    /// Returns the name under which the policy is monitored.
    #[must_use]
    pub fn name(&self) -> &Arc<str> {
        &self.name
    }

    /// Returns the status at `now`, or `None` if the policy was dropped.
    #[must_use]
    pub fn status(&self, now: Instant) -> Option<Status> {
        (self.look)(now)
    }
}

impl fmt::Debug for Watched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Watched").field(&self.name).finish()
    }
}
