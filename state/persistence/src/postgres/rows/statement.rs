//! The two statements that commit the drafts of many stores, and their results.
//!
//! The *plain* statement, `commit.sql`, makes nearly all commits. It reads the epoch of a store
//! without locking it, and replaces the head only if that has the writer's number of commits. A
//! successor commits in the same way before its store opens. So a statement that has
//! begun before the successor's claim either precedes that commit, or has no effect. If a full disk
//! rejects that commit, the successor waits for the running statements instead.
//!
//! The function `rows_write` locks the epoch, and tells why a commit is not possible. It makes the
//! first commit of a writer, repeated commits and conversions. It needs no session, so it also makes
//! all commits behind a pooler.

use std::sync::Arc;

use tokio_postgres::Row;
use treewarden_postgres::SHOW_WARNINGS;

use crate::common::names::is_resident;
use crate::postgres::batch::Array;
use crate::postgres::failure::Failure;
use crate::postgres::pool::Connection;
use crate::postgres::right::{Right, lost};
use crate::postgres::schema::Schema;
use crate::postgres::service::GUARD_SETTING;
use crate::rows::{Commit, END, Entry, JournalRow, RowOptions};
use crate::storage::StorageErrorKind::{Failed, InUse};

const PLAIN: &str = include_str!("commit.sql");

/// The commit of one store.
pub(super) struct Draft {
    pub(super) store: Arc<str>,
    pub(super) right: Right,
    pub(super) options: RowOptions,
    pub(super) commit: Commit,
    pub(super) tag: i64,
    /// Whether its writer has not tried to commit before.
    pub(super) is_first: bool,
}

/// Which statement an attempt needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Plain,
    Function,
}

/// The tables to which a statement goes, and the SQL condition without which it fails.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Target {
    pub(super) schema: Schema,
    pub(super) guard: Option<Arc<str>>,
}

/// The result of a draft. It is `None` if the plain statement has skipped it.
pub(super) type Verdict = Option<Result<(), Failure>>;

/// The texts of the plain statement for one target.
pub(super) struct Texts {
    pub(super) target: Target,
    with_journals: String,
    without_journals: String,
}

impl Texts {
    pub(super) fn new(target: Target) -> Self {
        let guard = target.guard.as_deref().unwrap_or("true");
        let guard =
            format!("CASE WHEN {guard} THEN true ELSE current_setting('{GUARD_SETTING}') = '' END");
        let text = PLAIN
            .replace("{schema}", &target.schema.to_string())
            .replace("{guard}", &guard);
        let without_journals = text.split("-- journals").step_by(2).collect();
        Self {
            target,
            with_journals: text,
            without_journals,
        }
    }
}

/// Commits the drafts in one transaction.
pub(super) async fn send(
    connection: &Connection<'_>,
    texts: &Texts,
    form: Form,
    drafts: &[Arc<Draft>],
) -> Result<Vec<Verdict>, Failure> {
    if form == Form::Function || !connection.is_direct() {
        return Box::pin(call_function(connection, &texts.target, drafts)).await;
    }
    let mut arrays = arrays(drafts);
    let mut text = &texts.without_journals;
    if drafts.iter().any(|draft| !draft.commit.journals.is_empty()) {
        text = &texts.with_journals;
        add_journals(&mut arrays, drafts);
    }
    let parameters: Vec<_> = arrays.iter().map(Array::parameter).collect();
    let rows = connection.query_prepared(text, &parameters).await?;
    let row = rows.first().ok_or_else(|| unexpected("no outcome"))?;
    let accepted: Vec<i64> = row.try_get(0)?;
    let verdict = |nth| accepted.contains(&nth).then_some(Ok(()));
    Ok((1..).take(drafts.len()).map(verdict).collect())
}

pub(super) async fn call_function(
    connection: &Connection<'_>,
    Target { schema, guard }: &Target,
    drafts: &[Arc<Draft>],
) -> Result<Vec<Verdict>, Failure> {
    let guard = guard.as_deref().unwrap_or("true");
    let text = format!(
        "SELECT * FROM {schema}.rows_write(\
         CASE WHEN {guard} THEN '{schema}' ELSE current_setting('{GUARD_SETTING}') END || {SHOW_WARNINGS}, \
         $1, $2, $3, $4, $5, $6, $7, $8, $9, $21, $22, $23, $24, $25, $26, $27, \
         $10, $11, $12, $13, $14, $15, $16, $17, $18, $19, $20)"
    );
    let mut arrays = arrays(drafts);
    add_journals(&mut arrays, drafts);
    let parameters: Vec<_> = arrays.iter().map(Array::parameter).collect();
    let rows = connection.query_typed(&text, &parameters).await?;
    if rows.len() != drafts.len() {
        return Err(unexpected("a wrong number of outcomes"));
    }
    let outcomes = rows.iter().zip(drafts);
    let verdicts = outcomes.map(|(row, draft)| Some(outcome(row, draft)));
    Ok(verdicts.collect())
}

fn outcome(row: &Row, draft: &Draft) -> Result<(), Failure> {
    Err(match row.try_get(1)? {
        "done" => return Ok(()),
        "locked" => Failure::Locked,
        "stale" => draft.right.superseded(row.try_get(2)?),
        "lost" => lost("commits of the store"),
        "overtaken" if draft.is_first => Failure::found(
            InUse,
            "the last commit of the previous writer has come first; retry",
        ),
        "overtaken" => Failure::found(
            Failed,
            "a commit that seemed to have failed has taken effect",
        ),
        other => unexpected(other),
    })
}

pub(super) fn unexpected(what: &str) -> Failure {
    Failure::found(Failed, format!("the server has returned {what}"))
}

pub(super) fn signed(number: u64) -> i64 {
    number.min(END).cast_signed()
}

pub(super) fn optional(number: Option<u64>) -> i64 {
    number.map_or(-1, signed)
}

/// Returns the parameters 1 to 20, which describe the commits and their entries.
fn arrays(drafts: &[Arc<Draft>]) -> Vec<Array<'_>> {
    // The entries of all drafts share their arrays, so `owners` has the number of each entry's
    // draft. The numbers start at 1, because the SQL uses them as array indices.
    let count = drafts.iter().map(|draft| draft.commit.entries.len()).sum();
    let mut owners = Vec::with_capacity(count);
    let mut entries: Vec<&Entry> = Vec::with_capacity(count);
    for (nth, draft) in (1..).zip(drafts) {
        entries.extend(&draft.commit.entries);
        owners.resize(entries.len(), nth);
    }

    let drafts = || drafts.iter().map(|draft| &**draft);
    let of_drafts = |field: fn(&Draft) -> i64| Array::Numbers(drafts().map(field).collect());
    let entries = || entries.iter().copied();
    let of_entries = |field: fn(&Entry) -> i64| Array::Numbers(entries().map(field).collect());

    // `commit.sql` and `call_function` refer to these arrays by position.
    vec![
        Array::Numbers((1..).take(drafts().len()).collect()),
        Array::Texts(drafts().map(|draft| &*draft.store).collect()),
        of_drafts(|draft| draft.right.epoch),
        // A conversion of a log to rows commits beside the running log, which changes the stamp.
        // With -1, `rows_write` accepts any stamp that is not revoked.
        of_drafts(|draft| {
            if draft.commit.is_beside_log {
                -1
            } else {
                draft.right.stamp
            }
        }),
        of_drafts(|draft| signed(draft.commit.key)),
        of_drafts(|draft| signed(draft.commit.version)),
        // The tag lets a repeated commit recognize that its earlier attempt has succeeded.
        of_drafts(|draft| draft.tag),
        Array::Bytes(drafts().map(|draft| &*draft.commit.header).collect()),
        of_drafts(|draft| draft.commit.creates_marker.into()),
        // The parameters 10 to 20 have one element for each entry.
        Array::Numbers(owners),
        of_entries(|entry| signed(entry.journal)),
        of_entries(|entry| signed(entry.sequence)),
        of_entries(|entry| signed(entry.position)),
        of_entries(|entry| signed(entry.written_ms)),
        of_entries(|entry| entry.ordinal.into()),
        // These two columns are signed 32-bit integers, so the values are reinterpreted before they
        // are widened.
        of_entries(|entry| entry.version.cast_signed().into()),
        of_entries(|entry| entry.checksum.cast_signed().into()),
        of_entries(|entry| entry.kind as i64),
        Array::Bytes(entries().map(|entry| entry.name.as_bytes()).collect()),
        Array::Bytes(entries().map(|entry| &*entry.payload).collect()),
    ]
}

/// Adds the parameters 21 to 27, which describe the journals.
fn add_journals<'d>(arrays: &mut Vec<Array<'d>>, drafts: &'d [Arc<Draft>]) {
    let mut owners = Vec::new();
    let mut parts = Vec::new();
    let mut journals: Vec<&JournalRow> = Vec::new();
    for (nth, draft) in (1..).zip(drafts) {
        for journal in &draft.commit.journals {
            let part = (draft.options.placement)(&journal.name);
            owners.push(nth);
            parts.push(optional(part.map(u64::from)));
            journals.push(journal);
        }
    }
    let journals = || journals.iter().copied();
    let of_journals =
        |field: fn(&JournalRow) -> i64| Array::Numbers(journals().map(field).collect());
    arrays.extend([
        Array::Numbers(owners),
        of_journals(|journal| signed(journal.number)),
        of_journals(|journal| signed(journal.created)),
        of_journals(|journal| optional(journal.erased)),
        Array::Numbers(parts),
        of_journals(|journal| is_resident(&journal.name).into()),
        Array::Bytes(journals().map(|journal| journal.name.as_bytes()).collect()),
    ]);
}
