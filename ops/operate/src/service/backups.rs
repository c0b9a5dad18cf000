//! The last backup of each registered backup location.

use std::time::{Duration, Instant};

use serde::Serialize;
use treewarden_base::task::{Task, spawn_blocking};
use treewarden_runtime::System;

use crate::keys;
use crate::page::unix_millis;

/// Setups are read rarely, because that visits every supervisor and lists the backup directories.
const READ_EVERY: Duration = Duration::from_secs(30);
/// A slower read continues in the background, and a later call returns its result.
const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Serialize)]
pub(super) struct Backup {
    name: String,
    /// The times of the newest backup and of the last restore drill, in Unix milliseconds.
    newest: Option<u64>,
    drilled: Option<u64>,
}

#[derive(Default)]
pub(super) struct Cache {
    backups: Vec<Backup>,
    read_at: Option<Instant>,
    reading: Option<Task<Vec<Backup>>>,
}

impl Cache {
    pub(super) async fn read(&mut self, system: &System) -> Vec<Backup> {
        if self.read_at.is_none_or(|at| at.elapsed() >= READ_EVERY) {
            let system = system.clone();
            let start = || spawn_blocking(move || read(&system));
            let reading = self.reading.get_or_insert_with(start);
            if let Ok(result) = tokio::time::timeout(TIMEOUT, reading).await {
                self.reading = None;
                self.read_at = Some(Instant::now());
                if let Ok(backups) = result {
                    self.backups = backups;
                }
            }
        }
        self.backups.clone()
    }
}

fn read(system: &System) -> Vec<Backup> {
    let setups = system.read_setups().into_iter();
    let backups = setups
        .filter(|setup| setup.kind == keys::backup::KIND)
        .map(|setup| Backup {
            name: setup.path.trim_start_matches("backup/").to_owned(),
            newest: setup.moment(keys::backup::NEWEST).map(unix_millis),
            drilled: setup.moment(keys::backup::DRILLED).map(unix_millis),
        });
    backups.take(super::ROWS_MAX).collect()
}
