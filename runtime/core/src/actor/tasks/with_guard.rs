//! A guard that outlives a value, even if the work that has the value never runs.
//!
//! A `let _guard = guard;` in an async block or a closure orders the drops only after the body has
//! begun. Before that, the captures are dropped in the order of their first use, which puts the
//! guard first.

use std::{
    future::Future,
    pin::Pin,
    task::{Context, Poll},
};

use pin_project_lite::pin_project;

pin_project! {
    /// A value and its guard. The order of the fields drops the value first.
    pub(super) struct WithGuard<T, G> {
        #[pin]
        value: T,
        guard: G,
    }
}

impl<T, G> WithGuard<T, G> {
    pub(super) fn new(value: T, guard: G) -> Self {
        Self { value, guard }
    }

    /// Converts the value, and passes the guard on to the result.
    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> U) -> WithGuard<U, G> {
        WithGuard::new(convert(self.value), self.guard)
    }

    /// Drops the guard, and returns the value.
    pub(super) fn into_value(self) -> T {
        self.value
    }
}

impl<F: Future, G> Future for WithGuard<F, G> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        self.project().value.poll(cx)
    }
}
