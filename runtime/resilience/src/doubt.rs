//! Finds the *doubt* in a chain of errors: the fact that an attempt may have taken effect.
//!
//! The source of a `NoAnswer<E>` or a `RetryError<E>` describes only the last attempt. A downcast
//! cannot find these errors, because it needs to know `E`, and because a transparent wrapper such
//! as an `Arc` hides them. A marker in the chain would break programs that downcast the source.
//! Every walk of the chain calls their `source`, however, so that method reports the doubt through
//! a thread-local cell. It stands in for `Error::provide`, which is unstable.

use std::cell::Cell;
use std::error::Error;

thread_local! {
    /// Whether an error has reported doubt since the last walk started.
    static IS_REPORTED: Cell<bool> = const { Cell::new(false) };
}

/// Returns whether `error` or one of its sources is a call that may have taken effect.
#[must_use]
pub fn is_in_chain(error: &(dyn Error + 'static)) -> bool {
    IS_REPORTED.set(false);
    std::iter::successors(Some(error), |&error| error.source()).for_each(drop);
    IS_REPORTED.get()
}

/// Reports doubt to [`is_in_chain`]. An error calls this from its `source`.
pub(crate) fn report() {
    IS_REPORTED.set(true);
}
