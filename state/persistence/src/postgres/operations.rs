//! The requests of a storage. Each is executed in the format that its schema has.

use std::sync::Arc;

use futures_util::future::try_join_all;
use tokio::sync::Mutex;
use tokio_postgres::Row;
use tokio_postgres::error::SqlState;

use super::failure::Failure;
use super::home::Home;
use super::link::{Attempt, Link};
use super::right::{self, Right, new_stamp};
use super::schema::Format;
use super::{format1, format2};
use crate::common::polled::keep_polled;
use crate::storage::StorageErrorKind::{Failed, NotFound};
use crate::storage::{DurableEnd, Epoch, FileInfo, FileName};

/// A request that only the current writer may make.
#[derive(Clone, Debug)]
pub(super) enum Change {
    Append(Append),
    Create(FileName),
    Truncate {
        file: FileName,
        id: i64,
        length: i64,
    },
    Remove {
        file: FileName,
        /// The length of the file, as far as it is known.
        length: u64,
    },
    /// Records this location as the original one.
    Settle(String),
    Mark(DurableEnd),
    /// Checks that the writer is not fenced.
    Check,
}

/// Bytes for the end of the file `id`.
#[derive(Clone, Debug)]
pub(super) struct Append {
    pub(super) id: i64,
    pub(super) offset: i64,
    pub(super) bytes: Arc<[u8]>,
}

/// A byte range of the file `id`.
pub(super) struct Read {
    pub(super) file: FileName,
    pub(super) id: i64,
    pub(super) range: (i64, i64),
}

/// The result of a claim.
pub(super) struct Claim {
    pub(super) format: Format,
    pub(super) right: Right,
    pub(super) home: Home,
}

/// Files with their ids.
pub(super) type Listing = Vec<(FileInfo, i64)>;

/// Rows whose last two columns are the offset and the bytes of a chunk, or null.
pub(super) struct Chunks(pub(super) Vec<Row>);

impl Chunks {
    /// Returns the SQL for these two columns, so that the server sends only the requested bytes.
    pub(super) fn trimmed((at, bytes): (&str, &str), (start, end): (&str, &str)) -> String {
        // `substr` takes 32-bit numbers, and also counts the positions before the first byte.
        format!(
            "{at} + greatest({start} - {at}, 0), \
             substr({bytes}, least({start} - {at} + 1, 1 << 30)::int, ({end} - {start})::int)"
        )
    }

    pub(super) fn in_order(&self) -> Result<Vec<(u64, &[u8])>, Failure> {
        let mut chunks = Vec::with_capacity(self.0.len());
        for row in &self.0 {
            if let Some(at) = row.try_get::<_, Option<i64>>(row.len() - 2)? {
                chunks.push((at as u64, row.try_get(row.len() - 1)?));
            }
        }
        chunks.sort_by_key(|(at, _)| *at);
        Ok(chunks)
    }
}

impl Link {
    /// Fences the previous writer. Creates the store, and its tables, if they do not exist.
    pub(super) async fn claim(self: &Arc<Self>, floor: Epoch) -> Result<Claim, Failure> {
        let floor = i64::try_from(floor.0).unwrap_or(i64::MAX);
        let stamp = new_stamp()?;
        // The request holds this lock even if its caller is cancelled. An abandoned claim therefore
        // completes before the next one of this process starts, and cannot fence it.
        let key = (self.schema.clone(), self.store.clone());
        let claims = self.server.claims.get(key, Mutex::default);
        let link = self.clone();
        keep_polled(async move {
            let turn = claims.lock_owned().await;
            let claiming = link.request(move |attempt| {
                let _turn = &turn;
                claim(attempt, floor, stamp)
            });
            claiming.await
        })
        .await
    }

    /// Makes a change durably, and returns the right that holds afterwards.
    pub(super) async fn change(
        self: &Arc<Self>,
        format: Format,
        right: Right,
        change: Change,
    ) -> Result<Right, Failure> {
        // The *stamp* is a random number that each change must present. Replacing it makes a late
        // duplicate of a creation, truncation or removal ineffective. An append needs no new stamp,
        // because it must also match the file's length.
        let next = match change {
            Change::Create(_) | Change::Truncate { .. } | Change::Remove { .. } => new_stamp()?,
            _ => right.stamp,
        };
        // The server can have the new stamp before the change is acknowledged. A verification that
        // finds this stamp must not count it as a loss.
        if let Some(member) = self.member.as_ref().filter(|_| next != right.stamp) {
            member.changing(next);
        }
        let acknowledged = || {
            let right = Right {
                stamp: next,
                ..right
            };
            if let Some(member) = &self.member {
                member.changed(&change, right);
            }
            right
        };

        // Nearly every change is an append that its first call completes. That call needs no task,
        // so it does not wake the server's thread while a batch is in flight.
        let mut first_result = None;
        if let (Format::Two, Change::Append(append)) = (format, &change) {
            let call = format2::append_call(self, right, append);
            first_result = self.call_if_batched(call).await;
            if matches!(&first_result, Some(Ok(accepted)) if !accepted.is_empty()) {
                return Ok(acknowledged());
            }
        }

        let change = change.clone();
        let changing = self.request(move |attempt| {
            let change = change.clone();
            // The first attempt only interprets the result of the call above, if there was one.
            // Later attempts send the append again.
            let result = first_result.take();
            async move {
                if let (Change::Append(append), Some(result)) = (&change, result) {
                    return format2::append_outcome(&attempt, right, append, result).await;
                }
                match format {
                    Format::One => Box::pin(format1::change(&attempt, right, &change, next)).await,
                    Format::Two => format2::change(&attempt, right, &change, next).await,
                }
            }
        });
        changing.await?;
        Ok(acknowledged())
    }

    /// Returns the files, sorted by name.
    pub(super) async fn list(self: &Arc<Self>) -> Result<Listing, Failure> {
        let listing = self.request(|Attempt { link, .. }| async move {
            match link.format().await? {
                Some(Format::One) => format1::list(&link).await.map(Some),
                Some(Format::Two) => Ok(format2::list(&link).await?.map(|(files, _)| files)),
                None => Ok(None),
            }
        });
        let missing = || Failure::found(NotFound, "there is no store");
        let mut files = listing.await?.ok_or_else(missing)?;
        files.sort_by(|(a, _), (b, _)| a.name.cmp(&b.name));
        Ok(files)
    }

    pub(super) async fn recorded_end(self: &Arc<Self>) -> Result<Option<DurableEnd>, Failure> {
        let reading = self.request(|Attempt { link, .. }| async move {
            match link.format().await? {
                Some(Format::One) => format1::recorded_end(&link).await,
                Some(Format::Two) => Ok(format2::list(&link).await?.and_then(|(_, end)| end)),
                None => Ok(None),
            }
        });
        reading.await
    }

    pub(super) async fn file_id(self: &Arc<Self>, file: &FileName) -> Result<i64, Failure> {
        let mut files = self.list().await?.into_iter();
        let (_, id) = files
            .find(|(found, _)| found.name == *file)
            .ok_or_else(Failure::no_file)?;
        Ok(id)
    }

    /// Returns the chunks of each range. The ranges share round trips.
    pub(super) async fn read(self: &Arc<Self>, reads: Arc<[Read]>) -> Result<Vec<Chunks>, Failure> {
        let reading = self.request(move |Attempt { link, .. }| {
            let reads = reads.clone();
            async move {
                match link.layout.last_seen(&link).await? {
                    Some(Format::One) => link.read_tables(&reads).await,
                    Some(Format::Two) => {
                        let calls = reads.iter();
                        let calls =
                            calls.map(|call| format2::read(&link, &call.file, call.id, call.range));
                        // Yielding between the calls would split their batch.
                        tokio::task::coop::unconstrained(try_join_all(calls)).await
                    }
                    None => Err(Failure::no_file()),
                }
            }
        });
        reading.await
    }

    /// Reads from format 1, which has a table for each file.
    async fn read_tables(&self, reads: &[Read]) -> Result<Vec<Chunks>, Failure> {
        let mut chunks = Vec::with_capacity(reads.len());
        let files: Vec<_> = reads.chunk_by(|a, b| a.id == b.id).collect();
        for reads in files {
            match format1::read(self, reads).await {
                // The table was dropped by a removal, and not by a migration.
                Err(failure)
                    if failure.is(&SqlState::UNDEFINED_TABLE)
                        && self.format().await? == Some(Format::One) =>
                {
                    return Err(Failure::no_file());
                }
                read => chunks.extend(read?),
            }
        }
        Ok(chunks)
    }

    /// Returns the format of this store's schema, or `None` if it has no tables.
    async fn format(&self) -> Result<Option<Format>, Failure> {
        let format = self.layout.current(self).await?;
        format.map(|format| self.supported(format)).transpose()
    }

    fn supported(&self, format: Format) -> Result<Format, Failure> {
        if format == Format::One && !self.store.is_empty() {
            let text = "the schema has tables of format 1, which cannot hold named stores; \
                        convert it with `treewarden store migrate`, or choose another schema";
            return Err(Failure::found(Failed, text));
        }
        Ok(format)
    }
}

/// Makes one attempt to become the store's writer, which fences the previous writer.
///
/// The new epoch exceeds `floor`, and `stamp` is the random number that the writer's changes
/// present.
async fn claim(attempt: Attempt, floor: i64, stamp: i64) -> Result<Claim, Failure> {
    let link = &attempt.link;
    let format = match &link.member {
        None => link.supported(link.layout.prepare(link).await?)?,
        // A *member* is a store of a service, and the service has created the tables. Creating them
        // again here would hide their loss.
        Some(_) => link
            .format()
            .await?
            .ok_or_else(|| right::lost("the tables"))?,
    };

    let claimed = match format {
        Format::One => format1::claim(link, floor, stamp).await,
        Format::Two => format2::claim(&attempt, floor, stamp).await,
    };
    // This attempt fails in any case. Terminating a transaction that has held the lock for too long
    // lets a later attempt succeed.
    if claimed.as_ref().is_err_and(Failure::is_locked) {
        let row = match format {
            Format::One => right::FORMAT1_ROW,
            Format::Two => right::LOG_ROW,
        };
        right::terminate_stuck_writer(&attempt, row).await?;
    }

    let (right, home) = claimed?;
    if let Some((member, guard)) = link.member.as_ref().zip(attempt.guard.as_ref()) {
        // This fails if the service has left the guard's timeline. Otherwise it revokes the
        // previous opening of this store in this process.
        member.claimed(&link.store, guard, right)?;
    }
    Ok(Claim {
        format,
        right,
        home,
    })
}
