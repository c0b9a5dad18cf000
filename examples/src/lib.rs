//! The examples of Treewarden, and the code they share.
//!
//! Each command runs one example:
//!
//! - `cargo run --example hello`: a supervised actor
//! - `cargo run --example macro`: the same actor, written as methods
//! - `cargo run --example embed`: a supervision tree inside a web service
//! - `cargo run --example adopting`: background loops that move from `tokio::spawn` to a tree
//! - `cargo run --example overload`: a service under ten times its load
//! - `cargo run --release --example service`: an order service behind HTTP, with all parts together
//! - `cargo run --example counter`: a durable counter that runs alone, on PostgreSQL or as a
//!   cluster
//! - `cargo run --example orders`: durable orders with a saga, an expiry timer and a read model
//! - `cargo run --example assistant`: a multi-tenant AI chat with streamed answers, quotas, billing
//!   and erasure.
//! - `cargo run --example auction`: live bids in a browser, a slow job, a nightly report and an
//!   indexed view
//! - `cargo run --release --example transfers`: money that stays exact while the nodes of a cluster
//!   are killed
//! - `cargo run -p treewarden-bank -- kill`: a bank whose books balance although its process is
//!   killed repeatedly
//! - `cargo run --example node`: a cluster node, and the command that starts the next one; see
//!   `docs/guides/cluster.md`
//! - `cargo run --example placement`: actors that keep running while nodes die and leave
//! - `cargo run --release --example cluster`: three processes that count words together while parts
//!   of them are killed
//!
//! The example files are short. Longer code, and code that is tested elsewhere, is in this library.
#![forbid(unsafe_code)]

pub mod adopting;
pub mod by_hand;
pub mod embed;
pub mod service;
pub mod transfers;
pub mod web;

// The word count is as large as all other examples together, so it is a separate crate.
pub use treewarden_wordcount::{self as wordcount, netns};
