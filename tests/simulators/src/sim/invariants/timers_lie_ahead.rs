//! A machine never repeatedly requests an immediate wake-up.
//!
//! Source: a sans-I/O driver loops on the timeout, so a timeout that stays overdue would make it
//! spin.

use std::time::Duration;

use super::{Invariant, Step};

/// The number of wake-ups at one instant that does not yet count as spinning. Each update that
/// arrives at that instant may set a timer.
const AT_ONE_MOMENT_MAX: u32 = 1000;

#[derive(Debug, Default)]
pub(super) struct TimersLieAhead {
    last: Option<(usize, Duration)>,
    repeated: u32,
}

impl Invariant for TimersLieAhead {
    fn name(&self) -> &'static str {
        "timers_lie_ahead"
    }

    fn check(&mut self, step: &Step<'_>) -> Result<(), String> {
        let due_now = step
            .machine
            .poll_timeout()
            .is_some_and(|due| due <= step.now);
        let here = Some((step.node, step.now));
        self.repeated = if due_now && step.received.is_none() && self.last == here {
            self.repeated + 1
        } else {
            0
        };
        self.last = here;
        if self.repeated > AT_ONE_MOMENT_MAX {
            Err("it spins".to_owned())
        } else {
            Ok(())
        }
    }
}
