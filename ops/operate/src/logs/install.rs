//! The log as that of the whole program.

use std::{ops::Deref, time::Duration};

use tracing::subscriber::set_global_default;
use tracing_subscriber::layer::SubscriberExt;
use treewarden_runtime::record_panic_locations;

use super::{Logs, LogsBuilder, LogsError};
use crate::traces::Traces;

/// How long the end of a program waits for whoever reads its log.
const PATIENCE: Duration = Duration::from_secs(2);

/// The log of a program: see [`LogsBuilder::install`]. When it is dropped, it writes what there is to write, for two seconds at most.
#[derive(Debug)]
#[must_use = "keep it until the program ends, or its last lines may be missing"]
pub struct InstalledLogs(Logs);

impl LogsBuilder {
    /// Starts the log, and has it write whatever this program says through `tracing`, with [traces](crate::traces) and with file and line of panics.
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
    /// [`LogsError::Thread`]; [`LogsError::Installed`] if there is a subscriber already.
    pub fn install(self) -> Result<InstalledLogs, LogsError> {
        let logs = self.start()?;
        let subscriber = tracing_subscriber::registry()
            .with(Traces::new())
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
        self.0.flush(PATIENCE);
    }
}
