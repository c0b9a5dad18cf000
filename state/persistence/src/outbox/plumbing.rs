//! The parts of the outbox that `treewarden::app` drives for each range. This is an internal API,
//! and can change in any release.

use std::sync::Arc;

use tokio::time::Instant;
use treewarden_resilience::retry::Failed;

pub use super::attempt::{Outcome, attempt};
pub use super::journals::Unwritten;
use super::outbox::Inner;
pub use super::outbox::encode;
pub use super::queue::{AfterFailure, Begin, Queue, Rules, retries_max};
pub use super::record::{DONE, Letter, QUEUED, TRIED, VERSION, now_ms, numbers};
use super::{NotDelivered, Outbox, OutboxError, SenderOptions};
use crate::actor::{Effects, EventSourced};
use crate::common::varint;
use crate::{Journal, Store};

/// Returns an outbox of untyped messages that is stored in these journals.
pub fn outbox_in(letters: Journal, dead: Journal) -> Outbox<()> {
    Outbox::in_journals(letters.name().clone(), letters, dead)
}

/// Starts to write the events of `unwritten` to the journals of `outbox`, unless it already does.
pub fn write(unwritten: &mut Unwritten, outbox: &Outbox<()>, now: Instant) {
    unwritten.write(&outbox.inner, now);
}

/// Returns the number of dead letters.
pub async fn count_dead(outbox: &Outbox<()>) -> Result<usize, OutboxError> {
    Ok(Inner::dead_now(&outbox.inner).await?.0.len())
}

/// Gives up the unreadable records among the dead letters.
pub async fn discard_damaged_dead(outbox: &Outbox<()>) -> Result<(), OutboxError> {
    outbox.inner.discard_damaged().await
}

pub fn rules_of(options: &SenderOptions) -> Rules {
    options.rules.clone()
}

/// Returns the timeout of one attempt.
pub fn timeout_of(options: &SenderOptions) -> std::time::Duration {
    options.timeout
}

/// Returns the class and the text of an error.
pub fn parts_of(error: NotDelivered) -> (Failed, String) {
    (error.failed, error.reason)
}

/// Reads one of the [`numbers`] of an event.
pub fn take_number(payload: &mut &[u8]) -> Option<u64> {
    varint::take(payload)
}

/// Returns the store to which the effects are written.
pub fn store_of<A: EventSourced>(effects: &Effects<'_, A>) -> Store {
    effects.store.clone()
}

/// Returns whether both handles come from one opening of a store.
pub fn is_same_opening(one: &Store, other: &Store) -> bool {
    Arc::ptr_eq(&one.inner, &other.inner)
}
