//! [`Table`]: what the readers and the writer of a store share.
//!
//! A journal's head is in memory while a handle uses it, or always if the journal is resident. A
//! handle acquires the name before it reads the head, and the writer loads a head before it changes
//! it. So if a head is still missing when a read returns, the result of that read is current.
//!
//! Lock order: the heads, and then the index, which has only the position and the segments.

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex, OnceLock};

use treewarden_base::sync::MutexExt;

use super::gathered::Gathered;
use super::head::Head;
use super::integrity::{Integrity, Purpose};
use super::latest::Latest;
use super::names::Names;
use super::read::heads_in;
#[cfg(feature = "actors")]
use super::state::StoreState;
use super::sweep::Deleted;
use super::{END, Entry, Found, Query, Request, RowBackend, RowOptions, Select, Span};
use crate::common::binding::{Binding, JournalCache};
use crate::common::names::is_resident;
use crate::shortcuts;
use crate::storage::{StorageError, StorageErrorKind};

/// The number of journals that one query loads.
const LOADED_MAX: usize = 1024;
/// An activation gets entries together with its head, up to the size of this many empty ones.
#[cfg(feature = "actors")]
const FETCHED_MAX: usize = 256;

/// The journals whose small states each owner reads before it serves.
const SETTINGS: [&str; 3] = ["$follower/", "$restore", "$sharding/"];
const SETTINGS_BYTES: usize = 16 << 10;

pub(crate) struct Table {
    pub(crate) backend: Arc<dyn RowBackend>,
    pub(super) key: u64,
    pub(super) heads: Mutex<Heads>,
    pub(crate) integrity: Integrity,
    /// It reaches the header with the next commit.
    pub(super) swept: AtomicU64,
    pub(super) deleted: Mutex<Deleted>,
    pub(super) latest: Mutex<Latest>,
    /// Set when a load has found that another writer has the store.
    pub(crate) fenced: OnceLock<StorageError>,
}

#[derive(Default)]
pub(super) struct Heads {
    resident: BTreeMap<Arc<str>, Head>,
    in_use: HashMap<Arc<str>, InUse>,
    names: Names,
    /// It changes together with the head of its journal.
    pub(super) gathered: Gathered,
    /// The entries that were read with the heads of the journals that are being recovered.
    fetched: HashMap<u64, Vec<Entry>>,
    /// The states of the [`SETTINGS`] at the opening. A later state has another position.
    settings: Vec<Entry>,
    /// How many actors have ended with writes in progress, and of how many those have ended too.
    #[cfg(feature = "actors")]
    abandoned: (u64, u64),
}

#[derive(Default)]
struct InUse {
    handles: u32,
    is_loaded: bool,
    head: Option<Box<Head>>,
}

impl Heads {
    pub(super) fn new(options: RowOptions, is_empty: bool) -> Self {
        Self {
            names: Names::new(options.segment_bytes as usize, is_empty),
            ..Self::default()
        }
    }

    /// Reads the states of the [`SETTINGS`] in one query. Their readers report a failure or damage.
    pub(super) async fn fetch_settings(&mut self, backend: &dyn RowBackend) {
        let mut spans = Vec::new();
        for (name, head) in &self.resident {
            if SETTINGS.iter().any(|prefix| name.starts_with(prefix)) {
                spans.extend(head.state());
            }
        }

        if !spans.is_empty()
            && let Ok(found) = backend
                .read(Query(Request::Entries(spans, SETTINGS_BYTES)))
                .await
        {
            self.settings = found.entries;
            self.settings.retain(Entry::is_intact);
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<Head> {
        if is_resident(name) {
            self.resident.get(name).copied()
        } else {
            self.in_use.get(name)?.head.as_deref().copied()
        }
    }

    pub(super) fn set(&mut self, name: &Arc<str>, head: Option<Head>) {
        if is_resident(name) {
            match head {
                Some(head) => self.resident.insert(name.clone(), head),
                None => self.resident.remove(name),
            };
            return;
        }
        let replace = |usage: &mut InUse| std::mem::replace(&mut usage.head, head.map(Box::new));
        let previous = self.in_use.get_mut(name).and_then(replace);

        // One commit can erase a journal and create another with its name. A running pass visits
        // neither of them, so the number decides whether a journal is new.
        if previous.map(|head| head.number) != head.map(|head| head.number) {
            self.names.add(name);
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
            heads.resident.len() + heads.in_use.len(),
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

    /// Makes a handle acquire its journal, and returns whether the journal is loaded.
    pub(crate) fn acquire(self: &Arc<Self>, binding: &Binding) -> bool {
        if binding.is_loaded.load(Acquire) {
            return true;
        }
        if !is_resident(&binding.name) {
            let mut heads = self.heads.locked();
            let usage = heads.in_use.entry(binding.name.clone()).or_default();
            usage.handles += u32::from(
                binding
                    .acquired_from
                    .set(Arc::<Self>::downgrade(self))
                    .is_ok(),
            );
            if !usage.is_loaded {
                return false;
            }
        }
        binding.is_loaded.store(true, Release);
        true
    }

    /// Loads the journals of these handles together.
    pub(crate) async fn load(
        self: &Arc<Self>,
        mut bindings: Vec<&Binding>,
    ) -> Result<(), StorageError> {
        bindings.retain(|binding| !self.acquire(binding));
        for bindings in bindings.chunks(shortcuts::sized(LOADED_MAX)) {
            let names = bindings
                .iter()
                .map(|binding| binding.name.clone())
                .collect();
            let found = self
                .query(Request::Heads(Select::Named(names), END))
                .await?;
            self.set_loaded(bindings, found);
        }
        Ok(())
    }

    async fn query(&self, request: Request) -> Result<Found, StorageError> {
        let found = self.backend.read(Query(request)).await;
        found.inspect_err(|error| {
            if error.kind == StorageErrorKind::Fenced {
                self.fenced.get_or_init(|| error.clone());
            }
        })
    }

    fn set_loaded(&self, bindings: &[&Binding], found: Found) {
        let found: HashMap<_, _> = heads_in(found, END)
            .into_iter()
            .map(|(row, head)| (row.name, head))
            .collect();
        let mut heads = self.heads.locked();
        for Binding { name, .. } in bindings {
            if let Some(usage) = heads.in_use.get_mut(name).filter(|usage| !usage.is_loaded) {
                usage.is_loaded = true;
                usage.head = found.get(name).copied().map(Box::new);
            }
        }
    }

    /// Returns the entries of a span that were read with the head of their journal.
    pub(super) fn fetched(&self, span: Span) -> Vec<Entry> {
        let heads = self.heads.locked();
        let fetched = heads.fetched.get(&span.journal).into_iter().flatten();
        let fetched = fetched.chain(&heads.settings);
        let included = fetched.filter(|entry| span.includes(entry));
        included.cloned().collect()
    }

    /// Calls `visit` with the payloads of a journal that wait in the header.
    pub(crate) fn gathered<R>(&self, name: &str, visit: impl FnOnce(&[u8]) -> R) -> R {
        let Gathered { journal, payloads } = &self.heads.locked().gathered;
        visit(if **journal == *name { payloads } else { &[] })
    }

    /// Verifies all rows, and learns the names of the journals.
    pub(crate) async fn pass(&self, purpose: Purpose<'_>) -> Result<(), StorageError> {
        let may_be_skipped = matches!(purpose, Purpose::Totals);
        let add = |name: &str| self.heads.locked().names.add(name);
        self.integrity.pass(&*self.backend, purpose, &add).await?;
        // An operator can put lost rows back.
        let has_all = !may_be_skipped && !self.integrity.findings.borrow().has_loss();
        self.heads.locked().names.is_complete |= has_all;
        Ok(())
    }
}

/// Keeps the entries in memory that were read with the head of a journal.
#[cfg(feature = "actors")]
pub(crate) struct Fetched(Arc<Table>, u64);

#[cfg(feature = "actors")]
impl Drop for Fetched {
    fn drop(&mut self) {
        let all = &mut self.0.heads.locked().fetched;
        all.remove(&self.1);
        if all.is_empty() {
            all.shrink_to(8);
        }
    }
}

#[cfg(feature = "actors")]
impl Table {
    /// Loads the journal of an actor together with its data. A new journal normally needs no query.
    ///
    /// Returns a guard that keeps the data in memory, or `None` if no data was read.
    pub(crate) async fn load_for_recovery(
        self: &Arc<Self>,
        shared: &dyn StoreState,
        binding: &Binding,
    ) -> Result<Option<Fetched>, StorageError> {
        // `acquire` returns whether the journal is loaded already. `verify_absence` is a check that
        // runs only in simulations.
        if self.acquire(binding) {
            self.verify_absence(shared, &binding.name);
            return Ok(None);
        }

        // `names` is a Bloom filter. If it lacks the name, the journal certainly does not exist.
        let is_new = self.heads.locked().names.lacks(&binding.name);
        let found = if is_new {
            Found::default()
        } else {
            let bytes = shortcuts::sized(FETCHED_MAX) * Entry::OVERHEAD;
            let request = Request::Journal(binding.name.clone(), bytes);
            self.query(request).await?
        };

        // The response also has the entries that form the head, as keys without a name or a
        // payload. Those are not data. A damaged entry is left out too, so that the recovery
        // queries it and reports the damage.
        let is_whole = |entry: &&Entry| !entry.name.is_empty() && entry.is_intact();
        let entries: Vec<_> = found.entries.iter().filter(is_whole).cloned().collect();
        self.set_loaded(&[binding], found);
        self.verify_absence(shared, &binding.name);

        // The recovery reads these entries from memory, until the caller drops `Fetched`.
        let journal = entries.first().map(|entry| entry.journal);
        Ok(journal.map(|journal| {
            self.heads.locked().fetched.insert(journal, entries);
            Fetched(self.clone(), journal)
        }))
    }

    /// In a simulation, checks that a loaded journal without a head has no row either.
    fn verify_absence(&self, shared: &dyn StoreState, name: &Arc<str>) {
        if !treewarden_base::env::is_simulated() || self.head(name).is_some() {
            return;
        }
        let request = Request::Heads(Select::Named(vec![name.clone()]), END);
        let Some(found) = self.backend.peek(Query(request)) else {
            return;
        };

        // The database can also have a commit whose reply is under way or lost.
        let published = shared.position();
        if found.journals.iter().any(|row| row.created < published) {
            shortcuts::report_missed(format_args!("the journal {name:?}"));
        }
    }

    /// Notes that an actor has ended whose writes may still be in the queue.
    pub(crate) fn note_abandoned(&self) {
        self.heads.locked().abandoned.0 += 1;
    }

    /// Returns the number of such actors, unless all their writes are known to have ended.
    pub(crate) fn abandoned(&self) -> Option<u64> {
        let (count, settled) = self.heads.locked().abandoned;
        (count > settled).then_some(count)
    }

    pub(crate) fn note_settled(&self, count: u64) {
        let settled = &mut self.heads.locked().abandoned.1;
        *settled = count.max(*settled);
    }
}

impl JournalCache for Table {
    fn release(&self, name: &str) {
        let all = &mut self.heads.locked().in_use;
        match all.get_mut(name) {
            Some(usage) if usage.handles > 1 => usage.handles -= 1,
            _ => drop(all.remove(name)),
        }
        if all.len().max(8) < all.capacity() / 8 {
            all.shrink_to(2 * all.len());
        }
    }
}
