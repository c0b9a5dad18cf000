//! Bookmarks, which record the log files that each follower still needs.
//!
//! The bookmark of a named follower is stored in a journal, so that its files are retained while it
//! is stopped and across restarts. The bookmark is written once per log file and not per event,
//! because the follower keeps its exact position itself.

use std::any::Any;
use std::sync::{Arc, Mutex, MutexGuard};

use super::Store;
use super::transaction::{Expected, NewEvent};
use crate::common::error::AppendError;
use crate::common::varint;
use crate::log::{Hold, Shared};
use treewarden_base::env::HashMap;
use treewarden_base::sync::MutexExt;

const PREFIX: &str = "$follower/";
const NAME: &str = "bookmark";
const VERSION: u32 = 1;

/// The bookmarks of the named followers.
#[derive(Debug, Default)]
pub(crate) struct Bookmarks(Mutex<HashMap<Arc<str>, Arc<Bookmark>>>);

/// Retains the log for one follower, from one segment on.
#[derive(Debug)]
pub(crate) struct Bookmark(Mutex<Kept>);

#[derive(Debug)]
struct Kept {
    hold: Hold,
    /// The first segment that is needed.
    segment: u32,
    bytes_max: u64,
    /// The segment and the limit that are stored in the journal.
    written: Option<(u32, u64)>,
    /// The read state that a follower has left for the next follower with the same name.
    parked: Option<Box<dyn Any + Send>>,
}

/// The part of the log that a store retains for one named follower.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FollowerRetention {
    /// The name of the follower.
    pub follower: Arc<str>,
    /// The size of the finished log files that the follower has not read yet.
    pub bytes: u64,
    /// The size above which the store stops retaining these files.
    pub bytes_max: u64,
}

impl Store {
    /// Returns the named followers and the amount of log that is retained for each. Use it to find
    /// out why a log is growing.
    #[must_use]
    pub fn followers(&self) -> Vec<FollowerRetention> {
        let finished: Vec<_> = self.inner.shared.index().finished().collect();
        let named = self.inner.bookmarks.named();
        let kept = named.iter().map(|(name, bookmark)| {
            let kept = bookmark.kept();
            let files = finished.iter().filter(|(file, _)| *file >= kept.segment);
            FollowerRetention {
                follower: name.clone(),
                bytes: files.map(|(_, bytes)| bytes).sum(),
                bytes_max: kept.bytes_max,
            }
        });
        let mut kept: Vec<_> = kept.collect();
        kept.sort_by(|a, b| a.follower.cmp(&b.follower));
        kept
    }

    /// Returns the names of the followers for which `segment` is retained.
    pub(super) fn followers_that_need(&self, segment: u32) -> Vec<Arc<str>> {
        let named = self.inner.bookmarks.named();
        let behind = named
            .iter()
            .filter(|(_, bookmark)| bookmark.kept().segment <= segment);
        let mut names: Vec<_> = behind.map(|(name, _)| name.clone()).collect();
        names.sort();
        names
    }

    /// Stops retaining the log for a follower that will not return.
    ///
    /// # Errors
    ///
    /// Fails if the change cannot be written. The log is then retained again after the next open.
    pub async fn forget_follower(&self, name: &str) -> Result<(), AppendError> {
        let bookmark = self.inner.bookmarks.named().remove(name);
        if bookmark.is_some() {
            self.inner.shared.expect_follower();
            self.write_bookmark(name, &[]).await?;
        }
        Ok(())
    }

    /// Returns the bookmark of a follower that needs the segments from `segment` on. An unnamed
    /// bookmark lasts only as long as its follower.
    pub(crate) fn bookmark(
        &self,
        name: Option<&Arc<str>>,
        segment: u32,
        bytes_max: u64,
    ) -> Arc<Bookmark> {
        let shared = &self.inner.shared;
        let Some(name) = name else {
            return Arc::new(Bookmark::new(shared, segment, bytes_max));
        };
        let mut named = self.inner.bookmarks.named();
        let bookmark = named.entry(name.clone()).or_insert_with(|| {
            // The bookmark is stored at the follower's next read.
            Arc::new(Bookmark::new(shared, segment, bytes_max))
        });
        bookmark.move_to(shared, segment, bytes_max);
        bookmark.clone()
    }

    /// Stores a bookmark if it has changed.
    pub(crate) async fn remember(&self, name: &str, bookmark: &Bookmark) {
        let Some((segment, bytes_max)) = bookmark.unwritten() else {
            return;
        };
        let mut payload = Vec::new();
        varint::put(&mut payload, segment.into());
        varint::put(&mut payload, bytes_max);
        if let Err(error) = self.write_bookmark(name, &payload).await {
            crate::log_limited!(warn, follower = name, %error, "failed to record a follower's position; it will be retried");
            return;
        }
        bookmark.kept().written = Some((segment, bytes_max));
    }

    async fn write_bookmark(&self, name: &str, payload: &[u8]) -> Result<(), AppendError> {
        let journal = self.journal(format!("{PREFIX}{name}"));
        let state = NewEvent::new(NAME, VERSION, payload);
        journal.put(Expected::Any, state).await.map(drop)
    }

    /// Loads the bookmarks of a store that was just opened, before any file can be retired.
    pub(super) async fn load_bookmarks(&self) {
        for name in self.resident_journals(PREFIX) {
            let found = match self.journal(name.clone()).load_snapshot(u64::MAX).await {
                Ok(found) => found,
                Err(error) => {
                    tracing::warn!(journal = %name, %error, "failed to read a follower's position; no log is retained for it until it reads again");
                    self.inner.shared.expect_follower();
                    continue;
                }
            };
            let Some(bookmark) = found.filter(|found| found.version == VERSION) else {
                continue;
            };
            let mut payload = &bookmark.payload[..];
            let parsed = varint::take_u32(&mut payload).zip(varint::take(&mut payload));
            // An empty payload means that the follower was forgotten.
            if let Some((segment, bytes_max)) = parsed {
                let bookmark = Bookmark::new(&self.inner.shared, segment, bytes_max);
                bookmark.kept().written = Some((segment, bytes_max));
                let name = name[PREFIX.len()..].into();
                self.inner
                    .bookmarks
                    .named()
                    .insert(name, Arc::new(bookmark));
            } else {
                self.inner.shared.expect_follower();
            }
        }
    }
}

impl Bookmarks {
    fn named(&self) -> MutexGuard<'_, HashMap<Arc<str>, Arc<Bookmark>>> {
        self.0.locked()
    }
}

impl Bookmark {
    fn new(shared: &Shared, segment: u32, bytes_max: u64) -> Self {
        Self(Mutex::new(Kept {
            hold: shared.hold(segment, bytes_max),
            segment,
            bytes_max,
            written: None,
            parked: None,
        }))
    }

    /// Retains the segments from `segment` on.
    pub(crate) fn move_to(&self, shared: &Shared, segment: u32, bytes_max: u64) {
        let mut kept = self.kept();
        // A hold can only advance, and cannot be revived once it is cut, so these cases need a new
        // one.
        if segment < kept.segment || bytes_max != kept.bytes_max || kept.hold.is_cut() {
            kept.hold = shared.hold(segment, bytes_max);
        }
        kept.hold.advance_to(segment);
        kept.segment = segment;
        kept.bytes_max = bytes_max;
    }

    pub(crate) fn park(&self, reading: Box<dyn Any + Send>) {
        self.kept().parked = Some(reading);
    }

    pub(crate) fn take_parked(&self) -> Option<Box<dyn Any + Send>> {
        self.kept().parked.take()
    }

    /// Returns the segment and the limit, if they differ from the stored ones.
    fn unwritten(&self) -> Option<(u32, u64)> {
        let kept = self.kept();
        let now = (kept.segment, kept.bytes_max);
        (kept.written != Some(now)).then_some(now)
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.0.locked()
    }
}
