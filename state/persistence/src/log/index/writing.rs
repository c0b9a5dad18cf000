//! [`IndexWriter`]: creates and removes index files, as a part of the log's writer.
//!
//! A manifest is written only after everything that it refers to is durable, and a file is removed
//! only after a manifest without it is. The next open removes whatever a crash has left.
//!
//! An error of the kind `Full` leaves the index as it was. Any other error must stop the log.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, Weak};

use treewarden_base::sync::MutexExt;

use super::Index;
use super::cache::Share;
use super::files::{Disk, Files};
use super::manifest::{self, Checkpoint};
use super::tree;
use super::tree::Builder;
use crate::common::index_step::Step;
use crate::common::index_step::Tree;
use crate::storage::{FileInfo, FileName, Storage, StorageError, StorageErrorKind};

/// The size limit of one append.
const APPEND_BYTES: usize = 1 << 20;

pub(crate) struct IndexWriter {
    pub(crate) disk: Arc<Disk>,
    pub(super) share: Share,
    /// The current manifest. The files have exactly the state at its checkpoint.
    pub(super) manifest: Option<(FileName, Arc<Checkpoint>)>,
    generation: u64,
    /// The output of the unfinished merge.
    merging: Option<u64>,
    /// Files to remove once they have no readers.
    pub(super) obsolete: Vec<(FileName, Weak<Tree>)>,
    /// The error of the last checkpoint.
    pub(super) unsaved: Option<StorageError>,
    /// The segments whose tables this opening has written, and whose offsets are still in memory.
    pub(crate) scanned: Vec<u32>,
}

pub(super) fn new_builder(disk: &Disk) -> Result<Builder, StorageError> {
    let id = crate::common::identity::random()
        .map_err(|error| failed(&format!("name an index file: {error}")))?;
    Ok(Builder::new(id, disk.cache.block_bytes()))
}

fn failed(attempt: &str) -> StorageError {
    StorageError::new(StorageErrorKind::Failed, attempt)
}

/// A failed sync must stop the log, whatever its cause is.
fn fatal(mut error: StorageError) -> StorageError {
    if error.kind == StorageErrorKind::Full {
        error.kind = StorageErrorKind::Failed;
    }
    error
}

/// Appends to a file, and creates it first if `offset` is 0.
async fn write(
    storage: &mut dyn Storage,
    file: &FileName,
    mut offset: u64,
    bytes: &[u8],
) -> Result<(), StorageError> {
    if offset == 0 {
        storage.io().create(file).await?;
        if !storage.is_replicated() {
            // This releases any preallocated space.
            storage.io().truncate(file, 0).await?;
        }
    }
    for piece in bytes.chunks(APPEND_BYTES) {
        storage.io().append(file, offset, piece).await?;
        offset += piece.len() as u64;
    }
    Ok(())
}

fn trees_of(index: &Mutex<Index>) -> Vec<Arc<Tree>> {
    let files = &index.locked().paging.files;
    files
        .as_ref()
        .map_or_else(Vec::new, |files| files.trees.to_vec())
}

impl IndexWriter {
    /// Creates a writer for which all existing index files are obsolete.
    pub(super) fn new(disk: Arc<Disk>, files: &[FileInfo]) -> Self {
        let names = files
            .iter()
            .map(|file| &file.name)
            .filter(|name| name.is_index());
        Self {
            share: Share::new(disk.cache.clone()),
            disk,
            manifest: None,
            generation: names
                .clone()
                .filter_map(manifest::generation_of)
                .max()
                .unwrap_or(0),
            merging: None,
            obsolete: names.map(|name| (name.clone(), Weak::new())).collect(),
            unsaved: None,
            scanned: Vec::new(),
        }
    }

    /// Writes the changed journals to a new file, and evicts them. Without a `checkpoint`, the
    /// files have no manifest afterwards. A full disk is only recorded.
    pub(super) async fn save(
        &mut self,
        storage: &mut dyn Storage,
        index: &Mutex<Index>,
        checkpoint: Option<Checkpoint>,
    ) -> Result<(), StorageError> {
        let changes = index.locked().changes();
        let mut builder = new_builder(&self.disk)?;
        changes.build(&mut builder);

        // Even without changed journals, a checkpoint needs a new manifest.
        let file = tree::file_of(builder.tree.id);
        let mut trees = trees_of(index);
        let mut written = Ok(());
        if builder.tree.entries > 0 {
            trees.push(Arc::new(builder.tree));
            written = write(storage, &file, 0, &builder.output).await;
        }
        if written.is_ok() {
            written = self
                .publish(storage, checkpoint.map(Arc::new), &trees)
                .await;
        }

        // Journals may be evicted only once the files that have them are durable.
        self.unsaved = written.clone().err();
        match written {
            Ok(()) => index.locked().saved(Files::new(&self.disk, trees)),
            Err(error) if error.kind == StorageErrorKind::Full => {
                crate::log_limited!(warn, %error, "failed to write the index of a store; its changes stay in memory until there is space");
                // The file may have been written in part, and the sweep below removes it.
                self.discard(file);
            }
            Err(error) => return Err(error),
        }

        // These counts trigger the next checkpoint, which starts a segment. They are reset also
        // after a full disk, so that not every commit starts a segment for a retry.
        index.locked().paging.changed_bytes = 0;
        self.share.set(0);
        self.sweep_or_warn(storage).await;
        Ok(())
    }

    /// Makes all files durable, and replaces the manifest.
    async fn publish(
        &mut self,
        storage: &mut dyn Storage,
        checkpoint: Option<Arc<Checkpoint>>,
        trees: &[Arc<Tree>],
    ) -> Result<(), StorageError> {
        self.generation = self.generation.wrapping_add(1);
        let file = manifest::file_of(self.generation);
        if let Some(checkpoint) = &checkpoint {
            storage.io().barrier().await.map_err(fatal)?;
            let written = write(storage, &file, 0, &manifest::encode(checkpoint, trees)).await;
            written.inspect_err(|_| self.discard(file.clone()))?;
        }
        storage.io().sync().await.map_err(fatal)?;
        self.discard_manifest();
        self.manifest = checkpoint.map(|checkpoint| (file, checkpoint));
        Ok(())
    }

    /// Executes one step of a merge: it appends to the merged file, or replaces the inputs with
    /// that file. A `Sweep` abandons the merge instead, and removes the obsolete files.
    pub(super) async fn run(
        &mut self,
        storage: &mut dyn Storage,
        index: &Mutex<Index>,
        step: &Step,
    ) -> Result<(), StorageError> {
        let result = match step {
            Step::Append { bytes, .. } if bytes.is_empty() => Ok(()),
            Step::Append { id, offset, bytes } => {
                // Only one merge runs at a time, so any earlier output is left over.
                if *offset == 0 {
                    self.abandon_merge();
                    self.merging = Some(*id);
                }
                match write(storage, &tree::file_of(*id), *offset, bytes).await {
                    Ok(()) => storage.io().sync().await.map_err(fatal),
                    failed => failed,
                }
            }
            Step::Replace { inputs, tree } => self.replace(storage, index, inputs, tree).await,
            Step::Sweep => {
                self.abandon_merge();
                // Unlike after the other steps, a failed removal is an error here, because a purge
                // relies on it.
                self.sweep(storage).await?;

                // After a failed checkpoint, the files may still have deleted names. A purge must
                // not report success then.
                let unsaved = self.unsaved.clone().filter(|_| index.locked().has_files());
                return unsaved.map_or(Ok(()), Err);
            }
        };

        // On a full disk, removing the unfinished output frees space. Any other error stops the
        // log.
        match &result {
            Err(error) if error.kind == StorageErrorKind::Full => self.abandon_merge(),
            Err(_) => return result,
            Ok(()) => {}
        }
        self.sweep_or_warn(storage).await;
        result
    }

    async fn replace(
        &mut self,
        storage: &mut dyn Storage,
        index: &Mutex<Index>,
        inputs: &[u64],
        tree: &Tree,
    ) -> Result<(), StorageError> {
        let mut trees = trees_of(index);
        let are_inputs = |trees: &[Arc<Tree>]| trees.iter().map(|tree| &tree.id).eq(inputs);
        let first = trees.windows(inputs.len()).position(are_inputs);
        // The last step of a cancelled purge can still have been queued when this merge started.
        let Some(first) = first.filter(|_| self.merging == Some(tree.id)) else {
            self.abandon_merge();
            return Ok(());
        };
        let replaced: Vec<_> = trees
            .splice(first..first + inputs.len(), [Arc::new(tree.clone())])
            .collect();
        let checkpoint = self.manifest.as_ref().map(|(_, manifest)| manifest.clone());
        self.publish(storage, checkpoint, &trees).await?;
        index.locked().paging.files = Some(Files::new(&self.disk, trees));
        self.merging = None;
        for tree in replaced {
            self.obsolete
                .push((tree::file_of(tree.id), Arc::downgrade(&tree)));
        }
        Ok(())
    }

    /// Removes all index files, unless they have a manifest. The index must not be used afterwards.
    pub(crate) async fn remove_all(
        &mut self,
        storage: &mut dyn Storage,
    ) -> Result<(), StorageError> {
        if self.manifest.is_some() {
            return Ok(());
        }
        for file in storage.io().list().await? {
            if file.name.is_index() {
                self.discard(file.name);
            }
        }
        self.sweep(storage).await
    }

    fn discard(&mut self, file: FileName) {
        self.obsolete.push((file, Weak::new()));
    }

    pub(super) fn discard_manifest(&mut self) {
        if let Some((file, _)) = self.manifest.take() {
            self.discard(file);
        }
    }

    pub(super) fn abandon_merge(&mut self) {
        if let Some(id) = self.merging.take() {
            self.discard(tree::file_of(id));
        }
    }

    /// Removes the obsolete files that have no readers.
    async fn sweep(&mut self, storage: &mut dyn Storage) -> Result<(), StorageError> {
        while let Some(at) = self
            .obsolete
            .iter()
            .position(|obsolete| obsolete.1.strong_count() == 0)
        {
            match storage.io().remove(&self.obsolete[at].0).await {
                Err(error) if error.kind != StorageErrorKind::NotFound => return Err(error),
                _ => self.obsolete.swap_remove(at),
            };
        }
        Ok(())
    }

    pub(crate) fn has_obsolete(&self) -> bool {
        !self.obsolete.is_empty()
    }

    pub(crate) async fn sweep_or_warn(&mut self, storage: &mut dyn Storage) {
        if let Err(error) = self.sweep(storage).await {
            crate::log_limited!(warn, %error, "failed to delete an obsolete index file; it will be retried");
        }
    }
}

impl Drop for IndexWriter {
    fn drop(&mut self) {
        self.disk.is_closed.store(true, Relaxed);
    }
}
