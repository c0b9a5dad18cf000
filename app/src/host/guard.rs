//! [`Guard`]: keeps paused and quarantined work from an entity.
//!
//! It surrounds all code of the user: decoding, the handler, `apply` and the recovery. An entity
//! whose recovery is held is active without a state, so that its callers get the reason.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_entities::internal::{Intercepted, Interceptor};
use treewarden_runtime::Failure;

use super::Blueprint;
use crate::base::Range;
use crate::node::Shared;
use crate::protocol::{DELETE, Held, Origin, Refusal, Request, Subject, decode_origin};
use crate::scheduler::Suspicion;
use crate::tables::{Messaging, RangeState, is_watching, watched};

type Actor<'a> = Intercepted<'a, Request>;
type Work<'a> = BoxFuture<'a, Result<(), Failure>>;

struct Guard {
    range: Arc<RangeState>,
    /// The entity as `type/key`.
    entity: Arc<str>,
    has_started: bool,
}

impl Blueprint {
    pub(crate) fn guarded(mut self, shared: Arc<Shared>) -> Self {
        let create = self.create;
        self.create = Box::new(move |key, journal| {
            let guard = Guard {
                range: shared
                    .get::<Messaging>()
                    .range(Range::of(&key), journal.store()),
                entity: journal.name().clone(),
                has_started: false,
            };
            Ok(create(key, journal)?.intercepted(guard))
        });
        self
    }
}

impl Guard {
    /// Returns whether a request can pass without a check.
    fn is_idle(&self) -> bool {
        let holds = &self.range.holds;
        !is_watching()
            && holds.is_loaded()
            && holds.read(|holds| holds.stored.paused.is_empty() && !holds.has_suspects())
    }

    async fn recover(&mut self, actor: &mut Actor<'_>) -> Result<Result<(), Held>, Failure> {
        let holds = &self.range.holds;
        let entity = self.entity.clone();
        // The dispatcher reports an error. Calls are served without the holds.
        if holds.load().await.is_err() {
            actor.start().await?;
        } else {
            let subject = move || Subject::recovery(&entity);
            let trial = match holds.admit(&subject, Suspicion::None).await {
                Ok(trial) => trial,
                Err(held) => return Ok(Err(held)),
            };
            watched(holds, subject, actor.start()).await?;
            trial.survived();
        }
        self.has_started = true;
        Ok(Ok(()))
    }

    /// Passes a request to the actor, unless a hold (a pause or a quarantine) refuses it.
    ///
    /// A *delivery* is a message or a timer, as opposed to a call. A *pipelined* message was sent
    /// before its predecessor had a response. If it is declined, it is sent again once it is the
    /// oldest.
    async fn check_and_handle(
        &mut self,
        request: Request,
        mut actor: Actor<'_>,
    ) -> Result<(), Failure> {
        let is_delivery = request.is_delivery();

        // The recovery is held, so the predecessor was refused, and this message must not overtake
        // it.
        if !self.has_started && request.is_pipelined() {
            return refuse(request, Refusal::declined());
        }

        // A deletion needs no state, so it is accepted even if the recovery is held.
        if !self.has_started
            && let Err(held) = Box::pin(self.recover(&mut actor)).await?
        {
            if request.command != DELETE {
                return refuse(request, refusal(&held, is_delivery));
            }
            actor
                .start_unreadable(Failure::msg(held.to_string()))
                .await?;
            self.has_started = true;
            // The deletion may still fail, so the next recovery is a trial.
            self.range
                .holds
                .change(|holds| holds.release(&Subject::recovery(&self.entity)));
            Box::pin(self.range.holds.save()).await?;
        }

        // Without the holds, a pause or a quarantine is unknown. A delivery can wait, because its
        // sender repeats it, but calls stay available.
        let holds = &self.range.holds;
        if let Err(error) = holds.load().await {
            return if is_delivery {
                refuse(request, Refusal::overload(format!("{error:#}")))
            } else {
                actor.handle(request).await
            };
        }

        // A pause holds only deliveries, which their queues keep. Calls are still served.
        if is_delivery
            && holds.read(|holds| holds.is_paused(&self.entity))
            && !only_sets_timers(&request)
        {
            return refuse(request, Refusal::paused());
        }

        let entity = self.entity.clone();
        let command = request.command.clone();
        let subject = move || Subject::command(&entity, &command);
        let mut trial = None;
        if holds.read(|holds| holds.suspects_entity(&self.entity)) {
            // It could be declined without running, and that must not clear it as a suspect.
            if request.is_pipelined() {
                return refuse(request, Refusal::declined());
            }

            // `admit` finds the recorded crashes itself. `Call` is more lenient than `None`: a
            // caller is waiting, so the command runs without a trial unless its next crash would
            // quarantine it.
            let suspicion = if is_delivery {
                Suspicion::None
            } else {
                Suspicion::Call
            };
            // A trial is a run of suspect work, for which `admit` stores a crash in advance.
            match holds.admit(&subject, suspicion).await {
                Ok(admitted) => trial = Some(admitted),
                Err(held) => return refuse(request, refusal(&held, is_delivery)),
            }
        }

        // If the actor fails, the trial is dropped without clearing the suspect.
        watched(holds, subject, actor.handle(request)).await?;
        trial.unwrap_or_default().survived();
        Ok(())
    }
}

/// A pause lets these through, because they run no handler. An activity's result is thus stored.
fn only_sets_timers(request: &Request) -> bool {
    matches!(
        decode_origin(&request.headers),
        Ok(Some(Origin::Report { .. } | Origin::Declared { .. }))
    )
}

fn refusal(held: &Held, is_delivery: bool) -> Refusal {
    if is_delivery {
        Refusal::held(held)
    } else if held.is_quarantined {
        Refusal::rejected(held.to_string())
    } else {
        Refusal::overload(held.to_string())
    }
}

fn refuse(request: Request, refusal: Refusal) -> Result<(), Failure> {
    request.reply.send(Err(refusal));
    Ok(())
}

impl Interceptor<Request> for Guard {
    fn start<'a>(&'a mut self, mut actor: Actor<'a>) -> Work<'a> {
        Box::pin(async move { self.recover(&mut actor).await.map(drop) })
    }

    fn handle<'a>(&'a mut self, request: Request, actor: Actor<'a>) -> Work<'a> {
        if self.has_started && self.is_idle() {
            actor.handle(request)
        } else {
            Box::pin(self.check_and_handle(request, actor))
        }
    }
}
