//! Lets generated code recognize an `Err`, even if the return type is an alias of `Result`.

use std::ops::Deref;

/// A method's return value. `is_err` resolves to the method for a `Result` if it is one, and to
/// that of [`NotAResult`] otherwise. Not part of the public API.
#[doc(hidden)]
#[derive(Debug)]
pub struct Returned<'a, T>(pub &'a T);

impl<T, E> Returned<'_, Result<T, E>> {
    pub fn is_err(&self) -> bool {
        self.0.is_err()
    }
}

#[doc(hidden)]
#[derive(Debug)]
pub struct NotAResult;

impl NotAResult {
    pub fn is_err(&self) -> bool {
        false
    }
}

impl<T> Deref for Returned<'_, T> {
    type Target = NotAResult;

    fn deref(&self) -> &NotAResult {
        &NotAResult
    }
}
