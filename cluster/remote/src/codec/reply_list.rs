//! The list of replies that follows a self-describing message.
//!
//! Such a decoder skips unknown fields. If the receiver's version of the type lacks a reply, its
//! handler runs, and nothing would ever end the ask. The sender therefore lists the numbers of the
//! replies after the message, and the receiver fails those that it has not decoded.
//!
//! ```text
//! payload = message  number:u64 ...  count:u32  MARK        (little-endian)
//! ```

use std::sync::{Arc, Mutex};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::{self, Import, ReplySource, Site};

use super::{CodecError, Payload};

/// Its first byte is invalid in both MessagePack and UTF-8, so few messages end like this.
const MARK: [u8; 4] = *b"\xc1ask";

pub(crate) fn append(
    numbers: impl ExactSizeIterator<Item = u64>,
    payload: &mut Payload,
) -> Result<(), CodecError> {
    let count = numbers.len() as u64;
    for number in numbers {
        payload.extend(&number.to_le_bytes())?;
    }
    let end = count | u64::from(u32::from_le_bytes(MARK)) << 32;
    payload.extend(&end.to_le_bytes())
}

/// Decodes a message, and fails the listed replies that it does not contain. Must run inside
/// [`wire::receive`].
#[inline(always)]
pub(crate) fn decode<M>(
    payload: &[u8],
    decode: fn(&[u8]) -> Result<M, CodecError>,
) -> Result<M, CodecError> {
    let Some((message, numbers)) = split(payload) else {
        return decode(payload);
    };

    let (decoded, replies) = wire::count_replies(|| decode(payload));
    if replies < numbers.len() && decoded.is_ok() {
        fail_skipped(numbers, &|| decode(message).is_ok());
    }
    decoded
}

/// Returns the message and the numbers, if the payload ends like a list.
#[inline(always)]
fn split(payload: &[u8]) -> Option<(&[u8], &[[u8; 8]])> {
    let (rest, count) = payload.strip_suffix(&MARK)?.split_last_chunk()?;
    let bytes = usize::try_from(u32::from_le_bytes(*count))
        .ok()?
        .checked_mul(8)?;
    let (message, numbers) = rest.split_at(rest.len().checked_sub(bytes)?);
    Some((message, numbers.as_chunks().0))
}

#[cold]
fn fail_skipped(numbers: &[[u8; 8]], decodes_without_list: &dyn Fn() -> bool) {
    // If the message needs those bytes, they are its own data and only look like a list.
    let recorder = Arc::new(Recorder {
        numbers: Mutex::default(),
        site: Site::current(),
    });
    if !wire::receive(recorder.clone(), decodes_without_list) {
        return;
    }

    let mut decoded = std::mem::take(&mut *recorder.numbers.locked());
    decoded.sort_unstable();
    for number in numbers.iter().copied().map(u64::from_le_bytes) {
        if decoded.binary_search(&number).is_err() {
            wire::fail_skipped(number);
        }
    }
}

/// Records the numbers of the decoded replies, which lead nowhere.
struct Recorder {
    numbers: Mutex<Vec<u64>>,
    site: Site,
}

impl Import for Recorder {
    fn import(&self, number: u64) -> ReplySource {
        self.numbers.locked().push(number);
        Box::new(drop)
    }

    fn site(&self) -> Site {
        self.site
    }
}
