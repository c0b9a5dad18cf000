//! The route to one key, which sends its tells and asks through the key's bucket.

use std::{
    pin::{Pin, pin},
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
};

use tokio::time::Instant;
use treewarden_base::random::fresh_seed;
use treewarden_runtime::{
    AskError, MessageContext,
    plumbing::relay::{AttemptGuard, Erased},
    plumbing::routing::AskTerms,
    plumbing::waits::{Describe, Reporting, Subject},
};

use super::{
    DroppedAsk, Turn,
    call::{KeyedCall, NO_ASK, OpenReplies, TIMEOUT_MAX},
    dropped_ask_target, full_name, shortened, turn_target,
};
use crate::{
    groups::{
        ClusterGroups, ClusterRef, ClusterTellError,
        calls::named::{Attempts, Call, Named},
        cycles::{CallWait, Party},
    },
    membership::NodeId,
    remote::{RemoteAskError, RemoteMessage, RemoteRef, RemoteTellError, repeatable::Repeatable},
};

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The route to one key. As a trait, it is compiled only for the message types that have keys.
pub(in crate::groups::calls) trait KeyRoute<M>: Send + Sync {
    /// Returns the name of the keyed set, and the key.
    fn identity(&self) -> (&str, &str);
    fn groups(&self) -> &ClusterGroups;
    fn describe(&self) -> Arc<str>;
    fn tell(&self, message: M) -> Boxed<'_, Result<(), ClusterTellError<M>>>;
    fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>>;
    fn ask(
        &self,
        terms: AskTerms,
        request: Repeatable<M>,
    ) -> Boxed<'_, Result<Erased, RemoteAskError>>;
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

    fn ask(
        &self,
        terms: AskTerms,
        request: Repeatable<M>,
    ) -> Boxed<'_, Result<Erased, RemoteAskError>> {
        Box::pin(async move {
            // Also in a move: the key's next actor starts only after this one has stopped.
            if self.bucket.groups.is_own_key(&self.name, &self.key) {
                return Err(AskError::SelfAsk.into());
            }

            let mut waiting = Waiting {
                route: self,
                ask: NO_ASK,
                ingress: None,
            };
            let answer = {
                let request = request.map(|message| self.call(Some(message)));
                let asking = pin!(self.bucket.ask(terms, request, &mut waiting));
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

/// Lets the host of a key know how long the caller of an ask waits. The reply would otherwise keep
/// the actor from stopping forever.
struct Waiting<'a, M: RemoteMessage> {
    route: &'a OfKey<M>,
    /// The number of the ask in the last attempt.
    ask: u64,
    /// The receiver of the last attempt, while a drop needs a notice.
    ingress: Option<RemoteRef<KeyedCall<M>>>,
}

impl<M: RemoteMessage> Attempts<KeyedCall<M>> for &mut Waiting<'_, M> {
    fn prepare(
        &mut self,
        call: &mut KeyedCall<M>,
        ingress: &ClusterRef<KeyedCall<M>>,
        deadline: Option<Instant>,
    ) -> Option<AttemptGuard> {
        // A timeout that cannot be encoded counts as none, so that the ask gets a number.
        let timeout = deadline.map(|deadline| deadline - Instant::now());
        call.timeout = timeout.filter(|timeout| *timeout <= TIMEOUT_MAX);
        self.ask = match call.timeout {
            Some(_) => NO_ASK,
            None => fresh_seed().max(NO_ASK + 1),
        };
        call.ask = self.ask;

        match ingress {
            // Another node tracks the replies that it decodes.
            ClusterRef::Remote(ingress) => {
                self.ingress = (self.ask != NO_ASK).then(|| ingress.clone());
                None
            }
            // A local host needs no notice, because the end of the attempt drops the replies.
            ClusterRef::Local(_) => {
                self.ingress = None;
                let replies = Arc::new(OpenReplies::until(deadline));
                call.replies = Arc::downgrade(&replies);
                Some(replies)
            }
        }
    }

    fn restore(&self, returned: Erased) -> Option<KeyedCall<M>> {
        // The ingress actor returns the whole call, and the actor of the key only its message.
        match returned.downcast() {
            Ok(call) => Some(*call),
            Err(message) => Some(self.route.call(Some(*message.downcast().ok()?))),
        }
    }
}

impl<M: RemoteMessage> Waiting<'_, M> {
    /// Sends the notice to a host, which receives it until its handover has ended.
    fn notify_host(&self, node: &NodeId) {
        let groups = &self.route.bucket.groups;
        let Some(links) = groups.directory.links() else {
            return;
        };
        let host = links.remote::<DroppedAsk>(node, &dropped_ask_target(&self.route.name));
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
        let Some(ingress) = self.ingress.take().filter(RemoteRef::is_connected) else {
            return;
        };
        let holder = self.route.bucket.running_holder(Call::Tell);
        if !matches!(holder, Some(ClusterRef::Remote(holder)) if holder == ingress) {
            return self.notify_host(ingress.node());
        }

        // The notice takes the way of the ask, so it cannot arrive first. A drop cannot wait for
        // capacity.
        let _ = ingress.try_tell(KeyedCall {
            ask: self.ask,
            ..self.route.call(None)
        });
    }
}
