//! [`Table`]: the statements of an export.
//!
//! A rebuild never drops or empties the table. Each store first [sweeps](Table::sweep) the rows that
//! are ahead of their entities, and its events then overwrite the others.

use std::time::SystemTime;

use tokio_postgres::Transaction;
use tokio_postgres::types::Type;
use treewarden_base::join::try_join_all;
use treewarden_persistence::Store;
use treewarden_persistence::follow::Followed;
use treewarden_runtime::Failure;

use super::json::NUL;
use super::values::{Encoded, Value};
use crate::base::Range;
use crate::features::read_models::postgres::Sweep;
use crate::protocol::hash;

/// The number of keys that one transaction of a sweep checks.
const SWEEP_KEYS: usize = 512;

pub(super) struct Table {
    /// The quoted name. The name of a read model has no character that needs an escape.
    name: String,
    /// The name of an index, which also shows that this export has created the table.
    mark: String,
    /// The name of the `jsonb` column.
    column: &'static str,
    primary_key: &'static str,
    pub(super) entity_type: &'static str,
}

/// The changes of one batch. The rows are stored by column, and are written after the deletions.
#[derive(Default)]
pub(crate) struct Rows {
    deleted: Vec<String>,
    keys: Vec<String>,
    ranges: Vec<i16>,
    sequences: Vec<i64>,
    values: Vec<Option<String>>,
    times: Vec<Option<SystemTime>>,
    errors: Vec<Option<String>>,
    pub(super) bytes: usize,
}

impl Rows {
    pub(super) fn delete(&mut self, key: &str) {
        self.deleted.push(escape(key));
    }

    pub(super) fn put(&mut self, key: &str, cause: &Followed<Encoded>, value: Value) {
        self.bytes += value.json.as_ref().map_or(0, String::len);
        self.keys.push(escape(key));
        self.ranges.push(Range::of(&key.into()).0.cast_signed());
        self.sequences.push(cause.sequence.cast_signed());
        self.values.push(value.json);
        self.times.push(cause.committed_at);
        self.errors.push(value.error.as_deref().map(escape));
    }

    /// Returns the key and the cause of each row that lacks its value.
    pub(super) fn unreadable(&self) -> impl Iterator<Item = (&String, &String)> {
        let rows = self.keys.iter().zip(&self.errors);
        rows.filter_map(|(key, error)| Some((key, error.as_ref()?)))
    }
}

/// Removes the NULs of a text, which PostgreSQL refuses. Different texts stay different.
fn escape(text: &str) -> String {
    text.replace(NUL, "␀1").replace('\0', "␀0")
}

fn unescape(text: &str) -> String {
    text.replace("␀0", "\0").replace("␀1", "␀")
}

impl Table {
    pub(super) fn new(app: &str, name: &str, entity_type: &'static str, has_events: bool) -> Self {
        let (column, primary_key) = if has_events {
            ("event", "key, sequence")
        } else {
            ("state", "key")
        };
        Self {
            name: format!("\"{}\"", name.replace('-', "_")),
            mark: format!("treewarden_{column}_{:08x}", hash(app, name)),
            column,
            primary_key,
            entity_type,
        }
    }

    /// Creates the table if it is missing, and refuses one that has another origin.
    pub(super) async fn create(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let Self {
            name,
            mark,
            column,
            primary_key,
            ..
        } = self;
        let find = "SELECT to_regclass($1) IS NOT NULL, EXISTS (
            SELECT FROM pg_index JOIN pg_class ON oid = indexrelid
            WHERE indrelid = to_regclass($1) AND relname = $2)";
        let values = [(name as _, Type::TEXT), (mark as _, Type::TEXT)];
        let found = transaction.query_typed_one(find, &values).await?;
        if found.try_get(1)? {
            return Ok(());
        }
        if found.try_get(0)? {
            return Err(Failure::msg(format!(
                "the table {name} exists, but lacks the index {mark} with which this export marks \
                 its table; give the export another name, or drop that table"
            )));
        }
        let create = format!(
            "CREATE TABLE {name} (
                key text NOT NULL,
                {column} jsonb,
                sequence bigint NOT NULL,
                committed_at timestamptz,
                error text,
                key_range smallint NOT NULL,
                PRIMARY KEY ({primary_key})
            );
            CREATE INDEX {mark} ON {name} (key_range, key)"
        );
        Ok(transaction.batch_execute(&create).await?)
    }

    /// Writes a batch. A row never goes back to an earlier change, and one that is unchanged keeps
    /// its time, which a compaction or a restore may have taken from the store.
    pub(super) async fn write(
        &self,
        transaction: &Transaction<'_>,
        rows: &Rows,
    ) -> Result<(), Failure> {
        let Self {
            name,
            column,
            primary_key,
            ..
        } = self;
        if !rows.deleted.is_empty() {
            let delete = format!("DELETE FROM {name} WHERE key = ANY ($1)");
            let keys = [(&rows.deleted as _, Type::TEXT_ARRAY)];
            transaction.execute_typed(&delete, &keys).await?;
        }
        if rows.keys.is_empty() {
            return Ok(());
        }
        let upsert = format!(
            "INSERT INTO {name} AS present (key, key_range, sequence, {column}, committed_at, error)
            SELECT * FROM unnest($1, $2, $3, $4::jsonb[], $5, $6)
            ON CONFLICT ({primary_key}) DO UPDATE
            SET sequence = excluded.sequence, {column} = excluded.{column}, error = excluded.error,
                committed_at = coalesce(excluded.committed_at,
                    CASE WHEN present.sequence = excluded.sequence THEN present.committed_at END)
            WHERE present.sequence < excluded.sequence
                OR present.sequence = excluded.sequence AND (present.{column}, present.error)
                    IS DISTINCT FROM (excluded.{column}, excluded.error)"
        );
        let columns = [
            (&rows.keys as _, Type::TEXT_ARRAY),
            (&rows.ranges as _, Type::INT2_ARRAY),
            (&rows.sequences as _, Type::INT8_ARRAY),
            (&rows.values as _, Type::TEXT_ARRAY),
            (&rows.times as _, Type::TIMESTAMPTZ_ARRAY),
            (&rows.errors as _, Type::TEXT_ARRAY),
        ];
        transaction.execute_typed(&upsert, &columns).await?;
        Ok(())
    }

    /// Checks the next keys, and deletes the rows whose changes the store does not have. Their
    /// entities were deleted while the export was behind, or a restore has lost those changes.
    pub(super) async fn sweep(
        &self,
        transaction: &Transaction<'_>,
        store: &Store,
        sweep: Sweep,
    ) -> Result<Option<Sweep>, Failure> {
        let name = &self.name;
        let select = format!(
            "SELECT key_range, key FROM {name} WHERE (key_range, key) >= ($1, $2) AND key_range <= $3
            GROUP BY 1, 2 ORDER BY 1, 2 LIMIT {SWEEP_KEYS}"
        );
        let bounds = [
            (&sweep.range as _, Type::INT2),
            (&sweep.key as _, Type::TEXT),
            (&sweep.last_range as _, Type::INT2),
        ];
        let page = transaction.query_typed(&select, &bounds).await?;
        let Some(last) = page.last() else {
            return Ok(None);
        };
        let keys = page.iter().map(|row| row.try_get(1));
        let keys: Vec<String> = keys.collect::<Result<_, _>>()?;
        let load = |key: &String| {
            let journal = store.journal(format!("{}/{}", self.entity_type, unescape(key)));
            async move { journal.load().await.map(u64::cast_signed) }
        };
        let sequences = try_join_all(keys.iter().map(load)).await?;
        let delete = format!(
            "DELETE FROM {name} AS present USING unnest($1, $2) AS stored (key, sequence)
            WHERE present.key = stored.key AND present.sequence > stored.sequence"
        );
        let stored = [
            (&keys as _, Type::TEXT_ARRAY),
            (&sequences as _, Type::INT8_ARRAY),
        ];
        transaction.execute_typed(&delete, &stored).await?;
        let next = Sweep {
            range: last.try_get(0)?,
            key: last.try_get(1)?,
            ..sweep
        };
        Ok((page.len() == SWEEP_KEYS).then_some(next))
    }
}
