//! The accounts and the node processes of the example `transfers`.

pub mod account;
pub mod node;
pub mod nodes;

/// The result of a step of the example.
pub type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;
