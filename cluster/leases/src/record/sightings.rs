//! Tracks how long this process has seen each record unchanged.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::limits::TTL_MAX;

/// Records that are no longer polled are removed once there are this many.
const CLEAN_MIN: usize = 1024;

/// When this process first saw the current version of each record.
#[derive(Debug)]
pub(crate) struct Sightings<V> {
    seen: HashMap<String, Sighting<V>>,
    clean_at: usize,
}

#[derive(Debug)]
struct Sighting<V> {
    version: V,
    since: Instant,
    last: Instant,
}

impl<V> Default for Sightings<V> {
    fn default() -> Self {
        Self {
            seen: HashMap::new(),
            clean_at: CLEAN_MIN,
        }
    }
}

impl<V: Clone + PartialEq> Sightings<V> {
    /// Returns for how long the record has had this version.
    pub(crate) fn see(&mut self, name: &str, version: &V, now: Instant) -> Duration {
        if let Some(sighting) = self.seen.get_mut(name) {
            if sighting.version != *version {
                sighting.version = version.clone();
                sighting.since = now;
            }
            sighting.last = now;
            return now - sighting.since;
        }
        if self.seen.len() >= self.clean_at {
            // No TTL is longer, so an owner that still waits has polled since then.
            self.seen
                .retain(|_, sighting| now - sighting.last < TTL_MAX);
            self.clean_at = CLEAN_MIN.max(2 * self.seen.len());
        }
        let sighting = Sighting {
            version: version.clone(),
            since: now,
            last: now,
        };
        self.seen.insert(name.to_owned(), sighting);
        Duration::ZERO
    }
}
