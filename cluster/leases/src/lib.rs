//! Holds [leases](treewarden_base::lease), and asks the servers for them that somebody runs already.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! [`hold()`] waits for a lease and keeps it renewed.
//!
//! | module | leases from |
//! |---|---|
//! | [`memory`] | this process: for tests, and programs that run once |
//! | `postgres` | PostgreSQL (feature `postgres`) |
//! | `etcd` | etcd (feature `etcd`) |
//! | `consul` | Consul (feature `consul`) |
//! | `kubernetes` | `Lease` objects of Kubernetes (feature `kubernetes`) |
//! | `zookeeper` | ZooKeeper (feature `zookeeper`) |
//!
//! All keep the [`limits`], and pass the same suite: `conformance` (feature `conformance`). The features `servers` and `http` are what providers share, and no
//! part of the interface.

#![forbid(unsafe_code)]

#[cfg(any(feature = "http", feature = "zookeeper"))]
mod access;
#[cfg(feature = "conformance")]
pub mod conformance;
#[cfg(feature = "consul")]
pub mod consul;
#[cfg(feature = "etcd")]
pub mod etcd;
pub mod hold;
#[cfg(feature = "http")]
mod http;
#[cfg(feature = "kubernetes")]
pub mod kubernetes;
pub mod limits;
pub mod memory;
#[cfg(feature = "postgres")]
pub mod postgres;
#[cfg(feature = "servers")]
mod provider;
#[cfg(any(feature = "kubernetes", feature = "zookeeper"))]
mod record;
#[cfg(any(feature = "consul", feature = "etcd"))]
mod session;
#[cfg(feature = "servers")]
mod settings;
#[cfg(feature = "zookeeper")]
pub mod zookeeper;

#[cfg(any(feature = "http", feature = "zookeeper"))]
pub use access::Access;
pub use hold::{Held, hold};
#[cfg(feature = "servers")]
pub use provider::TOKENS_FROM;
#[cfg(feature = "servers")]
pub use settings::SettingError;
