//! A group member as a routing target: its reference, and the known state of its node.

use std::{future::Future, sync::Arc};

use treewarden_runtime::{
    Monitor, Reply, Tell, TellError,
    plumbing::DirectTell,
    plumbing::routing::{
        AskTerms, Measured, Outcome, Refusal, RefusalOf, Target, Worker, hash_of, tell_until,
    },
};

use crate::{
    groups::{
        ClusterRef,
        entry::{Address, Found},
        reference::ClusterTellError,
    },
    remote::{RemoteAskError, RemoteMessage, RemoteTell, RemoteTellError},
};

/// A snapshot of one group member.
pub struct Member<M> {
    pub(super) address: Address,
    reference: ClusterRef<M>,
    /// The same actor as the target of a local router, if it is on this node.
    local: Option<Worker<M>>,
    identity: u64,
    /// Whether its node takes work, and the actor is not known to be out of reach or stopped.
    pub(super) is_open: bool,
    /// Whether the link to its node has failed, although it would otherwise be open.
    pub(super) has_broken_link: bool,
    /// Whether it is in this node's zone.
    is_near: bool,
    pub(super) measured: Arc<Measured>,
}

impl<M: Send + 'static> Member<M> {
    /// Creates a member. `measured` carries over its earlier statistics, if there are any.
    pub(super) fn new(
        found: Found,
        reference: ClusterRef<M>,
        is_open: bool,
        zone: &str,
        measured: Option<Arc<Measured>>,
    ) -> Self {
        let local = match &reference {
            ClusterRef::Local(actor) => Some(Worker::new(actor.clone())),
            ClusterRef::Remote(_) => None,
        };
        let has_broken_link =
            is_open && matches!(&reference, ClusterRef::Remote(actor) if actor.redial_if_broken());
        Self {
            reference,
            local,
            identity: hash_of(&found.address),
            is_open,
            has_broken_link,
            is_near: !zone.is_empty() && found.zone == zone,
            measured: measured.unwrap_or_default(),
            address: found.address,
        }
    }
}

impl<M> Clone for Member<M> {
    fn clone(&self) -> Self {
        Self {
            address: self.address.clone(),
            reference: self.reference.clone(),
            local: self.local.clone(),
            measured: self.measured.clone(),
            ..*self
        }
    }
}

impl<M: RemoteMessage> Target for Member<M> {
    type Message = M;
    type Name = Address;
    type TellError = ClusterTellError<M>;
    type AskError = RemoteAskError;

    fn name(&self) -> Address {
        self.address.clone()
    }

    fn identity(&self) -> u64 {
        self.identity
    }

    fn measured(&self) -> &Measured {
        &self.measured
    }

    /// Returns whether its node accepts work, and the actor is not known to have stopped running.
    fn is_available(&self) -> bool {
        let is_draining =
            matches!(&self.reference, ClusterRef::Local(actor) if actor.is_draining());
        self.is_open && !is_draining && self.local.as_ref().is_none_or(Worker::is_available)
    }

    fn is_current(&self) -> bool {
        match &self.reference {
            ClusterRef::Local(actor) => actor.is_current(),
            ClusterRef::Remote(_) => false,
        }
    }

    fn is_near(&self) -> bool {
        self.is_near
    }

    fn queued(&self) -> Option<usize> {
        match &self.reference {
            ClusterRef::Local(actor) => Some(actor.queue_depth()),
            ClusterRef::Remote(_) => None,
        }
    }

    fn is_handling(&self) -> bool {
        match &self.reference {
            ClusterRef::Local(actor) => actor.is_handling(),
            ClusterRef::Remote(_) => false,
        }
    }

    fn sheds_load(&self) -> bool {
        self.local.as_ref().is_some_and(Worker::sheds_load)
    }

    fn probe(&self, message: M) -> Result<(), RefusalOf<Self>> {
        let Some(worker) = &self.local else {
            return self.try_tell(message);
        };
        worker.probe(message).map_err(|refused| match refused {
            Refusal::Full(message) => Refusal::Full(message),
            Refusal::Ended(message) => Refusal::Ended(message),
            Refusal::Unreachable(message) => Refusal::Unreachable(message),
            Refusal::Final(error) => Refusal::Final(ClusterTellError::Local(error)),
        })
    }

    fn weight_bytes_max(&self) -> Option<usize> {
        self.local.as_ref()?.weight_bytes_max()
    }

    /// Each local mailbox has its own weight limit.
    fn reclaim(error: ClusterTellError<M>) -> Result<M, ClusterTellError<M>> {
        match error {
            ClusterTellError::Local(TellError::TooHeavy(message)) => Ok(message),
            error => Err(error),
        }
    }

    fn try_tell(&self, message: M) -> Result<(), RefusalOf<Self>> {
        self.reference.try_tell(message).map_err(refusal)
    }

    async fn tell(&self, message: M) -> Result<(), RefusalOf<Self>> {
        self.reference.tell(message).await.map_err(refusal)
    }

    async fn tell_until(
        &self,
        message: M,
        leave: impl Future<Output = ()> + Send,
    ) -> Result<(), RefusalOf<Self>> {
        match &self.reference {
            ClusterRef::Local(actor) => {
                let tell = DirectTell::new(actor.tell(message), Tell::cancel);
                tell_until(tell, leave, |error| refusal(ClusterTellError::Local(error))).await
            }
            ClusterRef::Remote(actor) => {
                let tell = DirectTell::new(actor.tell(message), RemoteTell::cancel);
                tell_until(tell, leave, |error| {
                    refusal(ClusterTellError::Remote(error))
                })
                .await
            }
        }
    }

    fn monitor(&self) -> Option<Monitor> {
        self.local.as_ref()?.monitor()
    }

    fn ask<T, F>(
        &self,
        terms: AskTerms,
        question: F,
    ) -> impl Future<Output = Result<T, RemoteAskError>> + Send
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M + Send + Unpin,
    {
        self.reference.ask_with(terms, question)
    }

    fn outcome(error: &RemoteAskError) -> Outcome {
        if error.blames_target() {
            Outcome::Failed
        } else {
            Outcome::NotToBlame
        }
    }
}

fn refusal<M>(error: ClusterTellError<M>) -> Refusal<M, ClusterTellError<M>> {
    match error {
        ClusterTellError::Local(TellError::Full(message))
        | ClusterTellError::Remote(RemoteTellError::Full(message)) => Refusal::Full(message),
        ClusterTellError::Local(TellError::Stopped(message) | TellError::Gone(message)) => {
            Refusal::Ended(message)
        }
        ClusterTellError::Local(TellError::TooHeavy(_))
        | ClusterTellError::Remote(
            RemoteTellError::TooLarge { .. } | RemoteTellError::Unencodable { .. },
        ) => Refusal::Final(error),
        // The directory may still list the member as reachable.
        ClusterTellError::Remote(error) => Refusal::Unreachable(error.into_message()),
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};
    use treewarden_runtime::AskError;

    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Note;

    impl RemoteMessage for Note {
        const NAME: &'static str = "test/note";
        const VERSION: u32 = 1;
    }

    #[test]
    fn overload_and_request_errors_are_not_member_failures() {
        let to_blame = [
            RemoteAskError::Ask(AskError::Timeout),
            RemoteAskError::Ask(AskError::CrashedBeforeHandling),
            RemoteAskError::Ask(AskError::CrashedWhileHandling),
            RemoteAskError::Ask(AskError::NoReply),
            RemoteAskError::Ask(AskError::Disconnected),
            RemoteAskError::Undecodable,
            RemoteAskError::NodeDown,
        ];
        for error in to_blame {
            assert_eq!(Member::<Note>::outcome(&error), Outcome::Failed, "{error}");
        }
        let not_to_blame = [
            RemoteAskError::Ask(AskError::Refused),
            RemoteAskError::Ask(AskError::Shed),
            RemoteAskError::Ask(AskError::Expired),
            RemoteAskError::Ask(AskError::Dead),
            RemoteAskError::Ask(AskError::SelfAsk),
            RemoteAskError::TooLarge { bytes_max: 1 },
            RemoteAskError::AnswerTooLarge { bytes: 1 },
            RemoteAskError::TooManyAsks { asks_max: 1 },
            RemoteAskError::ShutDown,
        ];
        for error in not_to_blame {
            assert_eq!(
                Member::<Note>::outcome(&error),
                Outcome::NotToBlame,
                "{error}"
            );
        }
    }
}
