//! Trial decoding, by which a sender learns that postcard cannot decode its message.
//!
//! Postcard encodes a JSON value or a tagged enum without an error, and only the decoder fails. A
//! sender therefore decodes the first message of each variant itself. Such a type can still hide in
//! an `Option` that was empty then, so after a receiver has rejected a message as undecodable, the
//! sender tries every message of that type.

use std::{
    cell::Cell,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use treewarden_runtime::wire::{self, Import, ReplySource, Site};

use super::{CodecError, Encoded, LONG_BYTES};

thread_local! {
    /// Whether postcard has met a type that it does not support since the trial began.
    static IS_UNSUPPORTED: Cell<bool> = const { Cell::new(false) };
}

/// Records that postcard has met a type that needs a self-describing format.
pub(crate) fn note_unsupported() {
    IS_UNSUPPORTED.set(true);
}

/// The trials of one message type for one receiving node.
#[derive(Default)]
pub(crate) struct Trials {
    /// One [bit](variant_bit) for each variant that has passed.
    passed: AtomicU64,
    was_rejected: AtomicBool,
}

impl Trials {
    /// Returns whether a message that starts with these bytes can be sent without a trial.
    #[inline]
    pub(crate) fn has_passed(&self, message: &[u8]) -> bool {
        self.passed.load(Ordering::Relaxed) & variant_bit(message) != 0
            && !self.was_rejected.load(Ordering::Relaxed)
    }

    /// Records that the receiver could not decode a message.
    pub(crate) fn note_rejected(&self) {
        self.was_rejected.store(true, Ordering::Relaxed);
    }

    /// Decodes `message`, and returns an error if postcard does not support one of its types. Any
    /// other failure is left to the receiver, whose type may differ from the sender's.
    #[cold]
    pub(crate) fn run(
        &self,
        message: &Encoded,
        site: Site,
        decode: fn(&[u8]) -> Option<CodecError>,
    ) -> Result<(), CodecError> {
        // Decoding a very large message would block the sender's thread, so it needs a reason.
        if message.len() >= LONG_BYTES && !self.was_rejected.load(Ordering::Relaxed) {
            return Ok(());
        }

        IS_UNSUPPORTED.set(false);
        let bytes = message.clone().into_vec();
        let trial = || wire::receive(Arc::new(Discard(site)), || decode(&bytes));
        if let Ok(Some(error)) = catch_unwind(AssertUnwindSafe(trial))
            && IS_UNSUPPORTED.get()
        {
            return Err(error);
        }

        self.passed
            .fetch_or(variant_bit(message.inline()), Ordering::Relaxed);
        Ok(())
    }
}

/// Returns the bit of a message's variant. Postcard starts an enum with the variant's number.
#[inline]
fn variant_bit(message: &[u8]) -> u64 {
    1 << (message.first().unwrap_or(&0) % 64)
}

/// Imports the replies of a trial, which lead nowhere.
struct Discard(Site);

impl Import for Discard {
    fn import(&self, _number: u64) -> ReplySource {
        Box::new(drop)
    }

    fn site(&self) -> Site {
        self.0
    }
}
