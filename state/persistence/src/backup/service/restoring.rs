//! Writes the journals of a backup into an empty store.
//!
//! The first write is a marker that names the backup, and the last one marks it as finished. Every
//! write in between is skipped if the store has it, so an interrupted restore can continue.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use serde::{Deserialize, Serialize};
use treewarden_base::env::{HashMap, fs};
use treewarden_base::text;

use super::archive::Archive;
use super::chain::{Folded, ServiceBackup};
use super::error::{Result, ServiceBackupError};
use super::format::{Body, Value};
use super::location::directory::{entries, write_atomically};
use super::names::Id;
use super::upgraded::{NEWEST, OLDEST};
use crate::{AppendError, Expected, Journal, NewEvent, Scan, Store};

/// The journal whose state is the [`RestoreSource`]. Its revision is 1 during the restore.
pub(super) const MARKER: &str = "$restore";
pub(super) const MARKER_FORMAT: &str = "restore";
/// The version of the marker's format during the restore.
const UNFINISHED_VERSION: u32 = 1;
/// The file in a data directory that asks an app to restore a backup.
const REQUEST_FILE: &str = "restore.txt";
/// The number of parts that are restored into one store at a time.
const CONCURRENCY: usize = 8;
/// An append ends before the event that would take it over this size.
const APPEND_BYTES: usize = 1 << 20;

/// The backup to restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RestoreSource {
    /// The directory of the backups.
    pub dir: PathBuf,
    /// The ID of the backup, or `None` for the newest.
    pub id: Option<String>,
}

/// The restore that has created a store.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RestoreState {
    /// The backup, with its ID.
    pub source: RestoreSource,
    /// Whether the store has all of it. Otherwise the store must not be served.
    pub is_finished: bool,
}

impl RestoreSource {
    /// Refers to the newest backup in `dir`.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        let dir = dir.into();
        Self { dir, id: None }
    }

    /// Selects the backup with this ID instead of the newest.
    #[must_use]
    pub fn id(mut self, id: impl Into<String>) -> Self {
        self.id = Some(id.into());
        self
    }

    /// Opens the backup for the service with this name.
    ///
    /// # Errors
    ///
    /// Fails like [`Archive::open`], or if the backup is of another service.
    pub async fn open(&self, service: &str) -> Result<ServiceBackup> {
        let backup = Archive::at(&self.dir).open(self.id.as_deref()).await?;
        match backup.info().service {
            found if found == service => Ok(backup),
            found => Err(ServiceBackupError::OtherService(format!(
                "failed to restore {self}: it is of the service {found:?}, not {service:?}"
            ))),
        }
    }

    /// Compares this setting with the restore that a service has `started`, and returns where that
    /// backup is now. A setting that was left in place needs no access to the backup.
    ///
    /// # Errors
    ///
    /// Fails with [`NotEmpty`](ServiceBackupError::NotEmpty) if this is another backup.
    pub async fn continuing(&self, started: &Self) -> Result<Self> {
        let is_same = match &self.id {
            Some(_) => self.id == started.id,
            None if self.dir == started.dir => true,
            None => {
                let ids = Archive::at(&self.dir).list().await?;
                started.id.as_ref().is_some_and(|id| ids.contains(id))
            }
        };
        if is_same {
            Ok(Self {
                dir: self.dir.clone(),
                id: started.id.clone(),
            })
        } else {
            Err(self.refusal(format_args!("was restored from {started}")))
        }
    }

    /// Returns the error for a target that already has data.
    #[doc(hidden)]
    pub fn refusal(&self, state: impl fmt::Display) -> ServiceBackupError {
        ServiceBackupError::NotEmpty(format!(
            "failed to restore {self}: the service {state}, and a restore never overwrites data; \
             restore into new data directories and a new database schema, or start without the \
             restore"
        ))
    }

    /// Asks the app that will start in `data_dir` to restore this backup. It blocks, and creates
    /// the directory if necessary.
    ///
    /// # Errors
    ///
    /// Fails if the directory has anything but an earlier request, or cannot be written.
    pub fn request_in(&self, data_dir: &Path) -> Result<()> {
        let failed = |error| ServiceBackupError::Io {
            path: data_dir.to_owned(),
            error,
        };
        let is_data = |name: &String| !name.starts_with(REQUEST_FILE) && name != "lost+found";
        if let Some(name) = entries(data_dir).map_err(failed)?.into_iter().find(is_data) {
            return Err(ServiceBackupError::NotEmpty(format!(
                "{} already has {name:?}, and a restore never overwrites data; choose a data \
                 directory that is new or empty",
                data_dir.display()
            )));
        }
        let path = data_dir.join(REQUEST_FILE);
        let text = self.encode()?;
        let mut options = fs::OpenOptions::new();
        options.write(true);
        fs::create_dir_all(data_dir).map_err(failed)?;
        let temporary = path.with_extension("txt.new");
        write_atomically(&path, &temporary, text.as_bytes(), options).map_err(failed)
    }

    /// Returns what was [requested](Self::request_in) in a data directory. It blocks.
    ///
    /// # Errors
    ///
    /// Fails if there is a request that cannot be read.
    pub fn requested_in(data_dir: &Path) -> Result<Option<Self>> {
        let path = data_dir.join(REQUEST_FILE);
        let invalid = || io::Error::other("expected a backup's ID and a directory, on two lines");
        match text::read(&path).and_then(|text| Self::decode(&text).ok_or_else(invalid)) {
            Ok(source) => Ok(Some(source)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(ServiceBackupError::Io { path, error }),
        }
    }

    fn encode(&self) -> Result<String> {
        let id = self.id.as_deref().unwrap_or("newest");
        let text = format!("{id}\n{}\n", self.dir.display());
        if Self::decode(&text).as_ref() == Some(self) {
            Ok(text)
        } else {
            Err(ServiceBackupError::NotFound(format!(
                "failed to record {self}: the path must be one line of UTF-8, and the ID valid"
            )))
        }
    }

    fn decode(text: &str) -> Option<Self> {
        let mut lines = text.lines().filter(|line| !line.trim().is_empty());
        let (id, dir, None) = (lines.next()?.trim(), lines.next()?, lines.next()) else {
            return None;
        };
        match id {
            "newest" => Some(Self::new(dir)),
            _ => Id::parse(id).map(|_| Self::new(dir).id(id)),
        }
    }
}

impl fmt::Display for RestoreSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.id {
            Some(id) => write!(f, "the backup {id} in {}", self.dir.display()),
            None => write!(f, "the newest backup in {}", self.dir.display()),
        }
    }
}

impl RestoreState {
    /// Returns the restore that has written to `store`, if any.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read.
    pub async fn of(store: &Store) -> Result<Option<Self>> {
        let marker = store.journal(MARKER).snapshot(u64::MAX).await;
        let Some(marker) = marker.map_err(ServiceBackupError::unavailable)? else {
            return Ok(None);
        };
        let is_known = *marker.name == *MARKER_FORMAT && marker.version <= NEWEST;
        if is_known && marker.version > OLDEST && marker.payload.is_empty() {
            return Ok(None);
        }
        let text = str::from_utf8(&marker.payload).ok().filter(|_| is_known);
        let source = text.and_then(RestoreSource::decode).ok_or_else(|| {
            ServiceBackupError::unavailable("the store was restored or upgraded by a newer release")
        })?;
        let is_finished = marker.sequence > 1;
        Ok(Some(Self {
            source,
            is_finished,
        }))
    }
}

impl ServiceBackup {
    /// Returns the location and the ID of this backup.
    #[must_use]
    pub fn source(&self) -> RestoreSource {
        RestoreSource::new(&*self.archive.dir).id(&self.newest().1.id)
    }

    /// Checks that `store` is empty or is being restored from this backup, and marks it as being
    /// restored. [`restore_into`](Self::restore_into) starts with this step.
    ///
    /// # Errors
    ///
    /// Fails with [`NotEmpty`](ServiceBackupError::NotEmpty) if the store has other data.
    pub async fn claim(&self, store: &Store) -> Result<RestoreState> {
        let source = self.source();
        if let Some(state) = RestoreState::of(store).await? {
            source.continuing(&state.source).await?;
            return Ok(state);
        }
        let any = store.scan(Scan::prefix("", 2)).await;
        match &any.map_err(ServiceBackupError::unavailable)?[..] {
            [] => {}
            // An app has created the store, and has stored nothing in it.
            [only] if **only == *MARKER => {
                let deleted = store.journal(MARKER).delete(Expected::Any).await;
                deleted.map_err(unwritten)?;
            }
            _ => return Err(source.refusal("already has data")),
        }
        self.mark(store, 0).await?;
        let is_finished = false;
        Ok(RestoreState {
            source,
            is_finished,
        })
    }

    /// Restores the ranges that `select` accepts into an empty store, which nothing else may use in
    /// the meantime. `select` gets the [name of a set of stores](Self::stores) and a range.
    ///
    /// If the store has an unfinished restore of this backup, that continues. If it has a finished
    /// one, nothing happens. Check [`RestoreState::of`] before you serve a store.
    ///
    /// # Errors
    ///
    /// Fails if the store has other data, if the backup is damaged, or if a write fails. Open the
    /// store again before a retry.
    pub async fn restore_into(
        &self,
        store: &Store,
        select: impl Fn(&str, u16) -> bool,
    ) -> Result<()> {
        if self.claim(store).await?.is_finished {
            return Ok(());
        }
        let parts = self.newest().1.part_ids().enumerate();
        let parts = parts.filter_map(|(index, id)| select(&id.stores, id.range).then_some(index));
        let parts: Vec<usize> = parts.collect();
        let restoring = stream::iter(parts).map(|part| self.restore_part(store, part));
        let restoring = restoring.buffer_unordered(CONCURRENCY);
        restoring.try_collect::<()>().await?;
        self.mark(store, 1).await
    }

    async fn mark(&self, store: &Store, revision: u64) -> Result<()> {
        let text = self.source().encode()?;
        // The level must protect the restored journals, even if the process ends after this write.
        let version = if revision > 0 {
            self.newest().1.level
        } else {
            UNFINISHED_VERSION
        };
        let state = NewEvent::new(MARKER_FORMAT, version, text.as_bytes());
        let put = store.journal(MARKER).put(Expected::At(revision), state);
        put.await.map(drop).map_err(unwritten)
    }

    async fn restore_part(&self, store: &Store, part: usize) -> Result<()> {
        let journals = self.fold(part).await?;
        for (number, (pack, block)) in self.blocks(part).into_iter().enumerate() {
            let mut writes = Vec::new();
            let mut handles = Vec::new();
            for (change, mut body) in self.read_block(pack, block).await? {
                // A later block may have deleted or reset the journal, or replaced its snapshots.
                let folded = journals.get(&change.journal);
                if let Some(folded) = folded.filter(|folded| folded.since <= number) {
                    if folded.snapshots_in != Some(number) {
                        body.snapshots.clear();
                    }
                    let journal = store.journal(change.journal);
                    handles.push(journal.clone());
                    writes.push(write(journal, folded, body));
                }
            }

            // The writes have not started yet. Each reads its journal's last sequence number, which
            // would block if the journal were not loaded.
            store
                .load_all(&handles)
                .await
                .map_err(ServiceBackupError::unavailable)?;
            try_join_all(writes).await.map_err(unwritten)?;
        }

        self.check_part(store, part, &journals).await
    }

    /// Checks the number of a part's journals, and that each ends in `store` where the backup does.
    ///
    /// A part is the backup of one range. `journals` holds its journals after all changes of the
    /// chain of backups. A mismatch is reported as damage of the backup.
    async fn check_part(
        &self,
        store: &Store,
        part: usize,
        journals: &HashMap<String, Folded>,
    ) -> Result<()> {
        let (name, manifest) = self.newest();
        let part = &manifest.parts[part];
        let mut is_complete = journals.len() as u64 == part.journals;
        // A handle keeps its journal in memory, so only one page of them is loaded at a time.
        for page in journals
            .iter()
            .collect::<Vec<_>>()
            .chunks(super::frozen::PAGE)
        {
            let handles: Vec<_> = page
                .iter()
                .map(|(name, _)| store.journal(name.as_str()))
                .collect();
            store
                .load_all(&handles)
                .await
                .map_err(ServiceBackupError::unavailable)?;
            is_complete &= handles
                .iter()
                .map(Journal::last_sequence)
                .eq(page.iter().map(|(_, journal)| journal.summary.end()));
            // Loading may complete without waiting, and a large part must not block other tasks.
            tokio::task::coop::consume_budget().await;
        }

        if !is_complete {
            let problem = format!("does not match the data of {}", part.id);
            return Err(ServiceBackupError::damaged(
                self.archive.path(*name),
                problem,
            ));
        }
        Ok(())
    }
}

/// Writes the events and snapshots of one block that the journal does not have yet.
///
/// `folded` describes the journal at the end of the restore, after all blocks.
async fn write(journal: Journal, folded: &Folded, body: Body) -> Result<(), AppendError> {
    let summary = &folded.summary;
    if summary.deleted > 0 && journal.last_sequence() == 0 {
        // The backup lacks the deleted events, but the others must keep their sequence numbers.
        // With `true`, the skipped sequence numbers count as deleted events.
        journal.skip_to(summary.deleted, true).await?;
    }

    // The first events may have been deleted later, or written by an interrupted restore.
    let skipped = (journal.last_sequence() + 1).saturating_sub(body.first);
    let mut rest = body.events.get(skipped as usize..).unwrap_or_default();
    let mut last = (body.first + skipped).saturating_sub(1);
    while !rest.is_empty() {
        let mut bytes = 0;
        let fitting = rest.iter().take_while(|value| {
            bytes += value.size();
            bytes <= APPEND_BYTES
        });
        // An event that exceeds the limit is appended alone.
        let (batch, later) = rest.split_at(fitting.count().max(1));
        let events: Vec<_> = batch.iter().map(event).collect();
        last = journal.append(Expected::At(last), &events).await?.sequence;
        rest = later;
    }

    // The body lists the newest snapshot first, and they are written from the oldest on. Of the
    // states, only the final one is written, unless an interrupted restore has done so.
    for (sequence, snapshot) in body.snapshots.iter().rev() {
        if !summary.is_state {
            journal.save_snapshot(*sequence, event(snapshot)).await?;
        } else if *sequence == summary.end() && journal.last_sequence() < *sequence {
            // A state keeps its revision, although the backup lacks the earlier ones.
            if journal.last_sequence() < sequence - 1 {
                // With `false`, the events of a journal that was migrated to a state are kept.
                journal.skip_to(sequence - 1, false).await?;
            }
            journal
                .put(Expected::At(sequence - 1), event(snapshot))
                .await?;
        }
    }
    Ok(())
}

fn event(value: &Value) -> NewEvent<'_> {
    NewEvent::new(&value.name, value.version, &value.payload)
}

fn unwritten(error: AppendError) -> ServiceBackupError {
    ServiceBackupError::Unavailable(format!("failed to write the restored data: {error}"))
}
