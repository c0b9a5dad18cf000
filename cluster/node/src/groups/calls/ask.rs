//! Asks through an [`ActorHandle`].

use std::{
    fmt,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use tokio::time::Instant;
use treewarden_runtime::{
    AskError, MessageContext, Reply, RoutedAskError,
    plumbing::{
        relay::Erased,
        routing::{self, AskTerms},
    },
};

use super::{ActorHandle, Route, named::Unchanged};
use crate::{
    groups::router::WithMemberErrors,
    remote::{RemoteAskError, RemoteMessage, repeatable::Repeatable},
};

/// The box lets all methods of a client that have the same reply type share their compiled code.
pub(super) type Question<'a, M, T> = Box<dyn FnOnce(Reply<T>) -> M + Send + 'a>;

type Asking<'a, T> = Pin<Box<dyn Future<Output = Result<T, RemoteAskError>> + Send + 'a>>;

impl<M: RemoteMessage> ActorHandle<M> {
    /// Sends a request and waits for the reply. `question` builds the message around a [`Reply`].
    /// See [`HandleAsk`] for timeouts.
    ///
    /// # Errors
    ///
    /// [`RemoteAskError::is_safe_to_retry`] returns whether the request was certainly not handled.
    pub fn ask<'a, T: Send + 'static>(
        &'a self,
        question: impl FnOnce(Reply<T>) -> M + Send + 'a,
    ) -> HandleAsk<'a, M, T> {
        HandleAsk {
            handle: self,
            question: Some(Box::new(question)),
            terms: AskTerms::default(),
            asking: None,
        }
    }

    fn start_ask<'a, T: Send + 'static>(
        &'a self,
        terms: AskTerms,
        question: Question<'a, M, T>,
    ) -> Asking<'a, T> {
        let no_receiver = || RemoteAskError::NoReceiver {
            target: self.describe(),
        };

        match &self.0 {
            Route::Actor(actor) => Box::pin(actor.ask_with(terms, question)),
            Route::Name(named) => Box::pin(async move {
                let request = Repeatable::new(question);
                named.ask(terms, request, Unchanged).await.map(unerase)
            }),
            Route::Key(key) => {
                Box::pin(
                    async move { key.ask(terms, Repeatable::new(question)).await.map(unerase) },
                )
            }
            Route::Router(router) => Box::pin(async move {
                let answer = routing::ask(router, None, terms, question).await;
                answer.map_err(|error| match error {
                    RoutedAskError::NotEligible => no_receiver(),
                    RoutedAskError::Failed(error) => error.into(),
                })
            }),
            Route::Group(router) => Box::pin(async move {
                let router = WithMemberErrors(router.clone());
                let answer = routing::ask(&router, None, terms, question).await;
                answer.map_err(|error| error.unwrap_or_else(no_receiver))
            }),
        }
    }
}

fn unerase<T: 'static>(answer: Erased) -> T {
    *answer.downcast().expect("the reply has boxed a `T`")
}

/// The future of [`ActorHandle::ask`]. Nothing is sent before it is first polled.
///
/// Without a [`timeout`](Self::timeout) or [`deadline`](Self::deadline), the ask waits until the
/// reply arrives or becomes impossible. Its wait for the holder of a name is
/// [limited](super::WaitLimits::time) even then.
///
/// # Cancel safety
///
/// Dropping the future withdraws a request that is not queued yet. A queued request is still
/// handled, and its reply is discarded.
#[must_use = "an ask is not sent until it is awaited"]
pub struct HandleAsk<'a, M, T: Send + 'static> {
    pub(super) handle: &'a ActorHandle<M>,
    /// Present until the first poll, which creates `asking`.
    pub(super) question: Option<Question<'a, M, T>>,
    pub(super) terms: AskTerms,
    asking: Option<Asking<'a, T>>,
}

impl<M, T: Send + 'static> HandleAsk<'_, M, T> {
    /// Fails the ask after `timeout` from now.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.terms.timeout(timeout);
        self
    }

    /// Fails the ask at `deadline`.
    pub fn deadline(mut self, deadline: Instant) -> Self {
        self.terms.deadline = Some(deadline);
        self
    }

    /// Sends `context` with the request, as [`Ask::context`](treewarden_runtime::Ask::context)
    /// does.
    pub fn context(mut self, context: MessageContext) -> Self {
        self.terms.context = Some(context);
        self
    }
}

impl<M: RemoteMessage, T: Send + 'static> Future for HandleAsk<'_, M, T> {
    type Output = Result<T, RemoteAskError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(question) = self.question.take() {
            let terms = std::mem::take(&mut self.terms);
            self.asking = Some(self.handle.start_ask(terms, question));
        }

        let asking = self.asking.as_mut().expect("the first poll starts the ask");
        asking.as_mut().poll(cx).map_err(|error| match error {
            // This is how a reply fails whose message did not decode. Its text refers to entities.
            RemoteAskError::Ask(AskError::Incompatible) => RemoteAskError::Undecodable,
            error => error,
        })
    }
}

impl<M: RemoteMessage, T: Send + 'static> fmt::Debug for HandleAsk<'_, M, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HandleAsk")
            .field("handle", self.handle)
            .finish_non_exhaustive()
    }
}
