//! Finds the actors that have durable timers, so that their host can start them. Not part of the
//! public API.
//!
//! Timers usually have the name of their actor's journal. Otherwise an event with that name precedes
//! each event with the timers.

use std::sync::Arc;

use super::schedule::Schedule;
use super::timers::TIMERS;
use crate::{ReadError, Store};

const PREFIX: &str = "$timers/";
/// The event whose payload is the name of the actor's journal.
pub(super) const OWNER: &str = "owner";

pub(super) fn journal_of(name: &str) -> String {
    format!("{PREFIX}{name}")
}

/// The stored timers of one actor, of which at least one is set.
#[derive(Debug)]
pub struct PendingTimers {
    /// The name of the actor's journal.
    pub owner: String,
    journal: Arc<str>,
    last: u64,
}

impl PendingTimers {
    /// Reads the timers of all actors in a store.
    ///
    /// # Errors
    ///
    /// Fails if the store cannot be read. Damaged timers are left to the start of their actor.
    pub async fn all(store: &Store) -> Result<Vec<Self>, ReadError> {
        let mut all = Vec::new();
        for journal in store.resident_journals(PREFIX) {
            match Self::read(store, journal).await {
                Ok(pending) => all.extend(pending),
                // A running actor has replaced these timers during the read.
                Err(ReadError::Gone { .. }) => {}
                Err(error) if error.is_damage() => {
                    crate::log_limited!(warn, %error, "failed to read the durable timers of an actor");
                }
                Err(error) => return Err(error),
            }
        }
        Ok(all)
    }

    async fn read(store: &Store, name: Arc<str>) -> Result<Option<Self>, ReadError> {
        let journal = store.journal(name.clone());
        let last = journal.last_sequence();
        let first = journal.first_sequence().max(last.saturating_sub(1));

        let mut owner = name[PREFIX.len()..].to_owned();
        let mut has_timers = false;
        let mut replay = journal.replay(first..=last);
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                match event.name {
                    OWNER => owner = String::from_utf8_lossy(event.payload).into(),
                    TIMERS => has_timers = Schedule::has_timers(event.payload),
                    _ => {}
                }
            }
        }

        Ok(has_timers.then_some(Self {
            owner,
            journal: name,
            last,
        }))
    }

    /// Returns whether the actor has changed its timers since they were read.
    #[must_use]
    pub fn have_changed(&self, store: &Store) -> bool {
        store.journal(self.journal.clone()).last_sequence() != self.last
    }
}
