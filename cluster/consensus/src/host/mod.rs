//! What the supervised children of the Raft store and of `treewarden-volumes` have in common.
//!
//! This is an internal API that can change in any version.

mod child;
mod directory;

pub use self::child::{Stop, run_with_cleanup};
pub use self::directory::{create_private_directory, sync_directory};
