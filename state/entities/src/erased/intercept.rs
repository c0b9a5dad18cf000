//! [`Interceptor`]: code that runs around the recovery and the handlers of a persistent actor.

use std::fmt;

use futures_util::future::BoxFuture;
use treewarden_persistence::Store;
use treewarden_runtime::{Failure, FailureHandle};

use super::{AnyHost, AnyPersistent, Erased};
use crate::light::Work;

/// Decides whether and how an actor runs. It must start the actor before it passes on a message.
pub trait Interceptor<M>: Send + 'static {
    /// Runs in place of the actor's start.
    fn start<'a>(&'a mut self, actor: Intercepted<'a, M>) -> Work<'a>;

    /// Runs in place of the actor's handler.
    fn handle<'a>(&'a mut self, msg: M, actor: Intercepted<'a, M>) -> Work<'a>;
}

/// The actor behind an [`Interceptor`].
pub struct Intercepted<'a, M>(&'a mut dyn Erased<M>, &'a mut dyn AnyHost);

impl<'a, M> Intercepted<'a, M> {
    /// Recovers the actor's state.
    pub fn start(&mut self) -> Work<'_> {
        self.0.start(self.1)
    }

    /// Starts the actor without its state, so that it can be deleted.
    ///
    /// # Errors
    ///
    /// Fails if the actor cannot run without its state.
    pub fn start_unreadable(&mut self, cause: Failure) -> Work<'_> {
        self.0.start_unreadable(cause)
    }

    /// Decodes and handles a message, and applies its events.
    pub fn handle(self, msg: M) -> Work<'a> {
        self.0.handle(msg, self.1)
    }
}

impl<M> fmt::Debug for Intercepted<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Intercepted").finish_non_exhaustive()
    }
}

impl<M: Send + 'static> AnyPersistent<M> {
    /// Puts an interceptor around this actor.
    #[must_use]
    pub fn intercepted(self, interceptor: impl Interceptor<M>) -> Self {
        Self(Box::new(Around(self.0, interceptor)))
    }
}

struct Around<M, I>(Box<dyn Erased<M>>, I);

impl<M, I: Interceptor<M>> Erased<M> for Around<M, I> {
    fn start<'a>(&'a mut self, host: &'a mut dyn AnyHost) -> Work<'a> {
        self.1.start(Intercepted(&mut *self.0, host))
    }

    fn handle<'a>(&'a mut self, msg: M, host: &'a mut dyn AnyHost) -> Work<'a> {
        self.1.handle(msg, Intercepted(&mut *self.0, host))
    }

    fn start_unreadable(&mut self, failure: Failure) -> Work<'_> {
        self.0.start_unreadable(failure)
    }

    fn has_no_data(&self) -> bool {
        self.0.has_no_data()
    }

    fn memory(&self) -> usize {
        self.0.memory().saturating_add(size_of::<Self>())
    }

    fn settled(&mut self) -> BoxFuture<'_, ()> {
        self.0.settled()
    }

    fn check(&mut self) -> Result<(), Failure> {
        self.0.check()
    }

    fn store(&self) -> &Store {
        self.0.store()
    }

    fn report_to(&mut self, incarnation: FailureHandle<M>) {
        self.0.report_to(incarnation);
    }
}
