//! Reports the times of a store's last backup and last restore drill to `treewarden audit`.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use treewarden_runtime::{Setup, System};
use treewarden_supervisor::keys;

use super::Backup;

/// Registers the location of a store's backups, so that `treewarden audit` can report when the last
/// backup and the last drill took place.
///
/// `place` is the directory of a backup, or a directory that contains several. It is read only
/// during an audit. The registration lasts as long as the system.
///
/// ```no_run
/// use treewarden_persistence::backup;
/// use treewarden_runtime::System;
///
/// let system = System::new("shop");
/// backup::register(&system, "orders", "/mnt/backup");
/// ```
pub fn register(system: &System, store: impl Into<Arc<str>>, place: impl Into<PathBuf>) {
    let path = format!("backup/{}", store.into());
    let place = place.into();
    system.setups().add(move || {
        let found = Found::look(&place);
        let setup = Setup::new(keys::backup::KIND, path.clone())
            .with(keys::backup::PLACE, place.display().to_string())
            .with_some(keys::backup::NEWEST, found.newest)
            .with_some(keys::backup::DRILLED, found.drilled);
        Some(vec![setup])
    });
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Found {
    newest: Option<SystemTime>,
    drilled: Option<SystemTime>,
}

impl Found {
    fn look(place: &Path) -> Self {
        let mut found = Self::default();
        found.add(place);
        let entries = fs::read_dir(place).into_iter().flatten().flatten();
        for entry in entries.filter(|entry| entry.path().is_dir()) {
            found.add(&entry.path());
        }
        found
    }

    fn add(&mut self, directory: &Path) {
        let mut backup = Backup::at(directory);
        self.drilled = self.drilled.max(backup.drilled_at());
        // A directory without a readable backup counts as having none.
        let cut = backup
            .info()
            .ok()
            .and_then(|info| info.cuts.last().copied());
        let at = cut.map(|cut| UNIX_EPOCH + Duration::from_millis(cut.at_ms));
        self.newest = self.newest.max(at);
    }
}
