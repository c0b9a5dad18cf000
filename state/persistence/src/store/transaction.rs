//! [`Transaction`]: an atomic write to several journals, with its inputs [`NewEvent`] and
//! [`Expected`].

use std::fmt;

use super::appending::Appending;
use super::{Journal, Store};
use crate::common::error::AppendError;
use crate::common::names::NAME_MAX;
use crate::common::record::{Kind, Record};
use crate::common::transaction::{self, TRANSACTION_MAX, Write};

/// An event to be written. The store treats its payload as opaque bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NewEvent<'a> {
    /// A short name whose meaning never changes, such as `added`. The store writes each name once,
    /// and then refers to it by a number.
    pub name: &'a str,
    /// The version of the payload's format.
    pub version: u32,
    /// The encoded event.
    pub payload: &'a [u8],
}

impl<'a> NewEvent<'a> {
    /// Creates an event.
    #[must_use]
    pub fn new(name: &'a str, version: u32, payload: &'a [u8]) -> Self {
        Self {
            name,
            version,
            payload,
        }
    }
}

/// The condition of an append, for optimistic concurrency control.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    /// The journal's last sequence number must be this one, or 0 for an empty journal. Otherwise
    /// the append fails with [`AppendError::Conflict`].
    At(u64),
    /// There is no condition. Use this for journals with several writers.
    Any,
}

impl Expected {
    pub(super) fn sequence(self) -> Option<u64> {
        match self {
            Self::At(sequence) => Some(sequence),
            Self::Any => None,
        }
    }
}

/// An atomic write to several journals.
///
/// Each [`Expected`] refers to its journal as it was before the transaction. All journals must
/// belong to the store of the transaction; otherwise the commit fails with
/// [`AppendError::OtherStore`].
#[must_use = "nothing is written before it is committed"]
pub struct Transaction {
    store: Store,
    writes: Vec<Write>,
    refused: Option<AppendError>,
}

impl Transaction {
    pub(super) fn new(store: Store) -> Self {
        Self {
            store,
            writes: Vec::new(),
            refused: None,
        }
    }

    /// Appends events to a journal.
    pub fn append(self, journal: &Journal, expected: Expected, events: &[NewEvent<'_>]) -> Self {
        self.add(journal, || events_of(journal, expected, events))
    }

    /// Replaces the state of a journal that has no events. See [`Journal::put`].
    pub fn put(self, journal: &Journal, expected: Expected, state: NewEvent<'_>) -> Self {
        self.add(journal, || journal.state_of(expected, state))
    }

    /// Deletes a journal. See [`Journal::delete`].
    ///
    /// A later write of this transaction to the same name creates a new journal.
    pub fn delete(self, journal: &Journal, expected: Expected) -> Self {
        self.add(journal, || journal.deletion(expected))
    }

    /// Deletes the first events of a journal. See [`Journal::delete_to`].
    #[cfg(feature = "actors")]
    pub(crate) fn delete_to(self, journal: &Journal, sequence: u64) -> Self {
        self.add(journal, || journal.deletion_to(sequence))
    }

    #[cfg(feature = "actors")]
    pub(crate) fn store(&self) -> &Store {
        &self.store
    }

    fn add(
        mut self,
        journal: &Journal,
        write: impl FnOnce() -> Result<Write, AppendError>,
    ) -> Self {
        match self.store.check_owns(journal).and_then(|()| write()) {
            Ok(write) => self.writes.push(write),
            Err(error) => self.refused = self.refused.or(Some(error)),
        }
        self
    }

    /// Returns the size that exceeds a limit and that limit, if the commit would be too large.
    #[cfg(feature = "actors")]
    pub(crate) fn over_limit(&self) -> Option<(usize, usize)> {
        match self.refused {
            Some(AppendError::TooLarge { bytes, bytes_max }) => Some((bytes, bytes_max)),
            Some(_) => None,
            None => {
                let bytes = self.writes.iter().map(Write::size).sum();
                (bytes > TRANSACTION_MAX).then_some((bytes, TRANSACTION_MAX))
            }
        }
    }

    /// Submits the transaction. See [`Appending`] for cancel safety.
    pub fn commit(self) -> Appending {
        match self.refused {
            Some(error) => Appending::refused(error),
            None => Appending::new(&self.store, transaction::Transaction::Several(self.writes)),
        }
    }

    /// Submits the transaction as part of a series. It is written only if all earlier transactions
    /// of the series were.
    #[cfg(feature = "actors")]
    pub(crate) fn commit_in(self, series: &mut transaction::Series) -> Appending {
        if let Some(error) = self.refused {
            // Only later transactions fail. Those that are already queued do not depend on this
            // one.
            *series = transaction::Series::ended(error.clone());
            return Appending::refused(error);
        }
        let transaction = transaction::Transaction::InSeries(self.writes, series.clone());
        Appending::new(&self.store, transaction)
    }
}

pub(super) fn events_of(
    journal: &Journal,
    expected: Expected,
    events: &[NewEvent<'_>],
) -> Result<Write, AppendError> {
    Ok(Write {
        target: journal.target()?,
        kind: Kind::Events,
        expected: expected.sequence(),
        sequence: 0,
        count: events.len() as u32,
        records: records_of(journal.store(), events)?,
    })
}

pub(super) fn records_of(store: &Store, events: &[NewEvent<'_>]) -> Result<Vec<u8>, AppendError> {
    let shared = &store.inner.shared;
    let size = |event: &NewEvent<'_>| event.payload.len() + 12;
    let size: usize = events.iter().map(size).sum();
    if size > TRANSACTION_MAX {
        return Err(AppendError::TooLarge {
            bytes: size,
            bytes_max: TRANSACTION_MAX,
        });
    }
    let mut records = Vec::with_capacity(size);
    for event in events {
        if event.name.len() > NAME_MAX {
            return Err(name_too_long(event.name));
        }
        let known = shared.types().find(event.name);
        let kind = known.unwrap_or_else(|| shared.types_mut().number(event.name));
        let record = Record {
            kind,
            version: event.version,
            payload: event.payload,
        };
        record.put(&mut records);
    }
    Ok(records)
}

pub(super) fn name_too_long(name: &str) -> AppendError {
    AppendError::TooLarge {
        bytes: name.len(),
        bytes_max: NAME_MAX,
    }
}

impl fmt::Debug for Transaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Transaction({} writes)", self.writes.len())
    }
}
