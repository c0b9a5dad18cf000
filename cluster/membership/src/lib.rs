//! Cluster membership and failure detection with SWIM and Lifeguard.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! This crate does not need actors: an application starts an [`Agent`] and subscribes to its
//! [`Event`]s.
//!
//! | Module | Contents |
//! |---|---|
//! | [`agent`] | The tokio driver: sockets, clocks, seeds and the application's handle |
//! | [`swim`] | The members, events and settings of the protocol |
//! | [`partition`] | Policies that decide which side of a network partition survives |
//! | [`datagram`] | The keys that encrypt gossip |
//!
//! The `skewed-clocks` feature lets tests move clocks. It is not part of the stable API.

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests spawn as programs do")
)]
#![forbid(unsafe_code)]

pub mod agent;
pub mod datagram;
pub mod partition;
pub mod swim;
mod window;

pub use agent::{Agent, AgentConfig, AgentHandle};
pub use swim::{Event, MemberInfo, Metadata, NodeId, NodeName};
