//! The record that an entity type keeps of its key type in each store.
//!
//! It is the state of the journal `$entity-type/NAME`. Read models skip journals whose names start
//! with `$`, backups copy it like any journal, and releases that do not know it ignore it.

use treewarden_persistence::{AppendError, Expected, NewEvent, Snapshot, Store};

use super::KeyTypeError;
use crate::key::{Key, ShardId};

const FORMAT_NAME: &str = "entity-type";
const FORMAT_VERSION: u32 = 1;

/// Returns the name of the journal that holds the record of an entity type.
pub(super) fn journal_of(kind: &str) -> String {
    format!("$entity-type/{kind}")
}

/// Returns the key with exactly this text.
pub(super) fn key_of<K: Key>(text: &str) -> Option<K> {
    K::parse(text).filter(|key| key.text() == text)
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Record {
    /// See [`Key::encoding`].
    pub(super) encoding: String,
    /// The shard and the text of one key, if the type can parse keys. It reveals an encoding that
    /// changed while its name stayed the same.
    sample: Option<(u16, String)>,
}

impl Record {
    pub(super) fn new<K: Key>(sample: Option<&K>) -> Self {
        let sample = sample.filter(|key| key_of::<K>(&key.text()).is_some());
        Self {
            encoding: K::encoding().into_owned(),
            sample: sample.map(|key| (ShardId::of(key).get(), key.text().into_owned())),
        }
    }

    /// Checks that `K` has the recorded encoding. Shards matter only if they select the store.
    pub(super) fn check<K: Key>(&self, kind: &str, by_shard: bool) -> Result<(), KeyTypeError> {
        if self.encoding != K::encoding() {
            let stored = format!("its data was written with {} keys", self.encoding);
            return Err(KeyTypeError::hidden::<K>(kind, stored));
        }
        let Some((shard, text)) = &self.sample else {
            return Ok(());
        };
        match key_of::<K>(text) {
            Some(key) if !by_shard || ShardId::of(&key).get() == *shard => Ok(()),
            _ => {
                let stored = format!("the stored key {text:?} now has another text or shard");
                Err(KeyTypeError::hidden::<K>(kind, stored))
            }
        }
    }

    pub(super) async fn write(&self, store: &Store, kind: &str) -> Result<(), AppendError> {
        let journal = store.journal(journal_of(kind));
        let payload = self.encode();
        let state = NewEvent::new(FORMAT_NAME, FORMAT_VERSION, payload.as_bytes());
        journal.put(Expected::Any, state).await.map(drop)
    }

    /// The fields are separated by NUL, which keeps them readable in a dump of the store.
    fn encode(&self) -> String {
        match &self.sample {
            Some((shard, text)) => format!("{}\0{shard}\0{text}", self.encoding),
            None => self.encoding.clone(),
        }
    }

    pub(super) fn decode(kind: &str, stored: &Snapshot) -> Result<Self, KeyTypeError> {
        let decode = || {
            if (&*stored.name, stored.version) != (FORMAT_NAME, FORMAT_VERSION) {
                return None;
            }
            let mut fields = std::str::from_utf8(&stored.payload).ok()?.splitn(3, '\0');
            let encoding = fields.next()?.to_owned();
            let sample = match fields.next() {
                Some(shard) => Some((shard.parse().ok()?, fields.next()?.to_owned())),
                None => None,
            };
            Some(Self { encoding, sample })
        };
        decode().ok_or_else(|| KeyTypeError::unknown_record(kind))
    }
}
