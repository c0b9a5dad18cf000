//! The bytes that nodes exchange, in both directions.
//!
//! `recorded/` has the bytes, and these tests define their meaning. If a test fails because the
//! bytes differ, the running nodes of a cluster cannot read the change. It needs a new version of
//! the format, which is used only with peers that support it.

mod datagrams;
mod frames;
mod groups;
mod links;
mod packets;
mod recording;
