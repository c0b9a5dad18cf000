//! [`ServiceBackup`]: a backup together with the earlier ones that it builds on.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::de::DeserializeOwned;
use treewarden_base::env::HashMap;

use super::archive::Archive;
use super::error::{Result, ServiceBackupError};
use super::format::{Block, Body, Change, Extent, Manifest, Summary};
use super::names::{Id, Kind, Name};
use super::windows::Windows;

/// One finished backup of a service.
pub struct ServiceBackup {
    pub(super) archive: Archive,
    /// The full backup first, and this one last.
    pub(super) links: Vec<(Name, Manifest)>,
    windows: Windows,
}

/// A description of a [`ServiceBackup`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceBackupInfo {
    /// The ID, such as `000042-20261221T031500.250Z`.
    pub id: String,
    /// The name of the app or the sharding.
    pub service: String,
    /// When the backup started. It has every write that was acknowledged before.
    pub started: SystemTime,
    /// Whether it needs no earlier backup.
    pub is_full: bool,
    /// The number of journals.
    pub journals: u64,
    /// The number of events. States and snapshots do not count.
    pub events: u64,
    /// The size of the data that this backup has added, in bytes.
    pub bytes: u64,
}

/// A journal after all changes of a chain.
pub(super) struct Folded {
    pub(super) summary: Summary,
    /// The numbers of the first block that counts, and of the block with the snapshots.
    pub(super) since: usize,
    pub(super) snapshots_in: Option<usize>,
}

impl Archive {
    /// Opens the backup with this ID, or the newest one. It reads only manifests.
    ///
    /// # Errors
    ///
    /// Fails if there is no such backup, or if one of its files is missing or has the wrong size.
    /// An older backup is never used in place of a damaged one.
    pub async fn open(&self, id: Option<&str>) -> Result<ServiceBackup> {
        self.open_chain(self.find(id).await?).await
    }

    /// Describes the backup with this ID. It reads one manifest.
    ///
    /// # Errors
    ///
    /// Fails if there is no such backup, or if its manifest is damaged.
    pub async fn info(&self, id: &str) -> Result<ServiceBackupInfo> {
        let name = self.find(Some(id)).await?;
        Ok(describe(name, &self.manifest(name).await?))
    }

    async fn find(&self, id: Option<&str>) -> Result<Name> {
        let is_meant = |name: &Name| id.is_none_or(|id| name.id.to_string() == id);
        let found = self.manifests().await?.into_iter().rfind(is_meant);
        found.ok_or_else(|| {
            let dir = self.dir.display();
            ServiceBackupError::NotFound(match id {
                None => format!("{dir} has no finished backup of a service"),
                Some(id) => format!(
                    "{dir} has no finished backup {id:?}; `treewarden backup list` shows the IDs"
                ),
            })
        })
    }

    pub(super) async fn open_chain(&self, newest: Name) -> Result<ServiceBackup> {
        let mut links = Vec::<(Name, Manifest)>::new();
        let mut next = Some(newest);
        while let Some(name) = next {
            let manifest = self.manifest(name).await?;
            let parent = manifest.parent.as_deref().map(Id::parse);
            let fits = parent.is_none_or(|parent| parent.is_some_and(|id| id < name.id))
                && (links.last()).is_none_or(|(_, child)| child.part_ids().eq(manifest.part_ids()));
            if !fits {
                let problem = "does not fit the other backups in its directory";
                return Err(ServiceBackupError::damaged(self.path(name), problem));
            }
            next = parent.flatten().map(|id| Name { id, ..name });
            links.push((name, manifest));
        }
        links.reverse();
        let backup = ServiceBackup::new(self, links);
        backup.check_packs().await?;
        Ok(backup)
    }
}

impl ServiceBackup {
    pub(super) fn new(archive: &Archive, links: Vec<(Name, Manifest)>) -> Self {
        Self {
            archive: archive.clone(),
            windows: Windows::new(links.len()),
            links,
        }
    }

    /// Returns its description.
    #[must_use]
    pub fn info(&self) -> ServiceBackupInfo {
        let (name, manifest) = self.newest();
        describe(*name, manifest)
    }

    /// Returns the number of bytes that a restore reads, including the earlier backups that this
    /// one builds on.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.links.iter().map(|(_, link)| link.bytes()).sum()
    }

    /// Returns a name for each set of stores, which is that of one entity type in them.
    #[must_use]
    pub fn stores(&self) -> BTreeSet<&str> {
        self.newest().1.part_ids().map(|id| &*id.stores).collect()
    }

    /// Returns the entity types that have journals in the backup. Not part of the public API.
    #[doc(hidden)]
    pub async fn entity_types(&self) -> Result<BTreeSet<String>> {
        let mut types = BTreeSet::new();
        for part in 0..self.newest().1.parts.len() {
            let journals = self.fold(part).await?;
            let of_entities = journals.keys().filter(|name| !name.starts_with('$'));
            let names = of_entities.filter_map(|name| name.split_once('/'));
            types.extend(names.map(|(name, _)| name.to_owned()));
        }
        Ok(types)
    }

    /// Reads all of the backup and verifies its checksums. `progress` gets the number of bytes
    /// that have been verified.
    ///
    /// # Errors
    ///
    /// Fails with [`Damaged`](ServiceBackupError::Damaged) at the first damaged file.
    pub async fn verify(&self, mut progress: impl FnMut(u64)) -> Result<()> {
        let mut packs = BTreeMap::<Name, Vec<Block>>::new();
        for part in 0..self.newest().1.parts.len() {
            for (pack, block) in self.blocks(part) {
                packs.entry(pack).or_default().push(block);
            }
        }
        let mut verified = 0;
        for (pack, blocks) in packs {
            let end = blocks.iter().map(|block| block.range().end).max();
            let bytes = self.archive.read(pack, 0..end.unwrap_or_default()).await?;
            for block in blocks {
                self.decode_block(pack, block, (&bytes, 0))?;
                verified += block.length();
                progress(verified);
            }
        }
        Ok(())
    }

    pub(super) fn newest(&self) -> &(Name, Manifest) {
        self.links.last().expect("a chain has a full backup")
    }

    pub(super) async fn check_packs(&self) -> Result<()> {
        for (name, manifest) in &self.links {
            for (length, pack) in manifest.packs.iter().zip(0..) {
                let pack = name.with(Kind::Pack(pack));
                self.archive.check_length(pack, *length).await?;
            }
        }
        Ok(())
    }

    /// Returns the blocks of a part with their packs, the oldest first.
    pub(super) fn blocks(&self, part: usize) -> Vec<(Name, Block)> {
        let mut all = Vec::new();
        for (name, manifest) in &self.links {
            let blocks = manifest.parts[part].blocks.iter();
            all.extend(blocks.map(|block| (name.with(Kind::Pack(block.pack)), *block)));
        }
        all
    }

    /// Returns the journals of a part, without reading their events.
    pub(super) async fn fold(&self, part: usize) -> Result<HashMap<String, Folded>> {
        let mut journals = HashMap::<String, Folded>::default();
        for (number, (pack, block)) in self.blocks(part).into_iter().enumerate() {
            let bytes = self.read(pack, block, block.changes.range()).await?;
            for change in
                self.decode::<Change>(pack, block.changes, (&bytes, block.changes.offset))?
            {
                let before = journals.remove(&change.journal);
                let before = before.filter(|_| !change.is_reset);
                let Some(summary) = change.summary else {
                    continue;
                };
                let (since, snapshots_in) =
                    before.map_or((number, None), |before| (before.since, before.snapshots_in));
                let folded = Folded {
                    summary,
                    since,
                    snapshots_in: change.has_snapshots.then_some(number).or(snapshots_in),
                };
                journals.insert(change.journal, folded);
            }
        }
        Ok(journals)
    }

    pub(super) async fn read_block(&self, pack: Name, block: Block) -> Result<Vec<(Change, Body)>> {
        let bytes = self.read(pack, block, block.range()).await?;
        self.decode_block(pack, block, (&bytes, block.changes.offset))
    }

    /// Reads a range within `block`.
    async fn read(&self, pack: Name, block: Block, range: Range<u64>) -> Result<Vec<u8>> {
        if self.archive.is_remote() && self.windows.suit(block) {
            self.windows.read(&self.archive, pack, range).await
        } else {
            self.archive.read(pack, range).await
        }
    }

    /// `read` has bytes of the pack, and the offset of the first one.
    fn decode_block(
        &self,
        pack: Name,
        block: Block,
        read: (&[u8], u64),
    ) -> Result<Vec<(Change, Body)>> {
        let changes = self.decode::<Change>(pack, block.changes, read)?;
        let bodies = self.decode::<Body>(pack, block.bodies, read)?;
        if changes.len() == bodies.len() {
            Ok(changes.into_iter().zip(bodies).collect())
        } else {
            Err(self.archive.corrupt(pack, block.changes))
        }
    }

    fn decode<T: DeserializeOwned>(
        &self,
        pack: Name,
        extent: Extent,
        (bytes, start): (&[u8], u64),
    ) -> Result<Vec<T>> {
        extent.decode(bytes, start).ok_or_else(|| {
            self.windows.forget(pack);
            self.archive.corrupt(pack, extent)
        })
    }
}

fn describe(name: Name, manifest: &Manifest) -> ServiceBackupInfo {
    ServiceBackupInfo {
        id: manifest.id.clone(),
        service: manifest.service.clone(),
        started: UNIX_EPOCH + Duration::from_millis(name.id.at_ms),
        is_full: manifest.parent.is_none(),
        journals: manifest.parts.iter().map(|part| part.journals).sum(),
        events: manifest.parts.iter().map(|part| part.events).sum(),
        bytes: manifest.bytes(),
    }
}

impl fmt::Debug for ServiceBackup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ServiceBackup").field(&self.info()).finish()
    }
}
