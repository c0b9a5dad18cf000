//! Detects a journal that was written with another persistence model.
//!
//! The log marks each entry as events or as a whole state, so the model of every journal is known
//! without a separate record, including journals that earlier releases wrote.

use std::fmt;

use crate::Journal;

/// How a persistent actor stores its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Model {
    /// As events, with optional snapshots. See [`EventSourced`](super::EventSourced).
    EventSourced,
    /// As one whole state. See [`StateStored`](super::StateStored).
    StateStored,
}

impl Model {
    /// Returns the model of the data in `journal` that an actor with this model would not read.
    pub(super) fn conflict_in(self, journal: &Journal) -> Option<Self> {
        let stored = journal.numbers()?;
        let state = stored.state;
        match self {
            Self::EventSourced => state.map(|_| Self::StateStored),
            Self::StateStored => {
                let revision = state.unwrap_or(0);
                (stored.last > revision).then_some(Self::EventSourced)
            }
        }
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::EventSourced => "event-sourced",
            Self::StateStored => "state-stored",
        })
    }
}
