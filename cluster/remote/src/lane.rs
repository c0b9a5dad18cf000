//! Lanes: separate connections for messages that must not wait for each other.
//!
//! Bytes in the socket buffers are sent first, however the frames are scheduled, and those buffers
//! can hold megabytes of a large message. Only a separate connection avoids that head-of-line
//! blocking.

use serde::{Deserialize, Serialize};

/// One of the separate connections between two nodes. The order of the variants is the wire format.
///
/// A reference uses one lane for messages of any size, so its messages stay in order. References to
/// one actor on different lanes use different channels, and have no order between them.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Lane {
    /// The lane for small, urgent messages. Monitors use it.
    Control,
    /// The default lane.
    #[default]
    Data,
    /// The lane for large messages, which occupy a connection for a while.
    Bulk,
}

impl Lane {
    /// All lanes.
    pub const ALL: [Self; 3] = [Self::Control, Self::Data, Self::Bulk];
}
