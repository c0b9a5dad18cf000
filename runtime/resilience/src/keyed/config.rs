//! The configuration of keyed policies: the number of keys, and their idle timeout.

use std::time::Duration;

use super::{PerKey, Policy, Template};
use crate::bounds::{Bounds, ConfigError};

/// Builds a [`PerKey`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PerKeyConfig {
    pub(super) keys_max: usize,
    pub(super) idle_timeout: Duration,
}

impl Default for PerKeyConfig {
    /// Keeps at most 10,000 keys, which expire after 10 minutes without use.
    fn default() -> Self {
        Self {
            keys_max: 10_000,
            idle_timeout: Duration::from_secs(600),
        }
    }
}

impl PerKeyConfig {
    /// Sets the maximum number of keys, from 1 to 100 million.
    #[must_use]
    pub fn keys_max(mut self, keys_max: usize) -> Self {
        self.keys_max = keys_max;
        self
    }

    /// Sets how long an unused key is kept, from 1 ms to 30 days.
    #[must_use]
    pub fn idle_timeout(mut self, idle_timeout: Duration) -> Self {
        self.idle_timeout = idle_timeout;
        self
    }

    /// Validates this configuration and `template`, from which the policy of each key is built.
    pub fn build<K, P: Policy>(
        self,
        template: impl Template<P>,
    ) -> Result<PerKey<K, P>, ConfigError> {
        template.instantiate()?;
        self.build_with(move |_| {
            let policy = template.instantiate();
            policy.expect("a template that was valid once stays valid")
        })
    }

    /// Validates the configuration. `create` returns the policy of a new key, so keys can have
    /// different limits. It can be called twice for a key, and then one result is dropped.
    pub fn build_with<K, P: Policy>(
        self,
        create: impl Fn(&K) -> P + Send + Sync + 'static,
    ) -> Result<PerKey<K, P>, ConfigError> {
        self.check()?;
        Ok(PerKey::new(self, Box::new(create)))
    }

    fn check(self) -> Result<(), ConfigError> {
        let bounds = Bounds("keyed");
        bounds.within("keys_max", self.keys_max, 1..=100_000_000)?;
        let timeouts = Duration::from_millis(1)..=Duration::from_secs(30 * 24 * 3600);
        bounds.within("idle_timeout", self.idle_timeout, timeouts)?;
        Ok(())
    }
}
