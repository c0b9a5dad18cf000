//! The parts of the examples that their tests also use. `README.md` lists the examples.
#![forbid(unsafe_code)]

pub mod adopting;
#[path = "node/by_hand.rs"]
pub mod by_hand;
pub mod embed;
pub mod transfers;

// The order service is a separate crate, so that it builds without the cluster.
pub use order_service::web;
