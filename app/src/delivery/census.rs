//! Counts the stored work of a range, and checks whether this release can run it.
//!
//! It activates no entity, and reads the timers on disk one page at a time. Work that is added during
//! a census may be missing from it.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use bytes::Bytes;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::QUEUED;
use treewarden_runtime::{Failure, Panic};

use crate::entity::{Functions, Outboxes};
use crate::node::Shared;
use crate::protocol::inspection::{Census, WorkCount, WorkGroup, abbreviated};
use crate::protocol::{
    ANSWERING, ActivityTimer, DELETE, Message, QueueKind, RETURNED, Recode, Record, ReturnAddress,
    Started, TimerSet, command_name, declared_name, envelope, id_of,
};
use crate::tables::{Queue, RangeState, payload};

/// The number of records between two pauses.
const BATCH: u32 = 100;
const EXAMPLE_BYTES_MAX: usize = 512;

/// The decoder of each entity type's commands.
#[derive(Default)]
pub(crate) struct Decoders(pub(crate) BTreeMap<&'static str, Recode>);

/// Takes a census, with this pause for each record, and updates what the range reports as unsupported.
pub(crate) async fn take(
    shared: &Shared,
    state: &RangeState,
    pause: Duration,
) -> Result<Census, Failure> {
    state.holds.load().await?;
    let mut counter = Counter {
        shared,
        state,
        pause,
        visited: 0,
        census: Census::default(),
    };
    for queue in state.added_queues().iter().chain([&state.messages]) {
        counter.read_queue(queue).await?;
    }

    // The disk comes last, so a timer that moves there in the meantime is not missed.
    let in_memory = counter.read_queue(&state.timers).await?;
    let mut page = state.disk_timers.page(None).await?;
    while let Some(&(last, _)) = page.last() {
        for (place, timer) in page {
            if let Some(timer) = timer.filter(|_| !in_memory.contains(&place.id)) {
                counter.add_timer(&timer);
            }
            counter.pace().await;
        }
        page = state.disk_timers.page(Some(last)).await?;
    }

    let mut unsupported = counter.census.clone();
    unsupported.0.retain(|_, count| count.unsupported > 0);
    *state.unsupported.locked() = unsupported;
    Ok(counter.census)
}

struct Counter<'a> {
    shared: &'a Shared,
    state: &'a RangeState,
    pause: Duration,
    visited: u32,
    census: Census,
}

fn type_of(entity: &str) -> &str {
    entity.split('/').next().unwrap_or_default()
}

impl Counter<'_> {
    async fn pace(&mut self) {
        self.visited = (self.visited + 1) % BATCH;
        if self.visited == 0 {
            tokio::time::sleep(BATCH * self.pause).await;
        }
    }

    /// Counts the records of a queue, and returns their IDs.
    async fn read_queue(&mut self, queue: &Queue) -> Result<BTreeSet<u64>, Failure> {
        queue.catch_up().await?;
        let (mut ids, events) = queue.with(|queue, read| {
            let ids: BTreeSet<u64> = queue.records.ids().collect();
            (ids, queue.records.first_needed(read)..=read)
        });

        // One replay needs far fewer reads than one for each record.
        let mut unread = ids.clone();
        let mut replay = queue.journal.replay(events);
        while !unread.is_empty()
            && let Ok(Some(events)) = replay.next().await
        {
            for event in events.iter() {
                if [QUEUED, RETURNED].contains(&event.name) {
                    let id = id_of(
                        &envelope(event.payload).map_err(Failure::boxed)?,
                        event.sequence,
                    );
                    if unread.remove(&id) {
                        self.add_record(queue, id, event.payload)
                            .map_err(Failure::boxed)?;
                    }
                }
                self.pace().await;
            }
        }

        // A compaction has overtaken the replay, or these reads repeat its error.
        for id in unread {
            match payload(queue, id).await? {
                Some(queued) => self
                    .add_record(queue, id, &queued)
                    .map_err(Failure::boxed)?,
                None => _ = ids.remove(&id),
            }
            self.pace().await;
        }
        Ok(ids)
    }

    fn add_record(&mut self, queue: &Queue, id: u64, queued: &[u8]) -> Result<(), CodecError> {
        let shared = self.shared;
        let record = envelope(queued)?;
        let (kind, name, sender) =
            queue.with(|queue, _| (queue.kind, queue.name.clone(), queue.sender(id)));
        let own_name = QueueKind::parse(&name).map_or("", |(_, own)| own);

        match kind {
            QueueKind::Timers => self.add_timer(&TimerSet::of_envelope(&record)?),
            QueueKind::Messages => self.add_command(
                "message",
                record.order,
                Message::of_envelope(&record)?.command,
            ),
            QueueKind::Activity => {
                let started = Started::of_envelope(&record)?;
                self.add("activity", &started.entity, own_name, &|| {
                    let function = shared.get::<Functions>().named(&name);
                    match function
                        .ok_or("this release has no such activity")?
                        .signature
                    {
                        Some(signature) => (signature.check_input)(&started.input),
                        None => Ok(()),
                    }
                });
            }
            QueueKind::Outbox => {
                let entity = sender.as_ref().map_or("-", |sender| &sender.from);
                self.add("outbox", entity, own_name, &|| {
                    let outbox = shared.get::<Outboxes>().named(&name);
                    Ok(outbox.map(drop).ok_or("this release has no such outbox")?)
                });
            }
        }
        Ok(())
    }

    fn add_timer(&mut self, timer: &TimerSet) {
        let command = timer.command();
        match ActivityTimer::parse(&timer.name) {
            Some(activity) if activity.is_cleanup() => {}
            Some(_) => self.add_command("outcome", &timer.entity, command),
            // Each release replaces or removes the schedules that the app declares.
            None if declared_name(&timer.name).is_some() => {
                self.add("timer", &timer.entity, command_name(&command), &|| Ok(()));
            }
            None => self.add_command("timer", &timer.entity, command),
        }
    }

    fn add_command(&mut self, kind: &str, entity: &str, mut command: Bytes) {
        ReturnAddress::take(&mut command);
        let decode = self.shared.get::<Decoders>().0.get(type_of(entity));
        self.add(kind, entity, command_name(&command), &|| {
            let decode = decode.ok_or("this release has no such entity type")?;
            if command != DELETE && !command.starts_with(ANSWERING) {
                decode(&command)?;
            }
            Ok(())
        });
    }

    fn add(
        &mut self,
        kind: &str,
        entity: &str,
        name: &str,
        check: &dyn Fn() -> Result<(), CodecError>,
    ) {
        // A decoder is the program's own code, and may be what has killed an earlier process.
        let is_suspect = self.state.holds.read(|holds| {
            holds.suspects_entity(entity)
                || holds.suspects().any(|suspect| {
                    suspect.is_quarantined()
                        && QueueKind::parse(&suspect.subject.target)
                            == Some((QueueKind::Activity, name))
                })
        });
        let error = match (!is_suspect).then(|| catch_unwind(AssertUnwindSafe(check))) {
            None | Some(Ok(Ok(()))) => None,
            Some(Ok(Err(error))) => Some(error.to_string()),
            Some(Err(panic)) => Some(format!("panic: {}", Panic::from_payload(panic))),
        };

        let group = WorkGroup {
            entity_type: type_of(entity).into(),
            kind: kind.into(),
            name: name.into(),
        };
        let count = WorkCount {
            pending: 1,
            unsupported: error.is_some().into(),
            example: error
                .map(|error| format!("{entity:?}: {}", abbreviated(&error, EXAMPLE_BYTES_MAX))),
        };
        self.census.add(group, count);
    }
}
