//! [`Attempt`]: one try to deliver a record to an entity, or to call an outside system.

use std::future::poll_fn;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tracing::{Instrument, Span};
use treewarden_persistence::outbox::plumbing::Begin;
use treewarden_runtime::plumbing::spans::announced;
use treewarden_runtime::{AskError, MessageContext, Panic};

use super::handover;
use crate::base::{CallError, DELAY_MAX, Range};
use crate::client::ask_once;
use crate::deployment::{Leaving, Wiring};
use crate::entity::Run;
use crate::node::Shared;
use crate::protocol::{
    Attempted, Cause, Origin, Progress, Refusal, RetriedWork, Retrier, Sender, Subject, TRIAL,
    Trace, envelope, failure,
};
use crate::scheduler::Suspicion;
use crate::supervision::RETRIER;
use crate::tables::{Holds, Messaging, Phase, serve_range, watched};

/// How long the owner may take to admit and record a suspect.
const TRIAL_MARGIN: Duration = Duration::from_secs(10);
pub(super) const ERROR_BYTES_MAX: usize = 1024;

#[derive(Clone)]
pub(crate) struct Attempt {
    pub(crate) shared: Arc<Shared>,
    pub(crate) holds: Arc<Holds>,
    pub(crate) queue: Arc<str>,
    pub(crate) timeline: Option<u64>,
    pub(super) departure: Departure,
    pub(crate) begin: Begin,
    /// The earlier attempts that count toward the limit.
    pub(crate) failures: u32,
    pub(crate) suspicion: Suspicion,
    pub(crate) queued: Arc<[u8]>,
    /// The sender of an outside call.
    pub(crate) sender: Option<Arc<Sender>>,
    /// The predecessor of a message that is sent ahead.
    pub(crate) after: Option<u64>,
    /// What the receiver of a message should record.
    pub(crate) progress: Progress,
}

/// The request that delivers a record to an entity.
pub(super) struct EntityRequest {
    /// The entity as `type/key`.
    pub(super) entity: String,
    pub(super) command: Bytes,
    pub(super) origin: Origin,
}

async fn ask(shared: &Shared, request: EntityRequest) -> Attempted {
    let origin = request.origin;
    match ask_once(shared, &request.entity, request.command, &origin).await {
        Ok(Ok(_)) => Attempted::Delivered,
        Ok(Err(refusal)) => refusal.into(),
        Err(error @ (CallError::Rejected(_) | CallError::Ask(AskError::Incompatible))) => {
            failure(Cause::Certain, error)
        }
        Err(error) if error.is_safe_to_retry() => failure(Cause::Transient, error),
        Err(error) => failure(Cause::Interrupted, error),
    }
}

/// Has the receiver's owner record the request before it delivers it. The record then also covers
/// the recovery of the entity.
async fn ask_for_trial(shared: &Shared, request: EntityRequest) -> Attempted {
    let sent = (&request.entity, &request.command, &request.origin);
    let (_, key) = request.entity.split_once('/').unwrap_or_default();
    let limit = shared.call_timeout.min(DELAY_MAX) + TRIAL_MARGIN;
    let range = Range::of(&key.into());
    let failover = shared.agreement.failover(range);
    let called = tokio::select! {
        biased;
        called = shared.call_range_within(range, TRIAL, &sent, limit) => called,
        () = failover => return failure(Cause::Interrupted, AskError::Disconnected),
    };
    called.unwrap_or_else(|error| failure(Cause::Interrupted, error))
}

pub(super) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        TRIAL,
        |shared, state, (entity, command, origin)| async move {
            let request = EntityRequest {
                entity,
                command,
                origin,
            };
            let holds = state.holds.clone();
            drop(state);
            if holds.read(|holds| holds.is_paused(&request.entity)) {
                return Ok(Attempted::Paused);
            }
            let subject = || Subject::command(&request.entity, &request.command);
            let trial = match holds.admit(subject, Suspicion::Interrupted).await {
                Ok(trial) => trial,
                Err(held) => return Ok(Refusal::held(&held).into()),
            };
            let attempted = ask(&shared, request).await;
            // The entity ends the trial when its handler returns, which can be after a timeout.
            drop(trial);
            Ok(attempted)
        },
    );
}

/// The signal that a range is moving to another node. In a single process it never comes.
#[derive(Clone)]
pub(crate) struct Departure(pub(crate) Option<Leaving>);

impl Departure {
    pub(crate) fn has_started(&self) -> bool {
        self.0.as_ref().is_some_and(Leaving::has_started)
    }

    pub(crate) async fn started(&self) {
        match &self.0 {
            Some(leaving) => leaving.started().await,
            None => std::future::pending().await,
        }
    }
}

impl Attempt {
    pub(super) fn share(&self) -> u32 {
        self.sender.as_ref().map_or(0, |sender| sender.share())
    }

    pub(super) async fn send(&self, request: EntityRequest) -> Attempted {
        match self.suspicion {
            Suspicion::None => ask(&self.shared, request).await,
            _ => Box::pin(ask_for_trial(&self.shared, request)).await,
        }
    }

    /// Makes an outside call once it has its `slot`, subject to handovers, quarantine, pauses and
    /// the drain. `run` is the state of an activity, whose handover is renewed.
    ///
    /// A *handover* records a call that an earlier owner of the range has started. A *suspect* is
    /// work that may have killed a process, and its *trial* is a run that is recorded in advance.
    /// The *drain* lets running calls finish before the app stops.
    pub(super) async fn call_outside<'a, S>(
        &self,
        run: Option<&Run>,
        slot: impl Future<Output = Result<S, Attempted>>,
        call: impl FnOnce(S) -> BoxFuture<'a, Attempted>,
    ) -> Attempted {
        let messaging = self.shared.get::<Messaging>();
        let holds = &self.holds;
        let name = &self.queue;
        let key = envelope(&self.queued).map_or(0, |record| record.key);
        let target = name.clone();
        let subject = move || Subject::delivery(&target, key);

        let admission = async {
            let suspicion =
                match handover::outcome(&self.shared, holds, name, self.begin.id, run).await {
                    // The earlier owner has finished the call, so its outcome replaces this
                    // attempt.
                    Some(outcome @ (Attempted::Delivered | Attempted::Failed(..))) => {
                        return Err(outcome);
                    }

                    // The earlier owner has outlived its call, so the call is not suspect. The
                    // removal of its handover must be durable first, or the handover would excuse a
                    // later crash too.
                    Some(_) if holds.save().await.is_ok() => Suspicion::None,
                    _ => self.suspicion,
                };
            let slot = slot.await?;
            // `admit` refuses a quarantined call. For a suspect call, it stores a crash in advance,
            // which is withdrawn when the trial ends.
            let trial = holds.admit(&subject, suspicion).await;
            Ok((slot, trial.map_err(|held| Refusal::held(&held))?))
        };
        let (slot, trial) = tokio::select! {
            biased;
            () = messaging.drain.until(|phase| phase >= Phase::Draining) => return Attempted::NotStarted,
            () = self.departure.started() => return Attempted::NotStarted,
            admitted = admission => match admitted {
                Ok(admitted) => admitted,
                Err(outcome) => return outcome,
            },
        };

        // The admission can take long, so the range may have left or the queue may have been paused
        // since the dispatcher started this attempt.
        if self.departure.has_started() || holds.read(|holds| holds.stored.paused.contains(&**name))
        {
            return Attempted::NotStarted;
        }
        let (span, context) = outbox_span(name, self.sender.as_deref(), self.begin.attempt);
        let retrier = Retrier {
            range: holds.range,
            work: RetriedWork::OutsideCall(key as u64),
        };
        let mut call = RETRIER.sync_scope(Some(retrier), || call(slot));
        let call = poll_fn(move |cx| RETRIER.sync_scope(Some(retrier), || call.as_mut().poll(cx)));
        let call = AssertUnwindSafe(context.scope(call).instrument(span.clone()));
        let attempted = tokio::select! {
            biased;
            // If the process aborts inside the call, `watched` records the call as the cause.
            outcome = watched(holds, subject, call.catch_unwind()) => match outcome {
                Ok(attempted) => attempted,
                Err(panic) => failure(Cause::Transient, format!("panic: {}", Panic::from_payload(panic))),
            },
            () = messaging.drain.until(|phase| phase == Phase::Cancelling) => Attempted::Cancelled,
        };
        if attempted != Attempted::Delivered {
            span.record("otel.status_code", "ERROR");
        }

        // Only a call that has run to its end shows that it does not kill the process.
        match attempted {
            Attempted::Delivered | Attempted::Failed(..) => trial.survived(),
            // If the next owner is already running, this record makes it wait before it repeats the
            // call, because a rolling restart may stop that node next. If the range is leaving, its
            // handover reports the cancellation instead.
            Attempted::Cancelled
                if self.shared.profile.records_cancelled_calls && !self.departure.has_started() =>
            {
                holds
                    .change(|holds| holds.leave_outcome(name, self.begin.id, Attempted::Cancelled));
                // Without the record, the next owner repeats the call at once.
                drop(holds.save().await);
            }
            _ => {}
        }
        attempted
    }
}

/// Returns the span of an outbox call, with the fields of a command's span, and its context.
fn outbox_span(outbox: &str, sender: Option<&Sender>, attempt: u32) -> (Span, MessageContext) {
    let trace = sender.and_then(|sender| sender.trace);
    let context = trace.map(Trace::context).unwrap_or_default();
    let (span, own) = announced(|| {
        tracing::info_span!(
            target: "treewarden::handle",
            parent: None,
            "handle",
            actor = outbox,
            label = "deliver",
            sender = sender.map(|sender| &*sender.from),
            attempt,
            request_id = context.request_id(),
            trace_parent = context.trace_parent(),
            otel.status_code = tracing::field::Empty,
        )
    });
    match own {
        Some(own) => (span, context.with_trace_parent(own)),
        None => (span, context),
    }
}
