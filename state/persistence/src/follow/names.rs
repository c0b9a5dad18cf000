//! [`Names`]: finds the name of a journal from its number in the log.
//!
//! The index forgets a journal when it is deleted, but a reader that is behind still has to return
//! its events. The entry that deletes a journal repeats the name, so the reader looks ahead for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::tail::{Tail, Visit};
use super::{Follow, FollowError};
use crate::ReadError;
use crate::common::record::Kind;
use crate::log::index::OnMiss;
use crate::pool::block_on;
use crate::shortcuts;
use crate::store::shared::Shared;

/// The number of existing journals whose names are kept from one batch to the next.
const CACHED_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Names {
    /// The name is `None` if the journal is not followed.
    cached: BTreeMap<u64, Option<Arc<str>>>,
    /// The same for deleted journals, until the reader has passed their deletion.
    known: BTreeMap<u64, Option<Arc<str>>>,
    /// The place up to which the log was searched for deletions.
    ahead: Option<Tail>,
}

/// The name is in an index file, or further ahead in the log because the journal has been deleted.
pub(super) struct Unknown;

impl Names {
    /// Returns the name of a journal, if it is followed.
    pub(super) fn get(
        &mut self,
        shared: &Shared,
        follow: &Follow,
        number: u64,
    ) -> Result<Option<&Arc<str>>, Unknown> {
        use std::collections::btree_map::Entry::{Occupied, Vacant};
        if let Some(name) = self.known.get(&number) {
            return Ok(name.as_ref());
        }
        let name = match self.cached.entry(number) {
            Occupied(cached) => cached.into_mut(),
            Vacant(vacant) => {
                let name = block_on(shared.name_of(number, OnMiss::Fail));
                let name = name.ok().flatten().ok_or(Unknown)?;
                vacant.insert(follow.has_journal(&name).then_some(name))
            }
        };
        Ok(name.as_ref())
    }

    /// Finds a name that was [`Unknown`].
    pub(super) async fn find(
        &mut self,
        shared: &Shared,
        follow: &Follow,
        reader: &Tail,
        number: u64,
    ) -> Result<(), FollowError> {
        if self.known.contains_key(&number) || self.cached.contains_key(&number) {
            return Ok(());
        }
        let name = shared.name_of(number, OnMiss::Read).await;
        let Some(name) = name.map_err(ReadError::from)? else {
            return self.look_ahead(shared, follow, reader, number).await;
        };
        self.cached
            .insert(number, follow.has_journal(&name).then_some(name));
        Ok(())
    }

    /// Bounds the memory. It is called between two batches.
    pub(super) fn trim(&mut self) {
        if self.cached.len() > shortcuts::sized(CACHED_MAX) {
            self.cached.clear();
        }
    }

    /// Skips the remaining events of a deleted journal whose earlier events the reader has missed.
    pub(super) fn skip(&mut self, number: u64) {
        self.known.insert(number, None);
    }

    /// Forgets a journal, because the reader has passed its deletion.
    pub(super) fn forget(&mut self, number: u64) {
        self.known.remove(&number);
        self.cached.remove(&number);
    }

    /// Reads ahead of `reader` up to the deletion of the journal `number`, and remembers the names
    /// of all journals that are deleted on the way.
    async fn look_ahead(
        &mut self,
        shared: &Shared,
        follow: &Follow,
        reader: &Tail,
        number: u64,
    ) -> Result<(), FollowError> {
        // The search continues where the last one ended, so no frame is read ahead twice.
        let ahead = self.ahead.take();
        let ahead = ahead.filter(|ahead| ahead.position() > reader.position());
        let mut ahead = ahead.unwrap_or(*reader);

        let known = &mut self.known;
        let end = shared.index().position;
        let mut bytes = 0;
        let search = ahead
            .read(shared, end, &mut |frame| {
                for (_, entry) in frame.entries() {
                    if entry.kind == Kind::Erased {
                        let name = str::from_utf8(entry.records).ok();
                        let name = name.filter(|name| follow.has_journal(name));
                        // `or_insert` preserves the `None` of a journal that is being skipped.
                        known.entry(entry.subject).or_insert(name.map(Arc::from));
                    }
                }

                // Reading past the wanted deletion saves the searches for those that follow it.
                bytes += frame.head.length;
                if known.contains_key(&number) && bytes >= AHEAD_MIN {
                    Visit::Stop
                } else {
                    Visit::Continue
                }
            })
            .await;
        search?;
        self.ahead = Some(ahead);

        // The index lacks the journal, so its deletion must be in the log.
        if !self.known.contains_key(&number) {
            let what = "an entry belongs to a journal that has no name";
            return Err(reader.damaged(reader.position(), what).into());
        }
        Ok(())
    }
}

/// A search reads at least this many bytes, so that a run of deletions does not take one each.
const AHEAD_MIN: usize = 256 << 10;
