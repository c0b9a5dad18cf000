//! The arguments and the results of `rows_read` and `rows_delete`. Each list of arguments comes
//! with the approximate number of bytes that the call moves.

use std::sync::Arc;

use tokio_postgres::Row;

use super::statement::{optional, signed, unexpected};
use crate::postgres::batch::Argument;
use crate::postgres::batch::Argument::{ByteStrings, Number, Numbers, Text};
use crate::postgres::failure::Failure;
use crate::postgres::right::Right;
use crate::rows::read::RESPONSE_BYTES;
use crate::rows::{END, Entry, EntryKind, Found, Garbage, JournalRow, Request, Select, Span};
use crate::storage::StorageErrorKind::Failed;

/// The assumed cost of a row that is read or deleted, in bytes.
const ROW_BYTES: usize = 512;

fn numbers_of(span: &Span) -> [i64; 5] {
    [
        signed(span.journal),
        span.kind as i64,
        signed(span.first),
        signed(span.last),
        optional(span.position),
    ]
}

/// Returns the arguments of the SQL function `rows_read`, and the estimated size of its response in
/// bytes. `rows.sql` defines the numbers that each action takes.
///
/// The read fails if the store's epoch is not that of `right`, or if the store has fewer than
/// `commits` commits.
pub(super) fn read(
    store: &Arc<str>,
    (right, commits): (Right, i64),
    request: Request,
) -> (Vec<Argument>, usize) {
    let mut names = Vec::<Arc<[u8]>>::new();
    let mut spans = Vec::new();
    // A journal's *head* consists of its highest entries below the position `before`. `rows` is the
    // estimated number of rows in the response.
    let (action, numbers, rows) = match request {
        Request::Header => ("header", vec![], 1),
        Request::Heads(Select::Resident, before) => ("resident", vec![before], 1),
        Request::Heads(Select::Named(named), before) => {
            names.extend(named.into_iter().map(Arc::from));
            ("named", vec![before], names.len())
        }
        Request::Journal(name, bytes) => {
            // `END` exceeds all positions, so it selects the current head. The second number also
            // requests up to this many bytes of the journal's data.
            names.push(name.into());
            ("named", vec![END, bytes as u64], 2)
        }
        Request::Heads(
            Select::Page {
                first,
                limit,
                prefix,
            },
            before,
        ) => {
            names.push(prefix.into());
            ("page", vec![before, first, limit as u64], limit)
        }
        Request::Heads(Select::Part { first, limit, part }, before) => (
            "part",
            vec![before, first, limit as u64, part.into()],
            limit,
        ),
        Request::Heads(Select::Changed(positions), before) => (
            "changed",
            vec![before, positions.start, positions.end],
            // The number of rows is unknown, so the estimate becomes `RESPONSE_BYTES`.
            usize::MAX,
        ),
        Request::Size(..) => unreachable!("it has a dedicated query"),
        Request::Names(scan) => {
            // No UTF-8 text has this byte, so it sorts after all names.
            let end = scan.end.as_ref().map_or(&[0xff][..], String::as_bytes);
            names.extend([scan.start.as_bytes(), end].map(Arc::from));
            let action = if scan.is_backward {
                "backward"
            } else {
                "forward"
            };
            // These rows have only a name, so eight of them count as one.
            (action, vec![scan.limit as u64], scan.limit / 8)
        }
        Request::Entries(wanted, bytes) => {
            spans = wanted;
            let rows = spans
                .iter()
                .map(|span| (span.last + 1).saturating_sub(span.first) as usize);
            (
                "entries",
                vec![bytes as u64],
                rows.fold(0, usize::saturating_add),
            )
        }
        Request::Changes {
            positions,
            prefix,
            bytes,
        } => {
            names.push(prefix.into());
            (
                "changes",
                vec![bytes as u64, positions.start, positions.end],
                (positions.end - positions.start) as usize,
            )
        }
    };

    let numbers: Vec<_> = numbers
        .into_iter()
        .map(signed)
        .chain(spans.iter().flat_map(numbers_of))
        .collect();
    // A batch concatenates the lists of all its calls, so each list follows its length.
    let arguments = vec![
        Text(store.clone()),
        Number(right.epoch),
        Number(commits),
        Text(action.into()),
        Number(numbers.len() as i64),
        Numbers(numbers),
        Number(names.len() as i64),
        ByteStrings(names),
    ];
    // `RESPONSE_BYTES` does not exceed the size above which a call gets its own statement. Reads
    // therefore join a batch, which keeps them from taking the connections of commits.
    (
        arguments,
        rows.saturating_mul(ROW_BYTES).min(RESPONSE_BYTES),
    )
}

/// Decodes the result of `rows_read`. Also returns the store's number of commits if the result has
/// the header, and otherwise 0.
pub(super) fn found(rows: &[Row], right: Right) -> Result<(Found, u64), Failure> {
    let mut found = Found::default();
    let mut commits = 0;
    for row in rows {
        // A column that a kind of row does not use can be null, or have an earlier row's value.
        let long = |column: usize| {
            row.try_get(column)
                .map(|value: Option<i64>| value.map(i64::cast_unsigned))
        };
        let short = |column: usize| {
            row.try_get(column)
                .map(|value: Option<i32>| value.unwrap_or(0).cast_unsigned())
        };
        let bytes = |column: usize| row.try_get(column).map(Option::<&[u8]>::unwrap_or_default);
        // Column 0 has the number of the request, and column 1 the kind.
        let journal = long(2)?.unwrap_or(0);
        let sequence = long(3)?;
        let position = long(4)?.unwrap_or(0);
        let name = str::from_utf8(bytes(5)?)
            .map_err(|_| unexpected("a name that is not UTF-8"))?
            .into();

        // The kinds up to 0 are not entries, and reuse the columns as `rows.sql` lists above
        // `rows_read`. The kind -2 means that the store has another epoch or has lost commits.
        match row.try_get::<_, i16>(1)? {
            -4 => {
                let text = "the store's rows in store_journal are missing; restore a backup";
                return Err(Failure::found(Failed, text));
            }
            // A search by position visits a limited number of entries, and has stopped here.
            -3 => found.reached = position,
            // `sequence` has the store's epoch, and is null if the store is missing.
            -2 => return Err(right.superseded(sequence.map_or(0, signed))),
            -1 => {
                found.header = Some(bytes(6)?.into());
                commits = sequence.unwrap_or(0);
            }
            0 => found.journals.push(JournalRow {
                number: journal,
                name,
                created: position,
                erased: sequence,
            }),
            // The stored numbers of `EntryKind` start at 1.
            kind => found.entries.push(Entry {
                journal,
                kind: *EntryKind::ALL
                    .get(kind as usize - 1)
                    .ok_or_else(|| unexpected("an unknown kind of entry"))?,
                sequence: sequence.unwrap_or(0),
                position,
                name,
                payload: bytes(6)?.into(),
                written_ms: long(7)?.unwrap_or(0),
                ordinal: short(8)?,
                version: short(9)?,
                checksum: short(10)?,
            }),
        }
    }
    Ok((found, commits))
}

pub(super) fn delete(
    store: &Arc<str>,
    (right, commits): (Right, i64),
    Garbage { key, spans }: Garbage,
) -> (Vec<Argument>, usize) {
    let count = spans.as_ref().map_or(-1, |spans| spans.len() as i64);
    let numbers = spans.iter().flatten().flat_map(numbers_of).collect();
    (
        vec![
            Text(store.clone()),
            Number(right.epoch),
            Number(commits),
            Number(signed(key)),
            Number(count),
            Numbers(numbers),
        ],
        RESPONSE_BYTES,
    )
}

pub(super) fn deleted(rows: &[Row], right: Right) -> Result<usize, Failure> {
    let row = rows.first().ok_or_else(|| unexpected("no outcome"))?;
    match row.try_get::<_, Option<i64>>(1)? {
        Some(done) => Ok(done as usize),
        None => Err(right.superseded(row.try_get(2)?)),
    }
}
