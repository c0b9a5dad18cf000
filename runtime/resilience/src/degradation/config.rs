//! The configuration of degradation levels and features.

use std::time::Duration;

use super::{Degradation, Importance};
use crate::bounds::{Bounds, ConfigError};

/// Builds a [`Degradation`].
#[derive(Clone, Debug, PartialEq)]
pub struct DegradationConfig {
    /// The thresholds of levels 1, 2 and so on.
    pub(super) levels: Vec<Level>,
    pub(super) hold_up: Duration,
    pub(super) hold_down: Duration,
    pub(super) features: Vec<(&'static str, Importance)>,
}

/// The pressures at which a level is entered and left.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Level {
    pub(super) enter: f64,
    pub(super) leave: f64,
}

impl Default for DegradationConfig {
    /// Enters level 1 at a pressure of 0.8 and leaves it below 0.6. Enters level 2 at 0.95 and
    /// leaves it below 0.8. The hold times are 1 s up and 10 s down, and there are no features.
    fn default() -> Self {
        Self::new().level(0.8, 0.6).level(0.95, 0.8)
    }
}

impl DegradationConfig {
    /// Creates a configuration without levels or features, with hold times of 1 s up and 10 s down.
    #[must_use]
    pub fn new() -> Self {
        Self {
            levels: Vec::new(),
            hold_up: Duration::from_secs(1),
            hold_down: Duration::from_secs(10),
            features: Vec::new(),
        }
    }

    /// Adds a level above the previous ones. There can be at most 16.
    ///
    /// The level is entered at the pressure `enter`, which must be above 0, above the previous
    /// level's `enter`, and at most 1000. It is left below `leave`, which must be from 0 to
    /// `enter`, and at least the previous level's `leave`.
    #[must_use]
    pub fn level(mut self, enter: f64, leave: f64) -> Self {
        self.levels.push(Level { enter, leave });
        self
    }

    /// Sets how long pressure must be high before a level is entered, up to an hour.
    #[must_use]
    pub fn hold_up(mut self, hold_up: Duration) -> Self {
        self.hold_up = hold_up;
        self
    }

    /// Sets how long pressure must be low before a level is left, up to an hour.
    #[must_use]
    pub fn hold_down(mut self, hold_down: Duration) -> Self {
        self.hold_down = hold_down;
        self
    }

    /// Adds a feature with a unique name.
    #[must_use]
    pub fn feature(mut self, name: &'static str, importance: Importance) -> Self {
        self.features.push((name, importance));
        self
    }

    /// Validates the configuration, and creates the policy at level 0 with all features on.
    pub fn build(self) -> Result<Degradation, ConfigError> {
        let bounds = Bounds("degradation");
        bounds.within("number of levels", self.levels.len(), 1..=16)?;

        // These are the thresholds of the previous level. `MIN_POSITIVE` excludes an `enter` of 0.
        // A `leave` above `enter` would make the level flap.
        let mut previous_enter = 0.0;
        let mut previous_leave = 0.0;
        for Level { enter, leave } in &self.levels {
            bounds.within("level(enter)", *enter, f64::MIN_POSITIVE..=1000.0)?;
            if *enter <= previous_enter {
                let bound =
                    format!("be above {previous_enter:?}, the threshold of the level below");
                return Err(bounds.refuse("level(enter)", enter, bound));
            }
            bounds.within("level(leave)", *leave, previous_leave..=*enter)?;
            previous_enter = *enter;
            previous_leave = *leave;
        }

        let hour = Duration::from_secs(3600);
        bounds.within("hold_up", self.hold_up, Duration::ZERO..=hour)?;
        bounds.within("hold_down", self.hold_down, Duration::ZERO..=hour)?;

        for (index, (name, importance)) in self.features.iter().enumerate() {
            if self.features[..index]
                .iter()
                .any(|(other, _)| other == name)
            {
                return Err(bounds.refuse("feature(name)", name, "be given once"));
            }
            // A feature is disabled from the level `off_at` up. Level 0 disables nothing.
            if let Importance::NonCore { off_at } = importance {
                let levels = 1..=self.levels.len() as u8;
                bounds.within("feature(off_at)", *off_at, levels)?;
            }
        }

        Ok(Degradation::new(self))
    }
}
