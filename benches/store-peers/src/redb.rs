//! redb with its default settings, which sync each transaction.

use std::fs;

use ::redb::{Database as Redb, ReadableDatabase, ReadableTable, TableDefinition};

use crate::group::{Database, Event};
use crate::load::{Job, Outcome};

const EVENTS: TableDefinition<'_, (u32, u64), &[u8]> = TableDefinition::new("events");

pub(crate) struct Store(Redb);

impl Database for Store {
    fn open(job: &Job) -> Outcome<Self> {
        fs::create_dir_all(&job.directory)?;
        Ok(Self(Redb::create(job.directory.join("events.redb"))?))
    }

    fn commit(&mut self, group: &[Event]) -> Outcome {
        let transaction = self.0.begin_write()?;
        let mut events = transaction.open_table(EVENTS)?;
        for event in group {
            events.insert((event.journal, event.sequence), &*event.payload)?;
        }
        drop(events);
        transaction.commit()?;
        Ok(())
    }

    fn read(&mut self, mut see: impl FnMut(&[u8])) -> Outcome {
        let events = self.0.begin_read()?.open_table(EVENTS)?;
        for event in events.range((0, 0)..(1, 0))? {
            see(event?.1.value());
        }
        Ok(())
    }
}
