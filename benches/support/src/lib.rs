//! The code that all benchmark programs share. This crate is not published.

mod args;
mod erlang;
mod json;
pub mod memory;
mod program;
pub mod stats;

pub use args::{Args, Usage};
pub use erlang::ErlangModule;
pub use json::JsonFile;
pub use program::{Program, warn_about_ractor};
