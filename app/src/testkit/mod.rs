//! [`TestCluster`], which runs several nodes of an app in one process.

mod cluster;
mod node;

pub use self::cluster::{TestCluster, TestClusterBuilder};
