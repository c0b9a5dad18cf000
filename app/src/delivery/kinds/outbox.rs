//! Outboxes: messages for an outside system, which are delivered at least once.

use std::time::Duration;

use futures_util::FutureExt;
use treewarden_persistence::outbox::NotDelivered;
use treewarden_persistence::outbox::plumbing::{Outcome, parts_of, timeout_of};
use treewarden_resilience::retry::Class;

use super::{Attempting, Work};
use crate::delivery::attempt::{Attempt, ERROR_BYTES_MAX};
use crate::entity::Outboxes;
use crate::node::Shared;
use crate::protocol::{Attempted, Cause, failure};
use crate::scheduler::{Policy, Terms};
use crate::tables::RangeState;

pub(super) struct OutboxWork;

impl Policy for OutboxWork {
    fn terms(&self) -> Terms {
        Terms {
            is_external: true,
            has_dead_letters: true,
            ..Terms::default()
        }
    }
}

impl Work for OutboxWork {
    fn policy(&self) -> Box<dyn Policy> {
        Box::new(Self)
    }

    fn attempt(&self, attempt: Attempt, _: &RangeState) -> Attempting {
        Box::pin(async move { call(&attempt).await })
    }

    fn handover_limit(&self, shared: &Shared, queue: &str) -> Duration {
        let outbox = shared.get::<Outboxes>().named(queue);
        outbox.map_or(Duration::ZERO, |outbox| timeout_of(&outbox.options))
    }
}

async fn call(attempt: &Attempt) -> Attempted {
    let Some(outbox) = attempt.shared.get::<Outboxes>().named(&attempt.queue) else {
        let error = "this program has no such outbox; add it with App::outbox";
        return failure(Cause::Unsupported, error);
    };
    let number = attempt.begin.attempt;
    let slot = outbox.slots.take(attempt.share(), number).map(Ok);
    let calling = attempt.call_outside(None, slot, |slot| {
        Box::pin(async move {
            let _slot = slot;
            (outbox.attempt)(attempt.queued.clone(), number)
                .await
                .into()
        })
    });
    calling.await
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
