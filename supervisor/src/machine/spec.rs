//! Child specifications and their validation.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use super::{AutoShutdown, Backoff, Extras, Restart, Shutdown};

/// Whether a child is a worker or a supervisor. It matters only for counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ChildRole {
    /// Does the work.
    #[default]
    Worker,
    /// Supervises children of its own.
    Supervisor,
}

/// What happens to a child's queued messages when it is restarted. (OTP always loses them.)
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum QueueFate {
    /// They wait for the next incarnation.
    Keep,
    /// They go to the dead letters.
    DeadLetters,
}

/// The specification of one child.
#[derive(Clone, Debug, PartialEq)]
#[allow(
    clippy::exhaustive_structs,
    reason = "public under `unstable-machines` alone"
)]
pub struct ChildSpec {
    /// Unique among the children of a supervisor, except under
    /// [`Strategy::Dynamic`](super::Strategy::Dynamic).
    pub id: Arc<str>,
    /// When it is restarted.
    pub restart: Restart,
    /// How it is stopped.
    pub shutdown: Shutdown,
    /// Worker or supervisor.
    pub role: ChildRole,
    /// Whether the end of this child can end the supervisor; see [`AutoShutdown`].
    pub significant: bool,
    /// How long a start may take before the child is killed and the start fails. `None` means no
    /// limit, as in OTP.
    pub start_timeout: Option<Duration>,
    /// The delays between restarts. `None` means an immediate restart, as in OTP.
    pub backoff: Option<Arc<Backoff>>,
    /// What happens to queued messages when the child itself fails.
    pub queue_on_own_restart: QueueFate,
    /// What happens to queued messages when the child is restarted because a sibling failed.
    pub queue_on_group_restart: QueueFate,
    /// Rarely used settings.
    pub extras: Option<Arc<Extras>>,
}

impl ChildSpec {
    /// A permanent worker with OTP's defaults.
    #[must_use]
    pub fn worker(id: impl Into<Arc<str>>) -> Self {
        ChildSpec {
            id: id.into(),
            restart: Restart::Permanent,
            shutdown: Shutdown::WORKER,
            role: ChildRole::Worker,
            significant: false,
            start_timeout: None,
            backoff: None,
            queue_on_own_restart: QueueFate::Keep,
            queue_on_group_restart: QueueFate::Keep,
            extras: None,
        }
    }

    /// A permanent supervisor with OTP's defaults.
    #[must_use]
    pub fn supervisor(id: impl Into<Arc<str>>) -> Self {
        ChildSpec {
            role: ChildRole::Supervisor,
            shutdown: Shutdown::SUPERVISOR,
            ..ChildSpec::worker(id)
        }
    }

    /// Rejects the combinations of settings that OTP rejects.
    pub(crate) fn check(&self, auto_shutdown: AutoShutdown) -> Result<(), SpecError> {
        if self.significant && auto_shutdown == AutoShutdown::Never {
            return Err(SpecError::SignificantWithoutAutoShutdown {
                id: self.id.clone(),
            });
        }
        if self.significant && self.restart == Restart::Permanent {
            return Err(SpecError::SignificantAndPermanent {
                id: self.id.clone(),
            });
        }
        Ok(())
    }
}

/// The error for an invalid child specification. The supervisor is unchanged.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SpecError {
    /// Two children have the same id.
    DuplicateId {
        /// The id that both have.
        id: Arc<str>,
    },
    /// A child is significant, but its supervisor has no automatic shutdown.
    SignificantWithoutAutoShutdown {
        /// The id of the child.
        id: Arc<str>,
    },
    /// A [change](crate::Tree::change) has another strategy than the running supervisor.
    OtherStrategy,
    /// A [change](crate::Tree::change) lists the children in another order.
    OtherOrder,
    /// A [change](crate::Tree::change) lists a child that the supervisor was not specified with, or
    /// gives it another factory.
    OtherChild {
        /// The id of the child.
        id: Arc<str>,
    },
    /// A [change](crate::Tree::change) gives a child another mailbox, dispatcher, `drain` or handler
    /// budget.
    FixedSetting {
        /// The id of the child.
        id: Arc<str>,
        /// The name of the method that has set it.
        setting: &'static str,
    },
    /// A child waits for a sibling that does not start before it.
    UnknownNeed {
        /// The id of the child.
        id: Arc<str>,
        /// The ID of the sibling.
        need: Arc<str>,
    },
    /// A permanent child is always restarted, so it never exits permanently and cannot be
    /// significant.
    SignificantAndPermanent {
        /// The id of the child.
        id: Arc<str>,
    },
}

impl fmt::Display for SpecError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SpecError::DuplicateId { id } => {
                write!(f, "two children have the id {id:?}; give one another id")
            }
            SpecError::SignificantWithoutAutoShutdown { id } => {
                write!(
                    f,
                    "child {id:?} is significant, but the supervisor's auto_shutdown is Never; set auto_shutdown"
                )
            }
            SpecError::UnknownNeed { id, need } => write!(
                f,
                "child {id:?} waits for {need:?}, and no sibling of that name starts before it; add {need:?} first, or use Need::probe"
            ),
            SpecError::OtherStrategy => f.write_str(
                "the strategy of a running supervisor cannot be changed; start a new supervisor",
            ),
            SpecError::OtherOrder => f.write_str(
                "the order of a running supervisor's children cannot be changed; list them in their start order",
            ),
            SpecError::OtherChild { id } => write!(
                f,
                "child {id:?} is new, or was built again; list a clone of the running child or leave it out, and use `start_child` to add or replace one"
            ),
            SpecError::FixedSetting { id, setting } => write!(
                f,
                "the setting `{setting}` of child {id:?} cannot be changed; terminate and delete the child, and add it again with `start_child`"
            ),
            SpecError::SignificantAndPermanent { id } => {
                write!(
                    f,
                    "child {id:?} is significant and permanent; make it transient or temporary"
                )
            }
        }
    }
}

impl Error for SpecError {}
