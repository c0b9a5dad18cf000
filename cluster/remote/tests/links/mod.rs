//! Black-box tests of remote references, over real sockets on loopback or a network in memory.

mod acknowledged;
mod backpressure;
mod context;
mod credentials;
mod delivery;
mod handshake;
mod hostile;
mod large;
mod leaving;
mod limits;
mod loss;
mod memory;
mod monitoring;
mod nesting;
mod panics;
mod relay;
mod replies;
mod reporting;
mod routes;
mod shared;
mod spans;
mod succession;
mod support;
mod tls;
mod unused;
mod versions;
