//! The integration tests of this crate, in one program.

mod run;
mod simulation;
