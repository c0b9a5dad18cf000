//! What the journal of reminders has, and what it leads to.
//!
//! Numbers have eight bytes, the lowest first; texts and bytes have their length in front. A snapshot is the events that lead to the state.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use treewarden_persistence::actor::{CodecError, Stored};

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Set(u64, Record),
    /// It was handled, cancelled or replaced.
    Gone(u64),
    Remembered(String),
    Forgotten(String),
}

/// A reminder as it is written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Record {
    /// The text of the key.
    pub(super) key: String,
    pub(super) name: String,
    /// Unix time, in milliseconds.
    pub(super) due_ms: u64,
    /// The format of the message, its version, and its bytes.
    pub(super) format: String,
    pub(super) version: u32,
    pub(super) message: Vec<u8>,
}

/// What the events lead to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct State {
    pub(super) last_id: u64,
    pub(super) reminders: BTreeMap<u64, Record>,
    /// Keys and names.
    pub(super) ids: HashMap<(String, String), u64>,
    pub(super) remembered: BTreeSet<String>,
}

impl State {
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::Set(id, record) => {
                self.last_id = self.last_id.max(*id);
                let name = (record.key.clone(), record.name.clone());
                if let Some(replaced) = self.ids.insert(name, *id) {
                    self.reminders.remove(&replaced);
                }
                self.reminders.insert(*id, record.clone());
            }
            Event::Gone(id) => {
                if let Some(record) = self.reminders.remove(id) {
                    self.ids.remove(&(record.key, record.name));
                }
            }
            Event::Remembered(key) => {
                self.remembered.insert(key.clone());
            }
            Event::Forgotten(key) => {
                self.remembered.remove(key);
            }
        }
    }
}

impl Stored for Event {
    fn format(&self) -> (&'static str, u32) {
        match self {
            Self::Set(..) => ("set", 1),
            Self::Gone(_) => ("gone", 1),
            Self::Remembered(_) => ("remembered", 1),
            Self::Forgotten(_) => ("forgotten", 1),
        }
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        match self {
            Self::Set(id, record) => {
                put(into, *id);
                put_bytes(into, record.key.as_bytes());
                put_bytes(into, record.name.as_bytes());
                put(into, record.due_ms);
                put_bytes(into, record.format.as_bytes());
                put(into, record.version.into());
                put_bytes(into, &record.message);
            }
            Self::Gone(id) => put(into, *id),
            Self::Remembered(key) | Self::Forgotten(key) => put_bytes(into, key.as_bytes()),
        }
        Ok(())
    }

    fn decode(name: &str, version: u32, mut bytes: &[u8]) -> Result<Self, CodecError> {
        let from = &mut bytes;
        Ok(match (name, version) {
            ("set", 1) => Self::Set(
                take(from)?,
                Record {
                    key: take_text(from)?,
                    name: take_text(from)?,
                    due_ms: take(from)?,
                    format: take_text(from)?,
                    version: take(from)?.try_into()?,
                    message: take_bytes(from)?.into(),
                },
            ),
            ("gone", 1) => Self::Gone(take(from)?),
            ("remembered", 1) => Self::Remembered(take_text(from)?),
            ("forgotten", 1) => Self::Forgotten(take_text(from)?),
            _ => return Err("unknown".into()),
        })
    }
}

impl Stored for State {
    fn format(&self) -> (&'static str, u32) {
        ("reminders", 1)
    }

    fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> {
        put(into, self.last_id);
        put(into, self.reminders.len() as u64);
        for (id, record) in &self.reminders {
            Event::Set(*id, record.clone()).encode(into)?;
        }
        for key in &self.remembered {
            put_bytes(into, key.as_bytes());
        }
        Ok(())
    }

    fn decode(name: &str, version: u32, mut bytes: &[u8]) -> Result<Self, CodecError> {
        if (name, version) != ("reminders", 1) {
            return Err("unknown".into());
        }
        let from = &mut bytes;
        let mut state = Self {
            last_id: take(from)?,
            ..Self::default()
        };
        for _ in 0..take(from)? {
            let before = *from;
            let event = Event::decode("set", 1, before)?;
            let Event::Set(_, record) = &event else {
                return Err("no reminder".into());
            };
            let texts = [record.key.len(), record.name.len(), record.format.len()];
            let length = 7 * 8 + texts.iter().sum::<usize>() + record.message.len();
            *from = &before[length..];
            state.apply(&event);
        }
        while !from.is_empty() {
            state.remembered.insert(take_text(from)?);
        }
        Ok(state)
    }
}

fn put(into: &mut Vec<u8>, number: u64) {
    into.extend_from_slice(&number.to_le_bytes());
}

fn put_bytes(into: &mut Vec<u8>, bytes: &[u8]) {
    put(into, bytes.len() as u64);
    into.extend_from_slice(bytes);
}

fn take(from: &mut &[u8]) -> Result<u64, CodecError> {
    let (number, rest) = from.split_first_chunk().ok_or("cut off")?;
    *from = rest;
    Ok(u64::from_le_bytes(*number))
}

fn take_bytes<'b>(from: &mut &'b [u8]) -> Result<&'b [u8], CodecError> {
    let length = usize::try_from(take(from)?)?;
    let (bytes, rest) = from.split_at_checked(length).ok_or("cut off")?;
    *from = rest;
    Ok(bytes)
}

fn take_text(from: &mut &[u8]) -> Result<String, CodecError> {
    Ok(std::str::from_utf8(take_bytes(from)?)?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(key: &str, name: &str) -> Record {
        Record {
            key: key.into(),
            name: name.into(),
            due_ms: 1_800_000_000_000,
            format: "over".into(),
            version: 3,
            message: vec![1, 2, 3],
        }
    }

    #[test]
    fn events_and_states_are_read_as_they_were_written() {
        let events = [
            Event::Set(1, record("alice", "over")),
            Event::Set(2, record("käse", "")),
            Event::Set(3, record("alice", "over")),
            Event::Gone(2),
            Event::Remembered("bob".into()),
            Event::Remembered("eve".into()),
            Event::Forgotten("bob".into()),
        ];
        let mut state = State::default();
        for event in &events {
            let (mut bytes, (name, version)) = (Vec::new(), event.format());
            event.encode(&mut bytes).unwrap();
            assert_eq!(Event::decode(name, version, &bytes).unwrap(), *event);
            assert!(Event::decode(name, version, &bytes[1..]).is_err());
            state.apply(event);
        }
        assert_eq!(
            state.reminders.keys().collect::<Vec<_>>(),
            [&3],
            "replaced and gone"
        );
        let mut bytes = Vec::new();
        state.encode(&mut bytes).unwrap();
        assert_eq!(State::decode("reminders", 1, &bytes).unwrap(), state);
    }
}
