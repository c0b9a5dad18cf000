//! The configuration of a dependency, and the defaults that follow from its timeout.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use super::Dependency;
use super::call::Policies;
use super::monitoring::{Counters, log_transition};
use crate::bounds::{Bounds, ConfigError};
use crate::breaker::BreakerConfig;
use crate::budget::BudgetConfig;
use crate::bulkhead::BulkheadConfig;
use crate::rate::RateConfig;
use crate::retry::RetryConfig;
use crate::throttle::ThrottleConfig;

const HOUR: Duration = Duration::from_secs(3600);

/// Builds a [`Dependency`].
#[derive(Clone, Debug)]
pub struct DependencyConfig {
    answer_time_max: Duration,
    name: Option<Arc<str>>,
    breaker: BreakerConfig,
    retry: Option<RetryConfig>,
    throttle: ThrottleConfig,
    bulkhead: Option<BulkheadConfig>,
    rate: Option<RateConfig>,
    queue_timeout: Option<Duration>,
}

impl DependencyConfig {
    /// Creates a configuration with a timeout for each attempt, from 1 ms to an hour. Choose
    /// several times the usual latency.
    #[must_use]
    pub fn new(answer_time_max: Duration) -> Self {
        // A service without a queue is idle between the requests that it accepts, unless it is
        // offered several times as many. A short window ends the throttling soon after its cause.
        let throttle = ThrottleConfig::default()
            .k(4.0)
            .window(Duration::from_secs(10));
        Self {
            answer_time_max,
            name: None,
            breaker: BreakerConfig::default(),
            retry: None,
            throttle,
            bulkhead: None,
            rate: None,
            queue_timeout: None,
        }
    }

    /// Sets the name in the log. The default is the name under which the dependency is monitored.
    #[must_use]
    pub fn name(mut self, name: impl Into<Arc<str>>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Sets the configuration of the circuit breaker. Its probe timeout is raised to twice the
    /// timeout of an attempt if it is shorter, but not above an hour.
    #[must_use]
    pub fn breaker(mut self, breaker: BreakerConfig) -> Self {
        self.breaker = breaker;
        self
    }

    /// Sets the retry policy. Give it a [budget](RetryConfig::budget); the default has one.
    ///
    /// If its deadline or its attempt timeout is set below the dependency's timeout, that shorter
    /// time is the timeout.
    #[must_use]
    pub fn retry(mut self, retry: RetryConfig) -> Self {
        self.retry = Some(retry);
        self
    }

    /// Sets the throttle, which holds attempts back while the dependency asks for later retries. It
    /// holds nothing back until its window has 20 attempts. A `probability_max` of 0 turns it off.
    #[must_use]
    pub fn throttle(mut self, throttle: ThrottleConfig) -> Self {
        self.throttle = throttle;
        self
    }

    /// Limits the attempts in flight. Attempts have no weight, so the bulkhead must not have a
    /// `weight_max`.
    #[must_use]
    pub fn bulkhead(mut self, bulkhead: BulkheadConfig) -> Self {
        self.bulkhead = Some(bulkhead);
        self
    }

    /// Limits the rate of the attempts, including retries.
    #[must_use]
    pub fn rate(mut self, rate: RateConfig) -> Self {
        self.rate = Some(rate);
        self
    }

    /// Sets how long an attempt may wait for the bulkhead and the rate limit together, up to an
    /// hour. The default is the timeout of an attempt. The wait does not count toward that timeout.
    #[must_use]
    pub fn queue_timeout(mut self, queue_timeout: Duration) -> Self {
        self.queue_timeout = Some(queue_timeout);
        self
    }

    /// Validates the configuration, and creates the dependency.
    pub fn build(self) -> Result<Dependency, ConfigError> {
        let bounds = Bounds("dependency");
        let timeouts = Duration::from_millis(1)..=HOUR;
        bounds.within("answer_time_max", self.answer_time_max, timeouts)?;
        let wait_max = self.queue_timeout.unwrap_or(self.answer_time_max);
        bounds.within("queue_timeout", wait_max, Duration::ZERO..=HOUR)?;
        if let Some(weight_max) = self.bulkhead.and_then(|bulkhead| bulkhead.weight_max) {
            let bound = "not be set, because attempts have no weight";
            return Err(bounds.refuse("bulkhead(weight_max)", &weight_max, bound));
        }

        let has_queues = self.bulkhead.is_some() || self.rate.is_some();
        let queue_time = if has_queues { wait_max } else { Duration::ZERO };
        let attempt_time = self.answer_time_max + queue_time;
        let retry = match self.retry {
            Some(retry) => retry,
            None => RetryConfig::default().budget(Arc::new(BudgetConfig::default().build()?)),
        };
        let retry = retry.for_attempts_of(attempt_time).build()?;
        let timeout = self.answer_time_max.min(retry.attempt_time_max());
        let queue_timeout = self.queue_timeout.unwrap_or(timeout);

        let name = Arc::new(self.name.map_or_else(OnceLock::new, OnceLock::from));
        let logged_name = name.clone();
        let breaker = self
            .breaker
            .probe_timeout_at_least(2 * timeout)
            .also_on_transition(move |transition| log_transition(logged_name.get(), transition));

        Ok(Dependency(Arc::new(Policies {
            name,
            timeout,
            queue_timeout,
            retry,
            breaker: Arc::new(breaker.build()?),
            throttle: Arc::new(self.throttle.requests_min(20).build()?),
            bulkhead: self.bulkhead.map(BulkheadConfig::build).transpose()?,
            rate: self.rate.map(RateConfig::build).transpose()?.map(Arc::new),
            counters: Counters::default(),
        })))
    }
}
