//! Tests that share one program, because a program for each takes several times as long to build.
#![allow(missing_docs)]

mod ask;
mod common;
mod exits;
mod groups;
mod hosting;
mod overload;
mod protection;
mod router;
mod shared;
mod stash;
mod streams;
mod system;
mod tasks;
mod tell;
mod timers;
mod work;
