//! The machine's view of an exit reason.

use std::fmt;
use std::sync::Arc;

/// The classes of exit reasons that the restart policy distinguishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ExitClass {
    /// The child finished its work (OTP: `normal`).
    Normal,
    /// The child ended because it was asked to (OTP: `shutdown` and `{shutdown, _}`).
    Shutdown,
    /// The child was killed (OTP: `killed`). A failure, unless the supervisor itself killed it.
    Killed,
    /// Everything else: an error, a panic, a supervisor that gave up.
    Failure,
}

/// The driver's type of exit reason.
pub trait Reason: Clone + fmt::Debug {
    /// Returns the class, which determines whether the child is restarted.
    fn class(&self) -> ExitClass;

    /// Whether another attempt to start would fail in the same way.
    fn is_permanent(&self) -> bool {
        false
    }

    /// Returns the path of the dependency, if a start has failed because that does not exist.
    fn missing_dependency(&self) -> Option<&Arc<str>> {
        None
    }
}
