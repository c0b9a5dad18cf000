//! Calls to the actor of a key.
//!
//! Each key belongs to one of [`BUCKETS`] buckets. The holder of a bucket registers an ingress actor
//! under the bucket's name, so a call to a key is a [call by name](super::named) that carries the key.
//!
//! The keys of a bucket share its flow control, so a host accepts calls even for a key whose mailbox
//! is full. If many of them wait there, it registers the key's [`full_name`]. While that name exists,
//! each tell to the key first waits for its [`Turn`].

mod call;
mod route;

use std::{
    fmt,
    sync::{Arc, OnceLock, atomic::AtomicU64},
};

use serde::{Deserialize, Serialize};
use treewarden_runtime::{Reply, plumbing::routing::hash_of};

use self::route::OfKey;
use super::{ActorHandle, Route, WaitLimits, named::Named};
use crate::{groups::ClusterGroups, remote::RemoteMessage};

pub use self::call::{KeyedCall, OpenReplies};
pub(super) use self::route::KeyRoute;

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

/// Returns the first 64 characters of a key, for a path or an error.
pub fn shortened(key: &str) -> &str {
    let end = key.char_indices().nth(64);
    end.map_or(key, |(end, _)| &key[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bucket_of_a_key_never_changes() {
        // Nodes that disagreed would run two actors for one key.
        assert_eq!(bucket_of("/app/pool/0"), 0x3A);
    }
}
