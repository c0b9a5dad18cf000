//! The integration tests of this crate, in one program.

#![allow(clippy::disallowed_methods, reason = "tests spawn as programs do")]

mod run;
mod simulation;
