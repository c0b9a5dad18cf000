//! Encodes a fencing token as its number.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use treewarden_base::lease::Token;

pub(crate) fn serialize<S: Serializer>(token: &Token, to: S) -> Result<S::Ok, S::Error> {
    token.0.serialize(to)
}

pub(crate) fn deserialize<'d, D: Deserializer<'d>>(from: D) -> Result<Token, D::Error> {
    u64::deserialize(from).map(Token)
}
