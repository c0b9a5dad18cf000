//! Sends requests to entities, without their Rust types, and repeats those that may be repeated.

mod asking;
mod caller;
mod heartbeat;
mod retry_state;
mod retrying;

pub use self::asking::*;
pub(crate) use self::caller::{CALLING_ACTIVITY, Caller};
pub(crate) use self::heartbeat::{HEARTBEAT, Heartbeat};
