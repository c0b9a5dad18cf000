//! fjall with its default settings, except that each batch is synced.

use ::fjall::{Database as Fjall, Keyspace, KeyspaceCreateOptions, PersistMode};

use crate::group::{Database, Event};
use crate::load::{Job, Outcome};

pub(crate) struct Store {
    database: Fjall,
    events: Keyspace,
}

impl Database for Store {
    fn open(job: &Job) -> Outcome<Self> {
        let database = Fjall::builder(&job.directory).open()?;
        let events = database.keyspace("events", KeyspaceCreateOptions::default)?;
        Ok(Self { database, events })
    }

    fn commit(&mut self, group: &[Event]) -> Outcome {
        let mut batch = self
            .database
            .batch()
            .durability(Some(PersistMode::SyncData));
        for event in group {
            // Big-endian keys sort in numeric order.
            let mut key = [0; 12];
            key[..4].copy_from_slice(&event.journal.to_be_bytes());
            key[4..].copy_from_slice(&event.sequence.to_be_bytes());
            batch.insert(&self.events, key, &*event.payload);
        }
        Ok(batch.commit()?)
    }

    fn read(&mut self, mut see: impl FnMut(&[u8])) -> Outcome {
        for event in self.events.prefix(0_u32.to_be_bytes()) {
            see(&event.value()?);
        }
        Ok(())
    }
}
