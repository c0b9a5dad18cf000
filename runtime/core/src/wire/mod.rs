//! Replies that cross the network (feature `wire`), so that one type of message serves local and
//! remote asks.
//!
//! A [`Reply`] inside a message is serialized as a number that only the two ends of the link can
//! interpret. The asking side [exports](Export) the reply, and later completes it with the received
//! bytes. The replying side [imports](Import) the number as a `Reply` that sends bytes back. Reply
//! values use the [named](codec::named) encoding if their message does, and otherwise postcard.
//!
//! Serializing a reply outside [`ship`], or deserializing one outside [`receive`], fails with a
//! serde error.

pub mod codec;
mod leaving;
mod site;

use std::{
    any::type_name,
    cell::{Cell, RefCell},
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::{Arc, Weak},
};

use serde::{
    Deserialize, Deserializer, Serialize, Serializer, de::DeserializeOwned, de::Error as _,
    ser::Error as _,
};
use treewarden_base::local::LocalExt;

pub use self::site::{EnteredSite, Site};
use self::{codec::named, leaving::Leaving};
use crate::message::{error::AskError, reply::Reply, scope::Carrier};

/// Receives the encoded reply or the ask's error on the asking node.
pub type ReplySink = Box<dyn FnOnce(Result<Vec<u8>, AskError>) + Send>;

/// Receives the encoded reply or the ask's error on the replying node, and sends it back.
pub type ReplySource = Box<dyn FnOnce(Result<Vec<u8>, AskError>) + Send>;

/// Registers the sink of an outgoing reply, and returns the number that is sent in its place. The
/// sink must be called once, or dropped if the message is returned to its sender. This is a function pointer and not an object, because every outgoing
/// message needs one and few messages contain a reply.
pub type Export = fn(ReplySink) -> u64;

/// Wraps the function that ships an imported reply's answer. See [`intercept`].
pub type Interceptor = fn(ReplySource) -> ReplySource;

/// The replying end of a link, which imports replies.
pub trait Import: Send + Sync + 'static {
    /// Imports the reply with this number. The returned function will be called once.
    fn import(&self, number: u64) -> ReplySource;

    /// Returns the node that receives the messages.
    fn site(&self) -> Site {
        Site::NONE
    }
}

/// The bit in the number of a reply that travels in a tell. The receiver could not otherwise tell
/// such a message from a request, which its sender repeats if the actor moves.
const IN_TELL: u64 = 1 << 62;

/// Returns the bits that an [`Export`] adds to its number.
#[inline]
pub fn export_mark() -> u64 {
    if IS_FINAL.load() || IS_REQUEST.load() {
        0
    } else {
        IN_TELL
    }
}

thread_local! {
    /// The exporter for replies that this thread is serializing. It has no destructor, because
    /// every outgoing message sets it.
    static EXPORT: Cell<Option<Export>> = const { Cell::new(None) };
    /// Whether this thread is inside [`as_request`].
    static IS_REQUEST: Cell<bool> = const { Cell::new(false) };
    /// The importer for replies that this thread is deserializing.
    static IMPORT: RefCell<Option<Arc<dyn Import>>> = const { RefCell::new(None) };
    /// Applied to the replies that this thread is deserializing.
    static INTERCEPTOR: Cell<Option<Interceptor>> = const { Cell::new(None) };
    /// Set inside [`with_asker`].
    static ASKER: RefCell<Option<Weak<()>>> = const { RefCell::new(None) };
    /// The number of replies that this thread has deserialized. It wraps around.
    static IMPORTED: Cell<usize> = const { Cell::new(0) };
    /// The same without the replies that have travelled [in a tell](IN_TELL).
    static REQUESTED: Cell<usize> = const { Cell::new(0) };
    /// Set while this thread serializes a message that its sender does not get back.
    static IS_FINAL: Cell<bool> = const { Cell::new(false) };
    /// Set while a [`ReplySource`] is called for an answer that could not be encoded.
    static IS_UNENCODABLE: Cell<bool> = const { Cell::new(false) };
    /// Set when a [`ReplySink`] could not decode its answer.
    static WAS_UNDECODABLE: Cell<bool> = const { Cell::new(false) };
}

/// Runs `encode`, and passes the replies that it serializes to `export`. If `encode` fails,
/// `export` still owns the replies that were already exported.
#[inline]
pub fn ship<R>(export: Export, encode: impl FnOnce() -> R) -> R {
    struct Restore(Option<Export>);
    impl Drop for Restore {
        #[inline]
        fn drop(&mut self) {
            EXPORT.store(self.0);
        }
    }
    let _restore = Restore(EXPORT.swap(Some(export)));
    codec::trial::begin();
    encode()
}

/// Runs `encode` for a message that is dropped whether or not it is sent. Its replies move out of
/// it, which is cheaper than keeping them usable.
#[inline]
pub fn without_return<R>(encode: impl FnOnce() -> R) -> R {
    struct Restore(bool);
    impl Drop for Restore {
        #[inline]
        fn drop(&mut self) {
            IS_FINAL.store(self.0);
        }
    }
    let _restore = Restore(IS_FINAL.swap(true));
    encode()
}

/// Runs `encode` for the request of an ask that no handler has seen. Although it is sent as a tell,
/// its reply does not count as forwarded.
#[inline]
pub fn as_request<R>(encode: impl FnOnce() -> R) -> R {
    struct Restore(bool);
    impl Drop for Restore {
        #[inline]
        fn drop(&mut self) {
            IS_REQUEST.store(self.0);
        }
    }
    let _restore = Restore(IS_REQUEST.swap(true));
    encode()
}

/// Runs `decode`, and imports the replies that it deserializes through `port`.
pub fn receive<R>(port: Arc<dyn Import>, decode: impl FnOnce() -> R) -> R {
    struct Restore(Option<Arc<dyn Import>>);
    impl Drop for Restore {
        fn drop(&mut self) {
            IMPORT.replace(self.0.take());
        }
    }
    let _site = port.site().enter();
    let _restore = Restore(IMPORT.replace(Some(port)));
    decode()
}

/// Returns the port of the enclosing [`receive`], so that a nested one can wrap it.
pub fn importer() -> Option<Arc<dyn Import>> {
    IMPORT.with_borrow(Option::clone)
}

/// Runs `decode`, and passes each reply that it imports through `interceptor`.
#[inline]
pub fn intercept<R>(interceptor: Interceptor, decode: impl FnOnce() -> R) -> R {
    struct Restore(Option<Interceptor>);
    impl Drop for Restore {
        #[inline]
        fn drop(&mut self) {
            INTERCEPTOR.store(self.0);
        }
    }
    let _restore = Restore(INTERCEPTOR.swap(Some(interceptor)));
    decode()
}

/// Runs `decode` for a link. The replies that it imports are
/// [abandoned](Reply::is_abandoned) once `asker` is dropped.
#[doc(hidden)]
pub fn with_asker<R>(asker: &Arc<()>, decode: impl FnOnce() -> R) -> R {
    struct Restore(Option<Weak<()>>);
    impl Drop for Restore {
        fn drop(&mut self) {
            ASKER.replace(self.0.take());
        }
    }
    let _restore = Restore(ASKER.replace(Some(Arc::downgrade(asker))));
    decode()
}

/// Returns the asker of the enclosing [`with_asker`].
fn asker() -> Option<Weak<()>> {
    ASKER.with_borrow(Option::clone)
}

/// Runs `decode`, and also returns how many replies it deserialized.
#[inline]
pub fn count_replies<R>(decode: impl FnOnce() -> R) -> (R, usize) {
    let before = IMPORTED.load();
    let decoded = decode();
    (decoded, IMPORTED.load().wrapping_sub(before))
}

/// Runs `decode`, and also returns whether it deserialized the reply of a request.
#[inline]
pub fn has_reply<R>(decode: impl FnOnce() -> R) -> (R, bool) {
    let before = REQUESTED.load();
    let decoded = decode();
    (decoded, REQUESTED.load() != before)
}

/// Fails the ask with this number, whose reply the decoder has skipped. Call it inside [`receive`].
pub fn fail_skipped(number: u64) {
    if let Some(port) = IMPORT.with_borrow(Option::clone) {
        port.import(number)(Err(AskError::NoReply));
    }
}

/// Returns whether the running [`ReplySource`] got its error because the answer could not be
/// encoded.
pub fn is_answer_unencodable() -> bool {
    IS_UNENCODABLE.get()
}

/// Calls `sink` with an encoded answer, and returns whether it could be decoded.
pub fn deliver_answer(sink: ReplySink, answer: Vec<u8>) -> bool {
    sink(Ok(answer));
    !WAS_UNDECODABLE.replace(false)
}

/// Logs why the asker gets [`AskError::NoReply`] although the actor replied.
#[cold]
fn log_lost_answer(operation: &str, answer_type: &str, error: &codec::Error) {
    tracing::warn!(answer_type, %error, "failed to {operation} the reply to a remote ask");
}

impl<T: DeserializeOwned + Send + 'static> Serialize for Reply<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Some(export) = EXPORT.load() else {
            return Err(S::Error::custom(
                "a reply can only be serialized on its way to a remote actor",
            ));
        };

        let mut decode: fn(&[u8]) -> Result<T, codec::Error> = |bytes| codec::from_all_bytes(bytes);
        if const { named::is_possible::<S::Error>() } && named::is_in_use() {
            decode = |bytes| named::from_bytes(bytes);
        }

        let site = Site::current();
        let reply = if IS_FINAL.load() {
            Leaving::take(self)
        } else {
            Leaving::borrow(self, Carrier::of(IS_REQUEST.load()))
        };
        let number = export(Box::new(move |bytes| {
            let _site = site.enter();
            match bytes.map(|bytes| decode(&bytes)) {
                Ok(Ok(decoded)) => reply.settle(Ok(decoded)),
                Err(error) => reply.settle(Err(error)),
                Ok(Err(error)) => {
                    log_lost_answer("decode", type_name::<T>(), &error);
                    reply.settle(Err(AskError::NoReply));
                    WAS_UNDECODABLE.set(true);
                }
            }
        }));
        serializer.serialize_u64(number)
    }
}

/// The answer must be decodable too, so that it can get a [trial](codec::trial) before it is sent.
impl<'de, T: Serialize + DeserializeOwned + Send + 'static> Deserialize<'de> for Reply<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The constant check keeps the compiler from generating MessagePack code for the replies
        // of a postcard message.
        if const { named::is_possible::<D::Error>() } {
            import_reply(deserializer, named::to_tried_vec)
        } else {
            import_reply(deserializer, codec::to_tried_vec)
        }
    }
}

/// `encode_named` encodes the answer if the message is in MessagePack.
fn import_reply<'de, T: Serialize + DeserializeOwned + Send + 'static, D: Deserializer<'de>>(
    deserializer: D,
    encode_named: fn(&T) -> Result<Vec<u8>, codec::Error>,
) -> Result<Reply<T>, D::Error> {
    let number = u64::deserialize(deserializer)?;
    let Some(port) = IMPORT.with_borrow(Option::clone) else {
        return Err(D::Error::custom(
            "a reply can only be deserialized on its way from a remote actor",
        ));
    };
    // `source` sends the encoded reply back to the asker. Sharding intercepts it, to check the
    // node's session before the reply leaves.
    let mut source = port.import(number);
    let interceptor = INTERCEPTOR.load();
    if let Some(interceptor) = interceptor {
        source = interceptor(source);
    }
    // The receiver reads this through `has_reply`, to distinguish an ask from a tell.
    let is_in_tell = number & IN_TELL != 0;
    IMPORTED.store(IMPORTED.load().wrapping_add(1));
    REQUESTED.store(REQUESTED.load().wrapping_add((!is_in_tell).into()));

    // The reply uses the encoding of its message.
    let mut encode: fn(&T) -> Result<Vec<u8>, codec::Error> = codec::to_tried_vec;
    if named::is_in_use() {
        encode = encode_named;
    }

    // The closure runs when the actor replies, possibly on another thread. References in the
    // reply must then be encoded for the node that received the request.
    let site = Site::current();
    let send_back = move |answer: Result<T, AskError>| {
        let _site = site.enter();

        // A panic of the user's encoder fails the actor, and must not leave the asker waiting.
        let encoding = AssertUnwindSafe(|| answer.map(|answer| encode(&answer)));
        let encoded = match catch_unwind(encoding) {
            Ok(encoded) => encoded,
            Err(payload) => {
                source(Err(AskError::NoReply));
                resume_unwind(payload);
            }
        };
        match encoded {
            Ok(Ok(bytes)) => source(Ok(bytes)),
            Err(error) => source(Err(error)),
            Ok(Err(error)) => {
                log_lost_answer("encode", type_name::<T>(), &error);
                // `source` can read this flag to distinguish the error from a dropped reply.
                IS_UNENCODABLE.set(true);
                source(Err(AskError::NoReply));
                IS_UNENCODABLE.set(false);
            }
        }
    };

    // Sharding passes a request through mailboxes and nodes of its own, which is no forwarding. Its
    // interceptor knows whether an entity has seen the request. So does the sender of a tell.
    let is_of_ask = interceptor.is_none() && !is_in_tell;
    Ok(leaving::arrived(is_of_ask, asker(), send_back))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use treewarden_base::sync::MutexExt;

    use super::*;
    use crate::message::scope;

    #[derive(Serialize, Deserialize)]
    enum Msg {
        Get(u32, Reply<String>),
    }

    thread_local! {
        /// The replies that were exported and not yet imported. One thread plays both ends of the
        /// link.
        static SINKS: RefCell<Vec<Option<ReplySink>>> = const { RefCell::new(Vec::new()) };
    }

    fn export(sink: ReplySink) -> u64 {
        SINKS.with_borrow_mut(|sinks| {
            sinks.push(Some(sink));
            sinks.len() as u64 - 1
        })
    }

    struct FromSinks;

    impl Import for FromSinks {
        fn import(&self, number: u64) -> ReplySource {
            SINKS.with_borrow_mut(|sinks| sinks[number as usize].take().unwrap())
        }
    }

    fn through_the_wire(message: Msg) -> Msg {
        let bytes = ship(export, || postcard::to_vec(&message)).unwrap();
        receive(Arc::new(FromSinks), || {
            postcard::from_bytes(&bytes).unwrap()
        })
    }

    fn ask(then: impl FnOnce(Msg)) -> Result<String, AskError> {
        let answer = Arc::new(Mutex::new(None));
        let place = answer.clone();
        let reply = Reply::from_fn(move |result| *place.locked() = Some(result));
        then(through_the_wire(Msg::Get(7, reply)));
        answer.locked().take().expect("an ask is always settled")
    }

    #[test]
    fn an_answer_comes_back() {
        let answer = ask(|Msg::Get(number, reply)| reply.send(number.to_string()));
        assert_eq!(answer.as_deref(), Ok("7"));
    }

    #[test]
    fn a_reply_that_is_dropped_on_the_other_side_comes_back_as_an_error() {
        assert_eq!(ask(drop), Err(AskError::NoReply));
        assert_eq!(
            ask(|message| scope::discarding(AskError::Dead, || drop(message))),
            Err(AskError::Dead)
        );
    }

    #[test]
    fn answer_whose_encoder_panics_comes_back_as_an_error() {
        #[derive(Deserialize)]
        struct Panics;

        impl Serialize for Panics {
            fn serialize<S: serde::Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
                panic!("on purpose");
            }
        }

        // A link's source reports nothing if it is dropped.
        struct Recording(Arc<Mutex<Option<AskError>>>);

        impl Import for Recording {
            fn import(&self, _: u64) -> ReplySource {
                let error = self.0.clone();
                Box::new(move |answer| *error.locked() = answer.err())
            }
        }

        let error = Arc::default();
        let import = || postcard::from_bytes::<Reply<Panics>>(&[0]).unwrap();
        let reply = receive(Arc::new(Recording(Arc::clone(&error))), import);
        assert!(catch_unwind(AssertUnwindSafe(|| reply.send(Panics))).is_err());
        assert_eq!(*error.locked(), Some(AskError::NoReply));
    }

    #[test]
    fn a_reply_is_not_serialized_elsewhere() {
        let message = Msg::Get(1, Reply::from_fn(drop));
        assert!(postcard::to_vec(&message).is_err());
        let import = || postcard::from_bytes::<Msg>(&[0, 1, 0]);
        assert!(import().is_err());
        assert!(ship(export, import).is_err(), "the other direction");
    }
}
