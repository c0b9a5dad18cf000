//! What the tests of the release share, without the parts that need unstable features.

pub mod nodes;
pub mod processes;
pub mod scratch;

pub use treewarden_examples::netns;
