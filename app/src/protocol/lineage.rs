//! [`Lineage`]: what a message knows about its ancestors, so that a runaway loop can be recognized.
//!
//! A *flow* is a command of an entity type, whatever the key and the arguments. A handler *forks* if
//! it sends several messages. Messages multiply without bound only if a flow forks again among its
//! own descendants. All descendants of that second fork belong to a *loop*.
//!
//! The flow and the lineage are stored as the key of a message's record. The key is 0 in a
//! record that was stored without them.

use serde::{Deserialize, Serialize};

use super::command_name;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lineage {
    /// 16 bits of each of the last four flows that have forked.
    forks: u64,
    /// The ID of the loop, or 0.
    looping: u32,
}

/// The flow and the loop of a queued message. Each is 0 if there is none.
#[derive(Clone, Copy, Default)]
pub(crate) struct Tag {
    pub(crate) flow: u32,
    pub(crate) looping: u32,
}

impl Tag {
    /// Reads the lower half of a record's key.
    pub(crate) fn of(bits: u64) -> Self {
        Self {
            flow: bits as u32,
            looping: (bits >> 32) as u32,
        }
    }
}

impl Lineage {
    pub(crate) fn of_key(key: u128) -> Self {
        Self {
            forks: (key >> 64) as u64,
            looping: Tag::of(key as u64).looping,
        }
    }

    pub(crate) fn key(self, flow: u32) -> u128 {
        (u128::from(self.forks) << 64) | (u128::from(self.looping) << 32) | u128::from(flow)
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Notes that a handler of `flow` forks. Returns the loop that this multiplies, if any.
    pub(crate) fn fork(&mut self, flow: u32) -> Option<u32> {
        let mark = (flow as u16).max(1);
        if (0..4).all(|index| (self.forks >> (16 * index)) as u16 != mark) {
            self.forks = (self.forks << 16) | u64::from(mark);
            return None;
        }
        self.looping = flow;
        Some(flow)
    }
}

/// Returns the flow of a command for the entity `type/key`.
pub(crate) fn flow(entity: &str, command: &[u8]) -> u32 {
    hash(
        entity.split('/').next().unwrap_or_default(),
        command_name(command),
    )
}

/// Returns the FNV-1a hash of two names, which is the same in every release and never 0.
pub(crate) fn hash(first: &str, second: &str) -> u32 {
    let bytes = first.bytes().chain([0]).chain(second.bytes());
    let step = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    bytes.fold(0x811c_9dc5, step).max(1)
}
