//! What a backup of an app contains, and how the settings select a restore.

use treewarden_persistence::backup::service::{RestoreSource, ServiceBackupError};

use super::{AppConfig, AppError, Range, range_count};

/// The name of an app's stores in a backup. A sharding uses the first name in sorted order of their
/// entity types, which is that of the range calls.
pub(crate) const STORES: &str = "$ranges";

/// The journals that an app rewrites automatically, and which would be wrong in another deployment.
const DERIVED: [&str; 3] = ["$entity-type/", "$sharding/", "$skipped/"];

/// Returns the range of a journal, or `None` if a backup leaves it out. PostgreSQL stores the result,
/// so it must not change for an existing name.
pub(crate) fn placement(journal: &str) -> Option<u16> {
    match Range::of_journal(journal) {
        // Views are rebuilt from the entities.
        Some((_, name)) if name.starts_with("view/") => None,
        Some((Range(range), _)) => Some(range % range_count()),
        None if DERIVED.iter().any(|prefix| journal.starts_with(prefix)) => None,
        None => {
            let key = journal.split_once('/').map_or(journal, |(_, key)| key);
            Some(Range::of(&key.to_owned()).0)
        }
    }
}

/// Returns the backup that the settings name, or that `treewarden restore` has requested.
pub(crate) fn restore_source(config: &AppConfig) -> Result<Option<RestoreSource>, AppError> {
    let settings = &config.settings;
    let Some(dir) = &settings.restore_from else {
        return RestoreSource::requested_in(&config.dir()).map_err(|error| match error {
            ServiceBackupError::Io { path, error } => AppError::Io { path, error },
            other => AppError::invalid(other),
        });
    };
    Ok(Some(match &settings.restore_id {
        Some(id) => RestoreSource::new(dir).id(id),
        None => RestoreSource::new(dir),
    }))
}
