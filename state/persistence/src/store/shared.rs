//! [`Shared`]: the state that a store's writer shares with its readers, for either engine.

use std::ops::Deref;
use std::sync::{Arc, RwLockReadGuard, RwLockWriteGuard};

use crate::common::error::Damage;
use crate::common::identity::StoreId;
use crate::common::types::Types;
use crate::log;
use crate::rows::header::Header;
use crate::rows::integrity::Integrity;
use crate::rows::state::StoreState;
use crate::rows::{Table, findings};
use crate::storage::Reader;

/// A handle to the state of a store. It dereferences to the state of the log.
#[derive(Clone)]
pub(crate) struct Shared {
    /// With rows, it has no journals, and only tracks positions, segments, holds and event types.
    pub(crate) log: Arc<log::Shared>,
    pub(crate) rows: Option<Arc<Table>>,
}

impl Shared {
    pub(crate) fn of_log(log: Arc<log::Shared>) -> Self {
        Self { log, rows: None }
    }

    pub(super) fn of_rows(header: &Header, reader: Arc<dyn Reader>, table: Arc<Table>) -> Self {
        let mut log = log::Shared::new(StoreId(header.store), reader);
        log.histories.clone_from(&header.histories);
        Self {
            log: Arc::new(log),
            rows: Some(table),
        }
    }

    /// Returns the known damage in the data that the store still has.
    pub(super) fn damages(&self) -> Vec<Damage> {
        let Some(table) = &self.rows else {
            return self.log.damages();
        };
        let summary = table.integrity.findings.borrow().summary();
        let damage = summary.map(|summary| findings::damage(0, &summary));
        damage.into_iter().collect()
    }
}

impl Deref for Shared {
    type Target = Arc<log::Shared>;

    fn deref(&self) -> &Self::Target {
        &self.log
    }
}

impl StoreState for Shared {
    fn types(&self) -> RwLockReadGuard<'_, Types> {
        self.log.types()
    }

    fn types_mut(&self) -> RwLockWriteGuard<'_, Types> {
        self.log.types_mut()
    }

    #[cfg(feature = "actors")]
    fn position(&self) -> u64 {
        self.index().position
    }

    fn floor(&self) -> u64 {
        self.index()
            .begun()
            .values()
            .next()
            .copied()
            .unwrap_or_default()
    }

    fn oldest_segment(&self) -> u64 {
        self.index().oldest
    }

    fn finished_segments(&self) -> Vec<(u32, u64)> {
        self.index().finished().collect()
    }

    fn first_held(&self, finished: &[(u32, u64)]) -> Option<u32> {
        self.log.first_held(finished)
    }

    fn expects_follower(&self) -> bool {
        self.log.expects_follower()
    }

    fn integrity(&self) -> Option<&Integrity> {
        self.rows.as_ref().map(|table| &table.integrity)
    }

    fn publish(&self, header: &Header, apply: &mut dyn FnMut()) {
        let mut index = self.index();
        apply();
        index.position = header.position;
        index.next_number = header.next_journal;

        let numbers = header.segments.iter().map(|segment| &segment.number);
        if index.begun().keys().eq(numbers) {
            return;
        }

        for segment in &header.segments {
            index.begin(segment.number, segment.first);
        }
        // The last segment is still being written.
        for segment in header.segments.iter().rev().skip(1) {
            index.finish(segment.number, segment.garbage);
        }
        index.oldest = header.segments[0].number.into();
        index.take_retired();
    }
}
