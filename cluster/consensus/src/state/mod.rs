//! The replicated state of the Raft store, and its limits. It consists of leases and a small
//! key-value map.
//!
//! Every voter applies the same commands in the same order and reaches the same state. The state
//! therefore uses no clock, no randomness and nothing else that differs between machines. The
//! expiry of a lease is a command that the leader proposes.
//!
//! A fencing token is the log index of the command that granted the lease, plus a
//! [base](State::token_base). Both only increase.

mod check;
mod command;
mod limits;
mod recent;
#[cfg(test)]
mod tests;
pub(crate) mod token;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden_base::lease::Token;

pub use self::command::Expected;
pub(crate) use self::command::{Command, Outcome};
pub(crate) use self::limits::{
    ENTRIES_MAX, ITEMS_BYTES_MAX, KEY_MAX, LEASES_MAX, NAME_MAX, TTL_MAX, TTL_MIN,
};
pub use self::limits::{Limit, VALUE_MAX};

/// A lease that is currently held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The owner that holds the lease.
    pub owner: String,
    /// The fencing token that the owner presents to resources.
    #[serde(with = "token")]
    pub token: Token,
    /// The TTL of each grant or renewal.
    pub ttl: Duration,
    /// The index of the last command that granted or extended the lease. An expiry that was decided
    /// before that command has no effect.
    pub(crate) touched: u64,
}

/// A value in the map.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    /// The value.
    pub value: Vec<u8>,
    /// The revision of the change that wrote the value. Later changes to any key have higher
    /// revisions.
    pub revision: u64,
}

/// The leases and the map at one position in the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    token_base: u64,
    leases: BTreeMap<String, Lease>,
    items: BTreeMap<String, Item>,
    /// The total size of all keys and values.
    items_bytes: u64,
    revision: u64,
    #[serde(skip)]
    recent: recent::Recent,
}

impl State {
    /// Returns the lease `name`, if it is held in this state.
    #[must_use]
    pub fn lease(&self, name: &str) -> Option<&Lease> {
        self.leases.get(name)
    }

    /// Returns all held leases, ordered by name.
    pub fn leases(&self) -> impl ExactSizeIterator<Item = (&str, &Lease)> {
        self.leases
            .iter()
            .map(|(name, lease)| (name.as_str(), lease))
    }

    /// Returns the value of `key`.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&Item> {
        self.items.get(key)
    }

    /// Returns the entries whose keys start with `prefix`, ordered by key.
    pub fn items<'s>(&'s self, prefix: &'s str) -> impl Iterator<Item = (&'s str, &'s Item)> {
        let from = (Bound::Included(prefix), Bound::Unbounded);
        self.items
            .range::<str, _>(from)
            .take_while(move |(key, _)| key.starts_with(prefix))
            .map(|(key, item)| (key.as_str(), item))
    }

    /// Returns the revision of the last change to the map, or 0 before the first change.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns the keys that were written or deleted after `revision`, in order, each with the
    /// revision of the change.
    ///
    /// Returns `None` if `revision` is too old, or precedes the start of this voter.
    pub fn changed_since(&self, revision: u64) -> Option<impl Iterator<Item = (&str, u64)>> {
        self.recent.after(revision)
    }

    /// Returns the number that is added to a log index to form a fencing token.
    #[must_use]
    pub fn token_base(&self) -> u64 {
        self.token_base
    }

    /// Raises the token base to at least `base`.
    pub(crate) fn raise_token_base(&mut self, base: u64) {
        self.token_base = self.token_base.max(base);
    }

    /// Applies the command at `index`.
    pub(crate) fn apply(&mut self, index: u64, command: &Command) -> Outcome {
        let outcome = match command {
            Command::Grant { name, owner, ttl } => self.grant(index, name, owner, *ttl),
            Command::Release { name, owner, token } => {
                if matches!(self.leases.get(name), Some(lease) if lease.owner == *owner && lease.token == *token)
                {
                    self.leases.remove(name);
                }
                Outcome::Released
            }
            Command::Expire { name, touched } => {
                if matches!(self.leases.get(name), Some(lease) if lease.touched == *touched) {
                    self.leases.remove(name);
                }
                Outcome::Released
            }
            Command::Put {
                key,
                value,
                expected,
            } => self.put(index, key, value, *expected),
            Command::Delete { key, expected } => self.delete(index, key, *expected),
        };
        #[cfg(debug_assertions)]
        self.check_after(index, command);
        outcome
    }

    fn grant(&mut self, index: u64, name: &str, owner: &str, ttl: Duration) -> Outcome {
        if let Some(lease) = self.leases.get_mut(name) {
            if lease.owner != owner {
                return Outcome::Held {
                    owner: lease.owner.clone(),
                    token: lease.token,
                };
            }
            // This is a retry, or a request for another TTL. The TTL never shrinks, because a
            // request for a shorter one may arrive after a longer one that the owner relies on.
            lease.ttl = lease.ttl.max(ttl);
            lease.touched = index;
            return Outcome::Granted { token: lease.token };
        }
        if self.leases.len() >= LEASES_MAX {
            return Outcome::Full(Limit::Leases);
        }
        let token = Token(self.token_base + index);
        let lease = Lease {
            owner: owner.to_owned(),
            token,
            ttl,
            touched: index,
        };
        self.leases.insert(name.to_owned(), lease);
        Outcome::Granted { token }
    }

    /// Writes a value, with the log index as its revision. Nothing changes if the key does not have
    /// the expected revision, or if the map would exceed a limit.
    fn put(&mut self, index: u64, key: &str, value: &[u8], expected: Expected) -> Outcome {
        let is_full = self.items.len() >= ENTRIES_MAX;
        let found = self.items.get_mut(key);
        let revision = found.as_ref().map(|item| item.revision);
        if !expected.allows(revision) {
            return Outcome::Changed { revision };
        }

        let replaced_bytes = found
            .as_ref()
            .map_or(0, |item| key.len() + item.value.len());
        let bytes = self.items_bytes - replaced_bytes as u64 + (key.len() + value.len()) as u64;
        if bytes > ITEMS_BYTES_MAX {
            return Outcome::Full(Limit::Bytes);
        }

        match found {
            Some(item) => {
                // Reusing the buffer would keep the memory of a longer value, which no limit counts.
                item.value = value.to_vec();
                item.revision = index;
            }
            // Only a new key adds an entry, so a full map still accepts overwrites.
            None if is_full => return Outcome::Full(Limit::Entries),
            None => {
                let item = Item {
                    value: value.to_vec(),
                    revision: index,
                };
                self.items.insert(key.to_owned(), item);
            }
        }

        // Watches read this record. It needs the previous revision, so it precedes the update.
        self.recent.note(self.revision, index, key);
        self.items_bytes = bytes;
        self.revision = index;
        Outcome::Written { revision: index }
    }

    fn delete(&mut self, index: u64, key: &str, expected: Expected) -> Outcome {
        let revision = self.items.get(key).map(|item| item.revision);
        if !expected.allows(revision) {
            return Outcome::Changed { revision };
        }
        if let Some(item) = self.items.remove(key) {
            self.items_bytes -= (key.len() + item.value.len()) as u64;
            self.recent.note(self.revision, index, key);
            self.revision = index;
        }
        Outcome::Written {
            revision: self.revision,
        }
    }
}
