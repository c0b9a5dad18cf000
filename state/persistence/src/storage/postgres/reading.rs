//! Reads files over a separate connection.

use std::sync::Arc;

use tokio_postgres::Row;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;

use super::failure::Failure;
use super::known::{BLOCK, Block, Known};
use super::link::Link;
use super::schema::Schema;
use crate::storage::StorageErrorKind::Failed;
use crate::storage::{FileName, Reader, StorageError};

/// The approximate maximum size of one response.
const ANSWER_MAX: usize = 4 << 20;

#[derive(Debug)]
pub(super) struct PostgresReader {
    pub(super) link: Arc<Link>,
    pub(super) schema: Result<Schema, String>,
    pub(super) known: Arc<Known>,
}

impl Reader for PostgresReader {
    fn read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, StorageError> {
        self.try_read(file, offset, into).map_err(|failure| {
            let place = self.link.server.place();
            failure.into_storage(format!("read {file} at offset {offset}, in {place}"))
        })
    }
}

impl PostgresReader {
    fn try_read(&self, file: &FileName, offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
        let known = self.known.number(file);
        let number = known.map_or_else(|| self.number(file), Ok)?;
        match self.read_number(number, offset, into) {
            // There may be another file of that name by now.
            Err(failure) if known.is_some() && failure.is(&SqlState::UNDEFINED_TABLE) => {
                self.known.forget_number(file);
                self.read_number(self.number(file)?, offset, into)
            }
            read => read,
        }
    }

    fn read_number(&self, file: i64, offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
        let mut filled = 0;
        while filled < into.len() {
            let from = offset + filled as u64;
            let rest = into.len() - filled;
            // A large read is a sequential scan, so it bypasses the cache.
            let (wanted, read) = match rest >= BLOCK {
                true => {
                    let wanted = rest.min(ANSWER_MAX);
                    let piece = &mut into[filled..filled + wanted];
                    (wanted, copy(&self.rows(file, from, wanted)?, from, piece)?)
                }
                false => {
                    let start = from - from % BLOCK as u64;
                    let skipped = (from - start) as usize;
                    let wanted = rest.min(BLOCK - skipped);
                    let block = self.block(file, start, skipped + wanted)?;
                    let bytes = block.bytes.get(skipped..).unwrap_or_default();
                    let read = bytes.len().min(wanted);
                    into[filled..filled + read].copy_from_slice(&bytes[..read]);
                    (wanted, read)
                }
            };
            filled += read;
            if read < wanted {
                break;
            }
        }
        Ok(filled)
    }

    /// The block that begins at `start`, with `length` bytes if the file has so many.
    fn block(&self, file: i64, start: u64, length: usize) -> Result<Block, Failure> {
        let find = || self.known.block(file, start);
        let is_enough = |block: &Block| block.bytes.len() >= length;
        if let Some(block) = find().filter(is_enough) {
            return Ok(block);
        }
        let _reading = self.known.begin_reading();
        let known = find();
        if let Some(block) = known.clone().filter(is_enough) {
            return Ok(block);
        }
        // Only what is new at the end of the file.
        let mut bytes = known.map_or_else(Vec::new, |block| block.bytes.to_vec());
        let filled = bytes.len();
        bytes.resize(BLOCK, 0);
        let from = start + filled as u64;
        let rows = self.rows(file, from, BLOCK - filled)?;
        let read = copy(&rows, from, &mut bytes[filled..])?;
        bytes.truncate(filled + read);
        let block = Block {
            file,
            start,
            bytes: Arc::new(bytes),
        };
        self.known.set_block(block.clone());
        Ok(block)
    }

    fn number(&self, file: &FileName) -> Result<i64, Failure> {
        let schema = self.schema.clone().map_err(Failure::Refused)?;
        let name = file.clone();
        let number = self.link.request(move |client, _| {
            let (schema, name) = (schema.clone(), name.clone());
            async move { schema.number(&client, name.as_str()).await }
        })?;
        self.known.set_number(file, number);
        Ok(number)
    }

    /// The rows with the bytes of a range.
    fn rows(&self, file: i64, offset: u64, length: usize) -> Result<Vec<Row>, Failure> {
        let schema = self.schema.clone().map_err(Failure::Refused)?;
        let table = schema.bytes(file);
        // The first row may begin before the range.
        let range = format!(
            "SELECT at, bytes FROM {table} \
             WHERE at >= (SELECT max(at) FROM {table} WHERE at <= $1) AND at < $2 ORDER BY at"
        );
        let (from, end) = (offset as i64, (offset + length as u64) as i64);
        self.link.request(move |client, _| {
            let range = range.clone();
            async move {
                let parameters = [(&from as _, Type::INT8), (&end as _, Type::INT8)];
                Ok(client.query_typed(&range, &parameters).await?)
            }
        })
    }
}

/// Copies the bytes from `offset` on out of rows that follow each other, and returns how many there were.
fn copy(rows: &[Row], offset: u64, into: &mut [u8]) -> Result<usize, Failure> {
    let mut filled = 0;
    for row in rows {
        let (at, bytes): (i64, &[u8]) = (row.try_get(0)?, row.try_get(1)?);
        let next = offset + filled as u64;
        let Some(skipped) = next.checked_sub(at as u64) else {
            let text = format!("the rows from {next} to {at} are missing; restore a backup");
            return Err(Failure::found(Failed, text));
        };
        let Some(bytes) = bytes.get(skipped as usize..) else {
            break; // Behind the end.
        };
        let length = bytes.len().min(into.len() - filled);
        into[filled..filled + length].copy_from_slice(&bytes[..length]);
        filled += length;
    }
    Ok(filled)
}
