//! Reports when a server shuts down, and when it is back after a restart.

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

type Tell = dyn Fn(bool) + Send + Sync;

/// Reports each change once.
#[derive(Default)]
pub(super) struct Presence {
    /// Called with `true` when the server shuts down, and with `false` when it is back.
    tell: Option<Arc<Tell>>,
    is_away: AtomicBool,
}

impl Presence {
    pub(super) fn new(tell: impl Fn(bool) + Send + Sync + 'static) -> Self {
        Self {
            tell: Some(Arc::new(tell)),
            is_away: AtomicBool::new(false),
        }
    }

    /// Returns the presence of another server with the same callback.
    pub(super) fn of_another(&self) -> Self {
        Self {
            tell: self.tell.clone(),
            is_away: AtomicBool::new(false),
        }
    }

    pub(super) fn mark_away(&self) {
        self.set_away(true);
    }

    pub(super) fn mark_present(&self) {
        self.set_away(false);
    }

    fn set_away(&self, is_away: bool) {
        if self.is_away.swap(is_away, Ordering::SeqCst) != is_away
            && let Some(tell) = &self.tell
        {
            tell(is_away);
        }
    }
}

impl fmt::Debug for Presence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Presence").field(&self.is_away).finish()
    }
}
