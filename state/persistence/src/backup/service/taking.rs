//! Takes one backup: copies how a cut differs from the newest backup, and then writes a manifest.
//!
//! If a part of the cut becomes unreadable, for example because its node has died, the backup makes
//! a new cut. The parts that it has finished then need only their latest changes.
//!
//! A *cut* is a consistent view of all stores of the service. It has one *part* for each range of
//! each set of stores, and a *mark* is the point in a part's log at which it was cut. A *chain* is
//! a full backup and the incremental ones that build on it, each of which is a *link*. The *draft*
//! is the manifest of the backup that is being taken.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use serde::de::DeserializeOwned;
use tokio::sync::Mutex;

use super::archive::{Archive, now_ms};
use super::chain::{ServiceBackup, ServiceBackupInfo};
use super::cut::{Cut, Source};
use super::error::{Result, ServiceBackupError};
use super::format::{self, Block, Body, Change, Extent, Manifest, Mark, Part, PartId, Summary};
use super::frozen::{Listed, PAGE, Piece, Request, Want};
use super::names::{Id, Kind, Name};
use super::upgraded::{OLDEST, level_of_journal};
use crate::common::history;

/// The number of parts that are copied at a time.
const CONCURRENCY: usize = 8;
const PACK_BYTES: usize = 8 << 20;
/// The number of journals in one request.
const WANTS_MAX: usize = 256;
const CUTS_MAX: u32 = 8;
/// The most backups in a chain.
const LINKS_MAX: usize = 100;

#[derive(Default)]
pub(super) struct Progress {
    pub(super) parts: AtomicU64,
    pub(super) parts_done: AtomicU64,
    pub(super) bytes: AtomicU64,
}

pub(super) struct Taking<'a> {
    pub(super) archive: &'a Archive,
    pub(super) service: &'a str,
    pub(super) source: &'a dyn Source,
    pub(super) progress: &'a Progress,
    /// A chain that has started this long ago is not continued.
    pub(super) chain_age_max: Duration,
}

impl Taking<'_> {
    pub(super) async fn run(&self, is_full: bool) -> Result<ServiceBackupInfo> {
        match self.take(is_full).await {
            Err(error @ ServiceBackupError::Damaged { .. }) if !is_full => {
                tracing::warn!(%error, "failed to build on the last backup; taking a full one");
                self.take(true).await
            }
            taken => taken,
        }
    }

    /// Makes one attempt at a backup. It extends the newest chain, unless `is_full` is set or that
    /// chain cannot be continued. After a failed write, it removes the backup's files.
    async fn take(&self, is_full: bool) -> Result<ServiceBackupInfo> {
        let at_ms = now_ms();
        let manifests = self.archive.manifests().await?;
        let mut links = match manifests.last().filter(|_| !is_full) {
            Some(newest) => self.archive.open_chain(*newest).await?.links,
            None => Vec::new(),
        };
        let cut = self.cut().await?;
        let marks = cut.marks();
        // This applies to a full backup too, because a success would lead to the removal of the
        // other service's backups as they expire.
        self.check_owner(&manifests, &marks).await?;

        // Without links, this backup is a full one and starts a new chain.
        if !self.continues(&links, &marks, at_ms) {
            links.clear();
        }
        // A chain must not build on a history that a store has lost, for example in a rollback.
        if let Some((_, parent)) = links.last()
            && let Some((part, reason)) = find_break(&*cut, parent).await
        {
            tracing::warn!(%part, after = parent.id, reason, "starting a new chain of backups");
            links.clear();
        }

        // The numbers continue across chains.
        let number = manifests.last().map_or(0, |newest| newest.id.number) + 1;
        let id = Id { number, at_ms };
        let name = Name {
            id,
            chain: links.first().map_or(id, |(full, _)| full.chain),
            kind: Kind::Manifest,
        };
        let parent = links.last().map(|(_, parent)| parent);
        // The draft is a link from the start, so that a later cut is compared with what an
        // interrupted one has already copied.
        links.push((name, self.draft(id, parent, marks)));
        let mut backup = ServiceBackup::new(self.archive, links);

        self.archive.create(name.chain).await?;
        if let Err(error) = self.write(&mut backup, cut).await {
            if let Err(error) = self.archive.discard(name).await {
                tracing::warn!(%error, "failed to remove the files of an unfinished backup");
            }
            return Err(error);
        }
        Ok(backup.info())
    }

    async fn cut(&self) -> Result<Box<dyn Cut>> {
        let cut = self.source.cut().await;
        cut.map_err(ServiceBackupError::Unavailable)
    }

    /// A service is recognized by its stores, because a copy of it has the same name.
    async fn check_owner(&self, manifests: &[Name], marks: &BTreeMap<PartId, Mark>) -> Result<()> {
        let mut damage = None;
        for name in manifests.iter().rev() {
            let manifest = match self.archive.manifest(*name).await {
                Err(error @ ServiceBackupError::Damaged { .. }) => {
                    damage = Some(error);
                    continue;
                }
                manifest => manifest?,
            };
            let is_own = |part: &Part| marks.values().any(|mark| mark.store == part.mark.store);
            if manifest.service == self.service && manifest.parts.iter().any(is_own) {
                return Ok(());
            }
            let whose = if manifest.service == self.service {
                "another instance of this service, such as the one it was restored from".into()
            } else {
                format!("the service {:?}", manifest.service)
            };
            return Err(ServiceBackupError::OtherService(format!(
                "{} holds the backups of {whose}; choose a new directory for backups",
                self.archive.dir.display()
            )));
        }
        damage.map_or(Ok(()), Err)
    }

    /// Returns whether the next backup should be incremental. This bounds the time of a restore,
    /// and lets old data expire.
    fn continues(
        &self,
        links: &[(Name, Manifest)],
        marks: &BTreeMap<PartId, Mark>,
        at_ms: u64,
    ) -> bool {
        let Some(((first, full), rest)) = links.split_first() else {
            return false;
        };
        let added: u64 = rest.iter().map(|(_, link)| link.bytes()).sum();
        full.part_ids().eq(marks.keys())
            && links.len() < LINKS_MAX
            && added <= full.bytes().max(PACK_BYTES as u64)
            && Duration::from_millis(at_ms.abs_diff(first.id.at_ms)) < self.chain_age_max
    }

    /// Returns a manifest that adds nothing to its parent.
    fn draft(&self, id: Id, parent: Option<&Manifest>, marks: BTreeMap<PartId, Mark>) -> Manifest {
        let part = |(index, id): (usize, PartId)| {
            let before = parent.map(|parent| &parent.parts[index]);
            let (mark, journals, events) = before.map_or_else(Default::default, |before| {
                (before.mark, before.journals, before.events)
            });
            Part {
                id,
                mark,
                journals,
                events,
                blocks: Vec::new(),
            }
        };
        Manifest {
            id: id.to_string(),
            parent: parent.map(|parent| parent.id.clone()),
            service: self.service.to_owned(),
            packs: Vec::new(),
            parts: marks.into_keys().enumerate().map(part).collect(),
            level: parent.map_or(OLDEST, |parent| parent.level),
        }
    }

    async fn write(&self, backup: &mut ServiceBackup, mut cut: Box<dyn Cut>) -> Result<()> {
        for attempt in 1.. {
            match self.copy(backup, &*cut).await {
                Err(ServiceBackupError::Unavailable(error)) if attempt < CUTS_MAX => {
                    tracing::info!(error, "a backup was interrupted; continuing with a new cut");
                    drop(cut);
                    cut = self.cut().await?;
                }
                Err(error) => return Err(error),
                Ok(()) => break,
            }
        }
        // Another process may have removed files in the meantime.
        backup.check_packs().await?;
        let (name, manifest) = backup.newest();
        self.archive.write(*name, manifest.encode()).await
    }

    /// Brings the parts of the draft up to the cut. A part that fails stays as it was.
    async fn copy(&self, backup: &mut ServiceBackup, cut: &dyn Cut) -> Result<()> {
        let marks = cut.marks();
        let (name, draft) = backup.newest();
        self.progress.parts.store(marks.len() as u64, Relaxed);
        self.progress.parts_done.store(0, Relaxed);
        let copying = Copying {
            backup,
            cut,
            progress: self.progress,
            has_failed: AtomicBool::new(false),
            level: AtomicU32::new(draft.level),
            packer: Mutex::new(Packer {
                name: *name,
                written: draft.packs.clone(),
                buffer: Vec::new(),
            }),
        };
        // The draft lists its parts in the order of the marks, so the index identifies a part.
        let parts = stream::iter(marks.into_values().enumerate());
        let parts = parts.map(|(index, mark)| copying.part(index, mark));
        let results: Vec<_> = parts.buffer_unordered(CONCURRENCY).collect().await;
        let level = copying.level.into_inner();
        let mut packer = copying.packer.into_inner();
        // The finished parts refer to the buffered blocks, also if another part has failed.
        packer.flush(self.archive).await?;

        let (_, draft) = backup.links.last_mut().expect("the draft is the last link");
        draft.packs = packer.written;
        draft.level = level;

        // The finished parts are recorded even if another part has failed, because the attempt with
        // the next cut continues from them.
        let mut outcome = Ok(());
        for result in results {
            match result {
                Ok(Some((index, part))) => draft.parts[index] = part,
                // The part was not started, because another one had failed.
                Ok(None) => {}
                // The first error is kept.
                Err(error) => outcome = outcome.and(Err(error)),
            }
        }
        outcome
    }
}

/// Returns why a part may not have everything that it had at an earlier mark.
async fn doubt(cut: &dyn Cut, part: &PartId, earlier: Mark) -> Result<Option<&'static str>> {
    let response = cut
        .call(part, format::encode(&Request::Continues(earlier)))
        .await;
    match response.map(|response| format::decode(&response)) {
        Ok(Some(true)) => Ok(None),
        Ok(_) => Ok(Some(
            "the store cannot prove that it continues the last backup: it was rolled back, has \
             lost commits or was opened over 30 times, or an earlier release took that backup",
        )),
        Err(error) => Err(ServiceBackupError::Unavailable(format!("{part}: {error}"))),
    }
}

/// Returns a part that does not continue a backup, and the reason. If a part is unavailable, its
/// copy asks again.
async fn find_break(cut: &dyn Cut, parent: &Manifest) -> Option<(PartId, &'static str)> {
    let ask = |index: usize| async move {
        let Part { id, mark, .. } = &parent.parts[index];
        Some((id.clone(), doubt(cut, id, *mark).await.ok()??))
    };
    let mut breaks = stream::iter(0..parent.parts.len())
        .map(ask)
        .buffered(CONCURRENCY);
    while let Some(found) = breaks.next().await {
        if found.is_some() {
            return found;
        }
    }
    None
}

/// The copy of one cut.
struct Copying<'a> {
    backup: &'a ServiceBackup,
    cut: &'a dyn Cut,
    progress: &'a Progress,
    has_failed: AtomicBool,
    level: AtomicU32,
    packer: Mutex<Packer>,
}

impl Copying<'_> {
    /// Returns `None` if another part has failed.
    async fn part(&self, index: usize, mark: Mark) -> Result<Option<(usize, Part)>> {
        if self.has_failed.load(Relaxed) {
            return Ok(None);
        }
        let mut part = self.backup.newest().1.parts[index].clone();
        if part.mark != mark {
            let updated = self.update(index, &mut part, mark).await;
            updated.inspect_err(|_| self.has_failed.store(true, Relaxed))?;
        }
        self.progress.parts_done.fetch_add(1, Relaxed);
        Ok(Some((index, part)))
    }

    /// Brings one part up to `mark`: it copies the changed journals, and records the deleted ones.
    async fn update(&self, index: usize, part: &mut Part, mark: Mark) -> Result<()> {
        let before = std::mem::replace(&mut part.mark, mark);
        // Segment numbers show that a journal is unchanged only if the store continues the same
        // log. Otherwise all journals are compared by their content. `take` has checked only the
        // first cut, and a later cut can follow a failover.
        let is_same_log = before.store == mark.store
            && history::is_same(before.history, mark.history)
            && doubt(self.cut, &part.id, before).await?.is_none();
        // No segment is below 0, so that value makes `want` read every journal.
        let finished_below = if is_same_log { before.segment } else { 0 };

        // `fold` reads the summaries of the journals that the chain of backups already has.
        let mut known = self.backup.fold(index).await?;
        // The totals cover the whole chain, so they are counted again from the listing. The number
        // of journals so far is also the offset of the next page.
        part.journals = 0;
        part.events = 0;
        loop {
            let request = Request::List(part.journals as usize);
            let page: Vec<Listed> = self.call(&part.id, &request).await?;
            let is_last = page.len() < PAGE;
            let mut wants = VecDeque::new();
            for listed in page {
                // The level is the format version that a release must support to restore this
                // backup.
                self.level
                    .fetch_max(level_of_journal(&listed.journal), Relaxed);
                part.journals += 1;
                part.events += listed.last - listed.deleted;
                let summary = known.remove(&listed.journal).map(|folded| folded.summary);
                wants.extend(want(listed, summary, finished_below));
            }
            self.fetch(part, wants).await?;
            if is_last {
                break;
            }
        }

        // Each listed journal was removed from `known`, so the rest no longer exist.
        self.record_deletions(part, known.into_keys().collect())
            .await
    }

    /// Adds blocks that mark these journals as deleted.
    async fn record_deletions(&self, part: &mut Part, journals: Vec<String>) -> Result<()> {
        let deleted = journals.into_iter().map(|journal| Change {
            journal,
            summary: None,
            is_reset: true,
            has_snapshots: false,
        });
        for changes in deleted.collect::<Vec<_>>().chunks(PAGE) {
            let bodies: Vec<_> = changes.iter().map(|_| Body::default()).collect();
            let block = (format::encode(&changes), format::encode(&bodies));
            part.blocks.push(self.pack(block).await?);
        }
        Ok(())
    }

    async fn fetch(&self, part: &mut Part, mut wants: VecDeque<Want>) -> Result<()> {
        while !wants.is_empty() {
            let request = Request::Read(wants.iter().take(WANTS_MAX).cloned().collect());
            let piece: Piece = self.call(&part.id, &request).await?;
            wants.drain(..piece.served.min(wants.len()));
            if let (Some(next), Some(partial)) = (wants.front_mut(), piece.partial) {
                next.known = Some(partial);
                next.is_continued = true;
            }
            if let Some(block) = piece.block {
                part.blocks.push(self.pack(block).await?);
            }
        }
        Ok(())
    }

    async fn call<R: DeserializeOwned>(&self, part: &PartId, request: &Request) -> Result<R> {
        let failed = |cause: &str| {
            let app = format!("act app/{}", self.backup.newest().1.service);
            ServiceBackupError::Unavailable(format!(
                "{part}: {}",
                cause.replace("act app/APP", &app)
            ))
        };
        let response = self.cut.call(part, format::encode(request)).await;
        let response = response.map_err(|cause| failed(&cause))?;
        format::decode(&response).ok_or_else(|| failed("the response is malformed"))
    }

    async fn pack(&self, (changes, bodies): (Bytes, Bytes)) -> Result<Block> {
        let bytes = (changes.len() + bodies.len()) as u64;
        self.progress.bytes.fetch_add(bytes, Relaxed);
        let mut packer = self.packer.lock().await;
        let block = Block {
            pack: packer.written.len() as u32,
            changes: packer.push(&changes),
            bodies: packer.push(&bodies),
        };
        if packer.buffer.len() >= PACK_BYTES {
            packer.flush(&self.backup.archive).await?;
        }
        Ok(block)
    }
}

/// Decides whether a journal must be read. The segments below `finished_below` were finished when
/// `known` was copied.
fn want(listed: Listed, known: Option<Summary>, finished_below: u32) -> Option<Want> {
    let is_old = |segment: u32| segment < finished_below;
    let is_continued = listed.oldest_segment.is_some_and(is_old);
    let is_unchanged = known.as_ref().is_some_and(|known| {
        let snapshots = listed.snapshots.iter();
        let snapshots = snapshots.map(|&(sequence, segment)| is_old(segment).then_some(sequence));
        is_continued
            && (known.deleted, known.last) == (listed.deleted, listed.last)
            && snapshots.eq(known.snapshots.iter().map(|known| Some(known.0)))
    });
    (!is_unchanged).then_some(Want {
        journal: listed.journal,
        known,
        is_continued,
    })
}

/// Collects the blocks of all parts in a few large files.
struct Packer {
    name: Name,
    /// The length of each finished pack.
    written: Vec<u64>,
    buffer: Vec<u8>,
}

impl Packer {
    fn push(&mut self, bytes: &[u8]) -> Extent {
        let offset = self.buffer.len() as u64;
        self.buffer.extend_from_slice(bytes);
        Extent {
            offset,
            length: bytes.len() as u32,
            checksum: crc32c::crc32c(bytes),
        }
    }

    /// Keeps the buffer after an error, because finished parts refer to it.
    async fn flush(&mut self, archive: &Archive) -> Result<()> {
        if !self.buffer.is_empty() {
            let name = self.name.with(Kind::Pack(self.written.len() as u32));
            archive.write(name, self.buffer.clone().into()).await?;
            self.written.push(self.buffer.len() as u64);
            self.buffer.clear();
        }
        Ok(())
    }
}
