//! The integration tests of this crate, in one binary.

mod hold;
mod memory;
#[cfg(all(
    unix,
    feature = "postgres",
    feature = "etcd",
    feature = "zookeeper",
    feature = "consul",
    feature = "kubernetes"
))]
mod servers;
