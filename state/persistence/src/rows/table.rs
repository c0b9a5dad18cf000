//! [`Table`]: what the readers and the writer of a store share.
//!
//! A journal's head is in memory while a handle holds it, or always if the journal is resident. A
//! handle holds the name before it reads the head, and the writer loads a head before it changes
//! it. So if a head is still missing when a read returns, the result of that read is current.
//!
//! Lock order: the heads, and then the index, which has only the position and the segments.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex, OnceLock};

use treewarden_base::sync::MutexExt;

use super::head::Head;
use super::integrity::Integrity;
use super::read::heads;
use super::{END, Entry, RowBackend, Select};
use crate::log::index::is_resident;
use crate::log::{Binding, Shared};
use crate::storage::{StorageError, StorageErrorKind};

/// The number of journals that one query loads.
const LOADED_MAX: usize = 1024;

pub(crate) struct Table {
    pub(crate) backend: Arc<dyn RowBackend>,
    pub(super) key: u64,
    pub(super) heads: Mutex<Heads>,
    pub(crate) integrity: Integrity,
    /// It reaches the header with the next commit.
    pub(super) swept: AtomicU64,
    /// The small states of the last commit, which subscribers are about to read.
    pub(super) last_states: Mutex<Vec<Entry>>,
    /// Set when a load has found that another writer has the store.
    pub(crate) fenced: OnceLock<StorageError>,
}

#[derive(Default)]
pub(super) struct Heads {
    resident: BTreeMap<Arc<str>, Head>,
    held: HashMap<Arc<str>, Held>,
}

#[derive(Default)]
struct Held {
    holders: u32,
    is_loaded: bool,
    head: Option<Box<Head>>,
}

impl Heads {
    pub(super) fn get(&self, name: &str) -> Option<Head> {
        if is_resident(name) {
            self.resident.get(name).copied()
        } else {
            self.held.get(name)?.head.as_deref().copied()
        }
    }

    pub(super) fn set(&mut self, name: &Arc<str>, head: Option<Head>) {
        if is_resident(name) {
            match head {
                Some(head) => self.resident.insert(name.clone(), head),
                None => self.resident.remove(name),
            };
        } else if let Some(held) = self.held.get_mut(name) {
            held.head = head.map(Box::new);
        }
    }
}

impl Table {
    /// Returns the head of a journal that is loaded or resident, if the journal exists.
    pub(crate) fn head(&self, name: &str) -> Option<Head> {
        self.heads.locked().get(name)
    }

    /// Returns the numbers of all journals, and of those in memory.
    pub(crate) fn counts(&self) -> (usize, usize) {
        let heads = self.heads.locked();
        (
            self.integrity.journals() as usize,
            heads.resident.len() + heads.held.len(),
        )
    }

    pub(crate) fn resident(&self, prefix: &str) -> Vec<Arc<str>> {
        let heads = self.heads.locked();
        let listed = heads
            .resident
            .iter()
            .filter(|(name, head)| head.last > 0 && name.starts_with(prefix));
        listed.map(|(name, _)| name.clone()).collect()
    }

    /// Makes a handle hold its journal, and returns whether the journal is loaded.
    pub(crate) fn hold(&self, shared: &Arc<Shared>, binding: &Binding) -> bool {
        if binding.is_loaded.load(Acquire) {
            return true;
        }
        if !is_resident(&binding.name) {
            let mut heads = self.heads.locked();
            let held = heads.held.entry(binding.name.clone()).or_default();
            held.holders += u32::from(binding.held_in.set(Arc::downgrade(shared)).is_ok());
            if !held.is_loaded {
                return false;
            }
        }
        binding.is_loaded.store(true, Release);
        true
    }

    pub(crate) fn release(&self, name: &str) {
        let all = &mut self.heads.locked().held;
        match all.get_mut(name) {
            Some(held) if held.holders > 1 => held.holders -= 1,
            _ => drop(all.remove(name)),
        }
        if all.len().max(8) < all.capacity() / 8 {
            all.shrink_to(2 * all.len());
        }
    }

    /// Loads the journals of these handles together.
    pub(crate) async fn load(
        &self,
        shared: &Arc<Shared>,
        mut bindings: Vec<&Binding>,
    ) -> Result<(), StorageError> {
        bindings.retain(|binding| !self.hold(shared, binding));
        for bindings in bindings.chunks(LOADED_MAX) {
            let names = bindings
                .iter()
                .map(|binding| binding.name.clone())
                .collect();
            let found = heads(&*self.backend, Select::Named(names), END).await;
            let found = found.inspect_err(|error| {
                if error.kind == StorageErrorKind::Fenced {
                    self.fenced.get_or_init(|| error.clone());
                }
            })?;
            let found: HashMap<_, _> = found
                .into_iter()
                .map(|(row, head)| (row.name, head))
                .collect();
            let mut heads = self.heads.locked();
            for Binding { name, .. } in bindings {
                if let Some(held) = heads.held.get_mut(name).filter(|held| !held.is_loaded) {
                    (held.is_loaded, held.head) = (true, found.get(name).copied().map(Box::new));
                }
            }
        }
        Ok(())
    }
}
