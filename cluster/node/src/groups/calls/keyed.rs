//! Calls to the actor of a key.
//!
//! Each key belongs to one of [`BUCKETS`] buckets. The holder of a bucket registers an ingress actor
//! under the bucket's name, so a call to a key is a [call by name](super::named) that carries the key.

use std::{
    any::Any,
    fmt,
    pin::Pin,
    sync::{Arc, OnceLock},
};

use serde::{Deserialize, Serialize};
use treewarden_runtime::{
    Reply,
    plumbing::guest,
    routing::{AskTerms, hash_of},
    wire::{self, Import, ReplySource, Site},
};

use super::{ActorHandle, Route, WaitLimits, ask::Question, named::Named};
use crate::{
    groups::{ClusterGroups, ClusterTellError},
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

fn bucket_of(key: &str) -> usize {
    (hash_of(key) % BUCKETS as u64) as usize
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
            Arc::new(Named::new(keys.groups.clone(), &name, keys.limits))
        });

        ActorHandle(Route::Key(Arc::new(OfKey {
            name: keys.name.clone(),
            key: key.into(),
            bucket: bucket.clone(),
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
}

impl<M: RemoteMessage> OfKey<M> {
    fn call(&self, message: M) -> KeyedCall<M> {
        KeyedCall {
            key: self.key.clone(),
            message,
            asker: 0,
            replies: None,
        }
    }

    /// Takes the message out of its call, and names the key in place of its bucket.
    fn tell_error(&self, error: ClusterTellError<KeyedCall<M>>) -> ClusterTellError<M> {
        let unwrap = |call: KeyedCall<M>| call.message;
        match error {
            ClusterTellError::Local(error) => ClusterTellError::Local(error.map(unwrap)),
            ClusterTellError::Remote(RemoteTellError::NoReceiver { message, .. }) => {
                self.no_receiver(message.message)
            }
            ClusterTellError::Remote(error) => ClusterTellError::Remote(error.map(unwrap)),
        }
    }

    fn no_receiver(&self, message: M) -> ClusterTellError<M> {
        let target = self.describe();
        ClusterTellError::Remote(RemoteTellError::NoReceiver { message, target })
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
            let told = self.bucket.tell(self.call(message)).await;
            told.map_err(|error| self.tell_error(error))
        })
    }

    fn try_tell(&self, message: M) -> Result<(), ClusterTellError<M>> {
        let Some(holder) = self.bucket.running_holder() else {
            return Err(self.no_receiver(message));
        };
        let told = holder.try_tell(self.call(message));
        told.map_err(|error| self.tell_error(error))
    }

    fn ask_any<'a>(
        &'a self,
        terms: AskTerms,
        question: Question<'a, M, Answer>,
    ) -> Boxed<'a, Result<Answer, RemoteAskError>> {
        Box::pin(async move {
            let question = Box::new(|reply| self.call(question(reply)));
            let answer = self.bucket.ask(terms, question).await;
            answer.map_err(|error| match error {
                RemoteAskError::NoReceiver { .. } => RemoteAskError::NoReceiver {
                    target: self.describe(),
                },
                error => error,
            })
        })
    }
}

/// Returns the first 64 characters of a key, for a path or an error.
pub fn shortened(key: &str) -> &str {
    let end = key.char_indices().nth(64);
    end.map_or(key, |(end, _)| &key[..end])
}

/// A message with its key. On the wire, the key's length as a little-endian `u32` and the key
/// precede the message's own encoding.
#[derive(Debug, Serialize, Deserialize)]
pub struct KeyedCall<M> {
    /// The key of the receiver.
    #[serde(skip)]
    pub key: Arc<str>,
    /// The message for that actor.
    pub message: M,
    /// The [actor](guest::current) that has decoded this call, or 0. An ask is decoded by its
    /// caller, unless it has crossed a link.
    #[serde(skip)]
    pub asker: usize,
    /// Present if the decoded message contains replies.
    #[serde(skip)]
    pub replies: Option<Arc<OpenReplies>>,
}

/// Holds a value until all replies of one message have been sent or dropped. A reference count of
/// that value thus shows whether an actor owes replies.
pub type OpenReplies = OnceLock<Arc<()>>;

impl<M: RemoteMessage> RemoteMessage for KeyedCall<M> {
    const NAME: &'static str = M::NAME;
    const VERSION: u32 = M::VERSION;
    const IS_SELF_DESCRIBING: bool = M::IS_SELF_DESCRIBING;

    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        // A longer key exceeds the limit of every link.
        let length = u32::try_from(self.key.len()).unwrap_or(u32::MAX);
        out.extend(&length.to_le_bytes())?;
        out.extend(self.key.as_bytes())?;
        self.message.encode(out)
    }

    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let invalid = || CodecError::Failed("the message does not start with a key".into());
        let (key, message) = split_key(bytes).ok_or_else(invalid)?;

        let replies = Arc::<OpenReplies>::default();
        let (message, has_reply) = wire::has_reply(|| match wire::importer() {
            Some(importer) => {
                let replies = replies.clone();
                let tracking = Arc::new(Tracking { importer, replies });
                wire::receive(tracking, || M::decode(message))
            }
            None => M::decode(message),
        });
        Ok(Self {
            key: key.into(),
            message: message?,
            asker: guest::current(),
            replies: has_reply.then_some(replies),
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
