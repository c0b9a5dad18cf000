//! Calls to the actor of a key.
//!
//! Each key belongs to one of [`BUCKETS`] buckets. The holder of a bucket registers an ingress actor
//! under the bucket's name, so a call to a key is a [call by name](super::named) that carries the key.
//!
//! The keys of a bucket share its flow control, so a host accepts calls even for a key whose mailbox
//! is full. If many of them wait there, it registers the key's [`full_name`]. While that name exists,
//! each tell to the key first waits for its [`Turn`].

use std::{
    any::Any,
    fmt,
    pin::{Pin, pin},
    sync::{
        Arc, Mutex, OnceLock, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::{
    sync::oneshot,
    time::{Instant, timeout_at},
};
use treewarden_base::{random::fresh_seed, sync::MutexExt};
use treewarden_runtime::{
    AskError, MessageContext, Reply,
    plumbing::routing::{AskTerms, hash_of},
    plumbing::waits::{Describe, Reporting, Subject},
    wire::{self, Import, ReplySource, Site},
};

use super::{
    ActorHandle, Route, WaitLimits,
    ask::Question,
    named::{Call, Named, deadline_of},
};
use crate::{
    groups::{
        ClusterGroups, ClusterRef, ClusterTellError,
        cycles::{CallWait, Party},
    },
    membership::NodeId,
    remote::{CodecError, Payload, RemoteAskError, RemoteMessage, RemoteTellError},
};

/// The number of buckets of a keyed set. It is part of the wire format.
pub const BUCKETS: usize = 128;

/// The start of the names of all buckets.
pub const BUCKET_PREFIX: &str = "~keyed/";

/// Returns the cluster-wide name of a bucket of the keyed set `name`.
pub fn bucket_name(name: &str, bucket: usize) -> String {
    format!("{BUCKET_PREFIX}{name}/{bucket}")
}

/// Returns the number of a key's bucket.
pub fn bucket_of(key: &str) -> usize {
    (hash_of(key) % BUCKETS as u64) as usize
}

/// Returns the cluster-wide name that a host holds while it has too many calls for a key.
pub fn full_name(name: &str, key: &str) -> String {
    format!("~full/{name}/{:x}", hash_of(key))
}

/// Returns the name under which each host of the keyed set `name` serves [`Turn`]s.
pub fn turn_target(name: &str) -> String {
    format!("~full/{name}")
}

/// A request that a host answers when the earlier calls of a key are in its mailbox. It is refused if
/// the key makes no progress.
#[derive(Debug, Serialize, Deserialize)]
pub struct Turn {
    /// The key.
    pub key: String,
    /// The permission to send one tell.
    pub granted: Reply<()>,
}

impl RemoteMessage for Turn {
    const NAME: &'static str = "treewarden/keyed-turn";
    const VERSION: u32 = 1;
}

/// Returns the name under which each host of the keyed set `name` receives [`DroppedAsk`]s.
pub fn dropped_ask_target(name: &str) -> String {
    format!("~dropped/{name}")
}

/// The notice that a caller has dropped an ask without a timeout, for a bucket whose ingress actor
/// accepts no more calls.
#[derive(Debug, Serialize, Deserialize)]
pub struct DroppedAsk {
    /// The key that was asked.
    pub key: String,
    /// The [number](KeyedCall::ask) of the ask.
    pub ask: u64,
}

impl RemoteMessage for DroppedAsk {
    const NAME: &'static str = "treewarden/keyed-dropped-ask";
    const VERSION: u32 = 1;
}

/// A handle of all actors of a `treewarden::keyed::Keyed`. It is cheap to clone.
pub struct KeyedHandle<M>(Arc<Keys<M>>);

struct Keys<M> {
    groups: ClusterGroups,
    name: Arc<str>,
    limits: WaitLimits,
    buckets: [OnceLock<Arc<Named<KeyedCall<M>>>>; BUCKETS],
}

impl ClusterGroups {
    /// Returns a handle of the `treewarden::keyed::Keyed` with this name, for a node that calls its
    /// actors but runs none of them.
    #[must_use]
    pub fn keyed<M: RemoteMessage>(&self, name: &str) -> KeyedHandle<M> {
        self.keyed_with(name, WaitLimits::default())
    }

    /// Like [`keyed`](Self::keyed), with other limits for the calls that wait for a holder. The
    /// limit of calls applies to each of the 128 buckets of keys.
    #[must_use]
    pub fn keyed_with<M: RemoteMessage>(&self, name: &str, limits: WaitLimits) -> KeyedHandle<M> {
        KeyedHandle(Arc::new(Keys {
            groups: self.clone(),
            name: name.into(),
            limits,
            buckets: [const { OnceLock::new() }; BUCKETS],
        }))
    }
}

impl<M: RemoteMessage> KeyedHandle<M> {
    /// Returns a handle that calls the actor of `key`, wherever it runs. It converts into the
    /// actor's generated client, and can be part of a message.
    ///
    /// The key is the text that `key` displays, so `7` and `"7"` are the same key. This method
    /// starts no actor; the first call does.
    #[must_use]
    pub fn of(&self, key: impl fmt::Display) -> ActorHandle<M> {
        let keys = &*self.0;
        let key = key.to_string();
        let number = bucket_of(&key);
        let bucket = keys.buckets[number].get_or_init(|| {
            let name = bucket_name(&keys.name, number);
            Arc::new(Named::new(
                keys.groups.clone(),
                &name,
                keys.name.clone(),
                keys.limits,
            ))
        });

        ActorHandle(Route::Key(Arc::new(OfKey {
            name: keys.name.clone(),
            key: key.into(),
            bucket: bucket.clone(),
            not_full_at: AtomicU64::new(u64::MAX),
        })))
    }
}

impl<M> Clone for KeyedHandle<M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<M> fmt::Debug for KeyedHandle<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "KeyedHandle({:?})", self.0.name)
    }
}

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
type Answer = Box<dyn Any + Send>;

/// The route to one key. As a trait, it is compiled only for the message types that have keys.
pub(super) trait KeyRoute<M>: Send + Sync {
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
pub(super) async fn ask<M: 'static, T: Send + 'static>(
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

struct OfKey<M> {
    name: Arc<str>,
    key: Arc<str>,
    bucket: Arc<Named<KeyedCall<M>>>,
    /// The last generation of the directory in which the key had no [`full_name`].
    not_full_at: AtomicU64,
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

/// Returns the first 64 characters of a key, for a path or an error.
pub fn shortened(key: &str) -> &str {
    let end = key.char_indices().nth(64);
    end.map_or(key, |(end, _)| &key[..end])
}

/// A message with its key. On the wire, the timeout in milliseconds (`u32`), the number of the ask
/// (`u64`), the key's length (`u32`) and the key precede the message's own encoding. The numbers are
/// little-endian.
#[derive(Debug, Serialize, Deserialize)]
pub struct KeyedCall<M> {
    /// The key of the receiver.
    #[serde(skip)]
    pub key: Arc<str>,
    /// The message for that actor, or `None` in the notice that a caller has dropped its ask.
    pub message: Option<M>,
    /// A random number that identifies an ask without a timeout.
    #[serde(skip)]
    pub ask: u64,
    /// How long the caller of an ask waits at most.
    #[serde(skip)]
    timeout: Option<Duration>,
    /// The replies of a decoded message.
    #[serde(skip)]
    pub replies: Weak<OpenReplies>,
}

impl<M> KeyedCall<M> {
    /// Returns whether this is an ask. A mailbox cannot tell that for a message from another node.
    pub fn is_ask(&self) -> bool {
        self.timeout.is_some() || self.ask != NO_ASK
    }

    /// Deducts the time that an ask has spent waiting for a host from its timeout.
    fn shorten_timeout(&mut self, deadline: Instant) {
        let Some(timeout) = &mut self.timeout else {
            return;
        };
        *timeout = deadline.saturating_duration_since(Instant::now());

        // A local host gets this message without decoding it again.
        let replies = self.replies.upgrade();
        if let Some(replies) = replies.filter(|replies| replies.ask.get().is_some()) {
            replies.end_by(deadline);
        }
    }
}

/// Stands for a missing timeout.
const NO_TIMEOUT: u32 = u32::MAX - 1;

/// The longest timeout that can be encoded, about 49 days.
const TIMEOUT_MAX: Duration = Duration::from_millis(NO_TIMEOUT as u64 - 1);

/// Takes the place of the timeout in a call without a message.
const NO_MESSAGE: u32 = u32::MAX;

/// The number of a tell, and of an ask with a timeout.
const NO_ASK: u64 = 0;

/// Exists until all replies of one message have been sent or dropped.
#[derive(Debug, Default)]
pub struct OpenReplies {
    /// The number of the ask, if the message has no other reply.
    ask: OnceLock<u64>,
    deadline: Mutex<Option<Instant>>,
    /// Dropping it resolves the future of [`changed`](Self::changed).
    watcher: Mutex<Option<oneshot::Sender<()>>>,
    /// The way back to the callers. It is dropped when their link ends.
    importer: Option<Weak<dyn Import>>,
}

impl OpenReplies {
    /// Records that the caller no longer waits, if `is_dropped` accepts the number of its ask.
    pub fn abandon_if(&self, is_dropped: impl FnOnce(&u64) -> bool) {
        if self.ask.get().is_some_and(is_dropped) {
            self.end_by(Instant::now());
        }
    }

    /// Records that the caller waits until `latest` at most.
    fn end_by(&self, latest: Instant) {
        let mut deadline = self.deadline.locked();
        *deadline = Some(deadline.map_or(latest, |deadline| deadline.min(latest)));
        *self.watcher.locked() = None;
    }

    /// Returns a future that resolves when the replies may no longer be [awaited](Self::are_awaited).
    /// It does not notice the end of a link.
    pub fn changed(&self) -> impl Future<Output = ()> + use<> {
        let (watcher, changed) = oneshot::channel();
        *self.watcher.locked() = Some(watcher);
        let deadline = *self.deadline.locked();
        async move {
            match deadline {
                Some(deadline) => _ = timeout_at(deadline, changed).await,
                None => _ = changed.await,
            }
        }
    }

    /// Returns whether a caller may still wait for one of the replies.
    pub fn are_awaited(&self, now: Instant) -> bool {
        let is_linked = (self.importer.as_ref()).is_none_or(|weak| weak.strong_count() > 0);
        is_linked && self.deadline.locked().is_none_or(|deadline| now < deadline)
    }
}

impl<M: RemoteMessage> RemoteMessage for KeyedCall<M> {
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION;
    const IS_SELF_DESCRIBING: bool = M::IS_SELF_DESCRIBING;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        let millis = self.timeout.map(|time| time.as_micros().div_ceil(1000));
        let millis = millis.and_then(|millis| u32::try_from(millis).ok());
        let millis = match self.message {
            Some(_) => millis.unwrap_or(NO_TIMEOUT).min(NO_TIMEOUT),
            None => NO_MESSAGE,
        };
        out.extend(&millis.to_le_bytes())?;
        out.extend(&self.ask.to_le_bytes())?;

        // A longer key exceeds the limit of every link.
        let length = u32::try_from(self.key.len()).unwrap_or(u32::MAX);
        out.extend(&length.to_le_bytes())?;
        out.extend(self.key.as_bytes())?;
        match &self.message {
            Some(message) => message.encode(out),
            None => Ok(()),
        }
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let invalid = || CodecError::Failed("the message does not start with a key".into());
        let (millis, bytes) = bytes.split_first_chunk().ok_or_else(invalid)?;
        let millis = u32::from_le_bytes(*millis);
        let timeout = (millis < NO_TIMEOUT).then(|| Duration::from_millis(millis.into()));
        let (ask, bytes) = bytes.split_first_chunk().ok_or_else(invalid)?;
        let ask = u64::from_le_bytes(*ask);
        let (key, message) = split_key(bytes).ok_or_else(invalid)?;

        let importer = wire::importer();
        let replies = Arc::new(OpenReplies {
            importer: importer.as_ref().map(Arc::downgrade),
            ..OpenReplies::default()
        });
        let (message, count) = wire::count_replies(|| match importer {
            _ if millis == NO_MESSAGE => Ok(None),
            Some(importer) => {
                let replies = replies.clone();
                let tracking = Arc::new(Tracking { importer, replies });
                wire::receive(tracking, || M::decode(message)).map(Some)
            }
            None => M::decode(message).map(Some),
        });

        // Further replies belong to other callers, whose timeouts are unknown.
        if count == 1 {
            replies.ask.get_or_init(|| ask);
            if let Some(timeout) = timeout {
                replies.end_by(Instant::now() + timeout);
            }
        }
        Ok(Self {
            key: key.into(),
            message: message?,
            ask,
            timeout,
            replies: Arc::downgrade(&replies),
        })
    }
}

fn split_key(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (key, message) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    Some((str::from_utf8(key).ok()?, message))
}

/// Gives each imported reply a reference to the [`OpenReplies`] of its message.
struct Tracking {
    importer: Arc<dyn Import>,
    replies: Arc<OpenReplies>,
}

impl Import for Tracking {
    fn import(&self, number: u64) -> ReplySource {
        let send = self.importer.import(number);
        let replies = self.replies.clone();
        Box::new(move |answer| {
            send(answer);
            drop(replies);
        })
    }

    fn site(&self) -> Site {
        self.importer.site()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_of_a_key_never_changes() {
        // Nodes that disagreed would run two actors for one key.
        assert_eq!(bucket_of("/app/pool/0"), 0x3A);
    }

    #[test]
    fn invalid_key_is_rejected() {
        assert_eq!(split_key(b"\x01\0\0\0ab"), Some(("a", &b"b"[..])));
        assert_eq!(split_key(b"\x01\0\0"), None);
        assert_eq!(split_key(b"\x03\0\0\0ab"), None);
        assert_eq!(split_key(b"\x01\0\0\0\xff"), None);
    }
}
