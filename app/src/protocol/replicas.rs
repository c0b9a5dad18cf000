//! What identical replicas store in their table, as JSON. New fields must be optional.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

/// What a replica publishes about itself.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) address: SocketAddr,
    /// The replicas with a row that it does not reach.
    pub(crate) unreached: BTreeSet<String>,
    pub(crate) standing: Standing,
    /// Whether its peers should ask for its eviction when it seems to have crashed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_evictable: bool,
    /// The revision of the row, which is lower for an older replica.
    #[serde(skip)]
    pub(crate) revision: u64,
}

/// Which process a replica is, and whether it serves.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Standing {
    pub(crate) boot: u64,
    /// The highest revision of the rows that `unreached` covers.
    pub(crate) seen: u64,
    /// The revision of the row of the replica that has founded its group, while it takes part.
    pub(crate) group: Option<u64>,
}

/// The certificate authority in PEM encoding, and the gossip key in hexadecimal.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredSecrets {
    pub(crate) ca: String,
    pub(crate) ca_key: String,
    pub(crate) gossip_key: String,
}
