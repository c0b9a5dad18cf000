//! Runs the decoder of a message, which is user code.
//!
//! A decoder that fails drops the replies that it has already decoded. Their asks must end with the
//! nack of the message, which is safe to retry. The errors of dropped replies are therefore deferred
//! until the decoder returns, and are sent only if it has succeeded.

use std::{
    cell::{Cell, RefCell},
    panic::{AssertUnwindSafe, catch_unwind},
};

use treewarden_base::local::LocalExt;

use super::mailbox::has_verdict;
use crate::{
    codec::{CodecError, reply_list},
    message::RemoteMessage,
};

/// Sends the error of a dropped reply.
type SendError = Box<dyn FnOnce()>;

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Idle,
    Decoding,
    /// The decoder runs, and `DEFERRED` is not empty. Most messages never have to access that list.
    Deferring,
}

thread_local! {
    static PHASE: Cell<Phase> = const { Cell::new(Phase::Idle) };
    static DEFERRED: RefCell<Vec<SendError>> = const { RefCell::new(Vec::new()) };
}

/// Decodes a message. Must run inside `wire::receive`, which routes the message's replies.
#[inline(always)]
pub(super) fn decode<W: RemoteMessage, M: From<W>>(payload: &[u8]) -> Result<M, CodecError> {
    PHASE.store(Phase::Decoding);

    // A panic must not close the shared link.
    let decoded = catch_unwind(AssertUnwindSafe(|| {
        decode_as_sent::<W>(payload).map(M::from)
    }));
    let decoded = match decoded {
        Ok(result) => result,
        Err(_panic) => Err(decoder_panicked()),
    };

    if PHASE.swap(Phase::Idle) == Phase::Deferring {
        settle_deferred(decoded.is_ok());
    }
    decoded
}

#[inline(always)]
fn decode_as_sent<W: RemoteMessage>(payload: &[u8]) -> Result<W, CodecError> {
    if W::IS_SELF_DESCRIBING {
        reply_list::decode(payload, W::decode)
    } else {
        W::decode(payload)
    }
}

#[cold]
fn decoder_panicked() -> CodecError {
    CodecError::Failed("its decoder panicked".into())
}

/// Returns whether the error of a dropped reply must wait for this thread's decoder. That is not
/// necessary if the channel has already chosen the error.
pub(crate) fn is_deferring_dropped() -> bool {
    PHASE.load() != Phase::Idle && !has_verdict()
}

/// Calls `send` when this thread's decoder has succeeded.
pub(crate) fn defer_dropped(send: SendError) {
    PHASE.store(Phase::Deferring);
    DEFERRED.with_borrow_mut(|deferred| deferred.push(send));
}

#[cold]
fn settle_deferred(is_decoded: bool) {
    let deferred = DEFERRED.take();
    if is_decoded {
        deferred.into_iter().for_each(|send| send());
    }
}
