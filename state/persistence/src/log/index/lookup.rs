//! Reads journals from memory or from the index files. The index is never locked during I/O.
//!
//! A *run* is a series of consecutive events of one journal in one segment. A *group* is a run with
//! a level above 0. It stands for several runs, its *members*, which are only in the files.

use std::ops::Range;
use std::sync::atomic::Ordering::{Acquire, Release};
use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;

use super::files::{Files, OnMiss};
use super::paging::Missing;
use super::usage::{Sign, Usage};
use super::{Index, Journal, Located, PAGE, Run};
use crate::common::binding::Binding;
use crate::common::names::is_resident;
use crate::common::pacer::Pacer;
use crate::log::Shared;
use crate::pool::{self, block_on};
use crate::storage::StorageError;
use crate::storage::scan::Scan;

/// Selects runs. If it selects a member of a group, it must also select the group.
type Wanted<'w> = &'w (dyn Fn(&Run) -> bool + Sync);

/// Loads a journal for the writer, and opens its groups that have any of these events.
pub(super) async fn prepare(
    index: &Mutex<Index>,
    number: u64,
    events: Range<u64>,
) -> Result<(), StorageError> {
    loop {
        let missing = index.locked().missing(number, &events);
        match missing {
            None => return Ok(()),
            Some((files, Missing::Journal)) => match files.journal(number).await? {
                Some(journal) => index.locked().load(number, journal),
                None => return Ok(()),
            },
            Some((files, Missing::Group(group))) => {
                let members = files.members(number, &group).await?;
                index.locked().open_group(number, &group, members);
            }
        }
    }
}

impl Shared {
    /// Keeps the journal with a handle's name in memory until the handle is dropped.
    pub(crate) async fn load(
        self: &Arc<Self>,
        binding: &Binding,
        on_miss: OnMiss,
    ) -> Result<(), StorageError> {
        if self.is_loaded(binding) {
            return Ok(());
        }
        let name = &binding.name;
        let files = (!is_resident(name)).then(|| {
            let mut index = self.index();
            let is_first = binding
                .acquired_from
                .set(Arc::<Self>::downgrade(self))
                .is_ok();
            index.acquire(name, is_first.into())
        });
        if let Some(files) = files.flatten() {
            let found = Box::pin(files.on_miss(on_miss).named(name)).await?;
            self.index().looked_up(name, found);
        }
        binding.is_loaded.store(true, Release);
        Ok(())
    }

    #[inline]
    pub(super) fn is_loaded(&self, binding: &Binding) -> bool {
        self.disk.is_none() || binding.is_loaded.load(Acquire)
    }

    /// Like [`load`](Self::load), but returns `false` instead of doing I/O.
    pub(crate) fn try_load(self: &Arc<Self>, binding: &Binding) -> bool {
        self.is_loaded(binding) || block_on(self.load(binding, OnMiss::Fail)).is_ok()
    }

    /// Calls `read` with a journal, if it exists. The journal has all `wanted` runs outside of
    /// groups, and may lack the others. The index may be locked during the call.
    pub(crate) async fn with_journal<T>(
        &self,
        number: u64,
        wanted: Wanted<'_>,
        read: impl FnOnce(&Journal) -> T,
    ) -> Result<Option<T>, StorageError> {
        // The members of a group are only in the files, and the index must be unlocked to read
        // them. The wanted runs are therefore copied.
        let (files, journal) = {
            let index = self.index();
            let is_grouped = |run: &Run| run.level() > 0 && wanted(run);
            match (index.journal(number), &index.paging.files) {
                (Some(journal), Some(files)) if journal.runs.iter().any(is_grouped) => {
                    let runs = journal.runs.iter().filter(|run| wanted(run));
                    let name = journal.name.clone();
                    let runs = runs.cloned().collect();
                    let excerpt = Journal {
                        name,
                        runs,
                        ..*journal
                    };
                    (files.clone(), Some(excerpt))
                }
                // Everything that is wanted is in memory.
                (Some(journal), _) => return Ok(Some(read(journal))),
                // There are no files to search if the journal is deleted, or newer than they are.
                (None, _) => match index.files_for(number) {
                    Some(files) => (files, None),
                    None => return Ok(None),
                },
            }
        };

        let journal = Box::pin(complete(files, number, journal, wanted)).await?;
        Ok(journal.as_ref().map(read))
    }

    /// Returns the location of a journal's state or newest snapshot, without loading the journal.
    pub(crate) async fn locate_state(&self, name: &str) -> Result<Option<Located>, StorageError> {
        let files = {
            let index = self.index();
            if let Some(journal) = index.find(name).and_then(|number| index.journal(number)) {
                return Ok(journal.snapshots[0]);
            }
            match &index.paging.files {
                Some(files) if !index.paging.erased_names.contains(name) => files.clone(),
                _ => return Ok(None),
            }
        };
        let found = files.named(name).await?;
        Ok(found.and_then(|(_, journal)| journal.snapshots[0]))
    }

    /// Returns the name of a journal, if it exists.
    pub(crate) async fn name_of(
        &self,
        number: u64,
        on_miss: OnMiss,
    ) -> Result<Option<Arc<str>>, StorageError> {
        let files = {
            let index = self.index();
            if let Some(journal) = index.journal(number) {
                return Ok(Some(journal.name.clone()));
            }
            index.files_for(number)
        };
        let Some(files) = files else {
            return Ok(None);
        };
        let journal = Box::pin(files.on_miss(on_miss).journal(number)).await?;
        Ok(journal.map(|journal| journal.name))
    }

    pub(crate) fn page_size(&self) -> usize {
        self.disk.as_ref().map_or(PAGE, |disk| disk.cache.page())
    }

    /// Visits some journals from the number `first` on, in order and while the index is locked.
    /// Returns the start of the next page, or `None` at the end.
    pub(crate) async fn page(
        &self,
        first: u64,
        visit: &mut (dyn FnMut(u64, &Journal) + Send),
    ) -> Result<Option<u64>, StorageError> {
        loop {
            let (files, version) = self.index().current_files();
            let filed = self.filed_page(files, first).await?;
            let index = self.index();
            if index.paging.version == version {
                let mut page = Page::new(self.page_size());
                page.add(index.journals_from(first), |_| false);
                page.add_filed(&filed, |number| index.paging.erased.contains(&number));
                return Ok(page.visit(visit));
            }
        }
    }

    pub(super) async fn filed_page(
        &self,
        files: Option<Files>,
        first: u64,
    ) -> Result<Vec<(u64, Journal)>, StorageError> {
        match files {
            Some(files) => Box::pin(files.journals(first, self.page_size())).await,
            None => Ok(Vec::new()),
        }
    }

    /// Calls `visit` for each journal from the number `first` on, until it returns `false`.
    pub(crate) async fn for_each_journal(
        &self,
        mut first: u64,
        visit: &mut (dyn FnMut(u64, &Journal) -> bool + Send),
    ) -> Result<(), StorageError> {
        let mut goes_on = true;
        loop {
            let mut visit = |number, journal: &Journal| goes_on = goes_on && visit(number, journal);
            match self.page(first, &mut visit).await? {
                Some(next) if goes_on => first = next,
                _ => return Ok(()),
            }
            pool::yield_now().await;
        }
    }

    /// Returns a page of the names of the journals that have been written to.
    ///
    /// It merges the names in the index files with those in memory, in the direction of `scan`.
    /// `on_miss` says whether a block that is not cached is read, or is an error.
    pub(crate) async fn scan(
        &self,
        mut scan: Scan,
        on_miss: OnMiss,
    ) -> Result<Vec<Arc<str>>, StorageError> {
        let limit = scan.limit;
        let mut names = Vec::new();
        while names.len() < limit {
            let (files, version) = self.index().current_files();
            let mut page = match files {
                Some(files) => Box::pin(files.on_miss(on_miss).names(&scan)).await?,
                None => Vec::new(),
            };

            // A checkpoint during the read may have moved names from memory to newer files.
            let index = self.index();
            if index.paging.version != version {
                continue;
            }

            // If the files have filled the page, they may have further names, which precede some of
            // those in memory. Memory is then scanned only up to the page's last name, and `rest`
            // is the range after it.
            let (covered, rest) = match page.get(scan.limit - 1) {
                Some(last) if scan.is_backward => {
                    (scan.clone().at_least(last), Some(scan.before(last)))
                }
                Some(last) => (scan.clone().at_most(last), Some(scan.after(last))),
                None => (scan, None),
            };

            // Memory overrides the files, also for deleted names.
            page.retain(|name| !index.hides(name));
            page.extend(index.scan(&covered));
            drop(index);
            page.sort();
            if covered.is_backward {
                page.reverse();
            }
            names.append(&mut page);

            let Some(rest) = rest else { break };
            // Many names may have been deleted since the last checkpoint, so the pages double in
            // size, up to `page_size`.
            let page_limit = limit.max(self.page_size().min(rest.limit.saturating_mul(2)));
            scan = Scan {
                limit: page_limit,
                ..rest
            };
        }

        names.truncate(limit);
        Ok(names)
    }

    /// Returns the approximate usage of all journals. The index is unlocked now and then, so that
    /// appends can continue.
    pub(crate) fn usage(&self) -> Usage {
        let mut usage = Usage::default();
        let mut first = 0;
        let mut version = None;
        loop {
            let index = self.index();
            if version.replace(index.paging.version) != Some(index.paging.version) {
                usage = index.paging.usage.clone();
                first = 0;
            }
            let from = first;
            for (number, journal) in index.journals_from(from).take(4 * PAGE) {
                usage.count(Sign::Plus, journal);
                first = number + 1;
            }
            if first == from {
                return usage;
            }
        }
    }

    /// Verifies the index files. It skips those that are merged in the meantime.
    pub(crate) async fn scrub_index(&self, pacer: &mut Pacer) -> Result<(), StorageError> {
        let Some(Files { disk, trees, .. }) = self.index().paging.files.clone() else {
            return Ok(());
        };
        let unretained: Vec<_> = trees.iter().map(Arc::downgrade).collect();
        drop(trees);
        for tree in unretained {
            let mut offset = 0;
            while let Some(tree) = tree.upgrade().filter(|tree| offset < tree.length()) {
                let verified = disk.verify(&tree, offset).await?;
                drop(tree);
                offset += verified;
                pacer.count(verified);
                pacer.pause().await;
            }
        }
        Ok(())
    }
}

impl Index {
    fn current_files(&self) -> (Option<Files>, u64) {
        (self.paging.files.clone(), self.paging.version)
    }
}

/// Reads a journal unless the caller has it, and replaces its wanted groups with their members.
async fn complete(
    files: Files,
    number: u64,
    mut journal: Option<Journal>,
    wanted: Wanted<'_>,
) -> Result<Option<Journal>, StorageError> {
    if journal.is_none() {
        journal = files.journal(number).await?;
    }
    if let Some(Journal { runs, .. }) = &mut journal {
        let mut rest = std::mem::take(runs);
        while let Some(run) = rest.pop() {
            match (wanted(&run), run.level()) {
                (false, _) => {}
                (true, 0) => runs.push(run),
                (true, _) => rest.extend(files.members(number, &run).await?),
            }
        }
        runs.reverse();
    }
    Ok(journal)
}

/// Merges the first journals of several layers. An earlier layer hides the later ones.
pub(super) struct Page<'j> {
    journals: Vec<(u64, &'j Journal)>,
    limit: usize,
    /// From this number on, a layer may have further journals.
    pub(super) end: u64,
}

impl<'j> Page<'j> {
    pub(super) fn new(limit: usize) -> Self {
        let journals = Vec::new();
        let end = u64::MAX;
        Self {
            journals,
            limit,
            end,
        }
    }

    pub(super) fn add(
        &mut self,
        layer: impl Iterator<Item = (u64, &'j Journal)>,
        is_erased: impl Fn(u64) -> bool,
    ) {
        for (count, (number, journal)) in (1..=self.limit).zip(layer) {
            if !is_erased(number) {
                self.journals.push((number, journal));
            }
            if count == self.limit {
                self.end = self.end.min(number + 1);
            }
        }
    }

    pub(super) fn add_filed(
        &mut self,
        filed: &'j [(u64, Journal)],
        is_erased: impl Fn(u64) -> bool,
    ) {
        self.add(
            filed.iter().map(|(number, journal)| (*number, journal)),
            is_erased,
        );
    }

    pub(super) fn visit(mut self, visit: &mut dyn FnMut(u64, &Journal)) -> Option<u64> {
        self.journals.retain(|(number, _)| *number < self.end);
        self.journals.sort_by_key(|(number, _)| *number);
        self.journals.dedup_by_key(|(number, _)| *number);
        for (number, journal) in self.journals {
            visit(number, journal);
        }
        (self.end < u64::MAX).then_some(self.end)
    }
}
