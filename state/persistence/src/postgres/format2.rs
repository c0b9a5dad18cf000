//! Calls of the functions in `schema.sql`, and the meaning of their results.

use tokio_postgres::Row;

use super::batch::Argument::{Bytes, Number, Text};
use super::batch::{self, Argument, Call, Function};
use super::failure::Failure;
use super::format1::transaction;
use super::home::Home;
use super::link::{Attempt, Link};
use super::operations::{Append, Change, Chunks, Listing};
use super::right::{Right, lost};
use super::service::RECORD;
use crate::storage::StorageErrorKind::Failed;
use crate::storage::{DurableEnd, FileInfo, FileName};

/// The arguments of `log_change` that depend on the action.
#[derive(Default)]
struct Action<'a> {
    name: &'a str,
    subject: &'a str,
    number: i64,
    mark: &'a [u8],
    /// The number of bytes that it deletes.
    deleted: u64,
}

impl<'a> Action<'a> {
    fn new(name: &'a str, subject: &'a str, number: i64) -> Self {
        Self {
            name,
            subject,
            number,
            ..Self::default()
        }
    }

    fn call(self, link: &Link, right: Right, next: i64) -> Call {
        let arguments = [
            Text(self.name.into()),
            Number(right.stamp),
            Number(next),
            Text(self.subject.into()),
            Number(self.number),
            Bytes(self.mark.into()),
        ];
        let bytes = usize::try_from(self.deleted).unwrap_or(usize::MAX);
        call(link, Function::Change, arguments, bytes)
    }
}

/// Creates a call. Every function takes the name of the store before its other arguments.
fn call(
    link: &Link,
    function: Function,
    arguments: impl IntoIterator<Item = Argument>,
    bytes: usize,
) -> Call {
    let store = Text(link.store.clone());
    Call {
        function,
        schema: link.schema.clone(),
        guard: None,
        arguments: [store].into_iter().chain(arguments).collect(),
        bytes,
    }
}

/// Returns the row of a change that was made.
fn done(mut rows: Vec<Row>, right: Right) -> Result<Row, Failure> {
    let unexpected = |what| Failure::found(Failed, format!("log_change has returned {what}"));
    let row = rows.pop().ok_or_else(|| unexpected("no row".to_owned()))?;
    Err(match row.try_get("outcome")? {
        "done" => return Ok(row),
        "locked" => Failure::Locked,
        "stale" => right.superseded(row.try_get("log_epoch")?),
        "no store" => lost("the store"),
        "no file" => Failure::no_file(),
        "exists" => Failure::file_exists(),
        other => unexpected(format!("{other:?}")),
    })
}

/// Fences the previous writer: raises the store's epoch above both its current value and `floor`,
/// and sets its stamp to `stamp`.
///
/// Returns the new right to write, and the store's recorded and current locations, which show
/// whether it is a copy. All attempts use the same `stamp`, so a repeated claim raises the epoch
/// only once.
pub(super) async fn claim(
    attempt: &Attempt,
    floor: i64,
    stamp: i64,
) -> Result<(Right, Home), Failure> {
    let link = &attempt.link;
    // A claim expects no stamp, so it needs no earlier right.
    let no_right = Right::default();
    let claim = |action| Action::new(action, "", floor).call(link, no_right, stamp);

    let rows = match (link.reclaiming_member(), attempt.locked_since) {
        // The service is a single process, not a cluster, and has claimed its store before. That
        // store has the empty name. The process must not fence another one that has replaced it.
        (Some(member), _) => {
            let call = link.guarded(claim("claim"))?;
            let client = link.server.pool.get().await?;
            let row = format!("{}.log WHERE name = ''", link.schema);
            let claiming = transaction(&client, async {
                member.check_not_replaced(&client, &row, stamp).await?;
                batch::send(&client, &[&call]).await
            });
            client.watch(claiming).await?
        }
        (None, None) => link.call(claim("claim")).await?,
        // A busy writer rarely leaves its row unlocked, so the claim has to queue for it.
        (None, Some(_)) => {
            // Waiting for the lock would delay all other calls of a batch, so it gets its own
            // statement.
            let batches = &link.server.batches;
            batches
                .call_isolated(link.guarded(claim("wait and claim"))?)
                .await?
        }
    };

    let row = done(rows, no_right)?;
    let epoch = row.try_get("log_epoch")?;
    let home = Home::new(row.try_get("here")?, row.try_get("log_home")?);
    Ok((Right { epoch, stamp }, home))
}

/// Makes a change, and replaces the stamp with `next`.
pub(super) async fn change(
    attempt: &Attempt,
    right: Right,
    change: &Change,
    next: i64,
) -> Result<(), Failure> {
    let link = &attempt.link;
    let encoded;
    // `schema.sql` lists the subject and the number of each action above `log_change`. The empty
    // text and 0 fill the arguments that an action does not use.
    let action = match change {
        // An append keeps the stamp, so it does not use `next`.
        Change::Append(append) => {
            let result = link.call(append_call(link, right, append)).await;
            return append_outcome(attempt, right, append, result).await;
        }
        Change::Create(file) => Action::new("create", file.as_str(), 0),
        Change::Truncate { file, length, .. } => Action::new("truncate", file.as_str(), *length),
        // The length is not sent to the server. It only counts as the size of the call, so that the
        // removal of a large file does not delay a batch.
        Change::Remove { file, length } => Action {
            deleted: *length,
            ..Action::new("remove", file.as_str(), 0)
        },
        Change::Settle(here) => Action::new("settle", here, 0),
        Change::Mark(end) => {
            encoded = end.encode();
            Action {
                mark: &encoded,
                ..Action::new("mark", "", 0)
            }
        }
        Change::Check => Action::new("check", "", 0),
    };

    done(link.call(action.call(link, right, next)).await?, right)?;
    Ok(())
}

/// Creates the call that appends to a file. It returns a row if the append is accepted.
pub(super) fn append_call(link: &Link, right: Right, append: &Append) -> Call {
    let arguments = [
        Number(right.stamp),
        Number(append.id),
        Number(append.offset),
        Bytes(append.bytes.clone()),
    ];
    call(link, Function::Append, arguments, append.bytes.len())
}

/// Determines the outcome of an append from the result of its call.
pub(super) async fn append_outcome(
    attempt: &Attempt,
    right: Right,
    append: &Append,
    result: Result<Vec<Row>, Failure>,
) -> Result<(), Failure> {
    let link = &attempt.link;
    let id = append.id;
    let offset = append.offset;
    let bytes = &append.bytes;

    match result {
        Ok(accepted) if !accepted.is_empty() => return Ok(()),
        // The result does not tell whether the writer is fenced, the store's row is locked, or the
        // file ends elsewhere. The check below finds the cause.
        Ok(_) => {}
        // An earlier attempt was still in flight, and has committed.
        Err(failure) if attempt.is_again && failure.is_duplicate() => {}
        Err(failure) => return Err(failure),
    }

    // The check locks the store's row, so its commit also waits until an earlier attempt is
    // durable. It keeps the stamp, fails if the writer is fenced, and returns the length of the
    // file `id`.
    let check = Action::new("check", "", id).call(link, right, right.stamp);
    let end: i64 = done(link.call(check).await?, right)?.try_get("file_length")?;

    if end == offset {
        // `log_append` skips a store whose row is locked, and the lock has been released since.
        // This failure makes the caller retry.
        Err(Failure::Locked)
    } else if attempt.is_again && end == offset + bytes.len() as i64 {
        // The writer is not fenced, so its own earlier attempt has appended these bytes.
        Ok(())
    } else {
        Err(lost(&format!("bytes of a file (it now ends at {end})")))
    }
}

/// Returns the files and the mark of the store, or `None` if it does not exist.
pub(super) async fn list(link: &Link) -> Result<Option<(Listing, Option<DurableEnd>)>, Failure> {
    let rows = link.call(call(link, Function::List, [], 0)).await?;
    let Some(first) = rows.first() else {
        return Ok(None);
    };
    let mark: Option<&[u8]> = first.try_get("log_mark")?;

    // A store without files has one row, whose file name is null.
    let mut files = Vec::new();
    for row in &rows {
        if let Some(name) = row.try_get("file_name")? {
            let name = link.schema.file_name(name)?;
            let length = row.try_get::<_, i64>("file_length")? as u64;
            files.push((FileInfo { name, length }, row.try_get("file_id")?));
        }
    }
    Ok(Some((files, mark.and_then(DurableEnd::decode))))
}

pub(super) async fn read(
    link: &Link,
    file: &FileName,
    id: i64,
    (start, end): (i64, i64),
) -> Result<Chunks, Failure> {
    let name = Text(file.as_str().into());
    let arguments = [name, Number(id), Number(start), Number(end)];
    let read = call(link, Function::Read, arguments, (end - start) as usize);
    let rows = link.call(read).await?;

    // An existing file has at least one row, even if no chunk overlaps the range.
    if rows.is_empty() {
        Err(Failure::no_file())
    } else {
        Ok(Chunks(rows))
    }
}

pub(super) async fn store_names(link: &Link) -> Result<Vec<String>, Failure> {
    let connection = link.server.pool.get().await?;
    let names = async {
        let names = format!(
            "SELECT name FROM {}.log WHERE name <> '{RECORD}' ORDER BY name",
            link.schema
        );
        let rows = connection.query_typed(&names, &[]).await?;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    };
    connection.watch(names).await
}
