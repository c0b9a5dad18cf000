//! The owner of an SQL inbox or of a read model in PostgreSQL.

use serde::{Deserialize, Serialize};

/// The name of the state with the text of an [`Owner`].
pub(crate) const OWNER: &str = "sql-owner";

/// The record in the target and in the owner's store, as words.
#[derive(Clone, Default)]
pub(crate) struct Owner {
    /// A random ID in the store of range 0. Backups and copies have it too.
    pub(crate) service: String,
    /// A random ID of one claim. A process trusts only the one in its memory, which no copy has.
    pub(crate) token: String,
    /// Identifies one copy of that store, and starts with the store's ID.
    pub(crate) site: String,
    /// A number that rises while the owner runs.
    pub(crate) heartbeat: u64,
}

impl Owner {
    /// Ignores further words, which a later release may add.
    pub(crate) fn decode(text: &str) -> Self {
        let mut words = text.split(' ').map(str::to_owned);
        Self {
            service: words.next().unwrap_or_default(),
            token: words.next().unwrap_or_default(),
            site: words.next().unwrap_or_default(),
            heartbeat: words.next().and_then(|word| word.parse().ok()).unwrap_or(0),
        }
    }

    pub(crate) fn encode(&self) -> String {
        format!(
            "{} {} {} {}",
            self.service, self.token, self.site, self.heartbeat
        )
    }

    /// Returns whether no service has claimed the object.
    pub(crate) fn is_vacant(&self) -> bool {
        self.service.is_empty()
    }
}

/// Whether a service may use the object. Range 0 replies with it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Claim {
    #[default]
    Pending,
    Held {
        token: String,
    },
    /// The owner of range 0 runs a version of the program without this object.
    Unchecked,
    Refused {
        cause: String,
    },
}
