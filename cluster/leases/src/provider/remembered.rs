//! A provider's memory of tokens and unconfirmed releases.
//!
//! Safety does not depend on it unless the server loses data.

use std::collections::HashMap;

use treewarden_base::lease::Token;

/// The capacity of each map. A full map is cleared.
const LEASES_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(super) struct Remembered {
    /// The highest token that this process has had, by lease.
    highest: HashMap<String, Token>,
    /// Releases whose outcome isn't known, by lease and owner.
    unfinished: HashMap<(String, String), Token>,
}

impl Remembered {
    pub(super) fn highest(&self, name: &str) -> Token {
        self.highest.get(name).copied().unwrap_or_default()
    }

    pub(super) fn see(&mut self, name: &str, token: Token) {
        if let Some(highest) = self.highest.get_mut(name) {
            *highest = token.max(*highest);
            return;
        }
        if self.highest.len() >= LEASES_MAX {
            self.highest.clear();
        }
        self.highest.insert(name.to_owned(), token);
    }

    /// Records a release that is about to be sent.
    pub(super) fn begin(&mut self, name: &str, owner: &str, token: Token) {
        if self.unfinished.len() >= LEASES_MAX {
            self.unfinished.clear();
        }
        let key = (name.to_owned(), owner.to_owned());
        self.unfinished.insert(key, token);
    }

    /// Forgets a release that the server has confirmed.
    pub(super) fn finish(&mut self, name: &str, owner: &str) {
        self.unfinished.remove(&(name.to_owned(), owner.to_owned()));
    }

    pub(super) fn unfinished(&self, name: &str, owner: &str) -> Option<Token> {
        if self.unfinished.is_empty() {
            return None;
        }
        let key = (name.to_owned(), owner.to_owned());
        self.unfinished.get(&key).copied()
    }
}
