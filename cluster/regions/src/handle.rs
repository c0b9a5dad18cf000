//! [`ReplicatedEntities`]: the handle that sends messages to replicated entities.

use std::fmt;

use treewarden_entities::internal::HostMessage;
use treewarden_entities::{Ask, Entities};
use treewarden_runtime::{Reply, TellError};

use crate::entity::{Input, Source};
use crate::replicated::Replicated;

/// A handle to the entities of a replicated type. Clones refer to the same entities.
///
/// Messages are handled in this region, and never wait for another region.
pub struct ReplicatedEntities<S: Replicated>(pub(crate) Entities<S::Key, Input<S::Msg>>);

impl<S: Replicated> ReplicatedEntities<S> {
    /// Sends a message, like [`Entities::tell`].
    ///
    /// # Errors
    ///
    /// Returns the message if it was not accepted.
    pub async fn tell(&self, key: &S::Key, message: S::Msg) -> Result<(), TellError<S::Msg>> {
        let told = self.0.tell(key, Input(Source::Application(message))).await;
        told.map_err(handed_back)
    }

    /// Sends a message without waiting, like [`Entities::try_tell`].
    ///
    /// # Errors
    ///
    /// Returns the message if it was not accepted.
    pub fn try_tell(&self, key: &S::Key, message: S::Msg) -> Result<(), TellError<S::Msg>> {
        let told = self.0.try_tell(key, Input(Source::Application(message)));
        told.map_err(handed_back)
    }

    /// Sends a request and waits for the reply, like [`Entities::ask`].
    #[expect(clippy::type_complexity, reason = "a closure has no shorter name")]
    pub fn ask<T, F>(
        &self,
        key: &S::Key,
        question: F,
    ) -> Ask<
        '_,
        S::Key,
        Input<S::Msg>,
        T,
        impl FnOnce(Reply<T>) -> HostMessage<S::Key, Input<S::Msg>> + use<S, T, F>,
    >
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> S::Msg,
    {
        self.0
            .ask(key, |reply| Input(Source::Application(question(reply))))
    }
}

fn handed_back<M>(error: TellError<Input<M>>) -> TellError<M> {
    error.map(|Input(input)| match input {
        Source::Application(message) => message,
        Source::Region(..) => unreachable!("only messages of the application are sent here"),
    })
}

impl<S: Replicated> Clone for ReplicatedEntities<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<S: Replicated> fmt::Debug for ReplicatedEntities<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ReplicatedEntities({})", self.0.kind())
    }
}
