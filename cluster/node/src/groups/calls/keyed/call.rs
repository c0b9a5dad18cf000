//! [`KeyedCall`], a message with its key: its wire format, and the tracking of its replies.

use std::{
    sync::{Arc, Mutex, OnceLock, Weak},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use tokio::{
    sync::oneshot,
    time::{Instant, timeout_at},
};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::wire::{self, Import, ReplySource, Site};

use crate::remote::{CodecError, Payload, RemoteMessage};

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
    pub(super) timeout: Option<Duration>,
    /// The replies of the message, unless it is a local tell.
    #[serde(skip)]
    pub replies: Weak<OpenReplies>,
}

impl<M> KeyedCall<M> {
    /// Returns whether this is an ask. A mailbox cannot tell that for a message from another node.
    pub fn is_ask(&self) -> bool {
        self.timeout.is_some() || self.ask != NO_ASK
    }
}

/// Stands for a missing timeout.
const NO_TIMEOUT: u32 = u32::MAX - 1;

/// The longest timeout that can be encoded, about 49 days.
pub(super) const TIMEOUT_MAX: Duration = Duration::from_millis(NO_TIMEOUT as u64 - 1);

/// Takes the place of the timeout in a call without a message.
const NO_MESSAGE: u32 = u32::MAX;

/// The number of a tell, and of an ask with a timeout.
pub(super) const NO_ASK: u64 = 0;

/// Exists until all replies of a decoded message have been sent or dropped, or until the attempt of a
/// local ask has ended.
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
    /// Creates the replies of a local ask.
    pub(super) fn until(deadline: Option<Instant>) -> Self {
        Self {
            deadline: Mutex::new(deadline),
            ..Self::default()
        }
    }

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
    fn invalid_key_is_rejected() {
        assert_eq!(split_key(b"\x01\0\0\0ab"), Some(("a", &b"b"[..])));
        assert_eq!(split_key(b"\x01\0\0"), None);
        assert_eq!(split_key(b"\x03\0\0\0ab"), None);
        assert_eq!(split_key(b"\x01\0\0\0\xff"), None);
    }
}
