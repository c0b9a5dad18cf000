//! [`Persistent`]: the actor that runs an [`EventSourced`] one.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use smallvec::SmallVec;
use treewarden_runtime::plumbing::guest::reject;
use treewarden_runtime::{Actor, Context, ExitReason, Failure, FailureHandle};

use super::child::PersistentOptions;
use super::claim::Claim;
use super::deferred::{Deferred, DeferredQueue, Effect, happen};
use super::effects::{Effects, Later, Wanted};
use super::event_sourced::EventSourced;
use super::host::Host;
use super::recovery;
use super::rejection::Rejection;
use super::snapshots::SinceSnapshot;
use super::stored::{CodecError, Stored, UnknownFields};
use crate::abbreviated::Abbreviated;
use crate::common::transaction::Series;
use crate::{Expected, Journal, NewEvent, Store, Transaction};

/// A state above this size is logged when it is written again.
const LARGE_STATE_BYTES: usize = 64 << 10;

/// An [`Actor`] that runs an [`EventSourced`] actor with its state and journal.
///
/// [`Child::persistent`](super::PersistentChild::persistent) usually creates it. Use
/// [`PersistentOptions::actor`] to host it in another way.
pub struct Persistent<A: EventSourced> {
    actor: A,
    state: A::State,
    /// Reserved from the start of the recovery.
    journal: Claim,
    /// The sequence of the last event in `state`.
    last: u64,
    /// The size of the stored state, or of the snapshot and the events that have led to `state`.
    applied_bytes: usize,
    /// An entity has this only while it has writes or effects in progress.
    pipeline: Option<Pipeline>,
    since_snapshot: SinceSnapshot,
    /// The stored fields that `state` lacks, and that a write could erase. A whole state is written
    /// with them. A snapshot cannot keep them up to date, so none is saved.
    unknown: Option<Box<UnknownFields>>,
    options: Arc<PersistentOptions<A>>,
}

/// The writes and effects that are in progress.
struct Pipeline {
    /// `state` includes the events of the whole series, even those that are not written yet.
    series: Series,
    deferred: Arc<DeferredQueue>,
}

/// The writes of one message, ready to be committed.
struct Prepared {
    transaction: Transaction,
    /// The size of the actor's own events.
    bytes: usize,
    /// The unknown fields of the state that is written.
    unknown: Option<Box<UnknownFields>>,
}

impl<A: EventSourced> Persistent<A> {
    /// Creates an actor with shared options. Not part of the public API.
    #[doc(hidden)]
    pub fn new(actor: A, journal: Journal, options: Arc<PersistentOptions<A>>) -> Self {
        Self {
            actor,
            state: A::State::default(),
            journal: Claim::new(journal),
            last: 0,
            applied_bytes: 0,
            pipeline: None,
            since_snapshot: SinceSnapshot::new(0, 0),
            unknown: None,
            options,
        }
    }

    /// Returns the state, including the effect of events that are not durable yet.
    pub fn state(&self) -> &A::State {
        &self.state
    }

    /// Encodes the writes of one message, if it has any, and checks them against the limits.
    fn prepare(&self, wanted: &mut Wanted<A>) -> Result<Option<Prepared>, Rejection> {
        let writes_beside = !wanted.beside.is_empty() || !wanted.deleted_beside.is_empty();
        if wanted.events.is_empty() && !writes_beside && !self.deletes(wanted) {
            return Ok(None);
        }
        let encoded = self.encode(wanted);
        let prepared = encoded.map_err(Rejection::not_encoded)?;
        match prepared.transaction.over_limit() {
            Some((bytes, bytes_max)) => Err(Rejection::too_large(bytes, bytes_max)),
            None => Ok(Some(prepared)),
        }
    }

    /// Returns whether a message deletes a journal that exists.
    fn deletes(&self, wanted: &Wanted<A>) -> bool {
        wanted.deletes && (self.last > 0 || !wanted.events.is_empty())
    }

    /// Discards everything that a handler has requested, and returns the reason to its caller.
    #[cold]
    fn reject(&self, mut wanted: Wanted<A>, rejection: Rejection, host: &mut dyn Host<A>) {
        wanted.undo.drain(..).rev().for_each(|undo| undo());
        self.journal.store().count_refusal();
        tracing::warn!(
            journal = %Abbreviated(self.journal.name()),
            error = format_args!("{:#}", rejection.cause),
            "rejected a message whose data cannot be stored; the actor keeps running"
        );
        // Dropping the context tells its receipt that the message was not handled.
        reject(rejection.error, (wanted, host.take_message()));
    }

    /// Writes the events of one message, changes the state, and schedules the effects.
    ///
    /// `prepared` is `None` if the message writes nothing. This normally returns before the write
    /// is durable; the effects, such as replies, are deferred until it is.
    async fn carry_out(
        &mut self,
        wanted: Wanted<A>,
        mut prepared: Option<Prepared>,
        host: &mut dyn Host<A>,
    ) {
        let deletes = self.deletes(&wanted);
        let Wanted {
            events,
            effects,
            transient,
            ..
        } = wanted;
        // A transient event changes nothing that is stored, so it is neither written nor counted.
        if let Some(event) = transient {
            A::apply_owned(&mut self.state, *event);
        }

        let is_writing = prepared.is_some();
        let bytes = prepared.as_ref().map_or(0, |prepared| prepared.bytes);
        let count = events.len();
        if let Some(unknown) = prepared.as_mut().and_then(|it| it.unknown.take()) {
            self.unknown = Some(unknown);
        }

        // Apply the events before writing them. An event whose `apply` panics must not be stored,
        // or it would fail every recovery.
        for event in events {
            A::apply_owned(&mut self.state, event);
        }
        self.count_applied(count, bytes);
        if !is_writing && effects.is_empty() {
            return;
        }

        // The effects get the state before a deletion resets it.
        let effects = effects.into_iter().map(|effect| match effect {
            Later::Ready(effect) => effect,
            Later::WithState(with_state) => with_state(&self.state),
        });
        let mut effects: Vec<Effect> = effects.collect();
        if deletes {
            // A snapshot of the deleted state must not be written to the next journal.
            Box::pin(self.since_snapshot.restart()).await;
            self.state = A::State::default();
            self.last = 0;
            self.applied_bytes = 0;
            self.unknown = None;
        } else if !self.options.is_whole && self.unknown.is_none() {
            // A snapshot would replace a stored state, and make its journal an event-sourced one.
            let snapshots = &self.options.snapshots;
            let snapshot = self.since_snapshot.count_events(
                snapshots,
                count,
                bytes,
                &self.state,
                self.last,
                &self.journal,
            );
            // The outcome of a snapshot is not tracked. This flag makes the next incarnation wait
            // for writes that may still be in flight.
            self.journal.has_saved_snapshot |= snapshot.is_some();
            effects.extend(snapshot.map(Effect::then));
        }

        // Even a message that writes nothing may have seen events that are not durable yet. Its
        // effects run at once only if no earlier ones are deferred.
        let is_clear = |pipeline: &Pipeline| matches!(pipeline.deferred.is_clear(), Ok(true));
        if !is_writing && self.pipeline.as_ref().is_none_or(is_clear) {
            return happen(effects).await;
        }

        // The write enters the queue before the next message is handled, which keeps their order.
        self.journal.is_writing = true;
        let was_full = self.journal.store().was_full();
        let Pipeline { series, deferred } = self.pipeline();
        let mut appending = prepared.map(|prepared| prepared.transaction.commit_in(series));
        if let Some(appending) = &mut appending {
            appending.queued().await;
        }

        // `push` returns a future only if none is serving the queue yet. That future waits for each
        // write and then runs its effects, normally in the background.
        match deferred.push(Deferred::new(appending, effects)) {
            // The last write failed on a full disk, so this one will probably fail too. Waiting
            // here keeps later reads from being deferred behind it and failing with it.
            Some(release) if was_full => release.await,
            Some(release) => host.run(release),
            // The number of deferred messages is limited, so that the actor cannot outrun the store.
            None => deferred.room().await,
        }
    }

    /// Advances the sequence number and the size by `count` events that have `bytes` in total.
    ///
    /// A stored state gets one revision for all events of a message, and replaces the previous one.
    fn count_applied(&mut self, count: usize, bytes: usize) {
        self.last += if self.options.is_whole {
            u64::from(count > 0)
        } else {
            count as u64
        };

        if self.options.is_whole && bytes.min(self.applied_bytes) > LARGE_STATE_BYTES {
            log_large_state(self.journal.name(), bytes, &self.options.logged_bytes);
        }
        self.applied_bytes = if self.options.is_whole && count > 0 {
            bytes
        } else {
            self.applied_bytes.saturating_add(bytes)
        };
    }

    fn pipeline(&mut self) -> &mut Pipeline {
        self.pipeline.get_or_insert_with(|| Pipeline {
            series: Series::default(),
            deferred: Arc::new(DeferredQueue::new(self.journal.name().clone())),
        })
    }

    /// Builds the transaction of one message: its events or state, the deletion of its journal, and
    /// its changes to other journals ("beside" its own). Nothing is written yet.
    fn encode(&self, wanted: &mut Wanted<A>) -> Result<Prepared, CodecError> {
        let events = &mut wanted.events;
        // Most events fit, so the buffer rarely grows.
        let mut payloads = Vec::with_capacity(128 * events.len().min(8));
        let mut ends = SmallVec::<_, 2>::with_capacity(events.len());
        for event in events {
            let format = event.format();

            // The decoded event is applied later, so the state equals the one that a recovery
            // produces.
            if A::APPLIES_DECODED {
                *event = event.encode_and_decode(&mut payloads)?;
            } else {
                event.encode(&mut payloads)?;
            }
            ends.push((format, payloads.len()));
        }

        // The payloads can be borrowed only now that their buffer has stopped growing.
        let mut start = 0;
        let encoded = ends.into_iter().map(|((name, version), end)| {
            let payload = &payloads[std::mem::replace(&mut start, end)..end];
            NewEvent::new(name, version, payload)
        });
        let encoded: SmallVec<_, 2> = encoded.collect();

        let mut transaction = self.journal.store().transaction();
        // The write fails if the journal has events that this actor has not applied.
        let expected = Expected::At(self.last);
        let mut next_unknown = None;
        transaction = match encoded.last() {
            None => transaction,
            // Each event is a whole state, so only the last one is stored.
            Some(&state) if self.options.is_whole => match &self.unknown {
                Some(unknown) if !wanted.deletes => {
                    let (payload, unknown) = unknown.add_to(state.payload)?;
                    next_unknown = Some(Box::new(unknown));
                    let state = NewEvent::new(state.name, state.version, &payload);
                    transaction.put(&self.journal, expected, state)
                }
                _ => transaction.put(&self.journal, expected, state),
            },
            Some(_) => transaction.append(&self.journal, expected, &encoded),
        };
        if self.deletes(wanted) {
            transaction = transaction.delete(&self.journal, expected);
        }

        // The other journals share the transaction, so they change only if the events are stored.
        for other in &wanted.deleted_beside {
            transaction = transaction.delete(other, Expected::Any);
        }
        for other in &wanted.beside {
            let event = NewEvent::new(&other.name, other.version, &other.payload);
            transaction = transaction.append(&other.journal, other.expected, &[event]);
            if other.deletes_to > 0 {
                transaction = transaction.delete_to(&other.journal, other.deletes_to);
            }
        }

        Ok(Prepared {
            transaction,
            bytes: payloads.len(),
            unknown: next_unknown,
        })
    }
}

/// Logs a large state, if it has at least twice the size of the last one that was logged.
#[cold]
fn log_large_state(journal: &str, bytes: usize, logged_bytes: &AtomicUsize) {
    let if_doubled = |logged| (bytes / 2 >= logged).then_some(bytes);
    if logged_bytes
        .try_update(Ordering::Relaxed, Ordering::Relaxed, if_doubled)
        .is_ok()
    {
        tracing::warn!(
            journal = %Abbreviated(journal),
            bytes,
            "each change writes a large state again; split it among several entities or actors, \
             or store events instead"
        );
    }
}

/// The interface for a [`Host`]. Not part of the public API.
#[doc(hidden)]
impl<A: EventSourced> Persistent<A> {
    /// Starts the actor as if its recovery had failed permanently, without reading its data.
    pub async fn start_unreadable(&mut self, failure: Failure) -> Result<(), Failure> {
        self.journal.reserve::<A>()?;
        self.last = self.journal.load().await?;
        self.actor.start_unreadable(failure)
    }

    /// Recovers the state, and runs [`EventSourced::recovered`].
    pub async fn start_in(&mut self, host: &mut dyn Host<A>) -> Result<(), Failure> {
        self.journal.reserve::<A>()?;
        let recovered = match recovery::recover::<A>(&self.journal, &self.options, host).await {
            // The data of a revoked store can look damaged although it is not.
            Err(failure) if failure.is_permanent() && self.store().revocation().is_none() => {
                self.last = self.journal.last_sequence();
                return self.actor.start_unreadable(failure);
            }
            recovered => recovered?,
        };
        self.applied_bytes = recovered.bytes;
        self.since_snapshot = SinceSnapshot::new(recovered.replayed, recovered.replayed_bytes);
        self.state = recovered.state;
        self.last = recovered.last;

        // While a journal has all its events, another release can compute its fields again.
        if let Some(unknown) = recovered.unknown
            && (self.options.is_whole
                || self.options.snapshots.deletes_events()
                || self.journal.first_sequence() > 1)
        {
            self.unknown = Some(Box::new(unknown));
        }

        let mut effects = Effects::new(host, &self.journal);
        let recovered = self.actor.recovered(&self.state, &mut effects).await;
        recovered.map_err(Into::into)?;
        let mut wanted = effects.wanted;
        // There is no caller that could be given the error.
        let prepared = self
            .prepare(&mut wanted)
            .map_err(|rejected| rejected.cause)?;
        self.carry_out(wanted, prepared, host).await;
        Ok(())
    }

    /// Handles one message. It returns when the events are queued, before they are durable.
    pub async fn handle_in(&mut self, msg: A::Msg, host: &mut dyn Host<A>) -> Result<(), Failure> {
        let mut effects = Effects::new(host, &self.journal);
        let handled = self.actor.handle(msg, &self.state, &mut effects).await;
        let mut wanted = effects.wanted;
        let prepared = match handled {
            Ok(()) => self.prepare(&mut wanted),
            Err(error) => Err(Rejection::of(error.into())?),
        };
        let prepared = match prepared {
            Ok(prepared) => prepared,
            Err(rejection) => {
                self.reject(wanted, rejection, host);
                return Ok(());
            }
        };
        let travelling = host.take_message();
        if travelling.has_receipt() {
            // The sender forgets the message when it gets the receipt, so that waits like a reply.
            let told = Effect::then(move || travelling.handled());
            wanted.effects.insert(0, Later::Ready(told));
        }
        self.carry_out(wanted, prepared, host).await;
        Ok(())
    }

    /// Returns the store of the actor's journal.
    pub fn store(&self) -> &Store {
        self.journal.store()
    }

    /// Returns whether the actor has no events and no stored state.
    pub fn has_no_data(&self) -> bool {
        self.last == 0
    }

    /// Returns the number of bytes that a recovery would read.
    pub fn stored_bytes(&self) -> usize {
        let since_snapshot = self.since_snapshot.stored_bytes();
        since_snapshot.unwrap_or(self.applied_bytes)
    }

    /// Waits until all deferred effects have run or were refused.
    pub async fn settled(&mut self) {
        if let Some(pipeline) = &self.pipeline {
            pipeline.deferred.settled().await;
            self.journal.is_writing &= pipeline.deferred.is_clear().is_err();
        }
    }

    /// Frees the memory of completed writes, or returns the failure of a write or an effect.
    ///
    /// A host calls this after each handler and each release, unless it uses
    /// [`report_to`](Self::report_to).
    pub fn check(&mut self) -> Result<(), Failure> {
        if let Some(pipeline) = &self.pipeline
            && pipeline.deferred.is_clear()?
        {
            self.pipeline = None;
            self.journal.is_writing = false;
        }
        Ok(())
    }

    /// Fails `incarnation` when a write or an effect fails.
    pub fn report_to(&mut self, incarnation: FailureHandle<A::Msg>) {
        let deferred = &self.pipeline().deferred;
        deferred.on_failure(move |failure| incarnation.fail(failure));
    }
}

impl<A: EventSourced> Actor for Persistent<A> {
    type Msg = A::Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.report_to(cx.failure_handle());
        self.start_in(cx).await
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        if let Some(error) = self.store().revocation() {
            return Err(error.clone().into());
        }
        self.handle_in(msg, cx).await
    }

    async fn stopped(&mut self, _reason: &ExitReason, _cx: &mut Context<Self>) {
        // Callers get their replies before the actor is gone.
        self.settled().await;
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}

impl<A: EventSourced> fmt::Debug for Persistent<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Persistent({}, event {})",
            Abbreviated(self.journal.name()),
            self.last
        )
    }
}
