//! What both ends of a link do with their connection: the handshake, the write queue with its
//! fragmentation and batching, and the timeouts of reads and writes.

pub(crate) mod alarm;
pub(crate) mod auth;
mod coalescing;
pub(crate) mod handshake;
pub(crate) mod large;
pub(crate) mod numbered;
pub(crate) mod outbox;
pub(crate) mod pipe;
pub(crate) mod queue;
pub(crate) mod read_timeouts;
