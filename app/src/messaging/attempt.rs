//! [`Attempt`]: one try to deliver a message, a timer or a message of an outbox.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use tracing::Instrument;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::NotDelivered;
use treewarden_persistence::outbox::plumbing::{Begin, Outcome, parts_of};
use treewarden_resilience::retry::{Class, Failed};
use treewarden_runtime::{AskError, Panic};

use super::activities::{self, Link};
use super::backlog::DISTANCE_MAX;
use super::drain::Phase;
use super::holds::Holds;
use super::ledger::Kind;
use super::lineage::Lineage;
use super::quarantine::{Held, Subject, Suspicion, watched};
use super::range::Departure;
use super::receipts::Progress;
use super::records::{self, Message, Record, TimerSet};
use super::schedules::declared_name;
use super::senders::Sender;
use super::session::{Origin, Sent, Tick};
use super::trace::outbox_span;
use super::{handover, owner};
use crate::entity::{Refusal, ask_once, deadline};
use crate::ranges::Range;
use crate::shared::Shared;
use crate::{App, CallError};

const TRIAL: &str = "deliveries/trial";
/// How long the owner may take to admit and record a suspect.
const TRIAL_MARGIN: Duration = Duration::from_secs(10);
pub(super) const ERROR_BYTES_MAX: usize = 1024;

/// The codes of refusals that only a message or a timer gets. Earlier releases retry them too.
const PAUSED: u16 = 100;
const WAITING: u16 = 101;
const QUARANTINED: u16 = 102;
const LOOPING: u16 = 103;
const DECLINED: u16 = 104;
/// The distance from the cause is added to this.
const BLOCKED: u16 = 110;

impl Refusal {
    pub(crate) fn paused() -> Self {
        Self::new(
            PAUSED,
            "an operator has paused the deliveries to this entity".into(),
        )
    }

    pub(crate) fn held(held: &Held) -> Self {
        let code = if held.is_quarantined {
            QUARANTINED
        } else {
            WAITING
        };
        Self::new(code, held.to_string())
    }

    /// A pipelined message must be sent again, once it is the oldest one.
    pub(crate) fn declined() -> Self {
        Self::new(DECLINED, String::new())
    }

    pub(super) fn looping(cause: String) -> Self {
        Self::new(LOOPING, cause)
    }

    pub(super) fn blocked(distance: u8, cause: String) -> Self {
        Self::new(BLOCKED + u16::from(distance), cause)
    }
}

/// The outcome of an attempt. It is stored in handovers, and sent between nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Attempted {
    Delivered,
    /// With the error, and the delay that the receiver has requested.
    Failed(Cause, String, Option<Duration>),
    /// The circuit breaker is open, for this long if it knows.
    BreakerOpen(Option<Duration>),
    Paused,
    /// The node is stopping, the range is leaving, the outbox was paused, or a pipelined message
    /// was declined.
    NotStarted,
    /// It did not finish within the drain timeout.
    Cancelled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Cause {
    /// The receiver is unavailable or overloaded.
    Transient,
    /// There was no response, so the receiver's process may have died.
    Interrupted,
    /// The failure will not pass without a change.
    Certain,
    /// The message becomes a dead letter.
    Permanent,
    /// A circuit breaker's probe has failed, which says nothing about the message.
    Probe,
    /// The handler sends to a full backlog, at this distance from the cause.
    Blocked(u8),
    /// The delivery is suspect, and waits for its turn.
    Waiting,
    Quarantined,
    /// The handler would multiply a loop that has filled its share of the backlog.
    Looping,
    /// This release does not have an activity's function, or cannot decode its input.
    Unsupported,
}

impl Cause {
    pub(super) fn failed(self, retry_after: Option<Duration>) -> Failed {
        let mut failed = Failed::from(match self {
            Self::Permanent => Class::Permanent,
            _ => Class::MaybeHandled,
        });
        failed.retry_after = retry_after;
        failed
    }
}

pub(super) fn failure(cause: Cause, error: impl ToString) -> Attempted {
    Attempted::Failed(cause, error.to_string(), None)
}

impl From<Outcome> for Attempted {
    fn from(outcome: Outcome) -> Self {
        let failed = |cause, error: NotDelivered| {
            let (failed, mut error) = parts_of(error);
            error.truncate(error.floor_char_boundary(ERROR_BYTES_MAX));
            let cause = if failed.class == Class::Permanent {
                Cause::Permanent
            } else {
                cause
            };
            Self::Failed(cause, error, failed.retry_after)
        };
        match outcome {
            Outcome::Delivered => Self::Delivered,
            Outcome::Failed(error) => failed(Cause::Transient, error),
            Outcome::ProbeFailed(error) => failed(Cause::Probe, error),
            Outcome::HeldBack(wait) => Self::BreakerOpen(wait),
        }
    }
}

impl From<Refusal> for Attempted {
    fn from(refusal: Refusal) -> Self {
        let cause = match refusal.code {
            PAUSED => return Self::Paused,
            DECLINED => return Self::NotStarted,
            LOOPING => Cause::Looping,
            WAITING => Cause::Waiting,
            QUARANTINED => Cause::Quarantined,
            code if (BLOCKED..=BLOCKED + u16::from(DISTANCE_MAX)).contains(&code) => {
                Cause::Blocked((code - BLOCKED) as u8)
            }
            _ if refusal.is_overload() => Cause::Transient,
            _ => Cause::Certain,
        };
        Self::Failed(cause, refusal.cause, None)
    }
}

#[derive(Clone)]
pub(super) struct Attempt {
    pub(super) shared: Arc<Shared>,
    pub(super) holds: Arc<Holds>,
    pub(super) kind: Kind,
    pub(super) timeline: Option<u64>,
    pub(super) departure: Departure,
    pub(super) begin: Begin,
    pub(super) suspicion: Suspicion,
    pub(super) queued: Arc<[u8]>,
    /// The sender of an outbox's letter.
    pub(super) sender: Option<Arc<Sender>>,
    /// The predecessor of a message that is sent ahead.
    pub(super) after: Option<u64>,
    pub(super) activity: Option<Link>,
}

/// The entity as `type/key`, the command and its origin.
type Request = (String, Bytes, Origin);

impl Attempt {
    pub(super) async fn run(self, progress: Progress) -> (u64, Attempted) {
        let attempted = match &self.kind {
            Kind::Outbox(name) => match &self.activity {
                Some(link) => activities::run(&self, name, link).boxed().await,
                None => Box::pin(self.call_outside(name)).await,
            },
            Kind::Messages | Kind::Timers => match self.request(progress) {
                Ok(request) if self.is_orphaned(&request) => Attempted::Delivered,
                Ok(request) if self.suspicion == Suspicion::None => {
                    ask(&self.shared, request).await
                }
                Ok(request) => Box::pin(ask_for_trial(&self.shared, request)).await,
                Err(error) => failure(Cause::Certain, error),
            },
        };
        (self.begin.id, attempted)
    }

    async fn call_outside(&self, name: &Arc<str>) -> Attempted {
        let Some(outbox) = self.shared.messaging().outboxes.named(name) else {
            return failure(
                Cause::Certain,
                "this program has no such outbox; add it with App::outbox",
            );
        };
        let slot = outbox.slots.take(self.begin.attempt).map(Ok);
        self.supervised(name, slot, |slot| {
            Box::pin(async move {
                let _slot = slot;
                (outbox.attempt)(self.queued.clone(), self.begin.attempt)
                    .await
                    .into()
            })
        })
        .await
    }

    /// Makes an outside call once it has its `slot`, subject to handovers, quarantine, pauses and
    /// the drain.
    pub(super) async fn supervised<'a, S>(
        &self,
        name: &Arc<str>,
        slot: impl Future<Output = Result<S, Attempted>>,
        call: impl FnOnce(S) -> BoxFuture<'a, Attempted>,
    ) -> Attempted {
        let (messaging, holds) = (self.shared.messaging(), &self.holds);
        let key = records::letter(&self.queued).map_or(0, |letter| letter.key);
        let target = name.clone();
        let subject = move || Subject {
            target: target.to_string(),
            work: format!("delivery {key:032x}"),
        };
        let run = self.activity.as_ref().map(|it| &*it.run);
        let admission = async {
            if let Some(outcome) =
                handover::outcome(&self.shared, holds, name, self.begin.id, run).await
            {
                return Err(outcome);
            }
            let slot = slot.await?;
            let trial = holds.admit(&subject, self.suspicion).await;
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
        if self.departure.has_started() || holds.read(|it| it.stored.paused.contains(&**name)) {
            return Attempted::NotStarted;
        }
        let (span, context) = outbox_span(name, self.sender.as_deref(), self.begin.attempt);
        let call = AssertUnwindSafe(context.scope(call(slot)).instrument(span.clone()));
        let attempted = tokio::select! {
            biased;
            outcome = watched(holds, subject, call.catch_unwind()) => match outcome {
                Ok(attempted) => attempted,
                Err(panic) => failure(Cause::Transient, format!("panic: {}", Panic::from_payload(panic))),
            },
            () = messaging.drain.until(|phase| phase == Phase::Cancelling) => Attempted::Cancelled,
        };
        if attempted != Attempted::Delivered {
            span.record("otel.status_code", "ERROR");
        }
        match attempted {
            Attempted::Delivered | Attempted::Failed(..) => trial.survived(),
            Attempted::Cancelled if messaging.is_cluster && !self.departure.has_started() => {
                holds.change(|it| it.leave_outcome(name, self.begin.id, Attempted::Cancelled));
                // Without the record, the next owner repeats the call at once.
                drop(holds.save().await);
            }
            _ => {}
        }
        attempted
    }

    /// Returns whether this is a schedule of an earlier release, whose entity cannot remove it.
    fn is_orphaned(&self, (entity, _, origin): &Request) -> bool {
        let is_of_app = matches!(origin, Origin::Tick(tick) if declared_name(&tick.name).is_some());
        let is_orphaned = is_of_app && !has_type_of(&self.shared, entity);
        if is_orphaned {
            tracing::warn!(target: "treewarden::app", entity, "removing a schedule that this release does not declare");
        }
        is_orphaned
    }

    fn request(&self, progress: Progress) -> Result<Request, CodecError> {
        let (letter, id, timeline) = (records::letter(&self.queued)?, self.begin.id, self.timeline);
        if self.kind == Kind::Messages {
            let message = Message::of_letter(&letter)?;
            let sent = Sent {
                from: self.holds.range.0,
                id,
                progress,
                timeline,
                lineage: Lineage::of_key(letter.key),
                trace: message.trace,
            };
            let origin = match self.after {
                None => Origin::Message(sent),
                Some(after) => Origin::Pipelined(sent, after),
            };
            return Ok((letter.order.to_owned(), message.command, origin));
        }
        let timer = TimerSet::of_letter(&letter)?;
        if let Some(schedule) = timer.schedule {
            let tick = Tick {
                name: timer.name,
                id,
                due_ms: letter.queued_ms,
                valid_from_ms: schedule.valid_from_ms(),
                cron: schedule.cron,
                timeline,
                trace: timer.trace,
            };
            return Ok((timer.entity, schedule.command, Origin::Tick(Box::new(tick))));
        }
        let origin = Origin::Timer {
            name: timer.name,
            id,
            due_ms: letter.queued_ms,
            period_ms: timer.period_ms,
            timeline,
            trace: timer.trace,
        };
        Ok((timer.entity, timer.command, origin))
    }
}

/// Returns whether this release has the type of the entity `type/key`.
pub(super) fn has_type_of(shared: &Shared, entity: &str) -> bool {
    entity
        .split('/')
        .next()
        .is_some_and(|it| shared.entity_type(it).is_some())
}

async fn ask(shared: &Shared, (entity, command, origin): Request) -> Attempted {
    let (entity_type, key) = entity.split_once('/').unwrap_or_default();
    let deadline = deadline(shared.call_timeout);
    match ask_once(shared, entity_type, &key.into(), command, &origin, deadline).await {
        Ok(Ok(_)) => Attempted::Delivered,
        // Release 0.1.2 does not know this origin. If it is the command, the next attempt shows that.
        Ok(Err(refusal)) if refusal.is_unknown() && matches!(origin, Origin::Pipelined(..)) => {
            Attempted::NotStarted
        }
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
async fn ask_for_trial(shared: &Shared, request: Request) -> Attempted {
    let (_, key) = request.0.split_once('/').unwrap_or_default();
    let limit = shared.call_timeout.min(super::ledger::DELAY_MAX) + TRIAL_MARGIN;
    match shared
        .call_range_within(Range::of(&key.into()), TRIAL, &request, limit)
        .await
    {
        Ok(attempted) => attempted,
        Err(error) if owner::is_unknown(&error) => ask(shared, request).await,
        Err(error) => failure(Cause::Interrupted, error),
    }
}

pub(super) fn serve(app: &mut App) {
    owner::serve(app, TRIAL, |shared, state, request: Request| async move {
        let holds = state.holds.clone();
        drop(state);
        if holds.read(|holds| holds.is_paused(&request.0)) {
            return Ok(Attempted::Paused);
        }
        let subject = || Subject::command(&request.0, &request.1);
        let trial = match holds.admit(subject, Suspicion::Interrupted).await {
            Ok(trial) => trial,
            Err(held) => return Ok(Refusal::held(&held).into()),
        };
        let attempted = ask(&shared, request).await;
        // The entity ends the trial when its handler returns, which can be after a timeout.
        drop(trial);
        Ok(attempted)
    });
}
