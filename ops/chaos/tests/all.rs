//! Tests that share one program, because a program for each takes several times as long to build.
#![allow(missing_docs)]

#[cfg(feature = "persistence")]
mod clock;
mod common;
#[cfg(feature = "persistence")]
mod disk;
mod faults;
#[cfg(feature = "cluster")]
mod links;
mod offered;
