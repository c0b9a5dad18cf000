//! The settings of one supervisor.

use std::time::Duration;

use super::{AutoShutdown, Intensity, Strategy};

/// The exit reason of a supervisor that gives up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Escalation {
    /// Exit with a failure, so the parent restarts a *transient* supervisor. This is the default.
    #[default]
    Escalated,
    /// Exit with `shutdown`, as OTP does. The parent then does **not** restart a *transient*
    /// supervisor.
    Shutdown,
}

/// The settings of one supervisor.
#[derive(Clone, Debug, Default, PartialEq)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct Flags {
    /// Which siblings are restarted when one child fails.
    pub strategy: Strategy,
    /// How many restarts are tolerated in how much time.
    pub intensity: Intensity,
    /// Whether the limit of the intensity is multiplied by the number of children.
    pub intensity_grows: bool,
    /// Whether the end of significant children ends the supervisor.
    pub auto_shutdown: AutoShutdown,
    /// The exit reason of the supervisor when it gives up.
    pub escalation: Escalation,
    /// The maximum number of children for `start_child`, or `None` for no limit.
    pub children_max: Option<usize>,
    /// The time after a kill at which a child that has not exited is reported as hung. `None`
    /// disables the report.
    pub hung_after: Option<Duration>,
    /// Whether a shutdown of the supervisor abandons hung children instead of waiting for them.
    pub abandon_hung: bool,
    /// Whether a shutdown stops the children concurrently, as for a dynamic supervisor, instead of
    /// in reverse start order. It is meant for identical children that do not depend on each other.
    pub stop_together: bool,
}

impl Flags {
    /// OTP's defaults with this strategy.
    #[must_use]
    pub fn new(strategy: Strategy) -> Self {
        Flags {
            strategy,
            ..Flags::default()
        }
    }

    /// Returns the intensity of a supervisor that has this many children.
    pub(crate) fn intensity_with(&self, children: usize) -> Intensity {
        let mut intensity = self.intensity;
        if self.intensity_grows {
            let children = u32::try_from(children).unwrap_or(u32::MAX);
            intensity.limit = intensity.limit.saturating_mul(children.max(1));
        }
        intensity
    }
}
