//! Encoding and decoding of a single frame.

use super::{
    FRAMING, Frame, FrameError, KINDS, LENGTH_BYTES,
    messages::{self, Run},
};

/// Appends the encoding of `frame` to `out`.
///
/// # Panics
///
/// Panics if the frame has 4 GiB or more. Links check payloads against their size limit first.
pub fn encode(out: &mut Vec<u8>, frame: &Frame<'_>) {
    if let Frame::Tells { channel, messages } = frame {
        let mut run = Run::begin(out, *channel);
        messages.iter().for_each(|message| run.push(out, message));
        return;
    }
    let begin = out.len();
    out.extend_from_slice(&[0; LENGTH_BYTES]);
    out.push(FRAMING);
    postcard::serialize_with_flavor(frame, &mut *out)
        .expect("frames are plain data, and a vector takes any number of bytes");
    let length = u32::try_from(out.len() - begin - LENGTH_BYTES)
        .expect("payloads are bounded before they are framed");
    out[begin..begin + LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
}

// The kinds of the frequent or large frames, which are encoded by hand.
const TELL: u8 = 7;
const FRAGMENT: u8 = 20;
const REPLY_FRAGMENT: u8 = 22;
pub(super) const TELLS: u8 = 23;

/// The maximum header size in bytes of a frame with a number and a payload: the length, framing
/// byte, kind, and two varints.
const HEAD_BYTES_MAX: usize = LENGTH_BYTES + 2 + 10 + 10;

/// Appends the header of a [`Frame::Tell`]. The caller must write the payload next. Large frames
/// are encoded by hand so that their payloads need not be copied.
///
/// # Panics
///
/// As [`encode`].
pub(crate) fn encode_tell_head(out: &mut Vec<u8>, channel: u32, payload_bytes: usize) {
    encode_head(out, TELL, channel.into(), payload_bytes);
}

/// As [`encode_tell_head`], for a [`Frame::Fragment`].
pub(crate) fn encode_fragment_head(out: &mut Vec<u8>, channel: u32, payload_bytes: usize) {
    encode_head(out, FRAGMENT, channel.into(), payload_bytes);
}

/// As [`encode_tell_head`], for a [`Frame::ReplyFragment`].
pub(crate) fn encode_reply_fragment_head(out: &mut Vec<u8>, number: u64, payload_bytes: usize) {
    encode_head(out, REPLY_FRAGMENT, number, payload_bytes);
}

fn encode_head(out: &mut Vec<u8>, kind: u8, number: u64, payload_bytes: usize) {
    let mut head = [0; HEAD_BYTES_MAX];
    head[LENGTH_BYTES] = FRAMING;
    head[LENGTH_BYTES + 1] = kind;
    let mut end = LENGTH_BYTES + 2;
    for mut value in [number, payload_bytes as u64] {
        while value >= 0x80 {
            head[end] = value as u8 | 0x80;
            value >>= 7;
            end += 1;
        }
        head[end] = value as u8;
        end += 1;
    }
    let length = u32::try_from(end - LENGTH_BYTES + payload_bytes)
        .expect("payloads are bounded before they are framed");
    head[..LENGTH_BYTES].copy_from_slice(&length.to_le_bytes());
    out.extend_from_slice(&head[..end]);
}

/// Decodes a frame without its length prefix.
pub(super) fn decode(bytes: &[u8]) -> Result<Frame<'_>, FrameError> {
    let (&framing, body) = bytes.split_first().ok_or(FrameError::TooShort)?;
    if framing != FRAMING {
        return Err(FrameError::Framing { found: framing });
    }
    let (&kind, fields) = body.split_first().ok_or(FrameError::TooShort)?;
    if kind == TELLS {
        return messages::decode(fields).ok_or(FrameError::Malformed { kind });
    }
    if kind >= KINDS {
        return Err(FrameError::UnknownKind { kind });
    }
    match postcard::take_from_bytes(body) {
        Ok((frame, [])) => Ok(frame),
        Ok(_) | Err(_) => Err(FrameError::Malformed { kind }),
    }
}
