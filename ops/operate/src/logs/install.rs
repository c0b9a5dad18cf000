//! Installs the logger as the global `tracing` subscriber.

use std::{ops::Deref, time::Duration};

use tracing::subscriber::set_global_default;
use tracing_subscriber::layer::SubscriberExt;
use treewarden_runtime::record_panic_locations;

use super::{Logs, LogsBuilder, LogsError};
use crate::traces::Traces;

/// How long an exiting program waits for the reader of its log.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The guard that [`LogsBuilder::install`] returns. Dropping it flushes the log for up to two
/// seconds.
#[derive(Debug)]
#[must_use = "keep it until the program ends, or its last lines may be missing"]
pub struct InstalledLogs(Logs);

impl LogsBuilder {
    /// Starts the logger and installs it as the global `tracing` subscriber.
    ///
    /// This also enables [trace IDs](crate::traces), and records the file and line of panics.
    ///
    /// ```no_run
    /// # fn main() -> Result<(), treewarden_operate::logs::LogsError> {
    /// use treewarden_operate::logs::Logs;
    ///
    /// let _logs = Logs::builder("shop").levels("info")?.install()?;
    /// tracing::info!("the program goes on");
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if the writer thread cannot start, or if a global subscriber is already
    /// set.
    pub fn install(self) -> Result<InstalledLogs, LogsError> {
        let logs = self.start()?;
        // A layer without a filter would enable every event and span of every library.
        let spans = tracing_subscriber::filter::filter_fn(super::layer::is_context_span);
        let subscriber = tracing_subscriber::registry()
            .with(tracing_subscriber::Layer::with_filter(Traces::new(), spans))
            .with(logs.layer());
        set_global_default(subscriber).map_err(|_| LogsError::Installed)?;
        record_panic_locations();
        Ok(InstalledLogs(logs))
    }
}

impl Deref for InstalledLogs {
    type Target = Logs;

    fn deref(&self) -> &Logs {
        &self.0
    }
}

impl Drop for InstalledLogs {
    fn drop(&mut self) {
        self.0.flush(FLUSH_TIMEOUT);
    }
}
