//! Clusters of real processes for tests and benchmarks. Each process is a full node with TLS links
//! and default settings, on its own loopback address or in its own network namespace.
//!
//! | file | subject |
//! |---|---|
//! | `said` | a node's output, as timestamped lines of JSON |
//! | `input` | the settings and commands that a node reads |
//! | `inside` | the process of a node |
//! | `desk` | a lease server for the nodes |
//! | `traffic` | numbered messages between nodes, for checking delivery |
//! | `cluster` | starting, killing and pausing the processes, and collecting their output |
//!
//! All processes run on one machine, so their timestamps are comparable.

mod cluster;
mod desk;
mod input;
mod inside;
mod said;
mod traffic;

pub use cluster::{Cluster, Hosts, Record, node_name};
pub use desk::{Client, Desk};
pub use input::{NodeSettings, orders};
pub use inside::{run_node, run_node_by_lease};
pub use said::{Line, Parcel, Said, now_us, say};
