//! PostgreSQL over its Unix socket. One statement inserts a batch of events.

use ::postgres::fallible_iterator::FallibleIterator;
use ::postgres::{Client, Config, NoTls, Statement};

use crate::group::{Database, Event};
use crate::load::{self, Job, Outcome, Task};

pub(crate) struct Store {
    client: Client,
    insert: Statement,
    table: &'static str,
    /// The server's backend process for this connection.
    process: String,
}

impl Database for Store {
    fn open(job: &Job) -> Outcome<Self> {
        let mut config = Config::new();
        config
            .host_path(&job.directory)
            .user("app")
            .dbname("postgres");
        let mut client = config.connect(NoTls)?;
        let table = match job.task {
            Task::Load | Task::Read => "loaded",
            _ => "written",
        };
        if job.task != Task::Read {
            client.batch_execute(&format!(
                "CREATE TABLE {table} (
                    journal int4, sequence int8, payload bytea, PRIMARY KEY (journal, sequence)
                )"
            ))?;
        }
        let insert = format!(
            "INSERT INTO {table} SELECT * FROM unnest($1::int4[], $2::int8[], $3::bytea[])"
        );
        let process: i32 = client.query_one("SELECT pg_backend_pid()", &[])?.get(0);
        Ok(Self {
            insert: client.prepare(&insert)?,
            client,
            table,
            process: process.to_string(),
        })
    }

    fn commit(&mut self, group: &[Event]) -> Outcome {
        let journals: Vec<_> = group.iter().map(|event| event.journal as i32).collect();
        let sequences: Vec<_> = group.iter().map(|event| event.sequence as i64).collect();
        let payloads: Vec<_> = group.iter().map(|event| &*event.payload).collect();
        let columns: [&(dyn ::postgres::types::ToSql + Sync); 3] =
            [&journals, &sequences, &payloads];
        self.client.execute(&self.insert, &columns)?;
        Ok(())
    }

    fn read(&mut self, mut see: impl FnMut(&[u8])) -> Outcome {
        let table = self.table;
        let select = format!("SELECT payload FROM {table} WHERE journal = 0 ORDER BY sequence");
        let mut rows = self.client.query_raw(&select, [0_i32; 0])?;
        while let Some(row) = rows.next()? {
            see(row.get(0));
        }
        Ok(())
    }

    /// Finishes the server's background work, so that it does not disturb other measurements.
    fn close(mut self, job: &Job) -> Outcome<u64> {
        let table = self.table;
        if job.task == Task::Append {
            self.client.batch_execute(&format!("DROP TABLE {table}"))?;
            self.client.batch_execute("CHECKPOINT")?;
            return Ok(0);
        }
        self.client
            .batch_execute(&format!("VACUUM ANALYZE {table}"))?;
        self.client.batch_execute("CHECKPOINT")?;
        let size = format!("SELECT pg_total_relation_size('{table}')");
        let bytes: i64 = self.client.query_one(&size, &[])?.get(0);
        Ok(bytes as u64)
    }

    fn processor_ms_elsewhere(&self) -> f64 {
        load::processor_ms(&self.process).unwrap_or_default()
    }
}
