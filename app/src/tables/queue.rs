//! The table of a queue, which is its [`Scheduler`], and the reads of its records.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::VERSION;
use treewarden_persistence::{AppendError, Event, Expected, Journal, NewEvent, ReadError};
use treewarden_runtime::Failure;

use super::{Followed, Table};
use crate::base::{Now, read_failure};
use crate::protocol::{Record, Timer, TimerSet, envelope};
use crate::scheduler::{QueueEvent, Scheduler};

/// A queue of a range: its journal and its scheduler.
pub(crate) type Queue = Followed<Scheduler>;

impl Table for Scheduler {
    /// The name of a timer that is changed, and the timer that is pending afterwards.
    type Mark = Option<(String, Option<Box<Timer>>)>;

    fn apply(&mut self, event: &Event<'_>, now: Now) -> Result<(), CodecError> {
        let event = QueueEvent {
            sequence: event.sequence,
            name: event.name,
            version: event.version,
            payload: event.payload,
            now,
        };
        self.apply_event(event)
    }

    fn caught_up(&mut self) {
        self.ended = None;
    }

    fn follow(&mut self, timers: &mut Self, now: Now) {
        self.end_without_timer(timers, now.instant);
    }
}

/// The number of events that are read ahead with a record that is not in memory.
const READ_AHEAD: u64 = 63;

pub(crate) async fn append(
    journal: &Journal,
    name: &str,
    payloads: &[Vec<u8>],
) -> Result<(), AppendError> {
    let events = payloads.iter();
    let events: Vec<_> = events
        .map(|event| NewEvent::new(name, VERSION, event))
        .collect();
    journal.append(Expected::Any, &events).await.map(drop)
}

/// Returns the payload of a record's `queued` event, or `None` if the record has ended.
pub(crate) async fn payload(queue: &Queue, id: u64) -> Result<Option<Arc<[u8]>>, Failure> {
    let mut gone = None;
    loop {
        let place = match queue.with(|queue, _| queue.records.find(id)) {
            None => return Ok(None),
            Some((_, Some(queued))) => return Ok(Some(queued)),
            Some((place, None)) => place,
        };
        let mut replay = queue.journal.replay(place..=place);
        let event = match replay.next().await {
            // A compaction has just moved the record.
            Err(ReadError::Gone { .. }) if gone.replace(place) != Some(place) => continue,
            events => events?.and_then(|events| events.iter().next()),
        };
        let event = event.ok_or_else(|| queue.unreadable(place, &"it is missing".into()))?;
        return Ok(Some(event.payload.into()));
    }
}

/// Like [`payload`], for the dispatcher, which alone compacts. It keeps the next records in memory.
pub(crate) async fn payload_ahead(queue: &Queue, id: u64) -> Result<Option<Arc<[u8]>>, Failure> {
    let place = match queue.with(|queue, _| queue.records.find(id)) {
        None => return Ok(None),
        Some((_, Some(queued))) => return Ok(Some(queued)),
        Some((place, None)) => place,
    };
    let mut replay = queue.journal.replay(place..=place + READ_AHEAD);
    let mut single = queue.journal.replay(place..=place);
    let events = match replay.next().await {
        Err(error) if error.is_damage() => single.next().await,
        events => events,
    };
    let events = events.map_err(|error| read_failure(&queue.journal, error))?;
    let Some((events, first)) = events.and_then(|events| Some((events, events.iter().next()?)))
    else {
        return Err(queue.unreadable(place, &"it is missing".into()));
    };
    queue.with(|queue, _| {
        for event in events.iter() {
            queue.records.remember(event.sequence, event.payload);
        }
    });
    Ok(Some(first.payload.into()))
}

/// Reads a pending timer. The delay is the remaining one for an activity, and zero otherwise.
pub(crate) async fn stored_timer(
    timers: &Queue,
    entity: &str,
    name: &str,
) -> Result<Option<Timer>, Failure> {
    let find = |queue: &mut Scheduler, _| {
        let timers = queue.timers();
        timers
            .timer(entity, name)
            .map(|id| (id, timers.deadline(id)))
    };
    // The timer can be replaced during the read.
    while let Some((id, deadline)) = timers.with(find) {
        if let Some(queued) = payload(timers, id).await? {
            let now = Instant::now().into_std();
            return Ok(Some(Timer {
                delay: deadline.unwrap_or(now).saturating_duration_since(now),
                ..decode_timer(&queued)?
            }));
        }
    }
    Ok(None)
}

/// Decodes the `queued` event of a timer, without its delay.
pub(crate) fn decode_timer(queued: &[u8]) -> Result<Timer, Failure> {
    let record = envelope(queued).map_err(Failure::boxed)?;
    let set = TimerSet::of_envelope(&record).map_err(Failure::boxed)?;
    Ok(Timer {
        delay: Duration::ZERO,
        period: set.period_ms.map(Duration::from_millis),
        command: set.command(),
        at_ms: set.is_absolute.then_some(record.queued_ms),
        cron: set.schedule.map(|schedule| Box::new(schedule.cron)),
        trace: set.trace,
        activity: set.activity,
        cause: set.cause,
    })
}
