//! [`Table`]: the statements of an export.
//!
//! Two kinds of notes beside the cursors belong to it. One has the table's file, which `TRUNCATE`
//! and `DROP` change. The others name the rows that the database has refused.

use std::sync::Arc;
use std::time::SystemTime;

use ring::digest::{SHA256, digest};
use tokio::sync::OnceCell;
use tokio_postgres::types::Type;
use tokio_postgres::{Error, Transaction};
use treewarden_base::random::fresh_seed;
use treewarden_postgres::describe;
use treewarden_postgres::scripts::ExportTable;
use treewarden_runtime::Failure;

use super::BATCH_BYTES;
use super::json::NUL;
use super::values::Value;
use crate::base::Range;
use crate::features::read_models::postgres::{Cursors, located, script_failure};
use crate::protocol::hex;

/// The classes of errors that one row can cause: in an expression, a constraint, a view's check,
/// the size of an index entry, or a trigger.
const ROW_ERRORS: [&str; 5] = ["22", "23", "44", "54", "P0"];

pub(super) struct Table {
    pub(super) cursors: Arc<Cursors>,
    pub(super) definition: ExportTable,
    pub(super) has_events: bool,
    pub(super) schema: OnceCell<String>,
}

/// A row to write. Without a value, it deletes the rows of its key that have a higher sequence.
pub(crate) struct Row {
    pub(super) key: String,
    pub(super) sequence: u64,
    pub(super) time: Option<SystemTime>,
    pub(super) value: Option<Value>,
}

impl Row {
    pub(super) fn delete_after(key: &str, sequence: u64) -> Self {
        Self {
            key: key.into(),
            sequence,
            time: None,
            value: None,
        }
    }

    /// Returns the row that replaces a refused value. The previous value is outdated, and could
    /// keep another entity from taking a unique value.
    fn blank(&self, cause: &str) -> Option<Self> {
        let error = Some(format!("the database has refused the value: {cause}"));
        self.value.is_some().then(|| Self {
            key: self.key.clone(),
            value: Some(Value { json: None, error }),
            ..*self
        })
    }

    pub(super) fn size(&self) -> usize {
        let json = self.value.as_ref().and_then(|value| value.json.as_ref());
        self.key.len() + json.map_or(0, String::len)
    }
}

/// The origin of the rows of a write.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// A build repeats earlier changes, so they do not replace a row with a higher sequence.
    Changes,
    Present,
}

/// Removes the NULs of a text, which PostgreSQL refuses. Different texts stay different.
fn escape(text: &str) -> String {
    text.replace(NUL, "␀1").replace('\0', "␀0")
}

pub(super) fn unescape(text: &str) -> String {
    text.replace("␀0", "\0").replace("␀1", "␀")
}

impl Table {
    /// Returns the qualified name.
    pub(super) fn name(&self) -> Result<String, Failure> {
        let schema = located(&self.schema)?;
        Ok(format!("{schema}.{}", self.definition.name))
    }

    /// Creates what is missing, and starts a rebuild if the table has lost its rows.
    ///
    /// The first check of a process (`is_start`) is always complete. A later one ends early if the
    /// table still has the file that its note names.
    pub(super) async fn check(&self, is_start: bool) -> Result<(), Failure> {
        let cursors = &*self.cursors;
        let locate = || cursors.locate(&self.definition.name);
        let schema = self.schema.get_or_try_init(locate).await?;
        let name = self.name()?;
        let note = format!("$file/{}", cursors.name);

        // The first column is the present file, or an empty text without a table. The second is
        // whether the note names that file, or null without a note.
        let files = format!(
            "SELECT file, file = noted FROM
            (SELECT concat(pg_relation_filenode(to_regclass($n${name}$n$))) AS file) AS present,
            (SELECT min(cursor) AS noted FROM {} WHERE app = '{}' AND name = '{note}') AS note",
            cursors.table()?,
            cursors.app
        );
        if !is_start && cursors.query(&files).await?[0].try_get::<_, Option<bool>>(1)? == Some(true)
        {
            return Ok(());
        }

        let checking = cursors.transact(|transaction, _| {
            Box::pin(async {
                // All processes of the app run this check, so they take turns.
                let lock = format!("SELECT pg_advisory_xact_lock(hashtextextended('{note}', 0))");
                transaction.batch_execute(&lock).await?;

                // This precedes the script, which would mark any table of this name as the export's
                // own.
                self.refuse_foreign(transaction).await?;
                let script = self.definition.script(schema);
                transaction.batch_execute(&script).await.map_err(script_failure)?;

                let file = transaction.query_typed_one(&files, &[]).await?;
                let is_same: Option<bool> = file.try_get(1)?;

                // Without a note, a replaced table cannot be detected, so a build starts only if
                // the table is empty.
                if is_same == Some(false) || self.is_empty(transaction).await? {
                    tracing::info!(target: "treewarden::app", table = name, "building an export whose table is empty or was replaced");
                    cursors.restart(transaction, fresh_seed().cast_signed()).await?;
                }
                self.outdate_namesakes(transaction).await?;

                // `add_note` does not replace a note, so the old one is removed first.
                cursors.remove_note(transaction, &note).await?;
                let file: &str = file.try_get(0)?;
                cursors.add_note(transaction, &note, Range(0), 0, file).await
            })
        });
        checking.await
    }

    /// Clears the files in the notes of all exports with this name. One that follows another entity
    /// type has its own cursors, so after a rollback it must rebuild the rows that this one writes.
    async fn outdate_namesakes(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let cursors = &*self.cursors;
        let (export, _) = cursors.name.split_once('/').unwrap_or_default();
        let update = format!(
            "UPDATE {} SET cursor = '' WHERE app = '{}' AND starts_with(name, '$file/{export}/')",
            cursors.table()?,
            cursors.app
        );
        Ok(transaction.batch_execute(&update).await?)
    }

    async fn is_empty(&self, transaction: &Transaction<'_>) -> Result<bool, Failure> {
        let any = format!("SELECT FROM {} LIMIT 1", self.name()?);
        Ok(transaction.execute_typed(&any, &[]).await? == 0)
    }

    /// Fails if the table has another origin. Migration tools drop the mark, so the right columns
    /// suffice if this export has cursors, or if the table has no rows to lose.
    ///
    /// The *mark* is an index whose name shows which export has created the table.
    async fn refuse_foreign(&self, transaction: &Transaction<'_>) -> Result<(), Failure> {
        let ExportTable { mark, column, .. } = &self.definition;
        let name = self.name()?;
        let select = format!(
            "SELECT (SELECT bool_or(relname = '{mark}')
                    FROM pg_catalog.pg_index JOIN pg_catalog.pg_class ON oid = indexrelid
                    WHERE indrelid = own AND relname ~ '^treewarden_(state|event)_[0-9a-f]+$'),
                ARRAY(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = own)
                    @> '{{key, {column}, sequence, committed_at, error, key_range}}',
                EXISTS (SELECT FROM {} WHERE {})
            FROM to_regclass($n${name}$n$) AS own WHERE own IS NOT NULL",
            self.cursors.table()?,
            self.cursors.own()
        );

        // Without a result, the table does not exist yet, and the script creates it.
        let Some(found) = transaction.query_typed_opt(&select, &[]).await? else {
            return Ok(());
        };

        // `has_own_mark` is `None` if the table has no mark, and `false` if it has that of another
        // export.
        let has_own_mark: Option<bool> = found.try_get(0)?;
        let has_columns: bool = found.try_get(1)?;
        let has_cursors: bool = found.try_get(2)?;
        if has_own_mark.unwrap_or(has_columns && (has_cursors || self.is_empty(transaction).await?))
        {
            return Ok(());
        }
        Err(Failure::msg(format!(
            "the table {name} exists, but this export has not created it; give the export another \
             name, or mark its own table with CREATE INDEX {mark} ON {name} (key_range, key)"
        )))
    }

    /// Returns the start of the names of the notes for refused rows.
    pub(super) fn refusals(&self) -> String {
        format!("$refused/{}/", self.cursors.name)
    }

    /// Returns the name of the note for a key. `event` is 0 for a state or a deletion.
    pub(super) fn refusal(&self, key: &str, event: u64) -> String {
        let hashed = hex(digest(&SHA256, key.as_bytes()).as_ref().iter().copied());
        format!("{}{hashed}/{event}", self.refusals())
    }

    /// Writes rows, of which the deletions come first for each key. Returns a description of each
    /// one that the database has refused, and leaves a note for it.
    pub(super) async fn write(
        &self,
        transaction: &Transaction<'_>,
        rows: &[Row],
        origin: Origin,
    ) -> Result<Vec<String>, Failure> {
        // Halving finds the refused rows, and keeps the order of the others. `parts` is a stack, so
        // the first half is pushed last.
        let mut parts = vec![rows];
        let mut refused = Vec::new();
        while let Some(part) = parts.pop().filter(|part| !part.is_empty()) {
            let is_large = part.iter().map(Row::size).sum::<usize>() > BATCH_BYTES;

            // A single row is attempted whatever its size. A large part is halved without an
            // attempt.
            if let [row] = part {
                if let Some(cause) = self.attempt(transaction, part, origin).await? {
                    // A row with only the error replaces the previous value, which is outdated and
                    // could keep another entity from taking a unique value.
                    if let Some(blank) = row.blank(&cause) {
                        self.attempt(transaction, &[blank], origin).await?;
                    }
                    refused.push((row, cause));
                }
            } else if is_large || self.attempt(transaction, part, origin).await?.is_some() {
                let (first, second) = part.split_at(part.len() / 2);
                parts.extend([second, first]);
            }
        }

        // A later row may have released a unique value. A deletion is not repeated here, because
        // its key may have a new row by now.
        let mut causes = Vec::new();
        for (row, mut cause) in refused {
            if row.value.is_some() {
                let alone = std::slice::from_ref(row);
                match self.attempt(transaction, alone, origin).await? {
                    Some(again) => cause = again,
                    None => continue,
                }
            }

            // Each refused event has its own note. A key has only one for its state or its
            // deletion, because the retry reads the present state anyway.
            let is_event = self.has_events && row.value.is_some();
            let event = if is_event { row.sequence } else { 0 };
            let note = self.refusal(&row.key, event);
            let range = Range::of(&row.key);
            self.cursors
                .add_note(transaction, &note, range, event, &escape(&row.key))
                .await?;
            causes.push(format!("key {:?}: {cause}", row.key));
        }
        Ok(causes)
    }

    /// Writes all of the rows, or none and returns why the database refuses one.
    async fn attempt(
        &self,
        transaction: &Transaction<'_>,
        rows: &[Row],
        origin: Origin,
    ) -> Result<Option<String>, Failure> {
        let name = self.name()?;

        // A deferred constraint would fail the whole commit.
        let begin = "SET CONSTRAINTS ALL IMMEDIATE; SAVEPOINT attempt";
        transaction.batch_execute(begin).await?;
        let Err(error) = self.execute(transaction, &name, rows, origin).await else {
            transaction.batch_execute("RELEASE attempt").await?;
            return Ok(None);
        };

        let code = error.code().map_or("", |code| code.code());
        if !ROW_ERRORS.iter().any(|class| code.starts_with(class)) {
            return Err(error.into());
        }
        transaction
            .batch_execute("ROLLBACK TO attempt; RELEASE attempt")
            .await?;
        Ok(Some(describe(&error)))
    }

    /// Applies the deletions among `rows` to the table `name`, and then writes the other rows.
    async fn execute(
        &self,
        transaction: &Transaction<'_>,
        name: &str,
        rows: &[Row],
        origin: Origin,
    ) -> Result<(), Error> {
        let column = self.definition.column;
        let primary_key = self.definition.primary_key;

        // A build repeats earlier changes, so only a row that was read from the entity's present
        // state may replace one with a higher sequence number.
        let is_present = origin == Origin::Present;

        // The parameters are the arrays of `execute_for`. The deletion names only the first three.
        let given = "unnest($1, $2, $3, $4::jsonb[], $5, $6)";
        let delete = format!(
            "DELETE FROM {name} AS present USING {given} AS given (key, key_range, sequence)
            WHERE present.key = given.key AND present.sequence > given.sequence"
        );

        // An unchanged row keeps its time, which a compaction or a restore may have taken from the
        // store.
        let upsert = format!(
            "INSERT INTO {name} AS present (key, key_range, sequence, {column}, committed_at, error)
            SELECT * FROM {given} ON CONFLICT ({primary_key}) DO UPDATE
            SET sequence = excluded.sequence, {column} = excluded.{column}, error = excluded.error,
                committed_at = coalesce(excluded.committed_at,
                    CASE WHEN present.sequence = excluded.sequence THEN present.committed_at END)
            WHERE ({is_present} OR present.sequence <= excluded.sequence)
            AND (present.sequence, present.{column}, present.error)
                IS DISTINCT FROM (excluded.sequence, excluded.{column}, excluded.error)"
        );

        let (deleted, written): (Vec<_>, Vec<_>) = rows.iter().partition(|row| row.value.is_none());

        // The deletions come first, because an entity can be deleted and created again in one
        // batch.
        execute_for(transaction, &delete, &deleted).await?;
        execute_for(transaction, &upsert, &written).await
    }
}

/// Executes a statement that takes an array for each column, unless there are no rows.
async fn execute_for(
    transaction: &Transaction<'_>,
    statement: &str,
    rows: &[&Row],
) -> Result<(), Error> {
    if rows.is_empty() {
        return Ok(());
    }

    let rows = || rows.iter();
    let keys: Vec<_> = rows().map(|row| escape(&row.key)).collect();
    let ranges: Vec<_> = rows().map(|row| Range::of(&row.key).0 as i16).collect();
    let sequences: Vec<_> = rows().map(|row| row.sequence.cast_signed()).collect();
    let values: Vec<_> = rows()
        .map(|row| row.value.as_ref()?.json.as_ref())
        .collect();
    let times: Vec<_> = rows().map(|row| row.time).collect();
    let errors: Vec<_> = rows()
        .map(|row| row.value.as_ref()?.error.as_deref().map(escape))
        .collect();

    // The order is that of the parameters in `Table::execute`, which casts the values to `jsonb`.
    let columns = [
        (&keys as _, Type::TEXT_ARRAY),
        (&ranges as _, Type::INT2_ARRAY),
        (&sequences as _, Type::INT8_ARRAY),
        (&values as _, Type::TEXT_ARRAY),
        (&times as _, Type::TIMESTAMPTZ_ARRAY),
        (&errors as _, Type::TEXT_ARRAY),
    ];
    transaction
        .execute_typed(statement, &columns)
        .await
        .map(drop)
}
