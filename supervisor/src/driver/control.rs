//! The state that a spawned child shares with its handle and with its supervisor.

use std::sync::{Arc, Mutex, OnceLock};

use tokio::sync::Notify;
use treewarden_base::sync::MutexExt;

use crate::machine::{ChildKey, Shutdown};
use crate::spawn::Serving;

/// Whether a future without a token keeps running after a stop command.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Wait {
    /// It is dropped at once.
    #[default]
    No,
    /// It is dropped at once because of a failure. A shutdown would have waited if `had_time`.
    Interrupted { had_time: bool },
    /// It runs until it returns, or until the supervisor kills it at its deadline.
    UntilKilled,
    /// It has no shutdown setting; see [`grace`](crate::spawn).
    IfRecentlyWoken,
}

/// The requests of a child's handle.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Requests {
    /// For a child without a handle, this is the setting of its specification.
    pub(crate) shutdown: Option<Shutdown>,
    /// Whether the configuration has set the child's shutdown, which the handle then cannot change.
    pub(crate) is_shutdown_configured: bool,
    pub(crate) is_aborted: bool,
    pub(crate) is_intake: bool,
}

/// The shared state of a spawned child.
///
/// The handle stores its requests here, because the supervisor may not have admitted the child yet.
/// The supervisor reads them when the handle notifies it, and at the child's first start.
#[derive(Debug, Default)]
pub struct Control {
    /// Whether the child comes from `Tree::spawn`, and not from a specification.
    pub(crate) has_handle: bool,
    /// Set at the child's first start.
    pub(crate) key: OnceLock<ChildKey>,
    /// Set when the child is built, if it is a server.
    pub(crate) serving: OnceLock<Arc<Serving>>,
    pub(crate) requests: Mutex<Requests>,
    /// Notified by an abort, for a future that keeps running after its stop command.
    pub(crate) aborted: Notify,
    wait: Mutex<Wait>,
}

impl Control {
    pub(crate) fn of_handle() -> Self {
        Control {
            has_handle: true,
            ..Control::default()
        }
    }

    pub(crate) fn wait(&self) -> Wait {
        *self.wait.locked()
    }

    /// Sets how the future reacts to the next stop command.
    pub(crate) fn set_wait(&self, wait: Wait) {
        *self.wait.locked() = wait;
    }
}
