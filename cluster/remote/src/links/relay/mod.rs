//! Routes links through a third node while the direct connection is broken.
//!
//! [`route`] chooses the route to each node, and [`tunnel`] carries a connection through a relay.
//! The layers above see only that a link was lost and has reconnected.

pub(crate) mod route;
pub(crate) mod tunnel;
