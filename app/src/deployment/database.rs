//! [`Database`]: the PostgreSQL schema of an app, and the names of its stores.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::env::fs;
use treewarden_persistence::rows::RowOptions;
use treewarden_persistence::storage::Storage;

use super::schema::{SIMULATED, Schema};
use crate::base::backups::placement;
use crate::base::data_dir::{DataDir, Mode};
use crate::base::{AppConfig, AppError, Formats};

const RANGES: &str = "ranges/";

/// How long a starting node waits for a database that is unavailable, and the pause between attempts.
const START_TIMEOUT: Duration = Duration::from_secs(300);
const START_PAUSE: Duration = Duration::from_millis(500);

/// After this many bytes of changes, a single process deletes its replaced rows.
const SINGLE_SEGMENT_BYTES: u64 = 2 << 20;
/// After this many bytes of changes, a range deletes its replaced rows.
const RANGE_SEGMENT_BYTES: u64 = 128 << 10;

/// Returns the name of a range's store, in PostgreSQL and in volumes.
pub(super) fn store_name(range: u16) -> String {
    format!("{RANGES}{range}")
}

#[derive(Clone)]
pub(super) struct Database {
    schema: String,
    formats: Formats,
    pub(super) service: Arc<dyn Schema>,
}

impl Database {
    /// Returns the database that the settings select. `cluster` is `None` for a single process.
    pub(super) fn of(config: &AppConfig, cluster: Option<&str>) -> Result<Option<Self>, AppError> {
        let Some(url) = &config.settings.database_url else {
            return Ok(None);
        };
        let schema = config.schema();
        let formats = config.formats.clone();
        let service = match SIMULATED.get().and_then(|connect| connect(url, &schema)) {
            Some(simulated) => simulated,
            None => postgres(url, config, cluster)?,
        };
        Ok(Some(Self {
            schema,
            formats,
            service,
        }))
    }

    /// Returns the storage of a single process, which is the schema's default store.
    pub(super) fn single(&self) -> Box<dyn Storage> {
        self.storage(
            String::new(),
            self.formats.starts_upgraded(),
            SINGLE_SEGMENT_BYTES,
        )
    }

    pub(super) fn of_range(&self, range: u16) -> Box<dyn Storage> {
        self.storage(
            store_name(range),
            self.formats.is_upgraded(),
            RANGE_SEGMENT_BYTES,
        )
    }

    fn storage(&self, name: String, is_default: bool, segment_bytes: u64) -> Box<dyn Storage> {
        self.service.storage(
            name,
            RowOptions {
                is_default,
                placement,
                segment_bytes,
            },
        )
    }

    /// Returns the names of the schema's stores. The store of a single process has an empty name.
    pub(super) async fn store_names(&self) -> Result<Vec<String>, AppError> {
        Ok(self.service.store_names().await?)
    }

    /// Waits for the end of an outage. A node that exited instead would be restarted with a growing
    /// delay, long after the others have recovered.
    async fn until_available(&self) -> Result<(), AppError> {
        let deadline = Instant::now() + START_TIMEOUT;
        let mut is_logged = false;
        loop {
            match self.service.store_names().await {
                Err(error) if error.is_outage() && Instant::now() < deadline => {
                    if !std::mem::replace(&mut is_logged, true) {
                        tracing::warn!(
                            target: "treewarden::app",
                            %error, "the database is unavailable; waiting for up to {START_TIMEOUT:?}"
                        );
                    }
                    sleep(START_PAUSE).await;
                }
                result => return Ok(result.map(drop)?),
            }
        }
    }

    /// Refuses a schema that has the stores of the other deployment. The data directory cannot
    /// reveal that, because a process on PostgreSQL may start with an empty one.
    ///
    /// Also refuses a schema that another service owns, or that lacks the store that a single
    /// process has opened before. A node of a cluster first waits for the database.
    pub(super) async fn check(&self, mode: Mode, dir: &DataDir) -> Result<(), AppError> {
        if mode == Mode::ClusterOnPostgres {
            self.until_available().await?;
        }

        let names = self.store_names().await?;

        // A single process writes the record after it has opened its store. A node of a cluster
        // writes it before any range has a store, so there an empty schema proves nothing.
        if mode == Mode::Postgres && names.is_empty() && fs::exists(&dir.record_file()) {
            return Err(AppError::OtherData(format!(
                "the PostgreSQL schema {} has no store, but this app has had one; correct \
                 database_url, restore a backup, or delete {} to start with no entities",
                self.schema,
                dir.record_file().display()
            )));
        }

        // The store of a single process has the empty name.
        let mut stored_modes = names.iter().filter_map(|name| match &**name {
            "" => Some(Mode::Postgres),
            name => name.starts_with(RANGES).then_some(Mode::ClusterOnPostgres),
        });
        if let Some(found) = stored_modes.find(|found| *found != mode) {
            return Err(AppError::OtherData(format!(
                "the PostgreSQL schema {} {}",
                self.schema,
                mode.conflict_with(found)
            )));
        }

        match self.service.conflict().await? {
            Some(refusal) => Err(AppError::OtherData(refusal)),
            None => Ok(()),
        }
    }
}

#[cfg(feature = "postgres")]
fn postgres(
    url: &str,
    config: &AppConfig,
    cluster: Option<&str>,
) -> Result<Arc<dyn Schema>, AppError> {
    let schema = config.schema();
    let connections = config.connections();
    let service =
        super::postgres::PostgresSchema::new(url, &schema, connections, &config.name, cluster);
    // This only parses the settings, so another start would fail in the same way.
    let service = service.map_err(|error| {
        AppError::Invalid(format!("invalid database_url or database_schema: {error}"))
    })?;
    Ok(Arc::new(service))
}

#[cfg(not(feature = "postgres"))]
fn postgres(_: &str, _: &AppConfig, _: Option<&str>) -> Result<Arc<dyn Schema>, AppError> {
    Err(AppError::missing_feature("database_url", "app-postgres"))
}
