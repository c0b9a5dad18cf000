//! Detects tables that were copied from elsewhere: a restored backup, or a promoted standby.
//!
//! A copy still records the identity of the server that it came from.

/// The actual and the recorded location of a store. Either is empty if it is unknown.
#[derive(Clone, Debug, Default)]
pub(super) struct Home {
    here: String,
    recorded: String,
}

impl Home {
    pub(super) fn new(here: String, recorded: String) -> Self {
        if here.is_empty() {
            tracing::debug!(
                "failed to read the server's identity, so restored copies are not detected"
            );
        }
        Self { here, recorded }
    }

    pub(super) fn is_copy(&self) -> bool {
        !self.here.is_empty() && !self.recorded.is_empty() && self.here != self.recorded
    }

    /// Returns the location to record, unless it is already recorded.
    pub(super) fn unsettled(&self) -> Option<String> {
        (self.here != self.recorded).then(|| self.here.clone())
    }

    pub(super) fn settle(&mut self) {
        self.recorded.clone_from(&self.here);
    }
}
