//! What nodes of released versions say is understood, and what they are told is what they understand.
//!
//! The bytes in `tests/released/COMMIT/wire` were written by that commit; what they mean stands here. A test that fails because bytes differ
//! has found a change that nodes of then cannot follow: it needs a new version of the format, spoken only with those that read it.

mod datagrams;
mod frames;
mod groups;
mod links;
mod packets;
mod recording;
