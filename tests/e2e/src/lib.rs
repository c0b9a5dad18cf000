//! The drivers and nodes of the end-to-end tests in `tests/`. The benchmarks use some of them too.
#![forbid(unsafe_code)]

pub mod blackbox;
pub mod nodes;
pub mod samples;
pub mod voters;

pub use treewarden_test_simulators::{fuzzing, sim, supervision};
pub use treewarden_test_support::netns;
