//! Conformance, simulation and end-to-end tests of Treewarden.
//!
//! The tests are in `tests/`; here is what several of them use.
#![forbid(unsafe_code)]

pub mod blackbox;
pub mod fuzzing;
pub mod nodes;
pub mod processes;
pub mod samples;
pub mod voters;

pub use treewarden_test_simulators::{sim, supervision};
pub use treewarden_wordcount::netns;
