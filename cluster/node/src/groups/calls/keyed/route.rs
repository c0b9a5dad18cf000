//! The route to one key, which sends its tells and asks through the key's bucket.

use std::{
    any::Any,
    pin::{Pin, pin},
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
};

use tokio::time::Instant;
use treewarden_base::random::fresh_seed;
use treewarden_runtime::{
    AskError, MessageContext, Reply,
    plumbing::routing::AskTerms,
    plumbing::waits::{Describe, Reporting, Subject},
};

use super::{
    DroppedAsk, Turn,
    call::{KeyedCall, NO_ASK, TIMEOUT_MAX},
    dropped_ask_target, full_name, shortened, turn_target,
};
use crate::{
    groups::{
        ClusterGroups, ClusterRef, ClusterTellError,
        calls::{
            ask::Question,
            named::{Call, Named, deadline_of},
        },
        cycles::{CallWait, Party},
    },
    membership::NodeId,
    remote::{RemoteAskError, RemoteMessage, RemoteTellError},
};

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
type Answer = Box<dyn Any + Send>;

/// The route to one key. As a trait, it is compiled only for the message types that have keys.
pub(in crate::groups::calls) trait KeyRoute<M>: Send + Sync {
    /// Returns the name of the keyed set, and the key.
    fn identity(&self) -> (&str, &str);
    fn groups(&self) -> &ClusterGroups;
    fn describe(&self) -> Arc<str>;
    fn tell(&self, message: M) -> Boxed<'_, Result<(), ClusterTellError<M>>>;
    fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>>;
    fn ask_any<'a>(
        &'a self,
        terms: AskTerms,
        question: Question<'a, M, Answer>,
    ) -> Boxed<'a, Result<Answer, RemoteAskError>>;
}

/// Asks the actor of a key. The answer passes through a box, because a trait object has no generic
/// methods.
pub(in crate::groups::calls) async fn ask<M: 'static, T: Send + 'static>(
    route: &dyn KeyRoute<M>,
    terms: AskTerms,
    question: Question<'_, M, T>,
) -> Result<T, RemoteAskError> {
    let question = Box::new(|reply: Reply<Answer>| {
        question(Reply::from_fn(move |answer| match answer {
            Ok(answer) => reply.send(Box::new(answer)),
            Err(error) => reply.refuse(error),
        }))
    });
    let answer = route.ask_any(terms, question).await?;
    Ok(*answer.downcast().expect("the reply has boxed a `T`"))
}

pub(super) struct OfKey<M> {
    pub(super) name: Arc<str>,
    pub(super) key: Arc<str>,
    pub(super) bucket: Arc<Named<KeyedCall<M>>>,
    /// The last generation of the directory in which the key had no [`full_name`].
    pub(super) not_full_at: AtomicU64,
}

impl<M: RemoteMessage> OfKey<M> {
    fn call(&self, message: Option<M>) -> KeyedCall<M> {
        KeyedCall {
            key: self.key.clone(),
            message,
            ask: NO_ASK,
            timeout: None,
            replies: Weak::new(),
        }
    }

    /// Returns the key's host if it has too many calls for the key. An actor cannot wait for its own
    /// mailbox, so it gets `None`. So does an actor that moves, because the key may be waiting for it.
    fn full_host(&self) -> Option<NodeId> {
        let groups = &self.bucket.groups;
        let generation = groups.generation();
        if self.not_full_at.load(Ordering::Relaxed) == generation {
            return None;
        }

        let Some(found) = groups.whereis(&full_name(&self.name, &self.key)) else {
            self.not_full_at.store(generation, Ordering::Relaxed);
            return None;
        };
        let must_wait = found.is_reachable
            && !groups.is_own_key(&self.name, &self.key)
            && !groups.is_caller_moving();
        must_wait.then_some(found.address.node)
    }

    /// Waits for a [`Turn`], and returns whether the tell may be sent. If the host is lost, the tell
    /// waits for the next one as usual.
    async fn wait_for_turn(&self, host: NodeId) -> bool {
        let Some(links) = self.bucket.groups.directory.links() else {
            return true;
        };
        let host = links.remote::<Turn>(&host, &turn_target(&self.name));
        drop(links);

        // A tell has no deadline, so its turn must not inherit that of a request.
        let key = self.key.to_string();
        let asking = host.ask(|granted| Turn { key, granted });
        let answer = asking.context(MessageContext::new()).run().await;
        answer != Err(AskError::Refused.into())
    }

    /// Takes the message out of its call, and names the key in place of its bucket.
    fn tell_error(&self, error: ClusterTellError<KeyedCall<M>>) -> ClusterTellError<M> {
        let unwrap = |call: KeyedCall<M>| call.message.expect("a tell has a message");
        match error {
            ClusterTellError::Local(error) => ClusterTellError::Local(error.map(unwrap)),
            ClusterTellError::Remote(RemoteTellError::NoReceiver { message, .. }) => {
                self.no_receiver(unwrap(message))
            }
            ClusterTellError::Remote(error) => ClusterTellError::Remote(error.map(unwrap)),
        }
    }

    fn no_receiver(&self, message: M) -> ClusterTellError<M> {
        let target = self.describe();
        ClusterTellError::Remote(RemoteTellError::NoReceiver { message, target })
    }
}

/// A call goes to the ingress actor of a bucket, but waits for the actor of its key.
impl<M: RemoteMessage> Describe for OfKey<M> {
    fn subject(&self) -> Subject {
        let party = Party::Key {
            set: self.name.to_string(),
            key: self.key.to_string(),
            predecessor: None,
        };
        let is_tell = false;
        Arc::new(CallWait { party, is_tell })
    }
}

impl<M: RemoteMessage> KeyRoute<M> for OfKey<M> {
    fn identity(&self) -> (&str, &str) {
        (&self.name, &self.key)
    }

    fn groups(&self) -> &ClusterGroups {
        &self.bucket.groups
    }

    fn describe(&self) -> Arc<str> {
        format!("the key {:?} of {:?}", shortened(&self.key), self.name).into()
    }

    fn tell(&self, message: M) -> Boxed<'_, Result<(), ClusterTellError<M>>> {
        Box::pin(async move {
            // The box keeps the future of a tell that need not wait small.
            if let Some(host) = self.full_host()
                && !Reporting::new(Box::pin(self.wait_for_turn(host)), self).await
            {
                return Err(ClusterTellError::Remote(RemoteTellError::Full(message)));
            }

            let told = self.bucket.tell(self.call(Some(message))).await;
            told.map_err(|error| self.tell_error(error))
        })
    }

    fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>> {
        let Some(holder) = self.bucket.running_holder(Call::Tell) else {
            return Err(self.no_receiver(message));
        };
        if self.full_host().is_some() {
            return Err(ClusterTellError::Remote(RemoteTellError::Full(message)));
        }
        let told = holder.try_tell(self.call(Some(message)));
        told.map_err(|error| self.tell_error(error))
    }

    fn ask_any<'a>(
        &'a self,
        terms: AskTerms,
        question: Question<'a, M, Answer>,
    ) -> Boxed<'a, Result<Answer, RemoteAskError>> {
        Box::pin(async move {
            // Also in a move: the key's next actor starts only after this one has stopped.
            if self.bucket.groups.is_own_key(&self.name, &self.key) {
                return Err(AskError::SelfAsk.into());
            }

            // A timeout that cannot be encoded counts as none, so that the ask gets a number.
            let timeout = deadline_of(&terms).map(|deadline| deadline - Instant::now());
            let timeout = timeout.filter(|timeout| *timeout <= TIMEOUT_MAX);
            let ask = timeout.map_or_else(|| fresh_seed().max(NO_ASK + 1), |_| NO_ASK);
            let question = Box::new(move |reply| KeyedCall {
                timeout,
                ask,
                ..self.call(Some(question(reply)))
            });

            let mut waiting = Waiting {
                route: self,
                ask,
                ingress: None,
            };
            let note_holder = |ingress: &ClusterRef<KeyedCall<M>>| {
                waiting.ingress = (ask != NO_ASK).then(|| ingress.clone());
            };
            let answer = {
                let asking =
                    pin!(
                        self.bucket
                            .ask(terms, question, KeyedCall::shorten_timeout, note_holder)
                    );
                Reporting::new(asking, self).await
            };
            waiting.ingress = None;
            answer.map_err(|error| match error {
                RemoteAskError::NoReceiver { .. } => RemoteAskError::NoReceiver {
                    target: self.describe(),
                },
                error => error,
            })
        })
    }
}

/// Notifies the host if an ask without a timeout is dropped. Its reply would otherwise keep the actor
/// from stopping forever.
struct Waiting<'a, M: RemoteMessage> {
    route: &'a OfKey<M>,
    ask: u64,
    /// The receiver of the last attempt, while a drop needs a notice.
    ingress: Option<ClusterRef<KeyedCall<M>>>,
}

impl<M: RemoteMessage> Waiting<'_, M> {
    /// Sends the notice to the host of `ingress`, which receives it until its handover has ended.
    fn notify_host(&self, ingress: &ClusterRef<KeyedCall<M>>) {
        let groups = &self.route.bucket.groups;
        let Some(links) = groups.directory.links() else {
            return;
        };
        let node = match ingress {
            ClusterRef::Local(_) => links.id(),
            ClusterRef::Remote(ingress) => ingress.node().clone(),
        };
        let host = links.remote::<DroppedAsk>(&node, &dropped_ask_target(&self.route.name));
        let notice = DroppedAsk {
            key: self.route.key.to_string(),
            ask: self.ask,
        };

        // Without the notice, the handover still ends at its timeout.
        groups.detach(async move { _ = host.tell(notice).await });
    }
}

impl<M: RemoteMessage> Drop for Waiting<'_, M> {
    fn drop(&mut self) {
        let Some(ingress) = self.ingress.take() else {
            return;
        };
        if matches!(&ingress, ClusterRef::Remote(ingress) if !ingress.is_connected()) {
            return;
        }
        if self.route.bucket.running_holder(Call::Tell).as_ref() != Some(&ingress) {
            return self.notify_host(&ingress);
        }

        // The notice takes the way of the ask, so it cannot arrive first. A drop cannot wait for
        // capacity.
        let _ = ingress.try_tell(KeyedCall {
            ask: self.ask,
            ..self.route.call(None)
        });
    }
}
