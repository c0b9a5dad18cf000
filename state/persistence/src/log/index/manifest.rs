//! The manifest lists the index files, and the part of the log that they cover. Sans-I/O.
//!
//! ```text
//! checksum u32 | length of the rest | format | checkpoint | files
//! ```

use std::sync::Arc;

use super::usage::{Needed, Usage};
use crate::common::identity::{History, StoreId};
use crate::common::index_step::{Pointer, Tree};
use crate::common::varint::{put, put_bytes, take, take_bytes, take_u32};
use crate::storage::FileName;

/// The format of all index files. An index with any other format is rebuilt.
const FORMAT: u64 = 1;

pub(super) fn file_of(generation: u64) -> FileName {
    FileName::new(&format!("index-{generation:016x}.head")).expect("a valid name")
}

pub(super) fn generation_of(file: &FileName) -> Option<u64> {
    let digits = file
        .as_str()
        .strip_prefix("index-")?
        .strip_suffix(".head")?;
    u64::from_str_radix(digits, 16)
        .ok()
        .filter(|_| file.is_index())
}

/// The state of a log at the end of a segment, without its journals.
#[derive(Debug)]
pub(crate) struct Checkpoint {
    pub(super) store: StoreId,
    /// See [`history_before`].
    pub(super) history: u64,
    pub(crate) position: u64,
    pub(super) next_number: u64,
    pub(super) oldest: u64,
    pub(super) journals: u64,
    /// In order. There is at least one, and the last one has entries.
    pub(super) segments: Vec<Covered>,
    /// The number, the name and the segment of each event type.
    pub(super) types: Vec<(u32, Arc<str>, u32)>,
    pub(super) usage: Usage,
}

#[derive(Debug)]
pub(super) struct Covered {
    pub(super) segment: u32,
    pub(super) position: u64,
    pub(super) frame_bytes: u64,
    pub(super) file_length: u64,
}

/// Returns the ID of the history that has the entry before `position`.
pub(super) fn history_before(histories: &[History], position: u64) -> Option<u64> {
    Some(
        histories
            .iter()
            .rfind(|history| history.first < position)?
            .id,
    )
}

fn put_all<const N: usize>(into: &mut Vec<u8>, numbers: [u64; N]) {
    numbers.into_iter().for_each(|number| put(into, number));
}

fn take_list<T>(bytes: &mut &[u8], item: fn(&mut &[u8]) -> Option<T>) -> Option<Vec<T>> {
    (0..take(bytes)?).map(|_| item(bytes)).collect()
}

pub(super) fn encode(checkpoint: &Checkpoint, trees: &[Arc<Tree>]) -> Vec<u8> {
    let body = &mut Vec::new();
    put(body, FORMAT);
    put_checkpoint(body, checkpoint);

    put(body, trees.len() as u64);
    for tree in trees {
        put(body, tree.id);
        put_all(body, [tree.root.offset, tree.root.length]);
        put_all(body, [tree.entries, tree.tombstones]);
    }

    let mut bytes = crc32c::crc32c(body).to_le_bytes().to_vec();
    put_bytes(&mut bytes, body);
    bytes
}

fn put_checkpoint(body: &mut Vec<u8>, checkpoint: &Checkpoint) {
    put_bytes(body, &checkpoint.store.0.to_le_bytes());
    put(body, checkpoint.history);
    put(body, checkpoint.position);
    put(body, checkpoint.next_number);
    put(body, checkpoint.oldest);
    put(body, checkpoint.journals);

    put(body, checkpoint.segments.len() as u64);
    for covered in &checkpoint.segments {
        put(body, covered.segment.into());
        put(body, covered.position);
        put(body, covered.frame_bytes);
        put(body, covered.file_length);
    }

    put(body, checkpoint.types.len() as u64);
    for (number, name, home) in &checkpoint.types {
        put_bytes(body, name.as_bytes());
        put_all(body, [*number, *home].map(u64::from));
    }

    put(body, checkpoint.usage.0.len() as u64);
    for (&segment, needed) in &checkpoint.usage.0 {
        put(body, segment.into());
        put_all(body, [needed.entries, needed.bytes, needed.name_bytes]);
    }
}

pub(super) fn decode(bytes: &[u8]) -> Option<(Checkpoint, Vec<Arc<Tree>>)> {
    let (checksum, mut rest) = bytes.split_first_chunk()?;
    let body = &mut take_bytes(&mut rest)?;
    if crc32c::crc32c(body) != u32::from_le_bytes(*checksum) || take(body)? != FORMAT {
        return None;
    }
    let checkpoint = Checkpoint {
        store: StoreId(u128::from_le_bytes(take_bytes(body)?.try_into().ok()?)),
        history: take(body)?,
        position: take(body)?,
        next_number: take(body)?,
        oldest: take(body)?,
        journals: take(body)?,
        segments: take_list(body, take_covered).filter(|all| !all.is_empty())?,
        types: take_list(body, |bytes| {
            let name = str::from_utf8(take_bytes(bytes)?).ok()?;
            Some((take_u32(bytes)?, name.into(), take_u32(bytes)?))
        })?,
        usage: Usage(take_list(body, take_needed)?.into_iter().collect()),
    };
    Some((checkpoint, take_list(body, take_tree)?))
}

fn take_covered(bytes: &mut &[u8]) -> Option<Covered> {
    Some(Covered {
        segment: take_u32(bytes)?,
        position: take(bytes)?,
        frame_bytes: take(bytes)?,
        file_length: take(bytes)?,
    })
}

fn take_needed(bytes: &mut &[u8]) -> Option<(u32, Needed)> {
    let segment = take_u32(bytes)?;
    let needed = Needed {
        entries: take(bytes)?,
        bytes: take(bytes)?,
        name_bytes: take(bytes)?,
    };
    Some((segment, needed))
}

fn take_tree(bytes: &mut &[u8]) -> Option<Arc<Tree>> {
    Some(Arc::new(Tree {
        id: take(bytes)?,
        root: Pointer {
            offset: take(bytes)?,
            length: take(bytes)?,
        },
        entries: take(bytes)?,
        tombstones: take(bytes)?,
    }))
}
