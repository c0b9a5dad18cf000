//! The arguments of a placed child on the wire.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use treewarden_cluster::Node;
use treewarden_runtime::wire::{
    EnteredSite,
    codec::{self, named},
};

/// Arguments in each encoding that supports them. At least one does.
///
/// Nothing ties the caller's type to that of the kind, so the host prefers MessagePack, which
/// describes its values. Postcard would read an `i32` of 100 as a `u64` of 200.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Arguments {
    message_pack: Option<Vec<u8>>,
    postcard: Option<Vec<u8>>,
}

/// Lets the arguments contain references to actors, until the result is dropped.
pub(super) fn enter_site(node: &Node) -> Option<EnteredSite> {
    Some(node.links().weak().upgrade()?.site().enter())
}

impl Arguments {
    pub(super) fn encode_on(node: &Node, arguments: &impl Serialize) -> Result<Self, String> {
        let _site = enter_site(node);
        Self::encode(arguments)
    }

    pub(super) fn encode(arguments: &impl Serialize) -> Result<Self, String> {
        match (named::to_vec(arguments), codec::to_vec(arguments)) {
            (Err(error), Err(_)) => Err(error.to_string()),
            (message_pack, postcard) => Ok(Self {
                message_pack: message_pack.ok(),
                postcard: postcard.ok(),
            }),
        }
    }

    pub(super) fn decode<A: DeserializeOwned>(&self) -> Result<A, codec::Error> {
        match (&self.message_pack, &self.postcard) {
            (Some(bytes), _) => named::from_bytes(bytes),
            (None, Some(bytes)) => codec::from_all_bytes(bytes),
            (None, None) => Err(codec::Error::Named("the request has no arguments".into())),
        }
    }
}
