//! Tests that share one program, because a program for each takes several times as long to build.
#![allow(missing_docs)]

mod faults;
mod probe;
mod schedules;
