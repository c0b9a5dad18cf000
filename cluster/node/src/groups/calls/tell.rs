//! Tells through an [`ActorHandle`].

use std::{
    fmt,
    pin::Pin,
    task::{Context, Poll},
};

use treewarden_runtime::{RouteError, Tell, TellError, plumbing::Withdrawal};

use super::{ActorHandle, Route, named::Call};
use crate::{
    groups::{ClusterRef, ClusterTellError, GroupRouteError},
    remote::{RemoteMessage, RemoteTell, RemoteTellError},
};

type Told<M> = Result<(), ClusterTellError<M>>;

impl<M: RemoteMessage> ActorHandle<M> {
    /// Sends `message`. The future waits while the mailbox is full, or while a name has no holder.
    ///
    /// `Ok` means that the message is in the mailbox, or queued for the link to its node. It is
    /// delivered at most once, so it is lost if that node crashes.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`ClusterTellError`].
    ///
    /// # Cancel safety
    ///
    /// If the future is dropped, the message is either already queued or dropped.
    #[inline]
    pub fn tell(&self, message: M) -> HandleTell<'_, M> {
        let telling = match &self.0 {
            Route::Actor(ClusterRef::Local(actor)) => Telling::Local(actor.tell(message)),
            Route::Actor(ClusterRef::Remote(actor)) => Telling::Remote(actor.tell(message)),
            Route::Name(named) => Telling::Routed(Box::pin(named.tell(message))),
            Route::Key(key) => Telling::Routed(key.tell(message)),
            Route::Router(router) => Telling::Routed(Box::pin(async {
                let told = router.tell(message).await;
                told.map_err(|error| self.router_error(error))
            })),
            Route::Group(router) => Telling::Routed(Box::pin(async {
                let told = router.tell(message).await;
                told.map_err(|error| self.group_error(error))
            })),
        };
        HandleTell {
            handle: self,
            telling,
        }
    }

    /// Like [`tell`](Self::tell), but never waits.
    ///
    /// # Errors
    ///
    /// Returns the message in a [`ClusterTellError`].
    pub fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>> {
        match &self.0 {
            Route::Actor(actor) => actor.try_tell(message),
            Route::Name(named) => match named.running_holder(Call::Tell) {
                Some(holder) => holder.try_tell(message),
                None => Err(self.no_receiver(message)),
            },
            Route::Key(key) => key.try_tell(message),
            Route::Router(router) => router
                .try_tell(message)
                .map_err(|error| self.router_error(error)),
            Route::Group(router) => router
                .try_tell(message)
                .map_err(|error| self.group_error(error)),
        }
    }

    fn router_error(&self, error: RouteError<M>) -> ClusterTellError<M> {
        match error {
            RouteError::NobodyEligible(message) => self.no_receiver(message),
            RouteError::Full(message) => ClusterTellError::Local(TellError::Full(message)),
            RouteError::TooHeavy(message) => ClusterTellError::Local(TellError::TooHeavy(message)),
        }
    }

    fn group_error(&self, error: GroupRouteError<M>) -> ClusterTellError<M> {
        match error {
            GroupRouteError::NobodyEligible(message) => self.no_receiver(message),
            GroupRouteError::Full(message) => {
                ClusterTellError::Remote(RemoteTellError::Full(message))
            }
            GroupRouteError::Failed(error) => error,
        }
    }

    fn no_receiver(&self, message: M) -> ClusterTellError<M> {
        let target = self.describe();
        ClusterTellError::Remote(RemoteTellError::NoReceiver { message, target })
    }
}

/// The future of [`ActorHandle::tell`].
#[must_use = "a tell may have to wait: await it"]
pub struct HandleTell<'a, M> {
    pub(super) handle: &'a ActorHandle<M>,
    telling: Telling<'a, M>,
}

/// A tell to one actor allocates nothing.
enum Telling<'a, M> {
    Local(Tell<'a, M>),
    Remote(RemoteTell<'a, M>),
    Routed(Pin<Box<dyn Future<Output = Told<M>> + Send + 'a>>),
}

impl<M: RemoteMessage> HandleTell<'_, M> {
    /// Withdraws a tell that has not completed.
    pub(super) fn withdraw(self) -> Withdrawal {
        match self.telling {
            Telling::Local(tell) => Withdrawal::of(tell.cancel()),
            Telling::Remote(tell) => Withdrawal::of(tell.cancel()),
            Telling::Routed(tell) => Withdrawal::by_dropping(tell),
        }
    }
}

impl<M: RemoteMessage> Future for HandleTell<'_, M> {
    type Output = Result<(), ClusterTellError<M>>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.telling {
            Telling::Local(tell) => Pin::new(tell).poll(cx).map_err(ClusterTellError::Local),
            Telling::Remote(tell) => Pin::new(tell).poll(cx).map_err(ClusterTellError::Remote),
            Telling::Routed(tell) => tell.as_mut().poll(cx),
        }
    }
}

impl<M> fmt::Debug for HandleTell<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HandleTell").finish_non_exhaustive()
    }
}
