//! Activities: long calls of a function, whose outcome returns to their entity.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use treewarden_base::sync::MutexExt;

use super::{Attempting, Cancelling, Described, Work};
use crate::delivery::activity::{self, Link, without_input};
use crate::delivery::attempt::Attempt;
use crate::delivery::endings::MOVED_LEASE;
use crate::deployment::Wiring;
use crate::entity::Run;
use crate::node::Shared;
use crate::protocol::inspection::{Listed, Stage};
use crate::protocol::{
    ActivityTimer, COMPACT, Cause, Compact, Ended, Envelope, Handover, IS_PENDING, QueueKind,
    RENEW, Record, Renewal, Sender, Started, envelope, failure, name_of,
};
use crate::scheduler::{Applied, Pending, Policy, QueueEvent, Terms};
use crate::tables::{Queue, RangeState, serve_range};

pub(super) struct ActivityWork;

impl Work for ActivityWork {
    fn policy(&self) -> Box<dyn Policy> {
        Box::<Activities>::default()
    }

    fn attempt(&self, mut attempt: Attempt, state: &RangeState) -> Attempting {
        let queue = state.added_queue(attempt.shared.get(), &attempt.queue);
        let Some(run) = run_of(&queue, attempt.begin.id) else {
            return Box::pin(async { failure(Cause::Certain, "the activity has ended") });
        };
        attempt.queued = without_input(attempt.queued);
        let link = Link {
            run,
            queue: Arc::downgrade(&queue),
            timers: Arc::downgrade(&state.timers),
        };
        Box::pin(async move { activity::run(&attempt, &link).await })
    }

    fn describe(&self, record: &Envelope<'_>, listed: &mut Listed) -> Described {
        let started = Started::of_envelope(record)?;
        let timer = ActivityTimer::parse(&started.timer);
        listed.name = timer.map_or("", |timer| timer.shown_name()).into();
        listed.from = Some(started.entity);
        listed.payload = Some(started.input.clone());
        Ok(Some(started.input))
    }

    fn handover_limit(&self, _: &Shared, _: &str) -> Duration {
        MOVED_LEASE
    }

    fn cancel<'a>(
        &self,
        shared: &'a Shared,
        queue: &'a Queue,
        id: u64,
        by: &'a str,
    ) -> Cancelling<'a> {
        Box::pin(activity::discard(shared, queue, id, by))
    }
}

/// The ID and the state of each pending record, by the lower half of its key.
#[derive(Default)]
struct Activities(BTreeMap<u64, (u64, Arc<Run>)>);

impl Activities {
    fn run(&self, pending: &Pending, id: u64) -> Option<&Arc<Run>> {
        Some(&self.0.get(&pending.records.tag(id))?.1)
    }
}

pub(crate) fn run_of(queue: &Queue, id: u64) -> Option<Arc<Run>> {
    queue.with(|queue, _| queue.policy::<Activities>().run(queue, id).cloned())
}

impl Policy for Activities {
    fn terms(&self) -> Terms {
        Terms {
            is_external: true,
            is_long: true,
            ..Terms::default()
        }
    }

    fn add(&mut self, pending: &mut Pending, id: u64, event: QueueEvent<'_>) -> Applied {
        let record = envelope(event.payload)?;
        let tag = record.key as u64;
        // An earlier activity with this key has ended, and its timer no longer shows that.
        if let Some(&(earlier, _)) = self.0.get(&tag) {
            pending.end(self, earlier, event.now.instant);
            pending.senders.add(tag);
        }
        if record.version == COMPACT {
            // A note follows only if it has a tenant.
            let Compact { entity, trace, .. } = Compact::of(&record)?;
            let sender = Sender {
                from: name_of(entity),
                trace,
                tenant: None,
            };
            pending.senders.expect(tag, sender);
        }
        pending.records.queued(event.sequence, event.payload);
        pending.unchecked.push(tag);
        self.0.insert(tag, (id, Arc::default()));
        Ok(())
    }

    fn apply(&mut self, pending: &mut Pending, event: QueueEvent<'_>) -> Applied {
        let Ended { tag } = Ended::decode(event.name, event.version, event.payload)?;
        if let Some(&(id, _)) = self.0.get(&tag) {
            pending.end(self, id, event.now.instant);
        }
        Ok(())
    }

    /// Also stops the attempt.
    fn remove(&mut self, pending: &mut Pending, id: u64, _: Instant) {
        if let Some((_, run)) = self.0.remove(&pending.records.tag(id)) {
            run.ended.notify_one();
        }
    }

    fn target(&self, pending: &Pending, id: u64) -> String {
        match pending.sender(id) {
            Some(sender) => format!("{} of {:?}", pending.name, sender.from),
            None => pending.name.to_string(),
        }
    }

    fn id_of_tag(&self, tag: u64) -> Option<u64> {
        Some(self.0.get(&tag)?.0)
    }

    fn is_running(&self, pending: &Pending, id: u64) -> bool {
        self.run(pending, id).is_none_or(|run| run.is_running())
    }

    fn last_error(&self, pending: &Pending, id: u64) -> Option<String> {
        self.run(pending, id)?.last_error()
    }

    fn open_steps(&self, pending: &Pending, id: u64) -> Option<Vec<String>> {
        let open = self.run(pending, id)?.open_steps.locked();
        Some(open.as_ref()?.keys().cloned().collect())
    }

    /// An activity counts only while it is neither running nor being retried.
    fn oldest_ms(&self, pending: &Pending) -> Option<u64> {
        let is_waiting =
            |&id: &u64| pending.stage(id, self.is_running(pending, id)) == Stage::Waiting;
        pending
            .records
            .queued_ms(pending.records.ids().find(is_waiting)?)
    }
}

/// Tells attempts whether they may make calls, and renews the handovers of those that run on an
/// earlier owner.
pub(crate) fn serve(wiring: &mut Wiring) {
    serve_range(
        wiring,
        IS_PENDING,
        |shared, state, (name, tag): (String, u64)| async move {
            // `added_queue` would create a queue for any name. `tag` is the lower half of the
            // activity's key.
            if !QueueKind::Activity.has(&name) {
                return Ok(false);
            }
            let queue = state.added_queue(shared.get(), &name.as_str().into());
            queue.catch_up().await?;
            Ok(queue.with(|queue, _| queue.id_of_key(tag.into()).is_some()))
        },
    );

    serve_range(
        wiring,
        RENEW,
        |shared, state, (name, id): (String, u64)| async move {
            if !QueueKind::Activity.has(&name) {
                return Ok(Renewal::Ended);
            }

            let queue = state.added_queue(shared.get(), &name.as_str().into());
            queue.catch_up().await?;
            let Some(run) = run_of(&queue, id) else {
                return Ok(Renewal::Ended);
            };

            // This extends the lease for which the attempt on this owner waits.
            *run.renewed.locked() = Some(tokio::time::Instant::now());

            // If the range moved after this reply, the stored remainder would end the lease early.
            let holds = &state.holds;
            let is_shortened = |handover: &Handover| handover.lease_left.is_some();
            if holds.read(|holds| holds.handover(&name, id).is_some_and(is_shortened)) {
                holds.change(|holds| holds.set_lease_left(&name, id, None));
            }
            holds.save().await?;

            // The earlier owner must stop if an operator has interrupted its attempt, or if this
            // owner has stopped waiting for it.
            let is_recalled = queue.with(|queue, _| queue.recalled.remove(&id));
            let may_continue =
                !is_recalled && state.holds.read(|holds| holds.awaits_call(&name, id));
            Ok(if may_continue {
                Renewal::Renewed
            } else {
                Renewal::Replaced
            })
        },
    );
}
