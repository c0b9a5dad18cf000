//! A TCP server that collects records, on plain tokio ([`before`]) and with a supervision tree
//! ([`after`]).
//!
//! A client connects, sends one line, and receives `ok` once the line is queued. A background task
//! writes the queue to a store. Both versions share that code, which is in [`service`].

pub mod after;
pub mod before;
pub mod service;
