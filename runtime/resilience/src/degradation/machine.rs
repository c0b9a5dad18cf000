//! The state machine that derives the degradation level from observed pressure.

use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use treewarden_base::sync::MutexExt;

use super::feature::FeatureState;
use super::{DegradationConfig, Feature, UnknownFeature};
use crate::status::{Describe, Watch, Watched};

/// The level of degradation, and the features that depend on it. Cheap to clone; clones share it.
/// Built by [`DegradationConfig::build`].
#[derive(Clone, Debug)]
pub struct Degradation(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    config: DegradationConfig,
    features: Vec<FeatureState>,
    /// Written under the lock of `observed`.
    level: AtomicU8,
    observed: Mutex<Observed>,
}

#[derive(Debug)]
struct Observed {
    /// For each level from 1 up, the time since which pressure has been at or above its `enter`.
    high_since: Vec<Option<Instant>>,
    /// The time since which pressure has been low enough to leave the current level.
    low_since: Option<Instant>,
    fixed: bool,
}

/// The level changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LevelChange {
    /// The level before; 0 is everything on.
    pub from: u8,
    /// The level after.
    pub to: u8,
}

impl Degradation {
    pub(super) fn new(config: DegradationConfig) -> Self {
        let feature = |&(name, importance)| FeatureState {
            name,
            importance,
            switch: AtomicU8::new(0),
        };
        Self(Arc::new(Shared {
            features: config.features.iter().map(feature).collect(),
            level: AtomicU8::new(0),
            observed: Mutex::new(Observed {
                high_since: vec![None; config.levels.len()],
                low_since: None,
                fixed: false,
            }),
            config,
        }))
    }

    /// Returns the current level. Level 0 disables no features.
    #[must_use]
    pub fn level(&self) -> u8 {
        self.0.level.load(Ordering::Relaxed)
    }

    /// Returns the feature with this name. Look it up once and keep the handle.
    pub fn feature(&self, name: &str) -> Result<Feature, UnknownFeature> {
        let index = self
            .0
            .features
            .iter()
            .position(|feature| feature.name == name);
        let index = index.ok_or_else(|| UnknownFeature {
            name: name.to_owned(),
        })?;
        Ok(Feature {
            degradation: self.clone(),
            index,
        })
    }

    /// Records the pressure at `now`, and returns the resulting change of level, if any. NaN is
    /// ignored.
    ///
    /// Call this several times per hold time, because changes between two observations are missed.
    pub fn observe(&self, pressure: f64, now: Instant) -> Option<LevelChange> {
        if pressure.is_nan() {
            return None;
        }

        let config = &self.0.config;
        let mut observed = self.0.observed.locked();
        // High pressure is tracked even at a fixed level, so these times are current afterwards.
        for (since, level) in observed.high_since.iter_mut().zip(&config.levels) {
            *since = match *since {
                _ if pressure < level.enter => None,
                None => Some(now),
                since => since,
            };
        }
        if observed.fixed {
            return None;
        }

        let held = |since: Option<Instant>, hold| {
            since.is_some_and(|since| now.saturating_duration_since(since) >= hold)
        };
        let from = self.level();

        // The level rises directly to the highest one whose pressure has lasted long enough.
        let highest = observed
            .high_since
            .iter()
            .rposition(|since| held(*since, config.hold_up));
        let highest = highest.map_or(0, |index| index as u8 + 1);
        if highest > from {
            observed.low_since = None;
            return Some(self.change(from, highest));
        }

        // It falls by only one level at a time, and not below 0. `levels` starts at level 1, so the
        // index `below` holds the thresholds of the current level.
        let below = from.checked_sub(1)?;
        if pressure >= config.levels[usize::from(below)].leave {
            observed.low_since = None;
            return None;
        }
        let low_since = *observed.low_since.get_or_insert(now);
        if !held(Some(low_since), config.hold_down) {
            return None;
        }

        // The next level down waits for its own hold.
        observed.low_since = None;
        Some(self.change(from, below))
    }

    /// Pins the level regardless of pressure until [`release`](Degradation::release). `level` is
    /// clamped to the highest level.
    pub fn fix(&self, level: u8) -> Option<LevelChange> {
        let mut observed = self.0.observed.locked();
        observed.fixed = true;
        let from = self.level();
        let to = level.min(self.0.config.levels.len() as u8);
        (from != to).then(|| self.change(from, to))
    }

    /// Lets pressure move the level again, from where it is. It has no effect unless the level is
    /// pinned.
    pub fn release(&self) {
        let mut observed = self.0.observed.locked();
        if std::mem::take(&mut observed.fixed) {
            observed.low_since = None;
        }
    }

    pub(super) fn features(&self) -> &[FeatureState] {
        &self.0.features
    }

    fn change(&self, from: u8, to: u8) -> LevelChange {
        self.0.level.store(to, Ordering::Relaxed);
        LevelChange { from, to }
    }
}

impl Watch for Degradation {
    fn watch(&self, name: impl Into<Arc<str>>) -> Watched {
        let shared = Arc::downgrade(&self.0);
        Watched::new(name, move |now| {
            Some(Degradation(shared.upgrade()?).status(now))
        })
    }
}
