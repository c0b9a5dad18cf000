//! Who is in the cluster, and who can be reached. Usable without actors: an application starts an [`Agent`] and hears [`Event`]s.
//!
//! **Maturity: stable.** It is covered by black-box tests, and its API is settled.
//!
//! | module | subject |
//! |---|---|
//! | [`swim`] | the members as this node believes them to be: a machine without socket and clock |
//! | [`partition`] | which side of a split network stays; pure |
//! | [`datagram`] | datagrams that only holders of the cluster's key can write or read; pure |
//! | [`agent`] | the shell around these: sockets, clocks, seeds, and a handle for the application |
//!
//! The feature `skewed-clocks` lets tests move clocks. It is no part of the interface.

#![forbid(unsafe_code)]

pub mod agent;
pub mod datagram;
pub mod partition;
pub mod swim;
mod window;

pub use agent::{Agent, AgentConfig, AgentHandle};
pub use swim::{Event, MemberInfo, Metadata, NodeId, NodeName};
