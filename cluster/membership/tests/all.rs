//! The integration tests of this crate. They share one binary, because each binary is slow to link.

mod alone;
mod members;
