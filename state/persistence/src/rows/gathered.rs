//! [`Gathered`]: small events that wait in the header until they fill a row. Sans-I/O.
//!
//! Each commit replaces the header, so these events are durable with their transaction and need no
//! row. Followers and backups get them only when they have one.

use std::sync::Arc;

use super::state::StoreState;
use crate::common::record::{Kind, Record};
use crate::common::transaction::{Target, Write};

/// The name of an event whose payload may be joined with those of its predecessors, which get no
/// sequence number. An empty payload forces that. The journal's handle must keep its recent events.
pub const GATHERED: &str = "$gathered";

/// The header keeps fewer bytes than this. A row and its index entries cost about as much.
pub const GATHERED_BYTES_MAX: usize = 256;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Gathered {
    pub(super) journal: Arc<str>,
    pub(super) payloads: Vec<u8>,
}

/// What becomes of a write.
pub(super) enum Taken {
    Unchanged,
    Kept,
    /// This write replaces it, and includes all payloads that were kept.
    Joined(Write),
}

impl Gathered {
    pub(super) fn take(&mut self, shared: &dyn StoreState, write: &Write) -> Taken {
        let (Target::Named(binding), Kind::Events, 1) = (&write.target, write.kind, write.count)
        else {
            return Taken::Unchanged;
        };
        let is_free = self.payloads.is_empty() || self.journal == binding.name;
        if binding.recent.is_none() || !is_free {
            return Taken::Unchanged;
        }
        let is_gathered = |record: &Record<'_>| shared.types().find(GATHERED) == Some(record.kind);
        let Some(record) = Record::take(&mut &*write.records).filter(is_gathered) else {
            return Taken::Unchanged;
        };
        self.journal.clone_from(&binding.name);
        self.payloads.extend_from_slice(record.payload);
        if !record.payload.is_empty() && self.payloads.len() < GATHERED_BYTES_MAX {
            return Taken::Kept;
        }
        let payload = &std::mem::take(self).payloads;
        let mut records = Vec::new();
        Record { payload, ..record }.put(&mut records);
        Taken::Joined(Write {
            target: Target::Named(binding.clone()),
            records,
            ..*write
        })
    }
}
