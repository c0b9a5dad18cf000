//! The sending side of a link: the channels, waiting senders, pending asks and monitors that this
//! node has on another node.

pub(crate) mod monitor;
pub(crate) mod peer;
pub(crate) mod ticket;
pub(crate) mod trial;
