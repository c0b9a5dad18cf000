//! [`SimulatedDisk`]: an in-memory disk that fails like a real one, driven by a seed.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the interface for tests |
//! | `storage` | the interface for a simulated process |
//! | `state` | the contents of the cache and the disk, and the effect of a power cut |
//!
//! Bytes reach the disk in sectors. In a power cut, any subset of the unsynced sectors survives,
//! regardless of their write order. The same holds for unsynced names and lengths. Synced data
//! survives, unless an injected fault destroys it.

mod state;
mod storage;

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};

use self::state::State;
pub use self::storage::SimulatedStorage;
use super::FileName;
use treewarden_base::sync::MutexExt;

/// An in-memory disk for tests, with faults that are driven by a seed. Clones refer to the same
/// disk.
///
/// After a power failure, synced data is intact. Of the unsynced sectors, names and lengths, any
/// subset may survive.
///
/// ```
/// use treewarden_persistence::storage::{Epoch, FileName, SimulatedDisk, Storage};
///
/// let disk = SimulatedDisk::seeded(7);
/// let file = FileName::new("notes").unwrap();
/// let mut storage = disk.storage();
/// storage.claim(Epoch(0))?;
/// storage.create(&file)?;
/// storage.append(&file, 0, b"kept")?;
/// storage.sync()?;
/// storage.append(&file, 4, b" or not")?;
///
/// disk.cut_power();
/// let mut kept = [0; 4];
/// disk.storage().reader().read(&file, 0, &mut kept)?;
/// assert_eq!(&kept, b"kept");
/// # use treewarden_persistence::storage::Reader;
/// # Ok::<(), treewarden_persistence::storage::StorageError>(())
/// ```
#[derive(Clone, Debug)]
pub struct SimulatedDisk {
    state: Arc<Mutex<State>>,
}

/// A kind of storage operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Operation {
    /// [`Storage::claim`](super::Storage::claim).
    Claim,
    /// [`Storage::list`](super::Storage::list).
    List,
    /// [`Storage::create`](super::Storage::create).
    Create,
    /// [`Storage::append`](super::Storage::append).
    Append,
    /// [`Storage::sync`](super::Storage::sync).
    Sync,
    /// [`Storage::truncate`](super::Storage::truncate).
    Truncate,
    /// [`Storage::remove`](super::Storage::remove).
    Remove,
    /// [`Reader::read`](super::Reader::read).
    Read,
}

/// A fault to inject into an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The operation fails after doing part of its work. As in real operating systems, a failed
    /// sync keeps the cache and forgets which data is unwritten, so the next sync would succeed.
    Fails,
    /// The operation reports a full disk after doing part of its work.
    IsFull,
    /// The operation reports success and does nothing. This models a disk that ignores syncs.
    Lies,
}

impl SimulatedDisk {
    /// Creates an empty disk. The same seed and the same calls produce the same contents.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Self {
            state: Arc::new(Mutex::new(State::new(seed))),
        }
    }

    /// Sets the length of files. By default, the seed chooses one between 16 and 64 KiB.
    #[must_use]
    pub fn file_length(self, bytes: u64) -> Self {
        self.state().file_length = bytes;
        self
    }

    /// Sets the capacity in bytes, at any time. By default there is no limit.
    pub fn set_capacity(&self, bytes: u64) {
        self.state().capacity = bytes;
    }

    /// Returns the total size of the files, in bytes.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.state().used()
    }

    /// Returns a handle for one process. Several handles act like processes whose file locks do not
    /// work, so only the epoch fences them.
    #[must_use]
    pub fn storage(&self) -> SimulatedStorage {
        SimulatedStorage::new(self.state.clone())
    }

    /// Returns the number of operations so far, not counting reads and listings.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.state().changes
    }

    /// Cuts the power during the operation that follows the next `changes` operations, not counting
    /// reads and listings.
    ///
    /// All existing handles then fail. The next [`storage`](Self::storage) belongs to the restarted
    /// machine.
    pub fn cut_power_after(&self, changes: u64) {
        let mut state = self.state();
        state.cut_at = Some(state.changes + changes);
    }

    /// Cuts the power now.
    pub fn cut_power(&self) {
        self.state().cut_power();
    }

    /// Kills all processes. Unlike a power failure, this preserves the operating system's cache.
    pub fn kill(&self) {
        self.state().kill();
    }

    /// Returns whether the power was cut or a process was killed since the last call.
    #[must_use]
    pub fn is_down(&self) -> bool {
        self.state().is_down
    }

    /// Injects `fault` once, into the operation of this kind that follows the next `skip` ones.
    pub fn inject(&self, operation: Operation, skip: u64, fault: Fault) {
        self.state().faults.push((operation, skip, fault));
    }

    /// Flips the bits of `mask` in one byte of a file, in the cache and on the disk. Returns
    /// whether the byte exists.
    pub fn flip(&self, file: &FileName, offset: u64, mask: u8) -> bool {
        self.state().flip(file, offset, mask)
    }

    /// Overwrites a range of a file with zeros, in the cache and on the disk. The length of the
    /// file does not change. Returns whether the file exists.
    pub fn zero(&self, file: &FileName, range: Range<u64>) -> bool {
        self.state().damage(file, |bytes| {
            let end = range.end.min(bytes.len() as u64);
            bytes[range.start.min(end) as usize..end as usize].fill(0);
        })
    }

    /// Shortens a file to `length` bytes, in the cache and on the disk. Returns whether the file
    /// exists.
    pub fn truncate(&self, file: &FileName, length: u64) -> bool {
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        self.state().damage(file, |bytes| bytes.truncate(length))
    }

    /// Deletes a file, in the cache and on the disk. Returns whether the file existed.
    pub fn delete(&self, file: &FileName) -> bool {
        self.state().files.remove(file).is_some()
    }

    /// Destroys the [high-water mark](super::DurableEnd), so that it reads as absent.
    pub fn delete_end(&self) {
        self.state().end.forget();
    }

    /// Returns all files with their contents, as a process would read them.
    #[must_use]
    pub fn contents(&self) -> Vec<(FileName, Vec<u8>)> {
        self.state().contents()
    }

    /// Creates or replaces a file durably. Use it to simulate misdirected writes, or to load the
    /// files of an earlier release.
    pub fn put(&self, file: FileName, bytes: Vec<u8>) {
        self.state().put(file, bytes);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }
}

/// Ignores poisoning, so that a test that panics with the lock does not affect other users.
fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.locked()
}
