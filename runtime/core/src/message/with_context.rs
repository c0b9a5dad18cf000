//! A future whose asks inherit a different context than the surrounding code.

use std::{
    future::Future,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use pin_project_lite::pin_project;

use crate::message::{envelope::MessageContext, scope};

pin_project! {
    /// A future and the context that its asks inherit. `None` keeps the surrounding context.
    pub(crate) struct Scoped<F> {
        context: Option<Arc<MessageContext>>,
        #[pin]
        future: F,
    }
}

impl<F> Scoped<F> {
    pub(crate) fn new(context: Option<Arc<MessageContext>>, future: F) -> Self {
        Self { context, future }
    }

    /// Like [`new`](Self::new), but the function that makes the future inherits the context too.
    #[cfg(feature = "http")]
    pub(crate) fn made_by(context: Arc<MessageContext>, make: impl FnOnce() -> F) -> Self {
        let _restore = Restore::replacing(context.clone());
        Self::new(Some(context), make())
    }
}

impl<F: Future> Future for Scoped<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let _restore = this.context.clone().map(Restore::replacing);
        this.future.poll(cx)
    }
}

/// Restores the previous context, even after a panic.
struct Restore(Option<Arc<MessageContext>>);

impl Restore {
    fn replacing(context: Arc<MessageContext>) -> Self {
        Self(scope::replace_inherited(Some(context)))
    }
}

impl Drop for Restore {
    fn drop(&mut self) {
        scope::replace_inherited(self.0.take());
    }
}
