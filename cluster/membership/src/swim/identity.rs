//! The identity of a member: a stable name, and a boot that changes with every process.
//!
//! The unit of membership is the pair of name and boot. Only the greatest boot of a name counts,
//! and its predecessors are dead by definition. The table therefore keeps one row per name, and a
//! verdict on a boot never affects its successor.

use std::borrow::Borrow;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::metadata::Metadata;

/// The maximum length of a node name in bytes.
pub const NAME_BYTES_MAX: usize = 64;

/// The name of a node: 1 to [`NAME_BYTES_MAX`] bytes of UTF-8 without control characters, unique in
/// its cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct NodeName(Arc<str>);

impl NodeName {
    /// Creates a validated name.
    ///
    /// # Errors
    ///
    /// Returns a [`NameError`] if the name is empty, is too long, or has a control character.
    pub fn new(name: &str) -> Result<Self, NameError> {
        match name.len() {
            0 => Err(NameError::Empty),
            bytes if bytes > NAME_BYTES_MAX => Err(NameError::TooLong { bytes }),
            _ if name.chars().any(char::is_control) => Err(NameError::ControlCharacter),
            _ => Ok(Self(name.into())),
        }
    }

    /// Returns the name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for NodeName {
    type Error = NameError;

    fn try_from(name: String) -> Result<Self, NameError> {
        Self::new(&name)
    }
}

impl From<NodeName> for String {
    fn from(name: NodeName) -> Self {
        name.as_str().into()
    }
}

impl Borrow<str> for NodeName {
    fn borrow(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The reason why a text is not a valid [`NodeName`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NameError {
    /// The text is empty.
    #[error("a node name must not be empty")]
    Empty,
    /// The text is longer than [`NAME_BYTES_MAX`].
    #[error("a node name can have at most {NAME_BYTES_MAX} bytes, but this one has {bytes}")]
    TooLong {
        /// The length of the text in bytes.
        bytes: usize,
    },
    /// The text has a control character, which would corrupt log lines.
    #[error("a node name must not contain control characters")]
    ControlCharacter,
}

/// The identifier of one *boot*, or process lifetime, of a node. Later processes with the same name
/// have greater boots.
///
/// The agent derives a boot from the wall clock, so boots increase across restarts without a file.
/// If the clock of an earlier process was ahead, the next process picks a boot above the one that
/// other members remember.
///
/// Boots of *different* nodes are ordered by start time only as far as their clocks agree.
/// Singletons and some partition policies prefer the smallest boot, which can belong to a process
/// whose clock was behind. All members see the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct BootUid(pub u64);

impl fmt::Display for BootUid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}", self.0)
    }
}

/// The identity of one process of a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId {
    /// The name of the node, which is the same across restarts.
    pub name: NodeName,
    /// The boot, which changes with each restart or rejoin.
    pub boot: BootUid,
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.name, self.boot)
    }
}

/// The identity with which a state machine is created.
#[derive(Clone, Debug)]
pub struct Identity {
    /// The name and boot of the member.
    pub id: NodeId,
    /// The address at which other members send datagrams to it.
    pub addr: SocketAddr,
    /// The metadata that it publishes.
    pub metadata: Metadata,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_short_visible_text() {
        let check = |text: &str, expected: Option<NameError>| {
            assert_eq!(NodeName::new(text).err(), expected, "{text:?}")
        };
        check("a", None);
        check("knoten-ß", None);
        check(&"x".repeat(64), None);
        check(&"x".repeat(65), Some(NameError::TooLong { bytes: 65 }));
        check("", Some(NameError::Empty));
        check("a\nb", Some(NameError::ControlCharacter));
    }
}
