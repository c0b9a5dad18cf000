//! One process's handle on a simulated disk.

use std::sync::{Arc, Mutex, MutexGuard};

use super::state::{SimulatedFile, State};
use super::{Fault, Operation, lock};
use crate::storage::{
    DurableEnd, Epoch, FileInfo, FileName, Reader, Storage, StorageError, StorageErrorKind as Kind,
};

/// The handle of one process on a [`SimulatedDisk`](super::SimulatedDisk).
#[derive(Clone, Debug)]
pub struct SimulatedStorage {
    state: Arc<Mutex<State>>,
    generation: u64,
    epoch: Epoch,
}

impl SimulatedStorage {
    pub(super) fn new(state: Arc<Mutex<State>>) -> Self {
        let generation = {
            let mut state = lock(&state);
            state.is_down = false;
            state.generation
        };
        Self {
            state,
            generation,
            epoch: Epoch(0),
        }
    }

    /// Returns the state, unless this process has ended. The call does not count as a change.
    fn powered(&self, operation: Operation) -> Result<MutexGuard<'_, State>, StorageError> {
        let state = lock(&self.state);
        if state.generation == self.generation {
            Ok(state)
        } else {
            Err(no_power(operation, &"metadata"))
        }
    }

    /// Starts an operation that changes the disk, and returns its failure, if one is due.
    fn begin(
        &self,
        operation: Operation,
        on: &dyn std::fmt::Display,
    ) -> Result<(MutexGuard<'_, State>, Option<Fate>), StorageError> {
        let mut state = lock(&self.state);
        if state.generation != self.generation {
            return Err(no_power(operation, on));
        }
        let is_cut = state.cut_at.is_some_and(|at| at <= state.changes);
        state.changes += 1;
        let fate = if is_cut {
            Some(Fate::Cut)
        } else {
            state.next_fault(operation).map(Fate::Fault)
        };
        Ok((state, fate))
    }
}

/// The way in which an operation fails.
enum Fate {
    Cut,
    Fault(Fault),
}

fn no_power(operation: Operation, on: &dyn std::fmt::Display) -> StorageError {
    StorageError::new(Kind::Failed, format!("{operation:?} {on}: no power"))
}

/// Completes a failing operation, after it has done part of its work.
fn end(
    mut state: MutexGuard<'_, State>,
    fate: Fate,
    operation: Operation,
    on: &dyn std::fmt::Display,
) -> Result<(), StorageError> {
    let attempt = format!("{operation:?} {on}: ordered by a test");
    match fate {
        Fate::Cut => {
            state.cut_power();
            Err(no_power(operation, on))
        }
        Fate::Fault(Fault::Fails) => Err(StorageError::new(Kind::Failed, attempt)),
        Fate::Fault(Fault::IsFull) => Err(StorageError::new(Kind::Full, attempt)),
        Fate::Fault(Fault::Lies) => Ok(()),
    }
}

fn not_found(operation: Operation, file: &FileName) -> StorageError {
    StorageError::new(Kind::NotFound, format!("{operation:?} {file}"))
}

impl Storage for SimulatedStorage {
    fn claim(&mut self, floor: Epoch) -> Result<Epoch, StorageError> {
        let (mut state, fate) = self.begin(Operation::Claim, &floor)?;
        if let Some(fate) = fate {
            end(state, fate, Operation::Claim, &floor)?;
            return Err(not_found_epoch());
        }
        state.epoch = Epoch(state.epoch.max(floor).0 + 1);
        let epoch = state.epoch;
        drop(state);
        self.epoch = epoch;
        Ok(epoch)
    }

    fn list(&mut self) -> Result<Vec<FileInfo>, StorageError> {
        let mut state = lock(&self.state);
        if state.generation != self.generation {
            return Err(no_power(Operation::List, &"files"));
        }
        if let Some(fault) = state.next_fault(Operation::List) {
            end(state, Fate::Fault(fault), Operation::List, &"files")?;
            return Ok(Vec::new());
        }
        let info = |(name, file): (&FileName, &SimulatedFile)| FileInfo {
            name: name.clone(),
            length: file.cache.len() as u64,
        };
        Ok(state.files.iter().map(info).collect())
    }

    fn create(&mut self, file: &FileName) -> Result<u64, StorageError> {
        let (mut state, fate) = self.begin(Operation::Create, file)?;
        let length = state.file_length;
        if let Some(fate) = fate {
            if matches!(fate, Fate::Cut) {
                state.files.entry(file.clone()).or_default();
            }
            end(state, fate, Operation::Create, file)?;
            return Ok(length);
        }
        if state.files.contains_key(file) {
            let attempt = format!("create {file}, which exists already");
            return Err(StorageError::new(Kind::Failed, attempt));
        }
        let reserved = if state.reserves { length } else { 0 };
        if state.used() + reserved >= state.capacity {
            return Err(StorageError::new(Kind::Full, format!("create {file}")));
        }
        let created = SimulatedFile::reserved(reserved as usize);
        state.files.insert(file.clone(), created);
        Ok(length)
    }

    fn append(&mut self, file: &FileName, offset: u64, bytes: &[u8]) -> Result<(), StorageError> {
        let (mut state, fate) = self.begin(Operation::Append, file)?;
        let Some(found) = state.files.get(file) else {
            return Err(not_found(Operation::Append, file));
        };
        let offset = offset as usize;
        let end_of_file = found.cache.len();
        let grows_by = (offset + bytes.len()).saturating_sub(end_of_file) as u64;
        let room = state.capacity.saturating_sub(state.used());
        let fate = match fate {
            None if grows_by > room => Some(Fate::Fault(Fault::IsFull)),
            fate => fate,
        };
        let written = match &fate {
            None => bytes.len(),
            Some(Fate::Fault(Fault::Lies)) => 0,
            Some(_) => {
                let fits = bytes.len() as u64 - grows_by.saturating_sub(room);
                state.random.up_to(fits) as usize
            }
        };
        let found = state.files.get_mut(file).expect("it exists");
        found.write(offset, &bytes[..written]);
        match fate {
            None => Ok(()),
            Some(fate) => end(state, fate, Operation::Append, file),
        }
    }

    fn sync(&mut self) -> Result<(), StorageError> {
        let (mut state, fate) = self.begin(Operation::Sync, &"all")?;
        match fate {
            None => state.sync(),
            Some(Fate::Cut | Fate::Fault(Fault::Lies)) => {}
            Some(Fate::Fault(_)) => state.sync_badly(),
        }
        if let Some(fate) = fate {
            return end(state, fate, Operation::Sync, &"all");
        }
        if state.epoch == self.epoch {
            Ok(())
        } else {
            Err(StorageError::new(Kind::Fenced, "sync"))
        }
    }

    fn truncate(&mut self, file: &FileName, length: u64) -> Result<(), StorageError> {
        let (mut state, fate) = self.begin(Operation::Truncate, file)?;
        let is_done = fate.is_none() || state.random.one_in(2);
        match state.files.get_mut(file) {
            None => return Err(not_found(Operation::Truncate, file)),
            Some(found) if is_done => found.cut(length as usize),
            Some(_) => {}
        }
        match fate {
            None => Ok(()),
            Some(fate) => end(state, fate, Operation::Truncate, file),
        }
    }

    fn remove(&mut self, file: &FileName) -> Result<(), StorageError> {
        let (mut state, fate) = self.begin(Operation::Remove, file)?;
        let is_done = fate.is_none() || state.random.one_in(2);
        if is_done && !state.remove(file) {
            return Err(not_found(Operation::Remove, file));
        }
        match fate {
            None => Ok(()),
            Some(fate) => end(state, fate, Operation::Remove, file),
        }
    }

    fn settle(&mut self) -> Result<(), StorageError> {
        self.powered(Operation::Append)?.was_settled = true;
        Ok(())
    }

    fn was_settled(&self) -> bool {
        lock(&self.state).was_settled
    }

    fn record_end(&mut self, end: &DurableEnd) -> Result<(), StorageError> {
        self.powered(Operation::Append)?.end.record(end);
        Ok(())
    }

    fn recorded_end(&mut self) -> Result<Option<DurableEnd>, StorageError> {
        Ok(self.powered(Operation::Read)?.end.get())
    }

    fn reader(&self) -> Arc<dyn Reader> {
        Arc::new(self.clone())
    }
}

fn not_found_epoch() -> StorageError {
    StorageError::new(Kind::Failed, "claim: ordered by a test")
}

impl Reader for SimulatedStorage {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        let mut state = lock(&self.state);
        if state.generation != self.generation {
            return Err(no_power(Operation::Read, file));
        }
        if let Some(fault) = state.next_fault(Operation::Read) {
            end(state, Fate::Fault(fault), Operation::Read, file)?;
            return Ok(0);
        }
        let Some(found) = state.files.get(file) else {
            return Err(not_found(Operation::Read, file));
        };
        let rest = found.cache.get(offset as usize..).unwrap_or_default();
        let read = rest.len().min(into.len());
        into[..read].copy_from_slice(&rest[..read]);
        Ok(read)
    }
}
