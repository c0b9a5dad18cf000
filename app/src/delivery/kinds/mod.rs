//! The kinds of work. A new one is a file here, and a variant of [`QueueKind`].

pub(super) mod activities;
mod messages;
mod outbox;
mod timers;

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use treewarden_persistence::actor::CodecError;
use treewarden_runtime::Failure;

use super::attempt::Attempt;
use crate::node::Shared;
use crate::protocol::inspection::Listed;
use crate::protocol::{Attempted, Envelope, QueueKind};
use crate::scheduler::Policy;
use crate::tables::{Queue, RangeState};

pub(crate) type Attempting = BoxFuture<'static, Attempted>;
type Cancelling<'a> = BoxFuture<'a, Result<(), Failure>>;
/// The command of a record, unless that is its whole payload.
type Described = Result<Option<Bytes>, CodecError>;

/// What the dispatcher and the operator's tools need of a kind of work.
#[allow(unused_variables)]
pub(crate) trait Work: Sync {
    /// Creates the policy of a new queue.
    fn policy(&self) -> Box<dyn Policy>;

    /// Prepares an attempt. It can outlast its range, and must not keep that in memory.
    fn attempt(&self, attempt: Attempt, state: &RangeState) -> Attempting;

    /// Completes the description of a record for an operator.
    fn describe(&self, record: &Envelope<'_>, listed: &mut Listed) -> Described {
        Ok(None)
    }

    /// Returns how long an outside call can continue after its range has moved.
    fn handover_limit(&self, shared: &Shared, queue: &str) -> Duration {
        Duration::ZERO
    }

    /// Runs before the operator `by` discards a record, which is kept if this fails.
    fn cancel<'a>(
        &self,
        shared: &'a Shared,
        queue: &'a Queue,
        id: u64,
        by: &'a str,
    ) -> Cancelling<'a> {
        Box::pin(async { Ok(()) })
    }
}

pub(crate) fn work_of(kind: QueueKind) -> &'static dyn Work {
    match kind {
        QueueKind::Messages => &messages::MessageWork,
        QueueKind::Timers => &timers::TimerWork,
        QueueKind::Outbox => &outbox::OutboxWork,
        QueueKind::Activity => &activities::ActivityWork,
    }
}
