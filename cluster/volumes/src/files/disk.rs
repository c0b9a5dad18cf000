//! The bytes of a copy, as files of a [`Storage`] that belongs to this copy alone.
//!
//! Nothing is synced with each write: the log of the copy has it. A [`sync`](Disk::sync) comes before everything up to a point is forgotten there. So after a
//! crash files may have any part of what was written since, and the same steps are taken again:
//!
//! - bytes have their place, so writing them again changes nothing;
//! - what lies behind the end that the [state](super::state) knows is never read;
//! - a file may be shorter than at the last sync, but only by a cut that is durable in the log;
//! - a file that was removed stays until the removal itself can't be repeated any more.

use std::collections::BTreeMap;
use std::sync::Arc;

use treewarden_persistence::storage::{
    Epoch, FileName, Reader, Storage, StorageError, StorageErrorKind,
};

use super::state::{Effect, State};

/// How much is copied or padded at a time.
const PIECE: usize = 256 << 10;

/// Which edition of a file holds its bytes, for those that came as a whole from another copy.
pub(crate) type Editions = BTreeMap<u64, u64>;

pub(crate) struct Disk {
    storage: Box<dyn Storage>,
    reader: Arc<dyn Reader>,
    files: BTreeMap<u64, OnDisk>,
    /// The same, of those that are just coming from another copy.
    incoming: BTreeMap<u64, OnDisk>,
    /// Of the last ones that came.
    edition: u64,
    removed: Vec<FileName>,
}

#[derive(Clone)]
struct OnDisk {
    edition: u64,
    name: FileName,
    /// Where it ends. `None`: a write has failed there.
    end: Option<u64>,
}

fn file_of(id: u64, edition: u64) -> FileName {
    FileName::new(&format!("f-{id:012}-{edition}")).expect("letters and digits")
}

impl Disk {
    /// The bytes of this state. Whatever else is there was written after it, and is removed.
    ///
    /// `shortest`: how far the log behind the state cuts files. What those lack is filled with zeros, until the cut is repeated.
    pub(crate) fn open(
        mut storage: Box<dyn Storage>,
        state: &State,
        editions: &Editions,
        shortest: &BTreeMap<u64, u64>,
    ) -> Result<Self, StorageError> {
        storage.claim(Epoch(0))?;
        let mut found: BTreeMap<FileName, u64> = storage
            .list()?
            .into_iter()
            .map(|file| (file.name, file.length))
            .collect();
        let (mut files, mut has_filled) = (BTreeMap::new(), false);
        for file in state.files() {
            let edition = editions.get(&file.id).copied().unwrap_or_default();
            let name = file_of(file.id, edition);
            let cut = shortest.get(&file.id);
            let length = cut.map_or(file.length, |cut| file.length.min(*cut));
            let Some(end) = found.remove(&name).filter(|end| *end >= length) else {
                let attempt = format!(
                    "find {length} bytes of {name}: this copy is damaged. Remove its folder, and it is made again from the others"
                );
                return Err(StorageError::new(StorageErrorKind::Failed, attempt));
            };
            let mut on_disk = OnDisk {
                edition,
                name,
                end: Some(end),
            };
            if end < file.length {
                write(&mut *storage, &mut on_disk, file.length, &[])?;
                has_filled = true;
            }
            files.insert(file.id, on_disk);
        }
        // The log may give way to the checkpoint of another copy before the cut is repeated.
        if has_filled {
            storage.sync()?;
        }
        for stray in found.keys() {
            storage.remove(stray)?;
        }
        Ok(Self {
            reader: storage.reader(),
            storage,
            files,
            incoming: BTreeMap::new(),
            edition: editions.values().copied().max().unwrap_or_default(),
            removed: Vec::new(),
        })
    }

    /// After an error the same can be tried again.
    pub(crate) fn perform(&mut self, effect: &Effect) -> Result<(), StorageError> {
        match effect {
            Effect::Create(id) => {
                if !self.files.contains_key(id) {
                    let created = create(&mut *self.storage, *id, 0)?;
                    self.files.insert(*id, created);
                }
                Ok(())
            }
            Effect::Write { id, offset, bytes } => {
                let file = self.files.get_mut(id).ok_or_else(|| unknown(*id))?;
                write(&mut *self.storage, file, *offset, bytes)
            }
            Effect::Cut { .. } => Ok(()),
            Effect::Remove(id) => {
                let file = self.files.remove(id);
                self.removed.extend(file.map(|file| file.name));
                Ok(())
            }
        }
    }

    /// Makes everything so far durable.
    pub(crate) fn sync(&mut self) -> Result<(), StorageError> {
        self.storage.sync()
    }

    /// How many files were removed that are still there.
    pub(crate) fn removed(&self) -> usize {
        self.removed.len()
    }

    /// Removes the first of them: those that were removed by steps that nobody will take again.
    pub(crate) fn sweep(&mut self, count: usize) -> Result<(), StorageError> {
        for file in self.removed.drain(..count.min(self.removed.len())) {
            self.storage.remove(&file)?;
        }
        Ok(())
    }

    pub(crate) fn editions(&self) -> Editions {
        let newer = self.files.iter().filter(|(_, file)| file.edition > 0);
        newer.map(|(id, file)| (*id, file.edition)).collect()
    }

    /// From where a file can be read, also while others are written.
    pub(crate) fn place(&self, id: u64) -> Option<FileHandle> {
        Some(FileHandle {
            reader: self.reader.clone(),
            file: self.files.get(&id)?.name.clone(),
        })
    }

    // Everything from another copy.

    /// Begins to take over the files of another copy, and says from where on each of them is needed: `own` is what this one has.
    pub(crate) fn begin_incoming(
        &mut self,
        theirs: &State,
        own: &State,
    ) -> Result<Vec<(u64, u64)>, StorageError> {
        self.drop_incoming()?;
        self.edition += 1;
        let known: BTreeMap<u64, _> = own.files().map(|file| (file.id, file)).collect();
        let mut needed = Vec::new();
        for file in theirs.files() {
            let mut coming = create(&mut *self.storage, file.id, self.edition)?;
            let same = known.get(&file.id).filter(|own| own.cuts == file.cuts);
            let mut offset = 0;
            if let Some(place) = same.and_then(|_| self.place(file.id)) {
                let end = same.map_or(0, |own| own.length.min(file.length));
                let mut piece = vec![0; PIECE];
                while offset < end {
                    let length = PIECE.min((end - offset) as usize);
                    let read = place.read(offset, &mut piece[..length])?;
                    write(&mut *self.storage, &mut coming, offset, &piece[..read])?;
                    offset += read as u64;
                    if read < length {
                        break;
                    }
                }
            }
            self.incoming.insert(file.id, coming);
            if offset < file.length {
                needed.push((file.id, offset));
            }
        }
        Ok(needed)
    }

    pub(crate) fn take_incoming(
        &mut self,
        id: u64,
        offset: u64,
        bytes: &[u8],
    ) -> Result<(), StorageError> {
        let file = self.incoming.get_mut(&id).ok_or_else(|| unknown(id))?;
        write(&mut *self.storage, file, offset, bytes)
    }

    /// From now on these are the files. The old ones stay until they are [swept](Self::sweep).
    pub(crate) fn install_incoming(&mut self) {
        let old = std::mem::replace(&mut self.files, std::mem::take(&mut self.incoming));
        self.removed.extend(old.into_values().map(|file| file.name));
    }

    fn drop_incoming(&mut self) -> Result<(), StorageError> {
        for file in std::mem::take(&mut self.incoming).into_values() {
            self.storage.remove(&file.name)?;
        }
        Ok(())
    }
}

fn create(storage: &mut dyn Storage, id: u64, edition: u64) -> Result<OnDisk, StorageError> {
    let name = file_of(id, edition);
    storage.create(&name)?;
    let end = Some(0);
    Ok(OnDisk { edition, name, end })
}

/// Writes at this place, whatever is there.
fn write(
    storage: &mut dyn Storage,
    file: &mut OnDisk,
    offset: u64,
    bytes: &[u8],
) -> Result<(), StorageError> {
    let end = file.end.take();
    if end.is_none_or(|end| end > offset) {
        storage.truncate(&file.name, offset)?;
    }
    let mut end = end.unwrap_or(offset).min(offset);
    // Steps that are taken again may find a file shorter than it was: others cut it later.
    while end < offset {
        let zeros = vec![0; PIECE.min((offset - end) as usize)];
        storage.append(&file.name, end, &zeros)?;
        end += zeros.len() as u64;
    }
    storage.append(&file.name, offset, bytes)?;
    file.end = Some(offset + bytes.len() as u64);
    Ok(())
}

fn unknown(id: u64) -> StorageError {
    StorageError::new(StorageErrorKind::NotFound, format!("find file {id}"))
}

/// A file that can be read from any thread.
#[derive(Clone)]
pub(crate) struct FileHandle {
    reader: Arc<dyn Reader>,
    file: FileName,
}

impl FileHandle {
    pub(crate) fn read(&self, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        self.reader.read(&self.file, offset, into)
    }
}
