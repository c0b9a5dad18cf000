//! Messages: commands from one entity to another, which take effect once and in order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use treewarden_persistence::actor::CodecError;

use super::{Attempting, Cancelling, Described, Work};
use crate::base::Range;
use crate::client::ask_or_fail;
use crate::delivery::attempt::{Attempt, EntityRequest};
use crate::node::Shared;
use crate::protocol::inspection::Listed;
#[cfg(feature = "postgres")]
use crate::protocol::sql_inbox::DeferredDecoder;
use crate::protocol::{
    Answer, Answered, Cause, CauseId, Envelope, Lineage, Message, Origin, Part, Progress, Record,
    Report, ReturnAddress, Sent, Tag, command_name, envelope, failure, internal,
};
use crate::scheduler::{Pending, Policy, Round, Terms};
use crate::supervision::has_type_of;
use crate::tables::{Queue, RangeState, payload};

/// The most unfinished receivers that a message names. With more, the receiving range keeps one
/// entry for each further receiver until the backlog has cleared.
const EXCEPTIONS_MAX: usize = 128;

pub(super) struct MessageWork;

impl Work for MessageWork {
    fn policy(&self) -> Box<dyn Policy> {
        Box::<Messages>::default()
    }

    fn attempt(&self, mut attempt: Attempt, _: &RangeState) -> Attempting {
        Box::pin(async move {
            let request = match request(&mut attempt) {
                Ok(request) => request,
                Err(error) => return failure(Cause::Certain, error),
            };

            // A message from SQL keeps its JSON until a release can decode it.
            #[cfg(feature = "postgres")]
            let request = match attempt.shared.try_get::<DeferredDecoder>() {
                Some(decoder) => match decoder.resolve(&request.entity, request.command) {
                    Ok(command) => EntityRequest { command, ..request },
                    Err(error) => return failure(Cause::Unsupported, error),
                },
                None => request,
            };

            attempt.send(request).await
        })
    }

    fn describe(&self, record: &Envelope<'_>, listed: &mut Listed) -> Described {
        let mut message = Message::of_envelope(record)?;
        listed.from = Some(message.from);
        listed.to = Some(record.order.into());
        listed.name = command_name(&message.command).into();
        listed.set_trace(message.trace);
        let address = ReturnAddress::take(&mut message.command);
        let of_request = address.filter(|address| !matches!(address.part, Part::Bulk(_)));
        listed.timer_name = of_request.map(|address| internal(&address.timer));
        listed.payload = Some(message.command.clone());
        Ok(Some(message.command))
    }

    /// Tells an entity that waits for the message's answer.
    fn cancel<'a>(
        &self,
        shared: &'a Shared,
        queue: &'a Queue,
        id: u64,
        _: &'a str,
    ) -> Cancelling<'a> {
        Box::pin(async move {
            // An unreadable message can still be discarded.
            let queued = payload(queue, id).await.ok().flatten();
            let Some(answer) = queued
                .and_then(|record| last_answer(&record))
                .filter(|answer| has_type_of(shared, &answer.to.entity))
            else {
                return Ok(());
            };
            let entity = answer.to.entity.clone();
            let timer = internal(&answer.to.timer);
            let report = Report::Answer(answer).encode().into();
            ask_or_fail(shared, &entity, report, &Origin::Report { timer }).await
        })
    }
}

/// Returns the answer that replaces a discarded request or answer.
fn last_answer(queued: &[u8]) -> Option<Answer> {
    let mut command = Message::of_envelope(&envelope(queued).ok()?).ok()?.command;
    let to = match ReturnAddress::take(&mut command) {
        Some(to) => *to,
        None => Answer::of_command(&command)?.to,
    };
    let result = Answered::Discarded;
    Some(Answer { to, result })
}

fn request(attempt: &mut Attempt) -> Result<EntityRequest, CodecError> {
    let record = envelope(&attempt.queued)?;
    let message = Message::of_envelope(&record)?;
    let range = attempt.holds.range;
    let of_record = CauseId::of_message(range, attempt.begin.id, record.queued_ms);
    let sent = Sent {
        from: range.0,
        id: attempt.begin.id,
        progress: std::mem::take(&mut attempt.progress),
        timeline: attempt.timeline,
        lineage: Lineage::of_key(record.key),
        trace: message.trace,
        cause: message.cause.or(Some(of_record)),
    };
    Ok(EntityRequest {
        entity: record.order.to_owned(),
        command: message.command,
        origin: match attempt.after {
            None => Origin::Message(sent),
            Some(after) => Origin::Pipelined(sent, after),
        },
    })
}

#[derive(Default)]
struct Messages {
    /// The messages that have had an attempt, by the range of their receivers.
    tried_by_range: BTreeSet<(Range, u64)>,
}

fn receiving_range(pending: &Pending, id: u64) -> Option<Range> {
    let (_, key) = pending.records.order(id)?.split_once('/')?;
    Some(Range::of(&key.to_owned()))
}

impl Policy for Messages {
    fn terms(&self) -> Terms {
        Terms {
            is_pipelined: true,
            ..Terms::default()
        }
    }

    fn remove(&mut self, pending: &mut Pending, id: u64, _: Instant) {
        if pending.is_tried(id)
            && let Some(range) = receiving_range(pending, id)
        {
            self.tried_by_range.remove(&(range, id));
        }
    }

    fn account<'a>(&self, pending: &'a Pending, id: u64) -> Option<(&'a Arc<str>, Tag)> {
        Some((pending.records.order(id)?, Tag::of(pending.records.tag(id))))
    }

    fn entity<'a>(&'a self, pending: &'a Pending, id: u64) -> Option<&'a Arc<str>> {
        pending.records.order(id)
    }

    fn begin(&mut self, pending: &Pending, id: u64) -> bool {
        let range = receiving_range(pending, id);
        self.tried_by_range.extend(range.map(|range| (range, id)));
        true
    }

    fn progress(&self, pending: &Pending, first: u64, round: &Round) -> (Progress, Vec<Progress>) {
        let Some(range) = receiving_range(pending, first) else {
            return Default::default();
        };
        let after = |id: &u64| self.progress_after(pending, range, first, *id);
        (after(&first), round.ahead.iter().map(after).collect())
    }

    fn target(&self, pending: &Pending, id: u64) -> String {
        let receiver = pending.records.order(id).map_or("", |order| &**order);
        format!("message to {receiver:?}")
    }
}

impl Messages {
    /// Returns what is true once the message `id` has been handled, in the round of `first`.
    ///
    /// Each unfinished message has been tried, is ready for its first attempt, or waits behind an
    /// older one. Only a retry can start before an older message that is ready.
    fn progress_after(&self, pending: &Pending, range: Range, first: u64, id: u64) -> Progress {
        let receiver = |id| pending.records.order(id).map(|order| order.to_string());
        let older = self.tried_by_range.range((range, 0)..(range, id));
        let mut older = older.map(|&(_, id)| id).filter(|&id| id != first);
        let named = older.by_ref().take(EXCEPTIONS_MAX);
        let named = named.filter_map(|id| Some((receiver(id)?, id)));
        let mut except: BTreeMap<_, _> = named.collect();
        let untried = pending.records.first_ready().filter(|ready| *ready < id);
        let Some(below) = older.next().into_iter().chain(untried).min() else {
            let below = id + 1;
            return Progress { below, except };
        };
        except.extend(receiver(id).map(|receiver| (receiver, id + 1)));
        Progress { below, except }
    }
}
