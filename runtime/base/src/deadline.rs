//! The deadline of the request that this thread is working for.
//!
//! The actor runtime sets it around each poll of a handler or a request. The resilience policies,
//! which do not depend on actors, read it.

use std::{cell::Cell, time::Instant};

use crate::local::LocalExt;

thread_local! {
    static DEADLINE: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Returns the deadline of the request that is being polled, if it has one.
#[inline]
#[must_use]
pub fn current() -> Option<Instant> {
    DEADLINE.load()
}

/// Sets the deadline. The caller must restore the previous one before its poll returns or unwinds.
#[inline]
pub fn set(deadline: Option<Instant>) {
    DEADLINE.store(deadline);
}
