//! Wire compatibility with released versions, in both directions.
//!
//! Each release recorded its bytes in `tests/released/VERSION/wire`, and these tests define
//! their meaning. If a test fails because the bytes differ, released nodes cannot read the change.
//! It needs a new format version that is used only with peers that support it.

mod datagrams;
mod frames;
mod groups;
mod links;
mod packets;
mod recording;
