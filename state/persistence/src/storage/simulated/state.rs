//! The contents of the page cache and of the disk, and the effect of a power cut on them.

use std::collections::{BTreeMap, BTreeSet};

use super::{Fault, Operation};
use crate::storage::{DurableEnd, Epoch, FileName};
use treewarden_base::random::Random;

const SECTOR: usize = 512;

#[derive(Debug)]
pub(super) struct State {
    pub(super) random: Random,
    pub(super) files: BTreeMap<FileName, SimulatedFile>,
    /// Removed from the cache, but not yet from the disk.
    removed: Vec<(FileName, Vec<u8>)>,
    pub(super) epoch: Epoch,
    pub(super) capacity: u64,
    pub(super) file_length: u64,
    pub(super) reserves: bool,
    pub(super) changes: u64,
    pub(super) cut_at: Option<u64>,
    /// Processes of an earlier generation have ended.
    pub(super) generation: u64,
    pub(super) is_down: bool,
    pub(super) faults: Vec<(Operation, u64, Fault)>,
    pub(super) end: SimulatedEnd,
    pub(super) was_settled: bool,
}

/// The high-water mark, which is synced only when it names another file.
#[derive(Debug)]
pub(super) struct SimulatedEnd {
    /// The marks since the last sync, oldest first. The first one is on the disk.
    marks: Vec<DurableEnd>,
    /// A separate generator, so that marks do not change what a seed does to the files.
    random: Random,
}

impl SimulatedEnd {
    pub(super) fn get(&self) -> Option<DurableEnd> {
        self.marks.last().cloned()
    }

    pub(super) fn record(&mut self, end: &DurableEnd) {
        if self.marks.last().is_some_and(|last| last.file != end.file) {
            self.marks.clear();
        }
        self.marks.push(end.clone());
    }

    pub(super) fn forget(&mut self) {
        self.marks.clear();
    }

    /// Leaves any of the marks since the last sync, or a torn one.
    fn cut_power(&mut self) {
        if self.marks.len() > 1 {
            let kept = self.random.up_to(self.marks.len() as u64 - 1) as usize;
            let kept = self.marks.swap_remove(kept);
            self.marks = (!self.random.one_in(8))
                .then_some(kept)
                .into_iter()
                .collect::<Vec<_>>();
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct SimulatedFile {
    pub(super) cache: Vec<u8>,
    disk: Vec<u8>,
    /// The sectors that the next sync writes. A failed sync clears the set, even though some of
    /// them have not reached the disk.
    dirty: BTreeSet<usize>,
    is_name_durable: bool,
}

impl State {
    pub(super) fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        Self {
            file_length: 16 * 1024 * (1 + random.up_to(3)),
            reserves: random.one_in(2),
            random,
            files: BTreeMap::new(),
            removed: Vec::new(),
            epoch: Epoch(0),
            capacity: u64::MAX,
            changes: 0,
            cut_at: None,
            generation: 0,
            is_down: false,
            faults: Vec::new(),
            end: SimulatedEnd {
                marks: Vec::new(),
                random: Random::new(!seed),
            },
            was_settled: false,
        }
    }

    pub(super) fn used(&self) -> u64 {
        self.files
            .values()
            .map(|file| file.cache.len() as u64)
            .sum()
    }

    /// Returns the fault that was injected into this operation, if any.
    pub(super) fn next_fault(&mut self, operation: Operation) -> Option<Fault> {
        let mut hit = None;
        self.faults.retain_mut(|(kind, skip, fault)| {
            if *kind != operation || hit.is_some() {
                return true;
            }
            if *skip == 0 {
                hit = Some(*fault);
                return false;
            }
            *skip -= 1;
            true
        });
        hit
    }

    /// Makes everything durable.
    pub(super) fn sync(&mut self) {
        self.removed.clear();
        for file in self.files.values_mut() {
            file.is_name_durable = true;
            resize(&mut file.disk, file.cache.len());
            for sector in std::mem::take(&mut file.dirty) {
                file.write_through(sector);
            }
        }
    }

    /// Simulates a failed sync. Some dirty sectors reach the disk, and the others are marked as
    /// clean, so the next sync has nothing to write.
    pub(super) fn sync_badly(&mut self) {
        for file in self.files.values_mut() {
            file.is_name_durable = true;
            resize(&mut file.disk, file.cache.len());
            for sector in std::mem::take(&mut file.dirty) {
                if self.random.one_in(2) {
                    file.write_through(sector);
                }
            }
        }
    }

    pub(super) fn remove(&mut self, name: &FileName) -> bool {
        match self.files.remove(name) {
            Some(file) if file.is_name_durable => {
                self.removed.push((name.clone(), file.disk));
                true
            }
            found => found.is_some(),
        }
    }

    pub(super) fn kill(&mut self) {
        self.generation += 1;
        self.is_down = true;
        self.cut_at = None;
        self.faults.clear();
    }

    pub(super) fn cut_power(&mut self) {
        self.kill();
        self.end.cut_power();
        // Some power cuts lose all unsynced data, and some lose none.
        let lost_of_four = self.random.up_to(4);
        let random = &mut self.random;
        let mut survives = || random.up_to(3) >= lost_of_four;
        for (name, disk) in std::mem::take(&mut self.removed) {
            if !survives() && !self.files.contains_key(&name) {
                let file = SimulatedFile::durable(disk);
                self.files.insert(name, file);
            }
        }
        self.files
            .retain(|_, file| file.is_name_durable || survives());
        for file in self.files.values_mut() {
            if file.cache.len() != file.disk.len() && survives() {
                resize(&mut file.disk, file.cache.len());
            }
            for sector in std::mem::take(&mut file.dirty) {
                if survives() {
                    file.write_through(sector);
                }
            }
            file.cache = file.disk.clone();
            file.is_name_durable = true;
        }
    }

    pub(super) fn flip(&mut self, name: &FileName, offset: u64, mask: u8) -> bool {
        let Some(file) = self.files.get_mut(name) else {
            return false;
        };
        let at = offset as usize;
        if let Some(byte) = file.disk.get_mut(at) {
            *byte ^= mask;
        }
        match file.cache.get_mut(at) {
            Some(byte) => *byte ^= mask,
            None => return false,
        }
        true
    }

    /// Applies `change` to the bytes of a file, in the cache and on the disk.
    pub(super) fn damage(&mut self, name: &FileName, change: impl Fn(&mut Vec<u8>)) -> bool {
        let Some(file) = self.files.get_mut(name) else {
            return false;
        };
        change(&mut file.cache);
        change(&mut file.disk);
        true
    }

    pub(super) fn contents(&self) -> Vec<(FileName, Vec<u8>)> {
        let file = |(name, file): (&FileName, &SimulatedFile)| (name.clone(), file.cache.clone());
        self.files.iter().map(file).collect()
    }

    pub(super) fn put(&mut self, name: FileName, bytes: Vec<u8>) {
        self.files.insert(name, SimulatedFile::durable(bytes));
    }
}

/// Like [`Vec::resize`] with zeros, which would dominate the run time of a simulation in an
/// unoptimized build.
fn resize(bytes: &mut Vec<u8>, length: usize) {
    match length.checked_sub(bytes.len()) {
        Some(missing) => bytes.extend_from_slice(&vec![0; missing]),
        None => bytes.truncate(length),
    }
}

impl SimulatedFile {
    /// Creates a file of `length` zeros.
    pub(super) fn reserved(length: usize) -> Self {
        Self {
            cache: vec![0; length],
            ..Self::default()
        }
    }

    fn durable(bytes: Vec<u8>) -> Self {
        Self {
            cache: bytes.clone(),
            disk: bytes,
            dirty: BTreeSet::new(),
            is_name_durable: true,
        }
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8]) {
        let end = offset + bytes.len();
        if self.cache.len() < end {
            resize(&mut self.cache, end);
        }
        self.cache[offset..end].copy_from_slice(bytes);
        if !bytes.is_empty() {
            self.dirty.extend(offset / SECTOR..=(end - 1) / SECTOR);
        }
    }

    pub(super) fn cut(&mut self, length: usize) {
        self.cache.truncate(length);
        self.dirty.retain(|sector| sector * SECTOR < length);
        // Rewrite the last sector too, so that its old tail does not reappear if the file grows
        // again.
        self.dirty
            .extend((!length.is_multiple_of(SECTOR)).then_some(length / SECTOR));
    }

    fn write_through(&mut self, sector: usize) {
        let start = sector * SECTOR;
        let end = (start + SECTOR).min(self.cache.len()).min(self.disk.len());
        if start < end {
            self.disk[start..end].copy_from_slice(&self.cache[start..end]);
        }
    }
}
