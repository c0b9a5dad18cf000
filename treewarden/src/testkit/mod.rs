//! Tools for tests: probes, injected faults, seeded schedules and log capture.
//!
//! This module re-exports [`treewarden_testkit`], whose documentation has examples. With the
//! feature `app`, it also has `TestCluster`, which runs several nodes of an app in one process.

#[cfg(feature = "app")]
mod cluster;
#[cfg(feature = "app")]
mod node;

#[doc(inline)]
pub use treewarden_testkit::*;

#[cfg(feature = "app")]
pub use self::cluster::{TestCluster, TestClusterBuilder};
