//! Counts the stored work of a range, and checks whether this release can run it.
//!
//! It activates no entity, and reads the timers on disk one page at a time. Work that is added during
//! a census may be missing from it.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::QUEUED;
use treewarden_runtime::{Failure, Panic};

use crate::entity::{Functions, Outboxes};
use crate::node::Shared;
use crate::protocol::inspection::{Census, WorkCount, WorkGroup, abbreviated};
#[cfg(feature = "postgres")]
use crate::protocol::sql_inbox::DeferredDecoder;
use crate::protocol::{
    ActivityTimer, Answer, DELETE, Decoders, Envelope, Message, QueueKind, RETURNED, Record,
    ReturnAddress, Started, TimerSet, command_name, declared_name, envelope, id_of, type_of,
};
use crate::tables::{Holds, Queue, RangeState, payload};

const EXAMPLE_BYTES_MAX: usize = 512;

/// Takes a census, and updates what the range reports as unsupported. It sleeps for `pause` for
/// each record, so that a census in the background causes little load.
pub(crate) async fn take(
    shared: &Shared,
    state: &RangeState,
    pause: Duration,
) -> Result<Census, Failure> {
    // The holds name the work that may have killed a process, which must not be decoded. Until they
    // are loaded, `unsupported` checks nothing.
    state.holds.load().await?;
    let mut counter = Counter {
        shared,
        state,
        census: Census::default(),
    };
    for queue in state.added_queues().iter().chain([&state.messages]) {
        let mut add = |id, record: &Envelope<'_>| counter.add_record(queue, id, record);
        visit_pending(queue, pause, &mut add).await?;
    }

    // The disk comes last, so a timer that moves there in the meantime is not missed. `in_memory`
    // keeps such a timer from being counted twice.
    let mut in_memory = BTreeSet::new();
    let mut add = |id, record: &Envelope<'_>| {
        in_memory.insert(id);
        counter.add_record(&state.timers, id, record)
    };
    visit_pending(&state.timers, pause, &mut add).await?;
    let mut page = state.disk_timers.page(None).await?;
    while let Some(&(last, _)) = page.last() {
        sleep(pause * page.len() as u32).await;
        for (place, timer) in page {
            if let Some(timer) = timer.filter(|_| !in_memory.contains(&place.id)) {
                counter.add_timer(&timer);
            }
        }
        page = state.disk_timers.page(Some(last)).await?;
    }

    let mut unsupported = counter.census.clone();
    unsupported.0.retain(|_, count| count.unsupported > 0);
    *state.unsupported.locked() = unsupported;
    Ok(counter.census)
}

type Visited = Result<(), CodecError>;

/// Passes each pending record of a queue to `visit` with its ID, with this pause for each event.
pub(super) async fn visit_pending(
    queue: &Queue,
    pause: Duration,
    visit: &mut (dyn FnMut(u64, &Envelope<'_>) -> Visited + Send),
) -> Result<(), Failure> {
    queue.catch_up().await?;
    let (mut unread, events) = queue.with(|queue, last_read| {
        let ids: BTreeSet<u64> = queue.records.ids().collect();
        (ids, queue.records.first_needed(last_read)..=last_read)
    });

    // One replay needs far fewer reads than one for each record.
    let mut replay = queue.journal.replay(events);
    while !unread.is_empty()
        && let Ok(Some(events)) = replay.next().await
    {
        for event in events.iter() {
            // Only these events hold a record. A compaction can have written a record twice, so
            // `unread` also limits it to one visit.
            if [QUEUED, RETURNED].contains(&event.name) {
                let unreadable = |cause| queue.unreadable(event.sequence, &cause);
                let record = envelope(event.payload).map_err(unreadable)?;
                let id = id_of(&record, event.sequence);
                if unread.remove(&id) {
                    visit(id, &record).map_err(unreadable)?;
                }
            }
        }
        sleep(pause * events.iter().count() as u32).await;
    }

    // Records are left if the replay has failed. Either a compaction has moved them, and `payload`
    // finds their new place, or these reads return the error that the replay has ignored.
    for id in unread {
        if let Some(queued) = payload(queue, id).await? {
            let visited = envelope(&queued).and_then(|record| visit(id, &record));
            visited.map_err(Failure::boxed)?;
        }
        if !pause.is_zero() {
            sleep(pause).await;
        }
    }
    Ok(())
}

struct Counter<'a> {
    shared: &'a Shared,
    state: &'a RangeState,
    census: Census,
}

impl Counter<'_> {
    fn add_record(&mut self, queue: &Queue, id: u64, record: &Envelope<'_>) -> Visited {
        let (kind, name, sender) =
            queue.with(|queue, _| (queue.kind, queue.name.clone(), queue.sender(id)));

        match kind {
            QueueKind::Timers => self.add_timer(&TimerSet::of_envelope(record)?),
            QueueKind::Messages => {
                // Only the range of its receiver has the record of a quarantined message.
                let is_checked = !queue.with(|queue, _| queue.was_quarantined(id));
                let command = Message::of_envelope(record)?.command;
                self.add("message", &name, record.order, command, is_checked);
            }
            QueueKind::Activity => {
                let started = Started::of_envelope(record)?;
                self.add("activity", &name, &started.entity, started.input, true);
            }
            QueueKind::Outbox => {
                let entity = sender.as_ref().map_or("-", |sender| &sender.from);
                self.add("outbox", &name, entity, Bytes::new(), true);
            }
        }
        Ok(())
    }

    fn add_timer(&mut self, timer: &TimerSet) {
        let kind = match ActivityTimer::parse(&timer.name) {
            Some(activity) if activity.is_cleanup() => return,
            Some(_) => "outcome",
            None => "timer",
        };
        let is_checked = needed_command(timer).is_some();
        self.add(kind, "timers", &timer.entity, timer.command(), is_checked);
    }

    fn add(&mut self, kind: &str, queue: &str, entity: &str, payload: Bytes, is_checked: bool) {
        let name = QueueKind::parse(queue).map_or(command_name(&payload), |(_, own)| own);
        let group = WorkGroup {
            entity_type: type_of(entity).into(),
            kind: kind.into(),
            name: name.into(),
        };

        let check = || unsupported(self.shared, &self.state.holds, queue, entity, payload);
        let error = is_checked.then(check).flatten();
        let count = WorkCount {
            pending: 1,
            unsupported: error.is_some().into(),
            example: error.map(|error| format!("{entity:?}: {error}")),
        };
        self.census.add(group, count);
    }
}

/// Returns a timer's command, unless no release must decode it. A cleanup has no outcome, and each
/// release replaces or removes the schedules that the app declares.
pub(super) fn needed_command(timer: &TimerSet) -> Option<Bytes> {
    let is_cleanup = ActivityTimer::parse(&timer.name).is_some_and(|timer| timer.is_cleanup());
    (!is_cleanup && declared_name(&timer.name).is_none()).then(|| timer.command())
}

/// Returns the reason why this release cannot run a record with this command or input.
pub(super) fn unsupported(
    shared: &Shared,
    holds: &Holds,
    queue: &str,
    entity: &str,
    payload: Bytes,
) -> Option<String> {
    // A decoder is the program's own code, and may be what has killed an earlier process.
    let is_suspect = holds.read(|holds| {
        let mut quarantined = holds.suspects().filter(|suspect| suspect.is_quarantined());
        holds.suspects_entity(entity) || quarantined.any(|suspect| suspect.subject.target == queue)
    });
    if is_suspect || !holds.is_loaded() {
        return None;
    }

    let error = match catch_unwind(AssertUnwindSafe(|| check(shared, queue, entity, payload))) {
        Ok(checked) => checked.err()?.to_string(),
        Err(panic) => format!("panic: {}", Panic::from_payload(panic)),
    };
    Some(abbreviated(&error, EXAMPLE_BYTES_MAX))
}

fn check(shared: &Shared, queue: &str, entity: &str, mut payload: Bytes) -> Result<(), CodecError> {
    if QueueKind::Outbox.has(queue) {
        let outbox = shared.get::<Outboxes>().named(queue);
        return Ok(outbox.map(drop).ok_or("this release has no such outbox")?);
    }
    if QueueKind::Activity.has(queue) {
        let function = shared.get::<Functions>().named(queue);
        let function = function.ok_or("this release has no such activity")?;
        let signature = function.signature;
        return signature.map_or(Ok(()), |signature| (signature.check_input)(&payload));
    }

    // These are the steps of a delivery.
    #[cfg(feature = "postgres")]
    if let Some(decoder) = shared.try_get::<DeferredDecoder>() {
        payload = decoder.resolve(entity, payload)?;
    }
    ReturnAddress::take(&mut payload);
    let decode = shared.get::<Decoders>().of(entity);
    let decode = decode.ok_or("this release has no such entity type")?;
    match Answer::of_command(&payload) {
        Some(answer) => Ok(answer.check(shared.get()).map_err(|unfit| unfit.cause)?),
        None if payload == DELETE => Ok(()),
        None => decode(&payload).map(drop),
    }
}
