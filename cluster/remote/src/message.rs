//! The [`RemoteMessage`] trait, and the wire encoding of messages, replies, contexts and errors.

use std::{
    cell::{Cell, RefCell},
    num::NonZeroU64,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use serde::{Serialize, de::DeserializeOwned};
use tokio::time::Instant;
use treewarden_base::env::PerProcess;
use treewarden_base::local::LocalExt;
use treewarden_runtime::{
    AskError, Criticality, MessageContext,
    plumbing::relay::Relay,
    wire::{self, ReplySink, Site},
};

use super::{
    codec::{CodecError, Encoded, Payload, from_postcard, reply_list},
    error::RemoteAskError,
    frame::{NoAnswer, WireContext, WireDelivery},
};

/// A message that can be sent to an actor on another node.
///
/// The name and the version identify the type on the wire; Rust's type names are never used. All
/// programs that use the same name and version must use the same encoding, so a change of the type
/// needs a new version.
///
/// A message can contain a [`Reply`](treewarden_runtime::Reply), so one type serves both local and
/// remote asks.
///
/// Prefer `#[treewarden::actor(remote = "..")]` or `#[derive(treewarden::RemoteMessage)]`. Their
/// encoding accepts ordinary serde types, and an added variant or optional field needs no new
/// version. A handwritten implementation uses postcard, which is smaller and faster, but supports
/// neither JSON values nor serde's `tag`, `untagged`, `flatten` and `skip_serializing_if`.
///
/// ```
/// use serde::{Deserialize, Serialize};
/// use treewarden_remote::RemoteMessage;
/// use treewarden_runtime::Reply;
///
/// #[derive(Serialize, Deserialize)]
/// enum CounterMsg {
///     Add(u64),
///     Total(Reply<u64>),
/// }
///
/// impl RemoteMessage for CounterMsg {
///     const NAME: &'static str = "example/counter";
///     const VERSION: u32 = 1;
/// }
/// ```
pub trait RemoteMessage: Serialize + DeserializeOwned + Send + 'static {
    /// The name of the type on the wire. It must be unique in the cluster.
    const NAME: &'static str;
    /// The version of the type. Increase it with each change of the encoding.
    const VERSION: u32;
    /// The oldest version with which a sharded entity type exchanges messages. The default is 0.
    ///
    /// Sharding delivers a message between two versions only if both give it the same variants,
    /// field names and field types. It cannot notice a changed meaning of a field, or a changed
    /// type of a reply. After such a change, set this to [`VERSION`](Self::VERSION).
    ///
    /// An exposed actor accepts only its own version, and those added with
    /// `Node::expose_also`.
    const COMPATIBLE_SINCE: u32 = 0;
    /// Whether the encoding is the derived one, which is followed by a list of its replies.
    #[doc(hidden)]
    const IS_SELF_DESCRIBING: bool = false;
    /// Whether the sender refuses a message that it cannot decode itself. A handwritten codec may be
    /// meant for a receiver with another type.
    #[doc(hidden)]
    const MUST_DECODE: bool = Self::IS_SELF_DESCRIBING;

    /// Returns the version in which this variant was added. The default is 0.
    ///
    /// Sharding returns a message to its sender if the owner of the entity has an earlier version.
    /// Without this, the owner detects the unknown variant, after a tell has returned `Ok`.
    #[inline]
    fn introduced_in(&self) -> u32 {
        0
    }

    /// Encodes the message, by default with postcard.
    ///
    /// A custom encoding needs a matching [`decode`](Self::decode), and must use serde if the
    /// message contains replies. The replies themselves use postcard, unless the message uses
    /// [`Payload::message_pack`].
    ///
    /// # Errors
    ///
    /// After an error, the message is returned to its sender.
    #[inline]
    fn encode(&self, out: &mut Payload) -> Result<(), CodecError> {
        out.postcard(self)
    }

    /// Decodes a message that [`encode`](Self::encode) has written.
    ///
    /// The bytes come from another node and may be invalid. A custom decoder of a recursive type
    /// must limit its depth, as [`from_postcard`] does.
    ///
    /// # Errors
    ///
    /// After an error, the message is counted and its sender is notified.
    #[inline]
    fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        from_postcard(bytes)
    }
}

/// An encoded message with the metadata for sending it.
pub(crate) struct Outgoing {
    pub(crate) payload: Encoded,
    /// Metadata that most messages do not have.
    pub(crate) cold: Option<Box<Cold>>,
}

#[derive(Default)]
pub(crate) struct Cold {
    pub(crate) context: Option<MessageContext>,
    pub(crate) replies: Vec<Exported>,
    /// Present if the message must be acknowledged.
    pub(crate) delivery: Option<WireDelivery>,
}

impl Cold {
    #[cold]
    fn new(
        context: Option<MessageContext>,
        mut replies: Vec<Exported>,
        note: Option<Note>,
    ) -> Box<Self> {
        if let Some(note) = &note {
            note_errors(&mut replies, note);
        }
        Box::new(Self {
            context,
            replies,
            delivery: None,
        })
    }
}

/// Marks the replies of an ask's message. If there are several, the others have been forwarded.
fn note_errors(replies: &mut [Exported], note: &Note) {
    let may_be_forwarded = replies.len() > 1;
    for reply in replies {
        reply.sink.note = Some(note.clone());
        reply.sink.may_be_forwarded = may_be_forwarded;
    }
}

/// A reply that leaves this node inside a message.
pub(crate) struct Exported {
    pub(crate) number: u64,
    pub(crate) sink: Sink,
}

/// The destination of a reply. Dropping it fails the ask with `Disconnected`, unless it was
/// disarmed.
pub(crate) struct Sink {
    sink: Option<ReplySink>,
    /// The slot for a more specific error than the runtime's.
    note: Option<Note>,
    /// Whether a handler may have had the reply, so that no error of it is safe to retry.
    may_be_forwarded: bool,
    /// Set if the asker has kept its message. An error then ends only the current attempt.
    lender: Option<Arc<Relay>>,
}

/// Passes a [`RemoteAsk`](super::RemoteAsk) an error that `AskError` cannot express.
pub(crate) type Note = Arc<OnceLock<RemoteAskError>>;

impl Sink {
    pub(crate) fn new(sink: ReplySink, note: Note) -> Self {
        Self {
            sink: Some(sink),
            note: Some(note),
            may_be_forwarded: false,
            lender: None,
        }
    }

    /// Makes an error give the reply back to its message, and go to the attempt in `relay`.
    pub(crate) fn lend_from(&mut self, relay: Arc<Relay>) {
        self.lender = Some(relay);
    }

    /// Passes the answer to the asker. Returns `false` if it could not be decoded.
    pub(crate) fn answer(mut self, answer: Vec<u8>) -> bool {
        let sink = self.sink.take();
        sink.is_none_or(|sink| wire::deliver_answer(sink, answer))
    }

    /// Fails the ask with `error`. An asker that has a note slot also receives `note`.
    pub(crate) fn fail(mut self, error: AskError, note: Option<RemoteAskError>) {
        if let (Some(place), Some(note)) = (&self.note, note) {
            // Only the first error is kept.
            let _ = place.set(note);
        }
        let error = if self.may_be_forwarded {
            error.after_forwarding()
        } else {
            error
        };
        self.end_with(error);
    }

    fn end_with(&mut self, error: AskError) {
        let Some(sink) = self.sink.take() else {
            return;
        };
        run_callback(|| match &self.lender {
            Some(relay) => {
                // The next attempt needs the reply, so it must be back first.
                drop(sink);
                relay.end_attempt(Err(error));
            }
            None => sink(Err(error)),
        });
    }

    /// Gives the reply back to its message, which is returned to its sender. If there is no such
    /// message any more, the reply is dropped.
    pub(crate) fn disarm(mut self) {
        let sink = self.sink.take();
        run_callback(|| drop(sink));
    }
}

impl Drop for Sink {
    fn drop(&mut self) {
        self.end_with(AskError::Disconnected);
    }
}

/// Ends a reply, which can run the callback of a `Reply::from_fn`. Its panic must not stop the
/// link's task, which also ends the other asks and wakes the waiting senders.
fn run_callback(end: impl FnOnce()) {
    if catch_unwind(AssertUnwindSafe(end)).is_err() {
        tracing::error!("the callback of a reply panicked");
    }
}

/// Returns a number for a reply or a monitor that is unique within this process.
pub(crate) fn next_number() -> u64 {
    static NUMBERS: PerProcess<AtomicU64> = PerProcess::new(|| AtomicU64::new(1));
    NUMBERS.get().fetch_add(1, Ordering::Relaxed)
}

thread_local! {
    /// The replies of the message that this thread is encoding. If a `Serialize` implementation
    /// sends a message itself, the inner message's replies follow those of the outer one.
    static EXPORTED: RefCell<Vec<Exported>> = const { RefCell::new(Vec::new()) };
    /// The length of `EXPORTED`. Most messages have no replies, and read only this.
    static EXPORTED_COUNT: Cell<usize> = const { Cell::new(0) };
}

fn export(sink: ReplySink) -> u64 {
    let number = next_number() | wire::export_mark();
    let sink = Sink {
        sink: Some(sink),
        note: None,
        may_be_forwarded: false,
        lender: None,
    };
    EXPORTED.with_borrow_mut(|exported| exported.push(Exported { number, sink }));
    EXPORTED_COUNT.store(EXPORTED_COUNT.load() + 1);
    number
}

/// Takes the exported replies after the first `count`.
#[cold]
fn exported_since(count: usize) -> Vec<Exported> {
    EXPORTED_COUNT.store(count);
    EXPORTED.with_borrow_mut(|exported| exported.split_off(count))
}

/// A message that is being encoded.
struct Encoding {
    payload: Box<Payload>,
    replies: Leaving,
}

/// Tracks a message's replies in `EXPORTED`. If it is dropped with replies left, as after a panic,
/// their asks fail.
struct Leaving {
    /// The number of replies in `EXPORTED` that belong to outer messages.
    before: usize,
}

impl Leaving {
    #[inline(always)]
    fn are_any(&self) -> bool {
        EXPORTED_COUNT.load() != self.before
    }

    #[inline(always)]
    fn take(&self) -> Vec<Exported> {
        if self.are_any() {
            exported_since(self.before)
        } else {
            Vec::new()
        }
    }
}

impl Encoding {
    #[inline(always)]
    fn begin(bytes_max: usize) -> Self {
        Self {
            payload: Payload::new(bytes_max),
            replies: Leaving {
                before: EXPORTED_COUNT.load(),
            },
        }
    }

    #[inline(always)]
    fn write<M: RemoteMessage>(&mut self, message: &M, site: Site) -> Result<(), CodecError> {
        let _site = site.enter();
        wire::ship(export, || message.encode(&mut self.payload))?;
        if M::IS_SELF_DESCRIBING && self.replies.are_any() {
            return self.list_replies();
        }
        Ok(())
    }

    fn list_replies(&mut self) -> Result<(), CodecError> {
        EXPORTED.with_borrow(|exported| {
            let numbers = exported[self.replies.before..]
                .iter()
                .map(|reply| reply.number);
            reply_list::append(numbers, &mut self.payload)
        })
    }

    fn finish(
        mut self,
        written: Result<(), CodecError>,
        context: Option<MessageContext>,
        note: Option<Note>,
    ) -> Result<Outgoing, CodecError> {
        let replies = self.replies.take();
        let encoded = self.payload.take_encoded();
        self.payload.give_back();
        match encoded.and_then(|bytes| written.map(|()| bytes)) {
            Ok(payload) => {
                let is_plain = context.is_none() && replies.is_empty();
                let cold = (!is_plain).then(|| Cold::new(context, replies, note));
                Ok(Outgoing { payload, cold })
            }
            Err(error) => {
                replies.into_iter().for_each(|reply| reply.sink.disarm());
                Err(error)
            }
        }
    }
}

impl Drop for Leaving {
    #[inline(always)]
    fn drop(&mut self) {
        if self.are_any() {
            drop(self.take());
        }
    }
}

/// Encodes `message` by reference, so that it can be returned if it is not sent. Once it is sent,
/// the caller must drop it with [`hand_over`]. A `note` marks the message of an ask, which is not
/// returned.
pub(crate) fn encode<M: RemoteMessage>(
    message: &M,
    context: Option<MessageContext>,
    note: Option<Note>,
    payload_bytes_max: usize,
    site: Site,
) -> Result<Outgoing, CodecError> {
    let mut encoding = Encoding::begin(payload_bytes_max);
    let mut write = || encoding.write(message, site);
    let written = match note {
        Some(_) => wire::without_return(write),
        None => write(),
    };
    encoding.finish(written, context, note)
}

/// Encodes a message without a context, with a fast path for small messages without replies. `send`
/// borrows the bytes of such a message, and may decline by returning `None`. All other cases go to
/// `otherwise`.
#[inline(always)]
pub(crate) fn encode_plain<M: RemoteMessage, R>(
    message: M,
    payload_bytes_max: usize,
    site: Site,
    send: impl FnOnce(&[u8]) -> Option<R>,
    otherwise: impl FnOnce(M, Result<Outgoing, CodecError>) -> R,
) -> R {
    let mut encoding = Encoding::begin(payload_bytes_max);
    let written = encoding.write(&message, site);
    if written.is_ok()
        && !encoding.replies.are_any()
        && let Some(sent) = encoding.payload.as_short().and_then(send)
    {
        encoding.payload.give_back();
        // There are no replies, so skip the destructor.
        std::mem::forget(encoding.replies);
        hand_over(message);
        return sent;
    }
    let outgoing = encoding.finish(written, None, None);
    otherwise(message, outgoing)
}

/// Drops a message whose bytes were sent. The link has its replies, so this does not end their asks.
pub(crate) fn hand_over<M>(message: M) {
    drop(message);
}

impl Outgoing {
    /// Discards the encoding without failing its asks, because the message is returned to its
    /// sender.
    pub(crate) fn disarm(self) {
        let replies = self.cold.map_or_else(Vec::new, |cold| cold.replies);
        replies.into_iter().for_each(|reply| reply.sink.disarm());
    }

    /// Returns the replies that the message contains.
    pub(crate) fn replies(&self) -> &[Exported] {
        self.cold.as_ref().map_or(&[], |cold| &cold.replies)
    }

    pub(crate) fn replies_mut(&mut self) -> &mut [Exported] {
        self.cold.as_mut().map_or(&mut [], |cold| &mut cold.replies)
    }

    /// Marks a message that was encoded without a note as that of an ask.
    pub(crate) fn note_errors_in(&mut self, note: &Note) {
        note_errors(self.replies_mut(), note);
    }
}

/// A longer trace parent is omitted. A W3C `traceparent` has 55 bytes.
const TRACE_PARENT_BYTES_MAX: usize = 64;

/// Converts a context to its wire form. The deadline becomes the remaining time.
pub(crate) fn context_to_wire(context: &MessageContext, now: Instant) -> WireContext<'_> {
    let remaining = context
        .deadline()
        .map(|deadline| deadline.saturating_duration_since(now));
    WireContext {
        remaining_us: remaining.map(|time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX)),
        criticality: match context.criticality() {
            Criticality::Sheddable => 0,
            Criticality::Default => 1,
            Criticality::Critical => 2,
        },
        attempt: context.attempt(),
        request_id: context.request_id().map_or(0, NonZeroU64::get),
        trace_parent: context
            .trace_parent()
            .filter(|parent| parent.len() <= TRACE_PARENT_BYTES_MAX),
        delivery: None,
    }
}

/// Converts a received context. The remaining time becomes a deadline.
pub(crate) fn context_from_wire(wire: &WireContext<'_>, now: Instant) -> MessageContext {
    let mut context = MessageContext::new()
        .with_criticality(match wire.criticality {
            0 => Criticality::Sheddable,
            2 => Criticality::Critical,
            _ => Criticality::Default,
        })
        .with_attempt(wire.attempt);
    let deadline = wire
        .remaining_us
        .and_then(|us| now.checked_add(Duration::from_micros(us)));
    if let Some(deadline) = deadline {
        context = context.with_deadline(deadline);
    }
    if let Some(id) = NonZeroU64::new(wire.request_id) {
        context = context.with_request_id(id);
    }
    if let Some(parent) = wire.trace_parent {
        context = context.with_trace_parent(parent);
    }
    context
}

// A peer closes the link when it receives an unknown `NoAnswer`, and that enum has no variants for
// rejections. So a rejection travels as `NoAnswer::TooLarge`, with a tag in the upper half of the size
// and its limit in the lower half. No real reply has such a size.
const REJECTED_TOO_LARGE: u64 = 0xffff_0001;
const REJECTED_TOO_MANY: u64 = 0xffff_0002;
const REJECTED_NOT_ENCODED: u64 = 0xffff_0003;
const REJECTED_INCOMPATIBLE: u64 = 0xffff_0004;

fn rejection(tag: u64, limit: u32) -> NoAnswer {
    let bytes = tag << 32 | u64::from(limit);
    NoAnswer::TooLarge { bytes }
}

/// Converts the error of an ask to its wire form.
pub(crate) fn error_to_wire(error: AskError) -> NoAnswer {
    match error {
        AskError::Refused | AskError::Shed => NoAnswer::Refused,
        AskError::Expired => NoAnswer::Expired,
        AskError::Timeout => NoAnswer::Timeout,
        AskError::Dead => NoAnswer::Dead,
        AskError::CrashedBeforeHandling => NoAnswer::CrashedBeforeHandling,
        AskError::CrashedWhileHandling => NoAnswer::CrashedWhileHandling,
        AskError::NoReply => NoAnswer::NoReply,
        AskError::SelfAsk => NoAnswer::SelfAsk,
        AskError::Disconnected => NoAnswer::Disconnected,
        AskError::TooLarge { bytes_max } => rejection(REJECTED_TOO_LARGE, bytes_max),
        AskError::TooMany { count_max } => rejection(REJECTED_TOO_MANY, count_max),
        AskError::NotEncoded => rejection(REJECTED_NOT_ENCODED, 0),
        AskError::Incompatible => rejection(REJECTED_INCOMPATIBLE, 0),
        // An error without a wire form. `NoReply` is still accurate.
        _ => NoAnswer::NoReply,
    }
}

/// Converts a received error to an `AskError`, and to a more specific error if there is one.
pub(crate) fn error_from_wire(error: NoAnswer) -> (AskError, Option<RemoteAskError>) {
    let plain = match error {
        NoAnswer::Refused => AskError::Refused,
        NoAnswer::Expired => AskError::Expired,
        NoAnswer::Timeout => AskError::Timeout,
        NoAnswer::Dead => AskError::Dead,
        NoAnswer::CrashedBeforeHandling => AskError::CrashedBeforeHandling,
        NoAnswer::CrashedWhileHandling => AskError::CrashedWhileHandling,
        NoAnswer::NoReply => AskError::NoReply,
        NoAnswer::SelfAsk => AskError::SelfAsk,
        NoAnswer::Disconnected => AskError::Disconnected,
        NoAnswer::TooLarge { bytes } => match (bytes >> 32, bytes as u32) {
            (REJECTED_TOO_LARGE, bytes_max) => AskError::TooLarge { bytes_max },
            (REJECTED_TOO_MANY, count_max) => AskError::TooMany { count_max },
            (REJECTED_NOT_ENCODED, _) => AskError::NotEncoded,
            (REJECTED_INCOMPATIBLE, _) => AskError::Incompatible,
            _ => {
                let note = RemoteAskError::AnswerTooLarge { bytes };
                return (AskError::NoReply, Some(note));
            }
        },
    };
    (plain, None)
}

/// Returns whether a message type with this name is the application's. The names of Treewarden's own
/// protocols have a reserved prefix.
pub(crate) fn is_of_application(message: &str) -> bool {
    !message.starts_with("treewarden/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn context_round_trips_with_a_relative_deadline() {
        let now = Instant::now();
        let context = MessageContext::new()
            .with_deadline(now + Duration::from_millis(1500))
            .with_criticality(Criticality::Critical)
            .with_attempt(2)
            .with_request_id(NonZeroU64::MAX)
            .with_trace_parent("00-1-2-01");
        let later = now + Duration::from_secs(60);
        let arrived = context_from_wire(&context_to_wire(&context, now), later);
        assert_eq!(
            arrived.deadline(),
            Some(later + Duration::from_millis(1500))
        );
        assert_eq!(arrived.criticality(), Criticality::Critical);
        assert_eq!(arrived.attempt(), 2);
        assert_eq!(arrived.request_id(), Some(NonZeroU64::MAX));
        assert_eq!(arrived.trace_parent(), Some("00-1-2-01"));
    }

    #[test]
    fn a_message_above_the_limit_is_not_encoded() {
        let encoded = |length: usize| {
            encode(&Text("x".repeat(length)), None, None, 100, Site::NONE)
                .map(|outgoing| outgoing.payload.len())
        };
        assert_eq!(encoded(99), Ok(100));
        assert_eq!(encoded(100), Err(CodecError::TooLarge { bytes_max: 100 }));
    }

    #[test]
    fn reused_buffer_keeps_no_state_of_the_previous_message() {
        let text = |length| Text("x".repeat(length));
        let sent = |length, bytes_max, is_taken: bool| {
            let send = |short: &[u8]| is_taken.then_some(Ok(short.len()));
            let otherwise = |_, outgoing: Result<Outgoing, _>| Ok(outgoing?.payload.len());
            encode_plain(text(length), bytes_max, Site::NONE, send, otherwise)
        };
        for (length, bytes_max, is_taken, expected) in [
            (9, 100, true, Ok(10)),
            (9, 100, false, Ok(10)),
            (9, 5, true, Err(CodecError::TooLarge { bytes_max: 5 })),
            (20_000, 30_000, true, Ok(20_003)),
        ] {
            assert_eq!(sent(length, bytes_max, is_taken), expected);
            assert_eq!(sent(50, 51, true), Ok(51));
        }
    }

    #[derive(Serialize, serde::Deserialize)]
    struct Text(String);

    impl RemoteMessage for Text {
        const NAME: &'static str = "test/text";
        const VERSION: u32 = 1;
    }

    #[test]
    fn rejections_cross_a_link_as_tagged_sizes() {
        for error in [
            AskError::TooLarge { bytes_max: 1 << 24 },
            AskError::TooMany { count_max: 1000 },
            AskError::NotEncoded,
            AskError::Incompatible,
        ] {
            let sent = error_to_wire(error);
            assert!(matches!(sent, NoAnswer::TooLarge { .. }));
            assert!(matches!(error_from_wire(sent), (received, None) if received == error));
        }
    }
}
