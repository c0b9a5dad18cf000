//! [`ActivityOptions`].

use std::sync::Arc;
use std::time::Duration;

use treewarden_resilience::backoff::{Backoff, BackoffConfig, Jitter};
use treewarden_resilience::breaker::Breaker;
use treewarden_resilience::rate::Rate;

use crate::base::DELAY_MAX;

pub(crate) const CONCURRENCY: usize = 32;
const CONCURRENCY_MAX: usize = 1_000_000;
/// The holders of all slots are written together.
const CLUSTER_CONCURRENCY_MAX: usize = 1000;

/// The retries, timeouts and limits of an [activity's function](crate::App::activity_with).
///
#[doc = include_str!("../../../docs/activities.md")]
#[doc(alias = "RetryPolicy", alias = "RunRetryPolicy")]
#[derive(Clone, Debug)]
#[must_use = "options do nothing until an activity is registered with them"]
pub struct ActivityOptions {
    pub(crate) attempts_max: u32,
    pub(crate) backoff: Backoff,
    pub(crate) attempt_timeout: Duration,
    pub(crate) heartbeat_timeout: Option<Duration>,
    pub(crate) total_timeout: Duration,
    pub(crate) rate_limit: Option<Arc<Rate>>,
    concurrency: Option<usize>,
    pub(crate) cluster_concurrency: Option<usize>,
    pub(crate) breaker: Option<Arc<Breaker>>,
    pub(super) aliases: Vec<String>,
}

impl ActivityOptions {
    /// Creates the default options.
    ///
    /// **They give up after about three minutes** if each attempt fails at once. To outlast a longer
    /// outage, use [`retry_for`](Self::retry_for).
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// async fn charge(_cx: ActivityContext, _cents: u64) -> Result<String, ActivityError> {
    ///     std::future::pending().await // the bank never responds
    /// }
    ///
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.activity("charge", charge, 500, OrderClient::charged);
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// let options = ActivityOptions::new().total_timeout(Duration::from_secs(1));
    /// app.activity_with("charge", options, charge)?;
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.payment.is_some()).await?;
    /// assert_eq!(state.payment, Some(Outcome::TimedOut));
    /// # Ok(()) })) }
    /// ```
    pub fn new() -> Self {
        let backoff = BackoffConfig::default()
            .first(Duration::from_secs(1))
            .cap(Duration::from_secs(60));
        let backoff = backoff.jitter(Jitter::Equal).build();
        Self {
            attempts_max: 10,
            backoff: backoff.expect("the defaults are within their bounds"),
            attempt_timeout: Duration::from_secs(600),
            total_timeout: Duration::from_secs(24 * 3600),
            heartbeat_timeout: None,
            rate_limit: None,
            concurrency: None,
            cluster_concurrency: None,
            breaker: None,
            aliases: Vec::new(),
        }
    }

    /// Sets the number of failed attempts at which the activity ends. The default is 10.
    ///
    /// An attempt that a crash or a stop interrupts does not count, so even with a limit of 1 the
    /// function can run twice. Neither does an operator's retry, or an error with a
    /// [requested delay](crate::ActivityError::retry_after). New
    /// [progress](crate::ActivityContext::save_progress) resets the count.
    #[doc(alias = "maximum_attempts", alias = "max_attempts")]
    pub fn attempts_max(mut self, attempts: u32) -> Self {
        self.attempts_max = attempts;
        self
    }

    /// Sets the delays between attempts. By default they grow from 1 second to 1 minute.
    pub fn backoff(mut self, backoff: Backoff) -> Self {
        self.backoff = backoff;
        self
    }

    /// Sets the time after which an attempt is dropped and counts as failed. The default is 10
    /// minutes.
    #[doc(alias = "start_to_close_timeout")]
    pub fn attempt_timeout(mut self, timeout: Duration) -> Self {
        self.attempt_timeout = timeout.min(DELAY_MAX);
        self
    }

    /// Sets the time after which an attempt without a [heartbeat](crate::ActivityContext::heartbeat)
    /// is dropped and counts as failed. Saved progress is a heartbeat. By default there is no limit.
    ///
    /// The time in which the function saves its progress, broadcasts or calls an entity does not count.
    pub fn heartbeat_timeout(mut self, timeout: Duration) -> Self {
        self.heartbeat_timeout = Some(timeout.min(DELAY_MAX));
        self
    }

    /// Sets the time from an activity's start to [`Outcome::TimedOut`](crate::Outcome::TimedOut), or
    /// to `Failed` if its last attempt has returned an error. It includes all waiting and downtime,
    /// except for [pauses](crate::Admin::pause) of the function. The default is 24 hours.
    ///
    /// An activity keeps the value with which it has started, unless it is paused. While a release
    /// cannot run the activity, the timeout is suspended, and it starts again afterwards.
    #[doc(alias = "schedule_to_close_timeout")]
    pub fn total_timeout(mut self, timeout: Duration) -> Self {
        self.total_timeout = timeout;
        self
    }

    /// Retries until this time has passed since the activity's start. It removes the limit on
    /// attempts, and sets the [total timeout](Self::total_timeout).
    pub fn retry_for(self, duration: Duration) -> Self {
        self.attempts_max(u32::MAX).total_timeout(duration)
    }

    /// Also runs the activities that another release has stored under this name. It can be repeated.
    ///
    /// They share the function's limits and pauses, and stay in the queue `activity/ALIAS`.
    pub fn alias(mut self, name: impl Into<String>) -> Self {
        self.aliases.push(name.into());
        self
    }

    /// Removes the limit on attempts and the total timeout, for a step whose result must be known.
    pub fn retry_forever(self) -> Self {
        self.retry_for(Duration::MAX)
    }

    /// Sets how many attempts run at once on each node, up to 1,000,000. The default is the
    /// [limit for the cluster](Self::cluster_concurrency), or else 32.
    pub fn concurrency(mut self, attempts: usize) -> Self {
        self.concurrency = Some(attempts);
        self
    }

    /// Sets how many attempts run at once on all nodes together, up to 1,000. In a cluster, this
    /// costs two more writes for each attempt.
    pub fn cluster_concurrency(mut self, attempts: usize) -> Self {
        self.cluster_concurrency = Some(attempts);
        self
    }

    /// Makes each attempt on this node wait for a permit of a rate limit, which several functions can
    /// share. The wait does not count toward the attempt's timeout.
    ///
    /// The waiting [tenants](crate::Context::set_tenant) take turns, and only an attempt that has its
    /// slots gets a permit.
    pub fn rate_limit(mut self, rate: Arc<Rate>) -> Self {
        self.rate_limit = Some(rate);
        self
    }

    /// Starts no attempt on this node while the circuit breaker is open. Neither that wait nor a
    /// failed probe counts as an attempt.
    pub fn breaker(mut self, breaker: Arc<Breaker>) -> Self {
        self.breaker = Some(breaker);
        self
    }

    pub(super) fn node_concurrency(&self) -> usize {
        let limits = self.concurrency.into_iter().chain(self.cluster_concurrency);
        limits.min().unwrap_or(CONCURRENCY)
    }

    /// Returns the first invalid option. The error continues a sentence about the activity.
    pub(crate) fn check(&self) -> Result<(), String> {
        let must_be_positive = [
            ("attempts_max", self.attempts_max == 0),
            ("attempt_timeout", self.attempt_timeout.is_zero()),
            (
                "heartbeat_timeout",
                self.heartbeat_timeout == Some(Duration::ZERO),
            ),
            ("total_timeout", self.total_timeout.is_zero()),
        ];
        for (option, is_zero) in must_be_positive {
            if is_zero {
                return Err(format!("its {option} is 0; it must be positive"));
            }
        }

        let bounded = [
            ("concurrency", self.concurrency, CONCURRENCY_MAX),
            (
                "cluster_concurrency",
                self.cluster_concurrency,
                CLUSTER_CONCURRENCY_MAX,
            ),
        ];
        for (option, value, max) in bounded {
            if let Some(value) = value.filter(|value| !(1..=max).contains(value)) {
                return Err(format!(
                    "its {option} is {value}; it must be from 1 to {max}"
                ));
            }
        }
        Ok(())
    }
}

impl Default for ActivityOptions {
    fn default() -> Self {
        Self::new()
    }
}
