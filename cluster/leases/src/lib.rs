//! Leader election and distributed locks, using [leases](treewarden_base::lease) with fencing
//! tokens.
//!
//! **Maturity: beta.** It is complete, but still being hardened.
//!
//! [`hold()`] waits for a lease, renews it, and signals its loss before another owner can acquire
//! it. A *provider* grants the leases:
//!
//! | Module | Provider | Feature |
//! |---|---|---|
//! | [`memory`] | In-process leases, for tests and single processes | |
//! | `postgres` | PostgreSQL | `postgres` |
//! | `etcd` | etcd | `etcd` |
//! | `consul` | Consul | `consul` |
//! | `kubernetes` | Kubernetes `Lease` objects | `kubernetes` |
//! | `zookeeper` | ZooKeeper | `zookeeper` |
//!
//! All providers enforce the same [`limits`] and pass the test suite in `conformance`, which needs
//! the feature of that name. The features `servers` and `http` are internal.
//!
#![doc = include_str!("../docs/guide.md")]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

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
