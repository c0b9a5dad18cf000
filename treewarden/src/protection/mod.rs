//! Monitoring for the circuit breakers, limiters and other policies of
//! [`resilience`](crate::resilience).
//!
//! [`register`] adds a policy to a [`System`] under a name. After that:
//!
//! - [`System::snapshot`] lists the policy while it restricts calls.
//! - [`System::protections`] returns every registered policy with its metrics.
//! - With the feature `metrics`, `Protections::publish` reports those metrics to a recorder of the
//!   `metrics` crate.
//!
//! A policy is read only when a snapshot is taken, and it is unregistered when it is dropped.
//! [`register_adjustable`] also lets an operator change the policy.
//!
//! ```
//! use std::sync::Arc;
//! use std::time::Instant;
//! use treewarden::prelude::*;
//! use treewarden::protection;
//! use treewarden::resilience::breaker::BreakerConfig;
//!
//! # fn main() -> Result<(), Failure> {
//! let system = System::new("shop");
//! let breaker = Arc::new(BreakerConfig::default().build()?);
//! protection::register(&system, "card provider", &breaker);
//!
//! breaker.force_open(Instant::now());
//! println!("{}", system.snapshot());
//! # let text = system.snapshot().to_string();
//! # assert!(text.contains("└─ card provider [breaker] forced open for 0 s, calls 0, "), "{text}");
//! # Ok(()) }
//! ```
//!
//! ```text
//! shop (0 dead letters)
//! └─ protections [group] 1 of 1 degraded
//!    └─ card provider [breaker] forced open for 0 s, calls 0, failed 0, slow 0, opened 0
//! ```
//!
#![doc = include_str!("../../docs/protection.md")]

mod adjust;

use std::sync::Arc;

use treewarden_resilience::retry::Retry;
use treewarden_resilience::status::{self, Status, Watch, Watched};
use treewarden_runtime::protection::{MetricValue, Passage, ProtectionSnapshot};
use treewarden_runtime::{Setup, System, keys};
use treewarden_supervisor::Need;

pub use adjust::{Adjust, Offer, register_adjustable};

/// Adds a policy to the snapshots and metrics of `system` until the policy is dropped.
///
/// Give each policy a unique name. Wrap a breaker, rate limit, budget or throttle in an [`Arc`].
/// The other policies are already shared handles. A dependency is registered together with its
/// breaker and its other parts.
pub fn register(system: &System, name: impl Into<Arc<str>>, policy: &impl Watch) {
    let name = name.into();
    add(system, policy.watch(name.clone()));
    for part in policy.watch_parts(&name) {
        add(system, part);
    }
}

fn add(system: &System, watched: Watched) {
    let look = move || Some(snapshot(watched.name().clone(), watched.status_now()?));
    system.protections().add(look);
}

/// Declares that one part of the system calls another with this retry policy.
///
/// `treewarden audit` uses these declarations to find retries that multiply, and callers whose
/// timeout is shorter than their callee's. `from` and `to` are actor paths, such as `/app/api`, or
/// names of external systems, such as `card provider`.
pub fn register_call(
    system: &System,
    from: impl Into<Arc<str>>,
    to: impl Into<String>,
    retry: &Retry,
) {
    let call = Setup::call(from, to)
        .with(keys::call::TIMEOUT, retry.deadline())
        .with(keys::call::ATTEMPTS, u64::from(retry.attempts_max()))
        .with(keys::call::BUDGET, retry.has_budget());
    system.setups().add(move || Some(vec![call.clone()]));
}

/// Turns a policy into a dependency that a child [waits for](treewarden_supervisor::Child::waits_for).
///
/// A failed child is not restarted while the policy blocks all calls. A dropped policy blocks nothing.
///
/// ```
/// # use std::sync::Arc;
/// # use treewarden::prelude::*;
/// # use treewarden::protection;
/// # use treewarden::resilience::breaker::BreakerConfig;
/// # fn main() -> Result<(), Failure> {
/// let breaker = Arc::new(BreakerConfig::default().build()?);
/// let child = Child::future("charges", || async { /* ... */ }).waits_for(protection::need("card provider", &breaker));
/// # Ok(()) }
/// ```
pub fn need(name: impl Into<Arc<str>>, policy: &impl Watch) -> Need {
    let name = name.into();
    let watched = policy.watch(name.clone());
    Need::probe(name, move || {
        let status = watched.status_now();
        let is_blocked = status.is_some_and(|status| status.passage == status::Passage::Blocked);
        std::future::ready(!is_blocked)
    })
}

fn snapshot(name: Arc<str>, status: Status) -> ProtectionSnapshot {
    let passage = match status.passage {
        status::Passage::Free => Passage::Free,
        status::Passage::Limited => Passage::Limited,
        status::Passage::Blocked => Passage::Blocked,
    };
    let seen = ProtectionSnapshot::new(name, status.kind, status.state, passage);
    let seen = match status.since {
        Some(since) => seen.since(since),
        None => seen,
    };
    let figures = status.figures.into_iter();
    figures.fold(seen, |seen, (name, figure)| {
        let figure = match figure {
            status::MetricValue::Gauge(value) => MetricValue::Gauge(value),
            status::MetricValue::Count(count) => MetricValue::Count(count),
        };
        seen.metric(name, figure)
    })
}
