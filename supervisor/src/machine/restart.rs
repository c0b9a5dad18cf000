//! OTP's restart types, which determine whether a child is restarted after it exits.
//!
//! The whole policy is [`Restart::decide`], which matches `do_restart/3` of OTP's `supervisor`
//! clause by clause. Other modules decide which siblings restart, and after what delay.

use super::ExitClass;

/// Whether a child is restarted after it exits without being asked to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Restart {
    /// Always, even after a normal end. The default, as in OTP.
    #[default]
    Permanent,
    /// Only after a failure, not after a normal end or an orderly shutdown.
    Transient,
    /// Never. Its specification is removed when it exits, so the ID can be reused.
    Temporary,
}

/// The decision about a child that exited without being asked to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RestartDecision {
    /// Restart the child and the siblings that the strategy selects, if the intensity allows it.
    Restart,
    /// Leave the child stopped but keep its specification, so that `restart_child` can start it.
    Keep,
    /// Remove the child and its specification.
    Remove,
}

impl Restart {
    /// Returns the effective restart type. While the whole program shuts down, a permanent child is
    /// not restarted after an orderly exit. It is still restarted after a failure, because draining
    /// children may need it.
    pub(super) fn in_force(self, winds_down: bool) -> Restart {
        match self {
            Restart::Permanent if winds_down => Restart::Transient,
            _ => self,
        }
    }

    /// Decides what happens to a child that exited with this class of reason.
    #[must_use]
    pub fn decide(self, exit: ExitClass) -> RestartDecision {
        use ExitClass::{Failure, Killed, Normal, Shutdown};
        match (self, exit) {
            (Restart::Permanent, _) => RestartDecision::Restart,
            (Restart::Transient, Normal | Shutdown) => RestartDecision::Keep,
            (Restart::Transient, Killed | Failure) => RestartDecision::Restart,
            (Restart::Temporary, _) => RestartDecision::Remove,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wind_down_restarts_a_permanent_child_only_after_failure() {
        let decision = |exit| Restart::Permanent.in_force(true).decide(exit);
        assert_eq!(decision(ExitClass::Normal), RestartDecision::Keep);
        assert_eq!(decision(ExitClass::Shutdown), RestartDecision::Keep);
        assert_eq!(decision(ExitClass::Failure), RestartDecision::Restart);
        assert_eq!(Restart::Temporary.in_force(true), Restart::Temporary);
        assert_eq!(Restart::Permanent.in_force(false), Restart::Permanent);
    }
}
