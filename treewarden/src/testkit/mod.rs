//! Tools for tests: probes, injected faults, seeded schedules and log capture.
//!
//! This module re-exports [`treewarden_testkit`], whose documentation has examples. With the
//! feature `app`, it also has `TestCluster`, which runs several nodes of an app in one process.
//! With `cluster`, `plain::TestCluster` runs nodes of plain actors in virtual time.
//! With `persistence`, it has `StoredSamples`, which checks that old stored values still decode.

#[cfg(feature = "cluster")]
pub mod plain;
#[cfg(feature = "persistence")]
mod samples;

#[doc(inline)]
pub use treewarden_testkit::*;

#[cfg(feature = "persistence")]
pub use self::samples::StoredSamples;
#[cfg(feature = "app-local")]
#[doc(inline)]
pub use treewarden_app::testkit::*;
