//! Creation of the actor instance for each incarnation.

use std::future::Future;

use crate::actor::{Actor, context::Init};

/// Creates the instance of each incarnation. `None` skips this start (OTP's `ignore`).
pub(crate) trait Starter<A: Actor>: Send {
    fn start(
        &mut self,
        init: Init<A::Msg>,
    ) -> impl Future<Output = Result<Option<A>, A::Error>> + Send;

    /// Drops the user's values, because no further incarnation will start.
    fn release(&mut self) {}
}

/// The starter of an actor that was created in advance and has only one incarnation.
pub(crate) struct Once;

impl<A: Actor> Starter<A> for Once {
    fn start(
        &mut self,
        _init: Init<A::Msg>,
    ) -> impl Future<Output = Result<Option<A>, A::Error>> + Send {
        std::future::ready(Ok(None))
    }
}

/// A function that makes an instance for each incarnation, until it is released.
pub(crate) struct Factory<F>(Option<F>);

impl<F> Factory<F> {
    pub(crate) fn new(make: F) -> Self {
        Self(Some(make))
    }
}

impl<A, F, Fut> Starter<A> for Factory<F>
where
    A: Actor,
    F: FnMut(Init<A::Msg>) -> Fut + Send,
    Fut: Future<Output = Result<Option<A>, A::Error>> + Send,
{
    fn start(
        &mut self,
        init: Init<A::Msg>,
    ) -> impl Future<Output = Result<Option<A>, A::Error>> + Send {
        let make = self
            .0
            .as_mut()
            .expect("an actor cannot start after its permanent stop");
        make(init)
    }

    fn release(&mut self) {
        drop(self.0.take());
    }
}
