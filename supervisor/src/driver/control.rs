//! The state that a spawned child shares with its handle and with its supervisor.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use crate::events::tree_log::TreeLog;
use crate::machine::{ChildKey, Shutdown};
use crate::spawn::Serving;

pub(crate) const GRACE: Duration = Duration::from_secs(5);

/// The time that all futures without a token and a setting share in one shutdown.
#[derive(Default)]
pub(crate) struct GracePeriod(OnceLock<Instant>);

impl GracePeriod {
    /// Returns when the period ends. It begins with the first call.
    pub(crate) fn deadline(&self) -> Instant {
        *self.0.get_or_init(|| Instant::now() + GRACE)
    }
}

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
    /// It has no shutdown setting, and runs until the end of the [`GracePeriod`].
    ForGracePeriod,
}

/// The requests of a child's handle.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Requests {
    /// For a child without a handle, this is the setting of its specification.
    pub(crate) shutdown: Option<Shutdown>,
    /// Whether the configuration has set the child's shutdown, which the handle then cannot change.
    pub(crate) is_shutdown_configured: bool,
    /// Whether the child has time to finish its work if `shutdown` is not set.
    pub(crate) has_time_by_default: bool,
    pub(crate) is_aborted: bool,
    pub(crate) is_intake: bool,
}

impl Requests {
    /// Returns whether the program expects a stop to let the child finish its work.
    fn has_time_to_finish(self) -> bool {
        let has_time = |shutdown| shutdown != Shutdown::BrutalKill;
        !self.is_aborted && self.shutdown.map_or(self.has_time_by_default, has_time)
    }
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
    /// The path of a future that was dropped without a shutdown time, until it is reported.
    dropped_early: Mutex<Option<Arc<str>>>,
}

impl Control {
    pub(crate) fn of_handle() -> Self {
        Control {
            has_handle: true,
            ..Control::default()
        }
    }

    /// Records that the future was dropped without a shutdown time, or before its start.
    pub(crate) fn note_early_drop(&self, log: &TreeLog, path: Arc<str>) {
        *self.dropped_early.locked() = Some(path);
        self.report_early_drop(log);
    }

    /// Reports such a future as unfinished if it should have had time. The handle calls this too,
    /// because the supervisor may drop the future before `Spawned::shutdown` is called.
    pub(crate) fn report_early_drop(&self, log: &TreeLog) {
        let has_time = self.requests.locked().has_time_to_finish();
        let path = self.dropped_early.locked().take_if(|_| has_time);
        if let Some(path) = path {
            log.note_unfinished(&path);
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
