//! The modules of `lib.rs` with their unit tests, as an ordinary test program. See `Cargo.toml`.
#![expect(dead_code, reason = "the integration tests cover the remaining code")]

mod arguments;
mod entity;
mod errors;
mod expand;
mod input;
mod method;
mod remote;
mod stored;
mod types;
