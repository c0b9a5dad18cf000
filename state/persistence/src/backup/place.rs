//! The files of a backup: manifests, and copies of segments.
//!
//! A manifest is written once, after everything that it lists is durable. The previous manifest is
//! kept, in case the power fails during that write.

use super::BackupError;
use super::manifest::{Manifest, Unreadable, VERSION};
use crate::common::files::{manifest_file, manifest_of, segment_of};
use crate::log::is_own;
use crate::storage::{FileInfo, FileName, Storage, StorageError, StorageErrorKind};

/// The maximum size of a manifest, which is enough for more than a hundred TiB of log.
const MANIFEST_MAX: u64 = 256 << 20;

/// The contents of a backup's storage.
#[derive(Debug)]
pub(super) struct Found {
    /// The newest intact manifest.
    pub(super) manifest: Option<Manifest>,
    /// The number of `manifest`, or 0 if there is none.
    number: u64,
    /// The previous intact manifest, with its number.
    older: Option<(u64, Manifest)>,
    /// A newer manifest that is unreadable, because its backup was interrupted or it is damaged.
    pub(super) broken: Option<FileName>,
    pub(super) files: Vec<FileInfo>,
}

/// Lists the files. The list is empty if the directory does not exist yet.
pub(super) fn list(storage: &mut dyn Storage) -> Result<Vec<FileInfo>, StorageError> {
    match storage.list() {
        Err(error) if error.kind == StorageErrorKind::NotFound => Ok(Vec::new()),
        listed => listed,
    }
}

/// Reads the manifests in `storage`, without changing anything.
pub(super) fn find(storage: &mut dyn Storage) -> Result<Found, BackupError> {
    let files = list(storage).map_err(BackupError::Backup)?;
    let mut found = Found {
        manifest: None,
        number: 0,
        older: None,
        broken: None,
        files,
    };

    // The newest manifest comes first. The search ends at the second intact one, because a backup
    // keeps only two.
    let manifests = found.files.iter().rev();
    for (file, number) in manifests.filter_map(|info| Some((info, manifest_of(&info.name)?))) {
        // A longer file is read only in part, and then fails its checksum like a damaged one.
        let mut bytes = vec![0; file.length.min(MANIFEST_MAX) as usize];
        let read = storage.reader().read(&file.name, 0, &mut bytes);
        bytes.truncate(read.map_err(BackupError::Backup)?);

        match Manifest::decode(&bytes) {
            Ok(manifest) if found.manifest.is_none() => {
                found.manifest = Some(manifest);
                found.number = number;
            }
            Ok(manifest) => {
                found.older = Some((number, manifest));
                break;
            }
            // It must not be skipped like a damaged one, which the next run would remove.
            Err(Unreadable::Newer { needs }) => {
                return Err(BackupError::Newer {
                    file: file.name.clone(),
                    needs,
                    understands: VERSION,
                });
            }
            Err(Unreadable::Damaged) if found.manifest.is_none() => {
                found.broken.get_or_insert(file.name.clone());
            }
            // Damage in an older manifest is harmless, because a newer one is intact.
            Err(Unreadable::Damaged) => {}
        }
    }
    Ok(found)
}

impl Found {
    /// Returns the name of the newest manifest, whether or not it is readable.
    pub(super) fn newest_manifest(&self) -> Option<FileName> {
        let mut names = self.files.iter().map(|file| &file.name);
        names.rfind(|name| manifest_of(name).is_some()).cloned()
    }

    /// Returns a file of a store or a standby, if this place has no backup yet.
    pub(super) fn foreign_file(&self) -> Option<&FileName> {
        let mut names = self.files.iter().map(|file| &file.name);
        let found = names.find(|name| is_own(name) && manifest_of(name).is_none());
        found.filter(|_| self.manifest.is_none())
    }

    /// Removes what an interrupted backup has left.
    pub(super) fn clean(&self, storage: &mut dyn Storage) -> Result<(), StorageError> {
        let older = self.older.as_ref();
        let manifests = [self.number, older.map_or(0, |(number, _)| *number)];
        let contents = [self.manifest.as_ref(), older.map(|(_, manifest)| manifest)];
        let is_needed = |file: &FileName| match (manifest_of(file), segment_of(file)) {
            (Some(number), _) => manifests.contains(&number),
            (_, Some(segment)) => contents
                .iter()
                .flatten()
                .any(|manifest| manifest.find(segment).is_some()),
            // The backup did not create this file.
            (None, None) => true,
        };
        let files = self.files.iter().map(|file| &file.name);
        for file in files.filter(|file| !is_needed(file)) {
            storage.remove(file)?;
        }
        storage.sync()
    }

    /// Writes a new manifest, which becomes the newest. Everything that it lists must be durable.
    pub(super) fn publish(
        &mut self,
        storage: &mut dyn Storage,
        manifest: Manifest,
    ) -> Result<(), StorageError> {
        let number = self.number + 1;
        let file = manifest_file(number);
        let text = manifest.encode();
        storage.create(&file)?;
        storage.append(&file, 0, text.as_bytes())?;
        storage.truncate(&file, text.len() as u64)?;
        storage.sync()?;
        let before = self.manifest.replace(manifest);
        let older = before.map(|before| (self.number, before));
        self.number = number;
        if let Some((number, _)) = std::mem::replace(&mut self.older, older) {
            storage.remove(&manifest_file(number))?;
            storage.sync()?;
        }
        Ok(())
    }
}
