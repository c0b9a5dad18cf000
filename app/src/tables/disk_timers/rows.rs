//! [`Rows`]: the two journals that each timer on disk has in its range.
//!
//! ```text
//! timer/due/PLACE               its state is the timer's record
//! timer/of/ENTITY/NAME/PLACE    its state is empty
//! ```
//!
//! `PLACE` is `LANE.DUE.ID.BYTES`, and `ENTITY` is a digest. All parts are hexadecimal. The timers
//! of an entity can thus be listed and deleted without reading a state.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use treewarden_persistence::{Expected, Journal, NewEvent, Scan, Store, Transaction};
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::protocol::{Lanes, Place, Record, TimerSet, digest, envelope};
use crate::scheduler::{Scheduler, TimerName};

const STATE: &str = "timer";
/// The most names in one scan.
const LISTED_MAX: usize = 1024;
/// The most timers in a page, and the size at which it ends earlier.
const PAGE_MAX: usize = 256;
const PAGE_BYTES: usize = 1 << 20;

/// A timer on disk.
pub(crate) struct Row {
    pub(crate) name: TimerName,
    pub(crate) place: Place,
}

impl Row {
    pub(super) fn new(timer: &TimerSet, place: Place) -> Self {
        let name = (timer.entity.as_str().into(), timer.name.as_str().into());
        Self { name, place }
    }

    pub(crate) fn is_live(&self, queue: &Scheduler) -> bool {
        queue.timers().tracker.is_live(&self.name, self.place.id)
    }
}

pub(super) struct Rows {
    range: Range,
    store: Store,
}

fn unreadable(journal: &str, cause: impl fmt::Display) -> Failure {
    Failure::msg(format!("failed to read the timer {journal:?}: {cause}"))
}

fn malformed(journal: &str) -> Failure {
    unreadable(journal, "its name is malformed")
}

/// Returns the name of the timer in a journal below `timer/of/`.
fn name_in(journal: &str) -> Option<Arc<str>> {
    let digits = journal.rsplit('/').nth(1)?;
    let byte = |at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    let bytes: Option<Vec<u8>> = (0..digits.len()).step_by(2).map(byte).collect();
    Some(String::from_utf8(bytes?).ok()?.into())
}

impl Rows {
    pub(super) fn new(range: Range, store: &Store) -> Self {
        Self {
            range,
            store: store.clone(),
        }
    }

    fn by_time(&self, rest: impl fmt::Display) -> String {
        self.range.journal(&format!("timer/due/{rest}"))
    }

    fn by_entity(&self, entity: &str, name: Option<&str>) -> String {
        let entity = u128::from_be_bytes(digest([entity]));
        let name = name.map(|name| format!("{:x}/", Bytes::copy_from_slice(name.as_bytes())));
        self.range.journal(&format!(
            "timer/of/{entity:032x}/{}",
            name.unwrap_or_default()
        ))
    }

    fn journals(&self, Row { name, place }: &Row) -> [Journal; 2] {
        let by_entity = format!("{}{place}", self.by_entity(&name.0, Some(&name.1)));
        [self.by_time(place), by_entity].map(|name| self.store.journal(name))
    }

    pub(super) fn put(&self, transaction: Transaction, row: &Row, record: &[u8]) -> Transaction {
        let [by_time, by_entity] = self.journals(row);
        transaction
            .put(&by_time, Expected::Any, NewEvent::new(STATE, 1, record))
            .put(&by_entity, Expected::Any, NewEvent::new(STATE, 1, &[]))
    }

    pub(super) fn delete(&self, transaction: Transaction, row: &Row) -> Transaction {
        let [by_time, by_entity] = self.journals(row);
        transaction
            .delete(&by_time, Expected::Any)
            .delete(&by_entity, Expected::Any)
    }

    /// Visits the journals with a prefix. `visit` returns `None` for a malformed name.
    async fn for_each(
        &self,
        prefix: &str,
        visit: &mut (dyn FnMut(&str) -> Option<()> + Send),
    ) -> Result<(), Failure> {
        let mut scan = Scan::prefix(prefix, LISTED_MAX);
        loop {
            let page = self.store.scan(scan.clone()).await?;
            page.iter()
                .try_for_each(|name| visit(name).ok_or_else(|| malformed(name)))?;
            match page.get(LISTED_MAX - 1) {
                Some(last) => scan = scan.after(last),
                None => return Ok(()),
            }
            tokio::task::yield_now().await;
        }
    }

    /// Returns the rows of an entity, or those with one name.
    pub(super) async fn of(&self, entity: &str, name: Option<&str>) -> Result<Vec<Row>, Failure> {
        let shared = Arc::<str>::from(entity);
        let mut rows = Vec::new();
        let mut add = |journal: &str| {
            rows.push(Row {
                name: (shared.clone(), name_in(journal)?),
                place: Place::of(journal)?,
            });
            Some(())
        };
        self.for_each(&self.by_entity(entity, name), &mut add)
            .await?;
        Ok(rows)
    }

    /// Returns the place of the timer with this ID, and the transaction that deletes it unread.
    pub(super) async fn deletion_of(
        &self,
        id: u64,
    ) -> Result<Option<(Place, Transaction)>, Failure> {
        let mut found = None;
        let mut check = |journal: &str| {
            let place = Place::of(journal)?;
            if place.id == id {
                found = Some((place, self.store.journal(journal)));
            }
            Some(())
        };
        self.for_each(&self.range.journal("timer/of/"), &mut check)
            .await?;
        Ok(found.map(|(place, by_entity)| {
            let by_time = self.store.journal(self.by_time(place));
            (
                place,
                self.store
                    .transaction()
                    .delete(&by_time, Expected::Any)
                    .delete(&by_entity, Expected::Any),
            )
        }))
    }

    /// Writes the empty state below `timer/of/` again, or else returns the ID of the lost timer.
    pub(super) async fn repair(&self, name: &str, revision: u64) -> Result<Option<u64>, Failure> {
        if !name.starts_with("timer/of/") {
            return Ok(Some(Place::of(name).ok_or_else(|| malformed(name))?.id));
        }
        let journal = self.store.journal(self.range.journal(name));
        journal
            .put(Expected::At(revision), NewEvent::new(STATE, 1, &[]))
            .await?;
        Ok(None)
    }

    /// Computes the lanes from the rows.
    pub(super) async fn lanes(&self) -> Result<Lanes, Failure> {
        let mut found = BTreeMap::new();
        let mut lanes = Lanes::default();
        let mut count = |journal: &str| {
            let place = Place::of(journal)?;
            found.entry(place.lane).or_insert((place, 0)).1 += 1;
            Some(())
        };
        self.for_each(&self.by_time(""), &mut count).await?;
        for (first, count) in found.into_values() {
            let timer = self.read(&[first]).await.pop().transpose()?;
            lanes.restore(first, count, timer.is_some_and(|timer| timer.0.is_absolute));
        }
        Ok(lanes)
    }

    /// Returns the first places of a lane. `from_ms` skips the traces of deleted rows.
    pub(super) async fn first(
        &self,
        lane: u8,
        from_ms: u64,
        limit: usize,
    ) -> Result<Vec<Place>, Failure> {
        let prefix = self.by_time(format_args!("{lane:x}."));
        let scan = Scan::prefix(&prefix, limit).at_least(&format!("{prefix}{from_ms:016x}"));
        let page = self.store.scan(scan).await?;
        page.iter()
            .map(|name| Place::of(name).ok_or_else(|| malformed(name)))
            .collect()
    }

    /// Returns the next places of all lanes with their timers, or `None` for a row that has just
    /// been deleted.
    pub(super) async fn page(
        &self,
        after: Option<Place>,
    ) -> Result<Vec<(Place, Option<TimerSet>)>, Failure> {
        let mut scan = Scan::prefix(&self.by_time(""), PAGE_MAX);
        if let Some(place) = after {
            scan = scan.after(&self.by_time(place));
        }
        let mut names = self.store.scan(scan).await?;

        let mut places = Vec::new();
        let mut bytes = 0;
        for name in &names {
            let place = Place::of(name).ok_or_else(|| malformed(name))?;
            places.push(place);
            bytes += place.bytes;
            if bytes >= PAGE_BYTES {
                break;
            }
        }
        names.truncate(places.len());

        let mut page = Vec::new();
        for (place, state) in places.into_iter().zip(self.store.states(names).await?) {
            let timer = state.map(|state| TimerSet::of_envelope(&envelope(&state.payload)?));
            page.push((place, timer.transpose().map_err(Failure::boxed)?));
        }
        Ok(page)
    }

    /// Returns the timer and the record at each place. Consecutive places share their reads.
    pub(super) async fn read(&self, places: &[Place]) -> Vec<Result<(TimerSet, Vec<u8>), Failure>> {
        let Some(first) = places.first() else {
            return Vec::new();
        };
        let scan = Scan::prefix(&self.by_time(""), places.len()).at_least(&self.by_time(first));
        // After an error, the single reads show which rows are affected.
        let states = self.store.scan_states(scan).await.unwrap_or_default();
        let mut states: BTreeMap<_, _> = states.into_iter().collect();
        let mut timers = Vec::new();
        for &place in places {
            let journal = self.by_time(place);
            let record = match states.remove(&*journal).flatten() {
                Some(state) => Ok(Some(state.payload)),
                None => self.record(place).await,
            };
            timers.push(record.and_then(|record| {
                let record = record.ok_or_else(|| unreadable(&journal, "it is missing"))?;
                let timer = envelope(&record).and_then(|envelope| TimerSet::of_envelope(&envelope));
                Ok((timer.map_err(|cause| unreadable(&journal, cause))?, record))
            }));
        }
        timers
    }

    pub(super) async fn record(&self, place: Place) -> Result<Option<Vec<u8>>, Failure> {
        let state = self
            .store
            .journal(self.by_time(place))
            .snapshot(u64::MAX)
            .await?;
        Ok(state.map(|state| state.payload))
    }
}
