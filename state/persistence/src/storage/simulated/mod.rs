//! [`SimulatedDisk`]: a disk in memory that fails as real ones do, driven by a seed.
//!
//! | file | subject |
//! |---|---|
//! | `mod` | the disk, as a test uses it |
//! | `storage` | the disk, as a process uses it |
//! | `state` | what is in the cache, what is on the disk, and what a power cut leaves |
//!
//! Bytes reach the disk in sectors. What was not synced when the power is cut survives in part, sector by sector, in any order. Names
//! and lengths do the same. What was synced stays, unless a fault says otherwise.

mod state;
mod storage;

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard};

use self::state::State;
pub use self::storage::SimulatedStorage;
use super::FileName;
use treewarden_base::sync::MutexExt;

/// A disk in memory for tests. Clones are the same disk.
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

/// What a process asks of the disk.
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

/// What goes wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It fails, having done a part of its work. A failed sync leaves the cache as it is and forgets what was not written, as
    /// operating systems do: the next one would succeed.
    Fails,
    /// It says that there is no room, having done a part of its work.
    IsFull,
    /// It says that all is well and has done nothing. For syncs: a disk that lies.
    Lies,
}

impl SimulatedDisk {
    /// An empty disk. The same seed and the same calls give the same disk.
    #[must_use]
    pub fn seeded(seed: u64) -> Self {
        Self {
            state: Arc::new(Mutex::new(State::new(seed))),
        }
    }

    /// The same with files of another length; otherwise the seed chooses one between 16 and 64 KiB.
    #[must_use]
    pub fn file_length(self, bytes: u64) -> Self {
        self.state().file_length = bytes;
        self
    }

    /// The same with room for so many bytes. Default: no limit. It can be called at any time.
    pub fn set_capacity(&self, bytes: u64) {
        self.state().capacity = bytes;
    }

    /// How many bytes its files take.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.state().used()
    }

    /// The disk for one process. Several at once are several processes whose locks don't hold: the epoch decides.
    #[must_use]
    pub fn storage(&self) -> SimulatedStorage {
        SimulatedStorage::new(self.state.clone())
    }

    /// How many operations there have been, reads and listings aside.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.state().changes
    }

    /// Cuts the power in the middle of the operation that comes after `changes` more of them, reads and listings aside. All processes
    /// end there: whatever they ask from then on fails. The next [`storage`](Self::storage) is that of a machine that has started
    /// again.
    pub fn cut_power_after(&self, changes: u64) {
        let mut state = self.state();
        state.cut_at = Some(state.changes + changes);
    }

    /// Cuts the power now.
    pub fn cut_power(&self) {
        self.state().cut_power();
    }

    /// Ends all processes, and leaves the cache of the operating system as it is.
    pub fn kill(&self) {
        self.state().kill();
    }

    /// Whether the power was cut since the last call, or a process killed.
    #[must_use]
    pub fn is_down(&self) -> bool {
        self.state().is_down
    }

    /// Has `fault` happen once, at the operation of this kind that comes after `skip` others of its kind.
    pub fn inject(&self, operation: Operation, skip: u64, fault: Fault) {
        self.state().faults.push((operation, skip, fault));
    }

    /// Changes one byte of a file, in the cache and on the disk, and returns whether there is one: bits rot.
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

    /// All files with their bytes, as a process reads them.
    #[must_use]
    pub fn contents(&self) -> Vec<(FileName, Vec<u8>)> {
        self.state().contents()
    }

    /// Puts a file there, durably, in place of the one that has the name. For disks that return a file's bytes under the name of
    /// another, and for copies of files of earlier versions.
    pub fn put(&self, file: FileName, bytes: Vec<u8>) {
        self.state().put(file, bytes);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }
}

/// A panic of a test while it holds the lock changes nothing for the others.
fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.locked()
}
