//! The configuration that [`Kind`](crate::Kind) collects, and its bounds.

use std::time::Duration;

use crate::failures::FailureLimit;
use crate::key::SHARDS;

/// The configuration of an entity type, shared by its hosts.
#[derive(Clone, Debug)]
pub(crate) struct Config {
    pub(crate) hosts: usize,
    pub(crate) queue: usize,
    pub(crate) idle_after: Option<Duration>,
    pub(crate) active_max: Option<usize>,
    pub(crate) memory_max: Option<u64>,
    pub(crate) waiting_max: usize,
    pub(crate) failures: FailureLimit,
    /// The time that entities have to finish when the tree stops.
    pub(crate) shutdown: Duration,
    /// The longest key text in bytes.
    pub(crate) key_max: usize,
    pub(crate) normalize_key: NormalizeKey,
}

/// Turns an operator's input into the text of a key, or returns `None` if it is invalid.
pub(crate) type NormalizeKey = fn(&str) -> Option<String>;

impl Default for Config {
    fn default() -> Self {
        let cores = treewarden_base::env::cores().unwrap_or(1);
        Self {
            hosts: (2 * cores).next_power_of_two().min(HOSTS_MAX),
            queue: 256,
            idle_after: None,
            active_max: None,
            memory_max: None,
            waiting_max: 16 << 10,
            failures: FailureLimit {
                failures: 5,
                within: Duration::from_secs(60),
            },
            shutdown: Duration::from_secs(10),
            key_max: usize::MAX,
            normalize_key: |text| Some(text.into()),
        }
    }
}

/// With more hosts, each would have too few shards.
const HOSTS_MAX: usize = SHARDS / 4;

impl Config {
    /// Returns an error that names the first invalid setting and its bound.
    pub(crate) fn check(&self) -> Result<(), ConfigError> {
        let wrong = |setting, must| Err(ConfigError { setting, must });
        if !self.hosts.is_power_of_two() || self.hosts > HOSTS_MAX {
            return wrong("hosts", "must be a power of two from 1 to 1024");
        }
        if self.queue == 0 {
            return wrong("queue", "must be at least 1");
        }
        if self
            .idle_after
            .is_some_and(|idle| idle < Duration::from_millis(10))
        {
            return wrong("idle_after", "must be at least 10 ms");
        }
        if self.active_max == Some(0) {
            return wrong("active_max", "or awake_max must be at least 1");
        }
        if self.memory_max == Some(0) {
            return wrong("memory_max", "must be at least 1 byte");
        }
        if self.waiting_max == 0 {
            return wrong("waiting_max", "must be at least 1");
        }
        Ok(())
    }

    /// Returns whether `count` entities with this much memory exceed one host's share of a limit.
    pub(crate) fn is_exceeded(&self, count: u64, bytes: u64) -> bool {
        let is_above = |limit: Option<u64>, value| limit.is_some_and(|max| value > self.part(max));
        is_above(self.active_max.map(|max| max as u64), count) || is_above(self.memory_max, bytes)
    }

    /// Returns one host's share of a limit.
    pub(crate) fn part(&self, limit: u64) -> u64 {
        limit.div_ceil(self.hosts as u64)
    }
}

/// A setting of a [`Kind`](crate::Kind) is invalid. Nothing was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Kind::{setting} {must}")]
pub struct ConfigError {
    setting: &'static str,
    must: &'static str,
}
