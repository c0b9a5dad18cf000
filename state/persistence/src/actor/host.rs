//! [`Host`]: the services that a [`Persistent`] actor needs from the code that runs it.
//!
//! An ordinary actor gets them from its context. The host of an entity provides them without a task
//! or a mailbox.

use std::future::Future;
use std::pin::Pin;

use tokio::runtime::Handle;
use treewarden_runtime::Context;
use treewarden_runtime::plumbing::guest::Travelling;

use super::event_sourced::EventSourced;
use super::persistent::Persistent;

/// Runs the deferred effects of one actor as their events become durable, until none is left.
#[doc(hidden)]
pub type Release = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Runs a persistent actor. Not part of the public API.
#[doc(hidden)]
pub trait Host<A: EventSourced>: Send {
    /// Returns the actor context. This is called only if the user's code requests it.
    fn context(&mut self) -> &mut Context<Persistent<A>>;

    /// Takes the context of the current message, with its receipt.
    fn take_message(&mut self) -> Travelling;

    /// Returns whether the incarnation was told to stop.
    fn is_stopping(&self) -> bool;

    /// Polls `release` to its end, concurrently with the following handlers.
    fn run(&mut self, release: Release);
}

impl<A: EventSourced> Host<A> for Context<Persistent<A>> {
    fn context(&mut self) -> &mut Self {
        self
    }

    fn take_message(&mut self) -> Travelling {
        match self.message() {
            // The run loop keeps the rest of the context for its failure reports.
            Some(_) => Travelling::take(&mut self.wrapped::<Persistent<A>>()),
            None => Travelling::take(self),
        }
    }

    fn is_stopping(&self) -> bool {
        Context::is_stopping(self)
    }

    fn run(&mut self, release: Release) {
        self.system().spawn_task(&Handle::current(), release);
    }
}
