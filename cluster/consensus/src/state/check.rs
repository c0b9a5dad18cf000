//! Invariants that debug builds check after each command.

#![cfg(any(test, debug_assertions))]

use super::{Command, ENTRIES_MAX, ITEMS_BYTES_MAX, LEASES_MAX, State};

/// Up to this size, the whole state is checked. Beyond it, only what the command has touched.
const WHOLE: usize = 64;

impl State {
    pub(super) fn check_after(&self, index: u64, command: &Command) {
        match command {
            Command::Grant { name, .. }
            | Command::Release { name, .. }
            | Command::Expire { name, .. } => self.check_lease(index, name),
            Command::Put { key, .. } | Command::Delete { key, .. } => self.check_item(index, key),
        }
        if self.leases.len() + self.items.len() <= WHOLE {
            self.check(index);
        }
    }

    /// Checks the whole state after the command at `index`.
    pub(super) fn check(&self, index: u64) {
        let mut tokens = Vec::with_capacity(self.leases.len());
        for (name, lease) in &self.leases {
            self.check_lease(index, name);
            tokens.push(lease.token);
        }
        tokens.sort();
        assert!(
            tokens.windows(2).all(|pair| pair[0] < pair[1]),
            "two leases have one token"
        );
        let mut bytes = 0;
        for (key, item) in &self.items {
            self.check_item(index, key);
            bytes += (key.len() + item.value.len()) as u64;
        }
        assert_eq!(self.items_bytes, bytes, "the map's size is counted wrong");
    }

    fn check_lease(&self, index: u64, name: &str) {
        assert!(self.leases.len() <= LEASES_MAX, "too many leases");
        let Some(lease) = self.leases.get(name) else {
            return;
        };
        assert!(
            lease.touched <= index,
            "{name} was granted by a later command"
        );
        assert!(
            lease.token.0 <= self.token_base + lease.touched,
            "the token of {name} is from a later command"
        );
    }

    fn check_item(&self, index: u64, key: &str) {
        assert!(self.items.len() <= ENTRIES_MAX, "too many keys");
        assert!(self.items_bytes <= ITEMS_BYTES_MAX, "the map is too large");
        assert!(self.revision <= index, "the map has a later revision");
        if let Some(item) = self.items.get(key) {
            assert!(item.revision <= self.revision, "{key} has a later revision");
        }
    }
}
