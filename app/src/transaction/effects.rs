//! The effects of a command, and the records that they become.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use treewarden_persistence::Journal;

use crate::protocol::{Answer, Causes, Lineage, Origin, Refusal, Timer, Trace, flow};
use crate::scheduler::Sending;
use crate::tables::{Followed, Messaging, Table, Writing};

/// What a handler has requested besides its events and its reply.
#[allow(
    clippy::large_enum_variant,
    reason = "an effect lasts only until its commit"
)]
pub(crate) enum Effect {
    Send {
        receiver: String,
        command: Bytes,
    },
    /// Takes the answer to one of the entity's own messages.
    TakeAnswer(Box<Answer>),
    /// Sets or cancels the timer with this name.
    Timer(String, Option<Timer>),
    /// Cancels all timers of the entity, including those that this command sets. The
    /// schedules of the app stay, and so do the activities that this command starts.
    CancelTimers,
    /// Cancels the activities with this name.
    CancelActivities(String),
    /// The name of an outbox, and the payload of a `queued` event.
    Deliver(Arc<str>, Vec<u8>),
    /// The hash of the tenant of this command's outside calls.
    Tenant(u32),
}

/// A command whose handler has returned.
pub(crate) struct Handled<'a> {
    pub(crate) command: &'a Bytes,
    /// The names of its fields and variants, if it has an idempotency key.
    pub(crate) names: &'a [&'static str],
    pub(crate) reply: &'a Bytes,
    pub(crate) trace: Option<Trace>,
    pub(crate) causes: Causes,
}

/// The records of one command.
#[derive(Default)]
pub(crate) struct Writes {
    pub(crate) records: Vec<(Journal, &'static str, Vec<u8>)>,
    marks: Vec<Box<dyn Writing>>,
}

impl Writes {
    pub(super) fn with_capacity(records: usize) -> Self {
        Self {
            records: Vec::with_capacity(records),
            marks: Vec::with_capacity(records),
        }
    }

    pub(super) fn add<T: Table>(
        &mut self,
        to: &Arc<Followed<T>>,
        writer: u32,
        mark: T::Mark,
        name: &'static str,
        payload: Vec<u8>,
    ) {
        self.records.push((to.journal.clone(), name, payload));
        self.marks.push(to.mark(writer, mark));
    }

    /// Makes a table catch up after these writes, although none is in its journal.
    pub(super) fn wake<T: Table>(&mut self, table: &Arc<Followed<T>>, writer: u32, mark: T::Mark) {
        self.marks.push(table.mark(writer, mark));
    }

    /// Increments a counter once the records are durable.
    pub(super) fn count(&mut self, counter: &Arc<AtomicU64>) {
        self.marks.push(Box::new(counter.clone()));
    }

    /// Returns the function to call once the records are durable, and to drop otherwise.
    pub(crate) fn on_durable(self) -> impl FnOnce() + Send {
        let marks = self.marks;
        move || marks.into_iter().for_each(|mut mark| mark.mark_durable())
    }
}

/// Counts a write once it is durable.
impl Writing for Arc<AtomicU64> {
    fn mark_durable(&mut self) {
        self.fetch_add(1, Ordering::Relaxed);
    }
}

/// Checks that the backlog has capacity for what a command sends, and returns the lineage of its
/// messages.
///
/// The backlog counts the pending messages and outside calls of this node. A lineage travels with a
/// chain of messages, and lists the last flows in that chain whose handlers have sent several
/// messages. If a flow does so again among its own descendants, the messages form a loop that
/// multiplies.
pub(super) fn admit_effects(
    messaging: &Messaging,
    entity: &str,
    origin: Option<&Origin>,
    command: &[u8],
    effects: &[Effect],
) -> Result<Lineage, Refusal> {
    // `relays` is the flow (entity type and command) of the message that is being handled. A
    // command with any other origin starts a new lineage.
    let (mut lineage, relays) = match origin {
        // Nothing is sent, so nothing needs capacity or a lineage.
        _ if effects.is_empty() => return Ok(Lineage::default()),
        Some(Origin::Message(sent) | Origin::Pipelined(sent, _)) => {
            (sent.lineage, Some(flow(entity, command)))
        }
        _ => (Lineage::default(), None),
    };
    let backlog = &messaging.backlog;
    let now = tokio::time::Instant::now().into_std();

    // Only a handler that sends several messages can make a loop grow.
    let mut messages = effects
        .iter()
        .filter(|effect| matches!(effect, Effect::Send { .. }));
    let is_fork = messages.nth(1).is_some();
    if is_fork
        && let Some(id) = relays.and_then(|flow| lineage.fork(flow))
        && !backlog.admits_fork(id, entity, now)
    {
        return Err(Refusal::looping(format!(
            "the message keeps multiplying, and its loop has filled its share of backlog_max; if \
             the loop is finite, raise that setting, or else discard loop:{id:08x}"
        )));
    }

    for effect in effects {
        let (receiver, flow) = match effect {
            Effect::Send { receiver, command } => (&**receiver, flow(receiver, command)),
            // An outbox has no flow, for which 0 stands.
            Effect::Deliver(outbox, _) => (&**outbox, 0),
            Effect::Timer(..)
            | Effect::TakeAnswer(_)
            | Effect::CancelTimers
            | Effect::CancelActivities(_)
            | Effect::Tenant(_) => continue,
        };
        let sending = Sending {
            sender: entity,
            receiver,
            flow,
            relays,
        };
        backlog.admit(sending, now).map_err(|distance| {
            let cause = format!(
                "too many messages wait for {receiver:?}, or for the steps after it; see the \
                 setting backlog_max"
            );

            // A blocked message stays in its own queue, which passes the backpressure on to its
            // sender. `distance` counts the steps from the cause. In a cycle it grows until the
            // backlog admits the message, which prevents a deadlock.
            match relays {
                Some(_) => Refusal::blocked(distance, cause),
                None => Refusal::overload(cause),
            }
        })?;
    }

    Ok(lineage)
}
