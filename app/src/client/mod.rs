//! Sends requests to entities, without their Rust types, and repeats those that may be repeated.

mod asking;
mod retrying;

pub use self::asking::*;
