//! [`CauseId`], from which [`Causes`](super::Causes) derives the keys of a command's effects.

use serde::{Deserialize, Serialize};
use treewarden_resilience::Dice;

use super::digest;
use crate::base::Range;

/// The identity of a command, which all its runs share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CauseId(pub(super) u64, pub(super) u64);

impl CauseId {
    pub(crate) fn random() -> Self {
        Self(Dice::unseeded().roll(), Dice::unseeded().roll())
    }

    pub(crate) fn of_key(key: u128) -> Self {
        Self((key >> 64) as u64, key as u64)
    }

    pub(crate) fn key(self) -> u128 {
        (u128::from(self.0) << 64) | u128::from(self.1)
    }

    /// Identifies a message that stores no ID. Its sender never runs again, or has stored it before
    /// messages had IDs.
    pub(crate) fn of_message(range: Range, id: u64, queued_ms: u64) -> Self {
        Self((u64::from(range.0) << 48) ^ queued_ms, id)
    }

    /// Identifies a timer that stores no ID.
    pub(crate) fn of_timer(range: Range, id: u64, due_ms: u64) -> Self {
        Self::of_message(range, !id, due_ms)
    }

    pub(super) fn with(self, kind: &[u8], target: &[u8]) -> Self {
        Self::of_parts(&[&self.key().to_be_bytes(), kind, target])
    }

    pub(super) fn of_parts(parts: &[&[u8]]) -> Self {
        Self::of_key(u128::from_be_bytes(digest(parts)))
    }
}
