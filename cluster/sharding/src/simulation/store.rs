//! The state that survives all faults: the assignment, the leases and the journals.

use std::collections::HashMap;

use treewarden_base::lease::{LeaseError, Token};

use crate::table::{Owner, RANGES, Range, Table};

/// Milliseconds.
pub(super) type Time = u64;

#[derive(Default)]
pub(super) struct Store {
    pub(super) table: Table,
    pub(super) revision: u64,
    leases: HashMap<String, (String, Token, Time)>,
    last_token: u64,
}

impl Store {
    pub(super) fn next_token(&mut self) -> u64 {
        self.last_token += 1;
        self.last_token
    }

    pub(super) fn acquire(
        &mut self,
        now: Time,
        name: &str,
        owner: &str,
        ttl: Time,
    ) -> Result<Token, LeaseError> {
        let until = now + ttl + ttl / 10;
        match self.leases.get_mut(name) {
            Some((holder, token, ends)) if *ends > now => {
                if holder != owner {
                    return Err(LeaseError::Held);
                }
                *ends = until;
                Ok(*token)
            }
            _ => {
                let token = Token(self.next_token());
                let lease = (owner.to_owned(), token, until);
                self.leases.insert(name.to_owned(), lease);
                Ok(token)
            }
        }
    }

    pub(super) fn release(&mut self, name: &str, owner: &str) {
        if self.leases.get(name).is_some_and(|lease| lease.0 == owner) {
            self.leases.remove(name);
        }
    }

    /// Writes the assignment. Returns `false` if its revision is no longer `after`.
    pub(super) fn write(&mut self, table: Table, after: u64) -> bool {
        let is_next = self.revision == after;
        if is_next {
            self.table = table;
            self.revision = after + 1;
        }
        is_next
    }
}

/// The journals of each range. Like a real store, they reject tokens below the highest one that has
/// opened them.
pub(super) struct Journals {
    seen: Vec<u64>,
    owners: HashMap<(Range, u64), Owner>,
    pub(super) refused: u64,
    pub(super) accepted: u64,
}

impl Default for Journals {
    fn default() -> Self {
        Self {
            seen: vec![0; RANGES],
            owners: HashMap::new(),
            refused: 0,
            accepted: 0,
        }
    }
}

impl Journals {
    pub(super) fn open(&mut self, range: Range, token: u64, owner: &Owner) {
        let first = self
            .owners
            .entry((range, token))
            .or_insert_with(|| owner.clone());
        assert_eq!(
            first, owner,
            "two owners of range {range} by the token {token}"
        );
        let seen = &mut self.seen[range.index()];
        *seen = (*seen).max(token);
    }

    pub(super) fn append(&mut self, range: Range, token: u64) {
        if token >= self.seen[range.index()] {
            self.accepted += 1;
        } else {
            self.refused += 1;
        }
    }
}
