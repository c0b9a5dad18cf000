//! [`Persistent`]: the actor that runs an [`EventSourced`] one.

use std::fmt;
use std::sync::Arc;

use tokio::runtime::Handle;
use treewarden_runtime::plumbing::guest::{Travelling, reject};
use treewarden_runtime::{Actor, Context, ExitReason, Failure};

use super::child::PersistentOptions;
use super::claim::Claim;
use super::effects::{Beside, Effects, Later, Wanted};
use super::event_sourced::EventSourced;
use super::held::{Effect, Held, HeldBack, happen};
use super::recovery;
use super::rejection::Rejection;
use super::snapshots::Since;
use super::stored::{CodecError, Stored};
use crate::abbreviated::Abbreviated;
use crate::log::Series;
use crate::{Expected, Journal, NewEvent, Transaction};

/// An [`Actor`] that runs an [`EventSourced`] actor with its state and journal.
///
/// [`Child::persistent`](super::PersistentChild::persistent) usually creates it. Use
/// [`PersistentOptions::actor`] to host it in another way.
pub struct Persistent<A: EventSourced> {
    actor: A,
    state: A::State,
    journal: Journal,
    /// Held from the start of the recovery.
    claim: Option<Claim>,
    /// The sequence of the last event in `state`.
    last: u64,
    /// What this incarnation writes: `state` has the events of all of it, written or not.
    series: Series,
    held: Arc<HeldBack>,
    since_snapshot: Since,
    options: PersistentOptions<A>,
}

/// The writes of one message, ready to be committed.
struct Prepared {
    transaction: Transaction,
    /// The size of the actor's own events.
    bytes: usize,
}

impl<A: EventSourced> Persistent<A> {
    pub(super) fn new(actor: A, journal: Journal, options: PersistentOptions<A>) -> Self {
        Self {
            actor,
            state: A::State::default(),
            journal,
            claim: None,
            last: 0,
            series: Series::default(),
            held: Arc::default(),
            since_snapshot: Since::new(0),
            options,
        }
    }

    /// Returns the state, including the effect of events that are not durable yet.
    pub fn state(&self) -> &A::State {
        &self.state
    }

    /// Encodes the writes of one message, if it has any, and checks them against the limits.
    fn prepare(&self, wanted: &Wanted<A>) -> Result<Option<Prepared>, Rejection> {
        if wanted.events.is_empty() && wanted.beside.is_empty() {
            return Ok(None);
        }
        let encoded = self.encode(&wanted.events, &wanted.beside);
        let prepared = encoded.map_err(Rejection::not_encoded)?;
        match prepared.transaction.over_limit() {
            Some((bytes, bytes_max)) => Err(Rejection::too_large(bytes, bytes_max)),
            None => Ok(Some(prepared)),
        }
    }

    /// Discards everything that a handler has requested, and returns the reason to its caller.
    #[cold]
    fn reject(&self, mut wanted: Wanted<A>, rejection: Rejection, cx: &mut Context<Self>) {
        wanted.undo.drain(..).rev().for_each(|undo| undo());
        self.journal.store().count_refusal();
        tracing::warn!(
            journal = %Abbreviated(self.journal.name()),
            error = format_args!("{:#}", rejection.cause),
            "rejected a message whose data cannot be stored; the actor keeps running"
        );
        // Dropping the context tells its receipt that the message was not handled.
        let context = Travelling::take(&mut cx.wrapped::<Self>());
        reject(rejection.error, (wanted, context));
    }

    /// Writes the events of one message, changes the state, and schedules the effects.
    async fn carry_out(
        &mut self,
        wanted: Wanted<A>,
        prepared: Option<Prepared>,
        cx: &Context<Self>,
    ) {
        let Wanted {
            events, effects, ..
        } = wanted;
        let is_writing = prepared.is_some();
        let bytes = prepared.as_ref().map_or(0, |prepared| prepared.bytes);
        // Before anything is written: a panic here must not come back at each recovery.
        for event in &events {
            A::apply(&mut self.state, event);
        }
        self.last += match self.options.is_whole {
            true => u64::from(!events.is_empty()),
            false => events.len() as u64,
        };
        if !is_writing && effects.is_empty() {
            return;
        }
        let effects = effects.into_iter().map(|effect| match effect {
            Later::Ready(effect) => effect,
            Later::WithState(with_state) => with_state(&self.state),
        });
        let mut effects: Vec<Effect> = effects.collect();
        let now = (&self.state, self.last, &self.journal);
        let snapshots = &self.options.snapshots;
        let snapshot = self
            .since_snapshot
            .note(snapshots, events.len(), bytes, now);
        effects.extend(snapshot.map(Effect::then));
        let Some(Prepared { transaction, .. }) = prepared else {
            if self.held.is_clear() {
                happen(effects).await;
            } else {
                hold(&self.held, &self.journal, Held::new(None, effects), cx).await;
            }
            return;
        };
        let mut appending = transaction.commit_in(&mut self.series);
        appending.queued().await;
        hold(
            &self.held,
            &self.journal,
            Held::new(Some(appending), effects),
            cx,
        )
        .await;
    }

    fn encode(&self, events: &[A::Event], beside: &[Beside]) -> Result<Prepared, CodecError> {
        let mut payloads = Vec::new();
        let mut ends = Vec::with_capacity(events.len());
        for event in events {
            event.encode(&mut payloads)?;
            ends.push(payloads.len());
        }
        let mut start = 0;
        let encoded = events.iter().zip(ends).map(|(event, end)| {
            let (name, version) = event.format();
            let payload = &payloads[std::mem::replace(&mut start, end)..end];
            NewEvent::new(name, version, payload)
        });
        let encoded: Vec<_> = encoded.collect();
        let mut transaction = self.journal.store().transaction();
        let expected = Expected::At(self.last);
        transaction = match encoded.last() {
            None => transaction,
            Some(&state) if self.options.is_whole => {
                transaction.put(&self.journal, expected, state)
            }
            Some(_) => transaction.append(&self.journal, expected, &encoded),
        };
        for other in beside {
            let event = NewEvent::new(&other.name, other.version, &other.payload);
            transaction = transaction.append(&other.journal, other.expected, &[event]);
        }
        Ok(Prepared {
            transaction,
            bytes: payloads.len(),
        })
    }
}

/// Holds effects back until their turn, and waits if there are too many.
async fn hold<A: EventSourced>(
    held_back: &Arc<HeldBack>,
    journal: &Journal,
    held: Held,
    cx: &Context<Persistent<A>>,
) {
    if held_back.push(held) {
        let (ender, journal) = (cx.failure_handle(), journal.name().clone());
        let serving = held_back.clone().serve(move |error| {
            tracing::warn!(journal = %Abbreviated(&journal), %error, "failed to write the events of an actor; it restarts from its durable state");
            ender.fail(error.into());
        });
        cx.system().spawn_task(&Handle::current(), serving);
    }
    held_back.room().await;
}

impl<A: EventSourced> Actor for Persistent<A> {
    type Msg = A::Msg;
    type Error = Failure;

    async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
        self.claim = Some(Claim::new::<A>(&self.journal)?);
        let recovering = recovery::recover::<A>(&self.journal, &self.options, &*cx);
        let recovered = recovering.await?;
        self.since_snapshot = Since::new(recovered.replayed);
        (self.state, self.last) = (recovered.state, recovered.last);
        let mut effects = Effects::new(cx, self.journal.store());
        let recovered = self.actor.recovered(&self.state, &mut effects).await;
        recovered.map_err(Into::into)?;
        let wanted = effects.wanted;
        // There is no caller that could be given the error.
        let prepared = self.prepare(&wanted).map_err(|rejected| rejected.cause)?;
        self.carry_out(wanted, prepared, cx).await;
        Ok(())
    }

    async fn handle(&mut self, msg: A::Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        let mut effects = Effects::new(cx, self.journal.store());
        let handled = self.actor.handle(msg, &self.state, &mut effects).await;
        let mut wanted = effects.wanted;
        let prepared = match handled {
            Ok(()) => self.prepare(&wanted),
            Err(error) => Err(Rejection::of(error.into())?),
        };
        let prepared = match prepared {
            Ok(prepared) => prepared,
            Err(rejection) => {
                self.reject(wanted, rejection, cx);
                return Ok(());
            }
        };
        if cx.message().is_some() {
            // Whoever has a receipt for the message forgets it when that is told, so it waits like an answer.
            let travelling = Travelling::take(&mut cx.wrapped::<Self>());
            let told = Effect::then(move || travelling.handled());
            wanted.effects.insert(0, Later::Ready(told));
        }
        self.carry_out(wanted, prepared, cx).await;
        Ok(())
    }

    async fn stopped(&mut self, _reason: &ExitReason, _cx: &mut Context<Self>) {
        // Those who wait for an answer get it before the actor is gone.
        self.held.settled().await;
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
