//! The stored format of reminders.
//!
//! Numbers are eight bytes, little-endian. Texts and byte strings are prefixed with their length.
//! A snapshot holds the last id, the `set` events of its reminders, and the remembered keys.
//!
//! The failure count is optional, and follows the other fields of a `set` event.

use treewarden_persistence::actor::CodecError;

/// The format version of all events and snapshots.
pub(super) const VERSION: u32 = 1;
pub(super) const SNAPSHOT: &str = "reminders";

/// The limit on the key, name, format name and message of one reminder together. The rest of the
/// 16 MiB of an append is left for the other fields.
pub(super) const BYTES_MAX: usize = (16 << 20) - 1024;

/// The size of the fixed fields of a `set` event.
const FIXED: usize = 7 * 8;
/// The size of the header of [`Record::body`].
const HEADER: usize = 4 * 4;

/// One reminder. It makes a single allocation, because a process can hold millions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Record {
    pub(super) id: u64,
    /// The Unix time of the next attempt, in milliseconds.
    pub(super) due_ms: u64,
    /// The number of failed deliveries.
    pub(super) failures: u32,
    /// Whether it is a dead letter, which is kept but not delivered.
    pub(super) is_dead: bool,
    /// Three lengths and the message's version, then the key, name, format name and message.
    body: Box<[u8]>,
}

impl Record {
    /// Creates a record without an id or a due time. Each text must be shorter than 4 GiB.
    pub(super) fn new(key: &str, name: &str, format: (&str, u32), message: &[u8]) -> Self {
        let texts = [key, name, format.0];
        let [key, name, format_name] = texts.map(str::len);
        let mut body = Vec::with_capacity(HEADER + key + name + format_name + message.len());
        for number in [key as u32, name as u32, format_name as u32, format.1] {
            body.extend(number.to_le_bytes());
        }
        for text in texts {
            body.extend(text.as_bytes());
        }
        body.extend(message);
        Self {
            id: 0,
            due_ms: 0,
            failures: 0,
            is_dead: false,
            body: body.into(),
        }
    }

    pub(super) fn key(&self) -> &str {
        self.text(0)
    }

    pub(super) fn name(&self) -> &str {
        self.text(1)
    }

    /// Returns the name and version of the message's format.
    pub(super) fn format(&self) -> (&str, u32) {
        (self.text(2), self.header(3))
    }

    pub(super) fn message(&self) -> &[u8] {
        &self.body[self.offset(3)..]
    }

    /// Returns the size of its `set` event, without the failure count.
    pub(super) fn encoded_len(&self) -> usize {
        FIXED + self.body.len() - HEADER
    }

    #[cfg(test)]
    pub(super) fn heap_bytes(&self) -> usize {
        self.body.len()
    }

    fn header(&self, field: usize) -> u32 {
        u32::from_le_bytes(self.body.as_chunks().0[field])
    }

    fn offset(&self, field: usize) -> usize {
        let before: u32 = (0..field).map(|field| self.header(field)).sum();
        HEADER + before as usize
    }

    fn text(&self, field: usize) -> &str {
        let bytes = &self.body[self.offset(field)..][..self.header(field) as usize];
        str::from_utf8(bytes).expect("it was copied from a string")
    }
}

/// An event in the form in which it is appended.
#[derive(Clone, Debug)]
pub(super) struct Encoded {
    pub(super) name: &'static str,
    pub(super) payload: Vec<u8>,
}

impl Encoded {
    pub(super) fn set(record: &Record) -> Self {
        let mut payload = Vec::with_capacity(record.encoded_len());
        let (format, version) = record.format();
        put(&mut payload, record.id);
        put_bytes(&mut payload, record.key().as_bytes());
        put_bytes(&mut payload, record.name().as_bytes());
        put(&mut payload, record.due_ms);
        put_bytes(&mut payload, format.as_bytes());
        put(&mut payload, version.into());
        put_bytes(&mut payload, record.message());
        // An earlier release could fill an append completely.
        if record.failures > 0 && payload.len() <= FIXED + BYTES_MAX {
            put(&mut payload, record.failures.into());
            put(&mut payload, record.is_dead.into());
        }
        let name = "set";
        Self { name, payload }
    }

    pub(super) fn gone(id: u64) -> Self {
        let name = "gone";
        let payload = id.to_le_bytes().into();
        Self { name, payload }
    }

    pub(super) fn remembered(key: &str, is_remembered: bool) -> Self {
        let mut payload = Vec::new();
        put_bytes(&mut payload, key.as_bytes());
        let name = if is_remembered {
            "remembered"
        } else {
            "forgotten"
        };
        Self { name, payload }
    }
}

/// A decoded event.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Event<'a> {
    /// Adds a reminder, and replaces the one with the same key and name.
    Set(Record),
    /// The reminder with this id was handled or cancelled.
    Gone(u64),
    /// Whether the entity with this key is activated after each start.
    Remembered(&'a str, bool),
}

impl<'a> Event<'a> {
    pub(super) fn decode(
        name: &str,
        version: u32,
        mut bytes: &'a [u8],
    ) -> Result<Self, CodecError> {
        let from = &mut bytes;
        Ok(match (name, version) {
            ("set", VERSION) => {
                let mut record = take_record(from)?;
                if !from.is_empty() {
                    record.failures = take(from)?.try_into()?;
                    record.is_dead = take(from)? != 0;
                }
                Self::Set(record)
            }
            ("gone", VERSION) => Self::Gone(take(from)?),
            ("remembered", VERSION) => Self::Remembered(take_text(from)?, true),
            ("forgotten", VERSION) => Self::Remembered(take_text(from)?, false),
            _ => return Err("unknown event format".into()),
        })
    }
}

/// Encodes a snapshot without reminders. Compaction repeats the live ones as events after it.
pub(super) fn empty_snapshot(last_id: u64) -> Vec<u8> {
    [last_id, 0].map(u64::to_le_bytes).concat()
}

/// Returns the last id in a snapshot, and the events that lead to its state.
pub(super) fn decode_snapshot<'a>(
    name: &str,
    version: u32,
    mut bytes: &'a [u8],
) -> Result<(u64, Vec<Event<'a>>), CodecError> {
    if (name, version) != (SNAPSHOT, VERSION) {
        return Err("unknown snapshot format".into());
    }
    let from = &mut bytes;
    let last_id = take(from)?;
    let mut events = Vec::new();
    for _ in 0..take(from)? {
        events.push(Event::Set(take_record(from)?));
    }
    while !from.is_empty() {
        events.push(Event::Remembered(take_text(from)?, true));
    }
    Ok((last_id, events))
}

fn put(into: &mut Vec<u8>, number: u64) {
    into.extend_from_slice(&number.to_le_bytes());
}

fn put_bytes(into: &mut Vec<u8>, bytes: &[u8]) {
    put(into, bytes.len() as u64);
    into.extend_from_slice(bytes);
}

fn take_record(from: &mut &[u8]) -> Result<Record, CodecError> {
    let id = take(from)?;
    let key = take_text(from)?;
    let name = take_text(from)?;
    let due_ms = take(from)?;
    let format = (take_text(from)?, take(from)?.try_into()?);
    Ok(Record {
        id,
        due_ms,
        ..Record::new(key, name, format, take_bytes(from)?)
    })
}

fn take(from: &mut &[u8]) -> Result<u64, CodecError> {
    let (number, rest) = from.split_first_chunk().ok_or("truncated number")?;
    *from = rest;
    Ok(u64::from_le_bytes(*number))
}

fn take_bytes<'b>(from: &mut &'b [u8]) -> Result<&'b [u8], CodecError> {
    let length = usize::try_from(take(from)?)?;
    let (bytes, rest) = from.split_at_checked(length).ok_or("truncated field")?;
    *from = rest;
    Ok(bytes)
}

fn take_text<'b>(from: &mut &'b [u8]) -> Result<&'b str, CodecError> {
    Ok(str::from_utf8(take_bytes(from)?)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A `set` event as release 0.1.1 wrote it.
    const RELEASED: &[u8] = b"\x07\0\0\0\0\0\0\0\x05\0\0\0\0\0\0\0k\xc3\xa4se\x01\0\0\0\0\0\0\0n\
        \x09\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0over\x03\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x01\x02";

    fn record() -> Record {
        Record {
            id: 7,
            due_ms: 9,
            ..Record::new("käse", "n", ("over", 3), &[1, 2])
        }
    }

    #[test]
    fn set_event_keeps_the_released_format() {
        assert_eq!(Encoded::set(&record()).payload, RELEASED);
        assert_eq!(record().encoded_len(), RELEASED.len());
        let decoded = Event::decode("set", 1, RELEASED).unwrap();
        assert_eq!(decoded, Event::Set(record()));
    }

    #[test]
    fn failure_count_follows_the_released_fields() {
        let dead = Record {
            failures: 16,
            is_dead: true,
            ..record()
        };
        let payload = Encoded::set(&dead).payload;
        assert!(payload.starts_with(RELEASED));
        assert_eq!(Event::decode("set", 1, &payload).unwrap(), Event::Set(dead));
    }

    #[test]
    fn released_snapshot_is_decoded() {
        let head = [8, 1].map(u64::to_le_bytes).concat();
        let snapshot = [&head, RELEASED, b"\x03\0\0\0\0\0\0\0eve"].concat();
        let events = vec![Event::Set(record()), Event::Remembered("eve", true)];
        let decoded = decode_snapshot("reminders", 1, &snapshot).unwrap();
        assert_eq!(decoded, (8, events));
    }

    #[test]
    fn truncated_and_unknown_events_are_errors() {
        for length in 0..RELEASED.len() {
            assert!(Event::decode("set", 1, &RELEASED[..length]).is_err());
        }
        assert!(Event::decode("set", 2, RELEASED).is_err());
    }
}
