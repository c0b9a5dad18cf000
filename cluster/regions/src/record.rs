//! The stored and transmitted form of a state: its key and then its fields, in postcard. The last
//! event of the journal `KIND/KEY` holds the current state.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};
use treewarden_cluster::remote::SharedBytes;
use treewarden_persistence::{Event, Journal, NewEvent, ReadError};
use treewarden_runtime::{Failure, wire::codec};

use crate::replicated::Replicated;

/// The event name. A new format needs a new name, because the version belongs to the user.
const NAME: &str = "replicated-1";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Record {
    version: u32,
    bytes: SharedBytes,
}

/// Whether the limit on nesting applies to a state.
///
/// Release 0.1.1 had no limit. An entity that finds a deeper state in its own store continues
/// without one, so that it can still serve, change and merge that state.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Nesting {
    Limited,
    Unlimited,
}

impl Record {
    pub(crate) fn new<S: Replicated>(
        key: &S::Key,
        state: &S,
        nesting: Nesting,
    ) -> Result<Self, Failure> {
        let bytes = match nesting {
            Nesting::Limited => codec::to_vec(&(key, state))?.into(),
            Nesting::Unlimited => postcard::to_vec(&(key, state))
                .map_err(codec::Error::from)?
                .into(),
        };
        Ok(Self {
            version: S::VERSION,
            bytes,
        })
    }

    pub(crate) fn of(event: &Event<'_>) -> Result<Self, Failure> {
        if event.name != NAME {
            return Err(Failure::msg(format!(
                "the journal has an event {:?}, which is not a replicated state; give this entity \
                 type a name that no other type has used",
                event.name
            )));
        }
        Ok(Self {
            version: event.version,
            bytes: event.payload.to_vec().into(),
        })
    }

    /// Returns the newest record of a journal.
    pub(crate) async fn last(journal: &Journal) -> Result<Option<Self>, Failure> {
        loop {
            let sequence = journal.last_sequence();
            let mut replay = journal.replay(sequence..);
            let events = match replay.next().await {
                // The entity has written newer records in the meantime.
                Err(ReadError::Gone { .. }) if journal.last_sequence() > sequence => continue,
                events => events?,
            };
            let last = events.and_then(|events| events.iter().last());
            return last.as_ref().map(Self::of).transpose();
        }
    }

    pub(crate) fn event(&self) -> NewEvent<'_> {
        NewEvent::new(NAME, self.version, &self.bytes)
    }

    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn key<S: Replicated>(&self) -> Result<S::Key, Failure> {
        Ok(codec::take_from_bytes(&self.bytes)?.0)
    }

    pub(crate) fn state<S: Replicated>(&self, nesting: Nesting) -> Result<S, Failure> {
        let (_, fields) = codec::take_from_bytes::<S::Key>(&self.bytes)?;
        let version = self.version;
        let known = S::VERSION;
        let decode = || match nesting {
            Nesting::Limited => codec::take_from_bytes(fields),
            Nesting::Unlimited => postcard::take_from_bytes(fields).map_err(codec::Error::from),
        };
        match version.cmp(&known) {
            Ordering::Less => S::upgrade(version, fields),
            Ordering::Equal => match decode() {
                Ok((state, [])) => Ok(state),
                Err(error @ codec::Error::TooDeep) => Err(error.into()),
                _ => Err(Failure::msg(format!(
                    "failed to decode a state of version {version}, because its fields differ from \
                     this program's; increase Replicated::VERSION when they change"
                ))),
            },
            Ordering::Greater => Err(Failure::msg(format!(
                "a state has version {version}, and this program reads up to {known}; update it"
            ))),
        }
    }
}
