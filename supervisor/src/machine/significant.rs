//! Automatic shutdown of a supervisor when its significant children exit (OTP 24 and later:
//! `auto_shutdown`).
//!
//! Only a child that exits *on its own* and is not restarted counts. A child that is stopped by
//! `terminate_child` or by a group restart does not.

/// When a supervisor shuts down because its significant children have exited.
///
/// Only a child that exits on its own and is not restarted counts. A child that is stopped by
/// `terminate_child` or by a group restart does not.
///
/// The supervisor exits with the reason `Shutdown`, whichever reason the child had. The panic of a
/// temporary significant child therefore ends the tree without an error, as in OTP. Make the child
/// transient if a failure should be restarted, and escalated when it persists.
///
/// A nested supervisor is permanent by default, so its parent restarts it after an automatic
/// shutdown. Make it transient to let it end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AutoShutdown {
    /// Never. The default.
    #[default]
    Never,
    /// As soon as one significant child exits on its own.
    AnySignificant,
    /// As soon as the last significant child exits on its own.
    AllSignificant,
}

impl AutoShutdown {
    /// Returns whether the supervisor shuts down after a child has exited on its own and will not
    /// be restarted. `significant_left` counts the significant children that are running or about
    /// to restart.
    #[must_use]
    pub fn ends_with(self, child_is_significant: bool, significant_left: usize) -> bool {
        match self {
            _ if !child_is_significant => false,
            AutoShutdown::Never => false,
            AutoShutdown::AnySignificant => true,
            AutoShutdown::AllSignificant => significant_left == 0,
        }
    }
}
