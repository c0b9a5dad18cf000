//! [`Position`].

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::base::SubscriptionError;

/// A place in the history of one entity, after which a subscription starts.
///
/// It converts to and from a short text that needs no escaping in a URL, and serde uses that text.
/// The default is the start.
///
/// A plain sequence number also converts into a position. Prefer that of an
/// [`Update`](crate::Update), which detects that the number now belongs to another event, because
/// the entity was deleted and created again, or because a backup was restored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    pub(crate) sequence: u64,
    pub(crate) origin: Option<Provenance>,
}

/// Where a sequence number was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Provenance {
    /// The history of the store, and the end of its log at that time.
    pub(crate) history: u64,
    pub(crate) end: u64,
    /// The number of the entity's journal, if it had one.
    pub(crate) journal: Option<u64>,
}

impl Position {
    /// Returns the sequence number of the last event before this position, or the revision of a
    /// state-stored entity. It is 0 at the start.
    #[must_use]
    pub fn sequence(&self) -> u64 {
        self.sequence
    }

    pub(crate) fn at(self, sequence: u64) -> Self {
        Self { sequence, ..self }
    }

    pub(crate) fn history(&self) -> Option<u64> {
        Some(self.origin?.history)
    }

    /// Returns whether the sequence numbers of `other` are known to count the same events.
    pub(crate) fn leads_to(&self, other: &Self) -> bool {
        self.origin.zip(other.origin).is_some_and(|(own, other)| {
            let is_created_later = own.journal.is_none() && own.end < other.end;
            own.history == other.history && (own.journal == other.journal || is_created_later)
        })
    }
}

impl From<u64> for Position {
    fn from(sequence: u64) -> Self {
        Self::default().at(sequence)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.sequence)?;
        let Some(origin) = self.origin else {
            return Ok(());
        };
        write!(f, "-{:x}-{:x}", origin.history, origin.end)?;
        origin
            .journal
            .map_or(Ok(()), |journal| write!(f, "-{journal:x}"))
    }
}

impl FromStr for Position {
    type Err = SubscriptionError;

    fn from_str(text: &str) -> Result<Self, SubscriptionError> {
        let parse = || {
            let mut parts = text.splitn(4, '-');
            let sequence = parts.next()?.parse().ok()?;
            let numbers = parts.map(|part| u64::from_str_radix(part, 16).ok());
            let origin = match numbers.collect::<Option<Vec<_>>>()?[..] {
                [] => None,
                [_] => return None,
                [history, end, ref journal @ ..] => Some(Provenance {
                    history,
                    end,
                    journal: journal.first().copied(),
                }),
            };
            Some(Self { sequence, origin })
        };
        parse().ok_or(SubscriptionError::InvalidPosition)
    }
}

impl Serialize for Position {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.to_string())
    }
}

impl<'de> Deserialize<'de> for Position {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}
