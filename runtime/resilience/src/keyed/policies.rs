//! The policies that can be kept by key, and the configurations that build them.

use std::any::Any;
use std::time::Instant;

use crate::ConfigError;
use crate::breaker::{Breaker, BreakerConfig, State};
use crate::budget::{Budget, BudgetConfig};
use crate::bulkhead::{Bulkhead, BulkheadConfig};
#[cfg(feature = "tokio")]
use crate::dependency::{Dependency, DependencyConfig};
use crate::fallback::{LastGood, LastGoodConfig};
use crate::limiter::{Limiter, LimiterConfig};
use crate::rate::{Rate, RateConfig};
use crate::throttle::{Throttle, ThrottleConfig};

/// A policy that a [`PerKey`](super::PerKey) can hold.
pub trait Policy: Send + Sync + 'static {
    /// Returns whether a new policy cannot replace this one, because it has calls in flight,
    /// permits to replenish or a breaker that is open, half-open or forced. It is called under a
    /// lock.
    fn is_busy(&self, now: Instant) -> bool;
}

/// A configuration from which any number of policies can be built.
pub trait Template<P>: Send + Sync + 'static {
    /// Builds a policy.
    ///
    /// # Errors
    ///
    /// Fails if the configuration is invalid. A template must fail either always or never.
    fn instantiate(&self) -> Result<P, ConfigError>;
}

/// Returns whether `policy` shares its state with a clone. Only these three policies can be cloned.
pub(super) fn has_clones(policy: &dyn Any) -> bool {
    #[cfg(feature = "tokio")]
    if let Some(dependency) = policy.downcast_ref::<Dependency>() {
        return dependency.has_clones();
    }
    policy.downcast_ref().is_some_and(Bulkhead::has_clones)
        || policy.downcast_ref().is_some_and(Limiter::has_clones)
}

impl Policy for Rate {
    fn is_busy(&self, now: Instant) -> bool {
        !self.has_whole_burst(now)
    }
}

impl Policy for Bulkhead {
    fn is_busy(&self, _: Instant) -> bool {
        self.occupancy().in_flight > 0
    }
}

impl Policy for Limiter {
    fn is_busy(&self, _: Instant) -> bool {
        self.in_flight() > 0
    }
}

impl Policy for Breaker {
    fn is_busy(&self, _: Instant) -> bool {
        self.state() != State::Closed
    }
}

impl Policy for Throttle {
    fn is_busy(&self, now: Instant) -> bool {
        self.rejection_probability(now) > 0.0
    }
}

impl Policy for Budget {
    fn is_busy(&self, now: Instant) -> bool {
        self.has_recent_retries(now)
    }
}

/// A cache limits nothing, so its key expires with the idle timeout.
impl<T: Send + Sync + 'static> Policy for LastGood<T> {
    fn is_busy(&self, _: Instant) -> bool {
        false
    }
}

#[cfg(feature = "tokio")]
impl Policy for Dependency {
    fn is_busy(&self, now: Instant) -> bool {
        self.breaker().is_busy(now)
            || self.throttle().is_busy(now)
            || self.bulkhead().is_some_and(|pool| pool.is_busy(now))
            || self.rate().is_some_and(|rate| rate.is_busy(now))
    }
}

impl Template<Rate> for RateConfig {
    fn instantiate(&self) -> Result<Rate, ConfigError> {
        self.build()
    }
}

impl Template<Bulkhead> for BulkheadConfig {
    fn instantiate(&self) -> Result<Bulkhead, ConfigError> {
        self.build()
    }
}

impl Template<Limiter> for LimiterConfig {
    fn instantiate(&self) -> Result<Limiter, ConfigError> {
        self.build()
    }
}

impl Template<Breaker> for BreakerConfig {
    fn instantiate(&self) -> Result<Breaker, ConfigError> {
        self.clone().build()
    }
}

impl Template<Throttle> for ThrottleConfig {
    fn instantiate(&self) -> Result<Throttle, ConfigError> {
        self.build()
    }
}

impl Template<Budget> for BudgetConfig {
    fn instantiate(&self) -> Result<Budget, ConfigError> {
        self.build()
    }
}

impl<T: Clone> Template<LastGood<T>> for LastGoodConfig {
    fn instantiate(&self) -> Result<LastGood<T>, ConfigError> {
        self.build()
    }
}

#[cfg(feature = "tokio")]
impl Template<Dependency> for DependencyConfig {
    fn instantiate(&self) -> Result<Dependency, ConfigError> {
        self.clone().build()
    }
}
