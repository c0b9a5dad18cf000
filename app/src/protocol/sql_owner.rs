//! The owner of an SQL inbox or of a read model in PostgreSQL.

use serde::{Deserialize, Serialize};

/// The name of the state with the text of an [`Owner::service`].
pub(crate) const SERVICE_ID: &str = "sql-owner";

/// The record in the target, as words. They are empty until a service has claimed the object.
pub(crate) struct Owner {
    /// A random ID in the store of range 0. Backups and copies have it too.
    pub(crate) service: String,
    /// A random ID that the owner's processes keep only in memory, so no copy has it.
    pub(crate) token: String,
    /// Identifies one copy of that store.
    pub(crate) site: String,
}

impl Owner {
    /// Ignores further words, which a later release may add.
    pub(crate) fn decode(text: &str) -> Self {
        let mut words = text.split(' ').map(str::to_owned);
        Self {
            service: words.next().unwrap_or_default(),
            token: words.next().unwrap_or_default(),
            site: words.next().unwrap_or_default(),
        }
    }

    pub(crate) fn encode(&self) -> String {
        format!("{} {} {}", self.service, self.token, self.site)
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
    /// Range 0 runs a release without owners, or without this object.
    Unchecked,
    Refused {
        cause: String,
    },
}
