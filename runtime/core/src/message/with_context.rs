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
}

impl<F: Future> Future for Scoped<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        /// Restores the previous context, even if the future panics.
        struct Restore(Option<Arc<MessageContext>>);
        impl Drop for Restore {
            fn drop(&mut self) {
                scope::replace_inherited(self.0.take());
            }
        }
        let this = self.project();
        let _restore = this
            .context
            .as_ref()
            .map(|context| Restore(scope::replace_inherited(Some(context.clone()))));
        this.future.poll(cx)
    }
}
