//! What identical replicas store in their table, as JSON. New fields must be optional.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use treewarden_base::sorted::SortedSet;

/// What a replica publishes about itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) address: SocketAddr,
    /// The replicas with a row that it does not reach.
    pub(crate) unreached: SortedSet<String>,
    /// The revision of the row, which is lower for an older replica.
    #[serde(skip)]
    pub(crate) revision: u64,
}

/// The certificate authority in PEM encoding, and the gossip key in hexadecimal.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredSecrets {
    pub(crate) ca: String,
    pub(crate) ca_key: String,
    pub(crate) gossip_key: String,
}
