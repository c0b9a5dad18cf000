//! [`Retrier`]: the stored work that may repeat a call with an idempotency key.

use serde::{Deserialize, Serialize};

use crate::base::Range;

/// Work that the app retries, for any length of time. The idempotency keys of its calls do not
/// expire while it is pending.
///
/// It passes to everything that the work uses: its task, the handles that it creates or clones, and
/// the handlers of its calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Retrier {
    /// The range whose queues have the work.
    pub(crate) range: Range,
    pub(crate) work: RetriedWork,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum RetriedWork {
    /// An activity or a delivery of an outbox, by the lower half of its key.
    OutsideCall(u64),
    /// A message or a request, by its ID.
    Message(u64),
    /// A timer, by its ID.
    Timer(u64),
}

impl Retrier {
    /// Returns the activity with this key. `entity` is `type/key`.
    pub(crate) fn of_activity(entity: &str, key: u128) -> Self {
        let (_, entity_key) = entity.split_once('/').unwrap_or_default();
        Self {
            range: Range::of(&entity_key.to_owned()),
            work: RetriedWork::OutsideCall(key as u64),
        }
    }

    /// Returns the name of this work's own copy of a key that another caller has used first. No key
    /// from an HTTP header has a NUL.
    pub(crate) fn copy_of(self, key: &str) -> String {
        let (kind, id) = self.work.parts();
        format!("{key}\0{}/{kind}/{id}", self.range.0)
    }

    pub(super) fn to_bytes(self) -> [u8; 11] {
        let (kind, id) = self.work.parts();
        let mut bytes = [kind; 11];
        bytes[1..3].copy_from_slice(&self.range.0.to_be_bytes());
        bytes[3..].copy_from_slice(&id.to_be_bytes());
        bytes
    }

    pub(super) fn of_bytes(bytes: &[u8]) -> Option<Self> {
        let (&[kind, high, low], id) = bytes.split_first_chunk()?;
        let id = u64::from_be_bytes(*id.first_chunk()?);
        let work = match kind {
            0 => RetriedWork::OutsideCall(id),
            1 => RetriedWork::Message(id),
            2 => RetriedWork::Timer(id),
            _ => return None,
        };
        let range = Range(u16::from_be_bytes([high, low]));
        Some(Self { range, work })
    }
}

impl RetriedWork {
    /// Returns the stored code of its kind, and its ID.
    fn parts(self) -> (u8, u64) {
        match self {
            Self::OutsideCall(tag) => (0, tag),
            Self::Message(id) => (1, id),
            Self::Timer(id) => (2, id),
        }
    }
}

/// Returns the lower half of each key of an activity or a delivery that an idempotency key may
/// contain. Such a key is written as 32 hexadecimal digits.
pub(crate) fn outside_calls_in(key: &str) -> impl Iterator<Item = u64> {
    let runs = key.split(|digit: char| !digit.is_ascii_hexdigit());
    let halves = runs.flat_map(|run| (32..=run.len()).map(|end| &run[end - 16..end]));
    halves.filter_map(|half| u64::from_str_radix(half, 16).ok())
}
