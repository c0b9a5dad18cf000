//! [`ClusterAsk`], a request to an actor that may be on any node.

use std::{
    fmt,
    future::{Future, IntoFuture},
    marker::PhantomData,
    pin::Pin,
    time::Duration,
};

use tokio::time::Instant;
use treewarden_runtime::{MessageContext, Reply, plumbing::routing::AskTerms};

use super::ClusterRef;
use crate::remote::{RemoteAskError, RemoteMessage};

/// A request to a local or remote actor, created by [`ClusterRef::ask`]. Nothing is sent before
/// it is awaited.
///
/// Without a timeout or deadline, the ask waits until the reply arrives or becomes impossible.
#[must_use = "an ask is not sent until it is awaited"]
pub struct ClusterAsk<'a, M, T, F> {
    target: &'a ClusterRef<M>,
    question: F,
    terms: AskTerms,
    answer: PhantomData<fn() -> T>,
}

impl<M: RemoteMessage> ClusterRef<M> {
    /// Creates a request. `question` builds the message around a [`Reply`]. See [`ClusterAsk`].
    pub fn ask<T, F>(&self, question: F) -> ClusterAsk<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        ClusterAsk {
            target: self,
            question,
            terms: AskTerms::default(),
            answer: PhantomData,
        }
    }

    /// Asks the actor with the given deadline and context.
    ///
    /// Unlike an awaited [`ClusterAsk`], this can return [`RemoteAskError::NotConnected`], which
    /// tells a call by name that the request was not sent and can be repeated.
    pub(super) async fn ask_with<T, F>(
        &self,
        terms: AskTerms,
        question: F,
    ) -> Result<T, RemoteAskError>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M + Send + Unpin,
    {
        let AskTerms { deadline, context } = terms;

        // The two builders have the same methods, but are different types.
        match self {
            Self::Local(actor) => {
                let mut ask = actor.ask(question);
                if let Some(context) = context {
                    ask = ask.context(context);
                }
                if let Some(deadline) = deadline {
                    ask = ask.deadline(deadline);
                }
                Ok(ask.await?)
            }

            Self::Remote(actor) => {
                let mut ask = actor.ask(question);
                if let Some(context) = context {
                    ask = ask.context(context);
                }
                if let Some(deadline) = deadline {
                    ask = ask.deadline(deadline);
                }

                // Awaiting the builder itself would turn `NotConnected` into `Disconnected`.
                ask.run().await
            }
        }
    }
}

impl<M, T, F> ClusterAsk<'_, M, T, F> {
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

impl<'a, M, T, F> IntoFuture for ClusterAsk<'a, M, T, F>
where
    M: RemoteMessage,
    T: Send + 'static,
    F: FnOnce(Reply<T>) -> M + Send + Unpin + 'a,
{
    type Output = Result<T, RemoteAskError>;
    type IntoFuture = Pin<Box<dyn Future<Output = Self::Output> + Send + 'a>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let answer = self.target.ask_with(self.terms, self.question).await;
            answer.map_err(RemoteAskError::without_not_connected)
        })
    }
}

impl<M: Send + 'static, T, F> fmt::Debug for ClusterAsk<'_, M, T, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClusterAsk")
            .field("target", self.target)
            .field("deadline", &self.terms.deadline)
            .finish_non_exhaustive()
    }
}
