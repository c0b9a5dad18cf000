//! Recovers the state of an actor from its snapshot and events.
//!
//! [`StoreOptions::recoveries`](crate::StoreOptions::recoveries) limits how many actors of a store
//! recover at once. The others wait in order, until it is their turn or they are stopped or killed.
//! An unreadable event is never skipped: the start fails permanently.

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use treewarden_runtime::{Failure, Panic};

use super::child::PersistentOptions;
use super::claim::Claim;
use super::event_sourced::EventSourced;
use super::host::Host;
use super::model::Model;
use super::stored::{CodecError, Stored, UnknownFields};
use crate::abbreviated::Abbreviated;
use crate::{AppendError, Event, Journal, ReadError};

/// The reason why the state of an actor was not recovered. Its journal is unchanged.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RecoveryError {
    /// This version of the program cannot decode or apply an event. Events are never skipped, so
    /// deploy a version that can.
    #[error(
        "event {sequence} of journal {:?}, {name:?} version {version}, cannot be read by this \
         program, and is not skipped: {cause}",
        Abbreviated(.journal)
    )]
    Unreadable {
        /// The name of the journal.
        journal: Arc<str>,
        /// The sequence number of the event.
        sequence: u64,
        /// The name of the event's format.
        name: String,
        /// The version of the event's format.
        version: u32,
        /// The error from decoding, or the panic message.
        cause: CodecError,
    },
    /// The events could not be read from the storage, or those after the last readable snapshot
    /// were deleted.
    #[error("journal {:?} cannot be read: {error}", Abbreviated(.journal))]
    Storage {
        /// The name of the journal.
        journal: Arc<str>,
        /// The cause.
        error: ReadError,
    },
    /// The journal was written with another persistence model, so the actor would not see its
    /// data. See [`PersistentOptions::migrate`].
    #[error(
        "journal {:?} holds {stored} data, which this {actor} actor would not see; restore the \
         previous model, or convert the journal with PersistentOptions::migrate",
        Abbreviated(.journal)
    )]
    OtherModel {
        /// The name of the journal.
        journal: Arc<str>,
        /// The model of the stored data.
        stored: Model,
        /// The model of the actor.
        actor: Model,
    },
    /// A running actor of another type uses the same journal.
    #[error(
        "journal {:?} is in use by an actor of another type, {by}; give each actor and entity type \
         a different name",
        Abbreviated(.journal)
    )]
    InUse {
        /// The name of the journal.
        journal: Arc<str>,
        /// The Rust type of the other actor.
        by: &'static str,
    },
    /// The actor was told to stop during its recovery.
    #[error("stopped before it had recovered")]
    Stopped,
}

/// The result of a recovery.
#[derive(Default)]
pub(super) struct Recovered<S> {
    pub(super) state: S,
    /// The sequence number of the last event in `state`.
    pub(super) last: u64,
    /// The number of events that were replayed.
    pub(super) replayed: u64,
    /// The size of their payloads.
    pub(super) replayed_bytes: usize,
    /// The size of the payloads that were read.
    pub(super) bytes: usize,
    /// The fields that were ignored in the stored state, or in the snapshot or one of the events.
    pub(super) unknown: Option<UnknownFields>,
}

/// Reads a journal, from the newest snapshot on.
pub(super) async fn recover<A: EventSourced>(
    journal: &Claim,
    options: &PersistentOptions<A>,
    cx: &mut dyn Host<A>,
) -> Result<Recovered<A::State>, Failure> {
    let store = journal.store();
    let fetched = unless_stopped(cx, journal.load_for_recovery()).await?;
    let _fetched = fetched.map_err(|error| failed(journal, error))?;
    let before = journal.last_sequence();
    let may_migrate = options.migration.is_some();
    unless_stopped(cx, earlier_writes(journal, may_migrate)).await??;

    // The waits above hold few payloads, and a limit would keep their batches small.
    let recoveries = &store.inner.recoveries;
    let _permit = unless_stopped(cx, recoveries.acquire()).await?;
    check_model(journal, options, cx).await?;
    let recovered = if options.is_whole {
        read_state::<A>(journal).await?
    } else {
        read_events(journal, options, cx).await?
    };
    // The standby may not have the events that were written since the journal was loaded.
    if recovered.last > before
        && let Some(copying) = store.copying()
    {
        unless_stopped(cx, copying).await??;
    }
    Ok(recovered)
}

/// Waits for the outcome of the appends that an earlier incarnation may have in flight, and fails
/// if the store has ended.
///
/// In a store with rows, the wait takes a round trip, and only the actor writes its journal. The
/// wait is therefore skipped if all earlier actors are known to have finished their writes.
async fn earlier_writes(claim: &Claim, may_migrate: bool) -> Result<(), AppendError> {
    let store = claim.store();
    let Some(table) = &store.inner.shared.rows else {
        return store.transaction().commit().await.map(drop);
    };
    let abandoned = table.abandoned();
    let has_ended = store.has_failed() || store.is_closed();
    if abandoned.is_some() || claim.overlaps || may_migrate || has_ended {
        store.transaction().commit().await?;
        table.note_settled(abandoned.unwrap_or(0));
    }
    Ok(())
}

/// Fails if the journal holds data of another model, unless the migration converts it.
///
/// The model is whether a journal holds events or one whole state.
async fn check_model<A: EventSourced>(
    journal: &Journal,
    options: &PersistentOptions<A>,
    cx: &mut dyn Host<A>,
) -> Result<(), Failure> {
    // In a store that keeps its entries as rows, a journal can lose all of them. It then has no
    // data from which to tell its model, and is reported as missing from sequence 1 on.
    if journal.is_lost() {
        return Err(failed(
            journal,
            crate::rows::read::missing(journal.name(), 1),
        ));
    }

    let actor = if options.is_whole {
        Model::StateStored
    } else {
        Model::EventSourced
    };
    if let Some(migrate) = &options.migration
        && actor.conflict_in(journal).is_some()
    {
        unless_stopped(cx, migrate(journal.clone())).await??;
    }

    // A migration that has succeeded may still have left data of the other model.
    match actor.conflict_in(journal) {
        None => Ok(()),
        Some(stored) => Err(Failure::permanent(RecoveryError::OtherModel {
            journal: journal.name().clone(),
            stored,
            actor,
        })),
    }
}

async fn read_events<A: EventSourced>(
    journal: &Journal,
    options: &PersistentOptions<A>,
    cx: &mut dyn Host<A>,
) -> Result<Recovered<A::State>, Failure> {
    let loaded = options.snapshots.load(journal).await;
    let (snapshot, missing) = loaded.map_err(|error| failed(journal, error))?;
    if let Some(field) = missing {
        // Only the events can give the new field its value.
        match Box::pin(replay(journal, Recovered::default(), cx)).await {
            Err(error) if error.is_permanent() => tracing::warn!(
                journal = %Abbreviated(journal.name()),
                field,
                error = format_args!("{error:#}"),
                "a snapshot lacks a field and its events cannot be replayed; the field starts from \
                 its default"
            ),
            replayed => {
                let mut replayed = replayed?;
                replayed.unknown = replayed.unknown.or(snapshot.unknown);
                return Ok(replayed);
            }
        }
    }
    replay(journal, snapshot, cx).await
}

/// Applies the events that follow a snapshot.
///
/// `from` is the snapshot, or the default value to replay all events. An event that cannot be
/// decoded or applied is a permanent failure.
async fn replay<A: EventSourced>(
    journal: &Journal,
    from: Recovered<A::State>,
    cx: &mut dyn Host<A>,
) -> Result<Recovered<A::State>, Failure> {
    let mut state = from.state;
    let mut last = from.last;
    let mut bytes = from.bytes;
    let mut unknown = from.unknown;

    let mut replay = journal.replay(last + 1..);
    let mut progress = Progress::new(journal);
    loop {
        let next = unless_stopped(cx, replay.next()).await?;
        let next = next.map_err(|error| failed(journal, error))?;
        let Some(events) = next else {
            break;
        };

        for event in events.iter() {
            let applied = apply::<A>(&mut state, &event);
            let ignored = applied.map_err(|cause| unreadable(journal, &event, cause))?;
            unknown = unknown.or(ignored);
            last = event.sequence;
            bytes = bytes.saturating_add(event.payload.len());
        }
        progress.report(last);

        // A replay can take long, so let other tasks run.
        tokio::task::yield_now().await;
    }

    Ok(Recovered {
        state,
        last,
        replayed: last - from.last,
        replayed_bytes: bytes - from.bytes,
        bytes,
        unknown,
    })
}

/// Reads the last state of a journal without events. There is no fallback, because an older state
/// would be wrong.
async fn read_state<A: EventSourced>(journal: &Journal) -> Result<Recovered<A::State>, Failure> {
    let found = journal.snapshot(u64::MAX).await;
    let found = found.map_err(|error| failed(journal, error.error))?;
    let mut recovered = Recovered::<A::State>::default();
    if let Some(found) = found {
        let written = Event {
            sequence: found.sequence,
            name: &found.name,
            version: found.version,
            payload: &found.payload,
        };
        recovered.unknown = apply::<A>(&mut recovered.state, &written)
            .map_err(|cause| unreadable(journal, &written, cause))?;
        recovered.last = found.sequence;
        recovered.bytes = found.payload.len();
    }
    Ok(recovered)
}

fn unreadable(journal: &Journal, event: &Event<'_>, cause: CodecError) -> Failure {
    Failure::permanent(RecoveryError::Unreadable {
        journal: journal.name().clone(),
        sequence: event.sequence,
        name: event.name.into(),
        version: event.version,
        cause,
    })
}

/// Applies an event, and returns the fields that its type has ignored.
fn apply<A: EventSourced>(
    state: &mut A::State,
    event: &Event<'_>,
) -> Result<Option<UnknownFields>, CodecError> {
    let apply = || {
        let (event, unknown) = A::Event::decode_keeping(event.name, event.version, event.payload)?;
        A::apply(state, &event);
        Ok(unknown)
    };
    catch_unwind(AssertUnwindSafe(apply))
        .unwrap_or_else(|panic| Err(format!("panic: {}", Panic::from_payload(panic)).into()))
}

fn failed(journal: &Journal, error: ReadError) -> Failure {
    let is_permanent = !matches!(error, ReadError::Storage(_));
    let error = RecoveryError::Storage {
        journal: journal.name().clone(),
        error,
    };
    if is_permanent {
        Failure::permanent(error)
    } else {
        error.into()
    }
}

/// Awaits `future`, but fails if the actor is told to stop. Each control request causes a poll.
async fn unless_stopped<A: EventSourced, F: Future>(
    cx: &mut dyn Host<A>,
    future: F,
) -> Result<F::Output, Failure> {
    let mut future = pin!(future);
    std::future::poll_fn(move |task| {
        if cx.is_stopping() {
            return Poll::Ready(Err(RecoveryError::Stopped.into()));
        }
        future.as_mut().poll(task).map(Ok)
    })
    .await
}

/// Logs the progress of a long recovery.
struct Progress<'j> {
    journal: &'j Journal,
    of: u64,
    reported: tokio::time::Instant,
}

impl<'j> Progress<'j> {
    fn new(journal: &'j Journal) -> Self {
        Self {
            journal,
            of: journal.last_sequence(),
            reported: tokio::time::Instant::now(),
        }
    }

    fn report(&mut self, last: u64) {
        let now = tokio::time::Instant::now();
        if (now - self.reported).as_secs() >= 5 {
            self.reported = now;
            tracing::info!(journal = %Abbreviated(self.journal.name()), event = last, of = self.of, "recovering");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use treewarden_runtime::System;

    use super::super::Effects;
    use super::*;
    use crate::StoreOptions;
    use crate::storage::SimulatedDisk;

    struct Idle;

    impl EventSourced for Idle {
        type Msg = ();
        type Event = ();
        type State = ();
        type Error = Failure;

        fn apply((): &mut (), (): &()) {}

        async fn handle(
            &mut self,
            (): (),
            (): &(),
            _: &mut Effects<'_, Self>,
        ) -> Result<(), Failure> {
            Ok(())
        }
    }

    /// Otherwise the latency of the storage would limit the rate of activations.
    #[tokio::test(start_paused = true)]
    async fn recovery_takes_no_permit_while_it_waits_for_the_writer() {
        let storage = SimulatedDisk::seeded(1).storage();
        let store = StoreOptions::new()
            .recoveries(1)
            .open(storage)
            .await
            .unwrap();
        let _commit = store.inner.queue.committing.lock().await;
        let system = System::new("test");
        let _actor = system.spawn(PersistentOptions::new().actor(Idle, &store.journal("idle")));
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(store.inner.recoveries.available_permits(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn actor_waiting_to_recover_can_be_stopped_or_killed() {
        let options = StoreOptions::new().inline().recoveries(1);
        let storage = SimulatedDisk::seeded(1).storage();
        let store = options.open(storage).await.expect("it opens");
        let taken = store.inner.recoveries.acquire().await.expect("it is free");
        let system = System::new("test");
        let spawn = || system.spawn(PersistentOptions::new().actor(Idle, &store.journal("idle")));
        let stopped = spawn();
        let killed = spawn();
        let patient = spawn();
        tokio::time::sleep(Duration::from_secs(100)).await;
        stopped.stop();
        killed.kill();
        let reason = stopped.closed().await.to_string();
        assert!(reason.contains("stopped before it had recovered"));
        assert_eq!(killed.closed().await.kind(), "killed");
        drop(taken);
        patient.tell(()).await.expect("it runs at last");
    }
}
