//! Describes the deliveries of one range for an operator. It only reads.

use std::collections::BTreeMap;
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_persistence::actor::CodecError;
use treewarden_persistence::outbox::plumbing::{now_ms, take_number};
use treewarden_resilience::IdempotencyKey;
use treewarden_runtime::Failure;

use super::census::{unsupported, visit_pending};
use super::kinds::activities::run_of;
use super::kinds::work_of;
use crate::base::{Now, is_endless};
use crate::entity::Functions;
use crate::node::Shared;
use crate::protocol::inspection::{LISTED_MAX, Listed, Listing, Stage, content};
use crate::protocol::{
    BulkProgress, Envelope, Message, QueueKind, Record, Sender, Started, Subject,
    decode_dead_letter, envelope, name_of, sender_name,
};
use crate::tables::{Holds, Queue, RangeState, payload, stored_timer};

/// The most stuck messages of a range that are read before its whole journal.
const STUCK_MAX: usize = 100;
/// The most bytes of a delivery's content that are shown.
const CONTENT_BYTES: usize = 1024;
/// What is shown in place of the step of an attempt that has outlasted the move of its range.
const MOVED_STEP: &str = "(unknown: an attempt is in flight on the previous owner)";

fn describe(
    kind: QueueKind,
    queue: &str,
    record: &Envelope<'_>,
    sender: Option<&Sender>,
    has_content: bool,
) -> Result<Listed, CodecError> {
    let mut listed = Listed {
        queue: queue.into(),
        name: record.name.into(),
        from: sender_name(sender, record.order),
        at: record.queued_ms,
        attempts: record.attempts,
        ..Listed::default()
    };
    listed.set_trace(sender.and_then(|sender| sender.trace));
    if matches!(kind, QueueKind::Activity | QueueKind::Outbox) {
        listed.idempotency_key = Some(IdempotencyKey::new(record.key).to_string());
    }

    let command = work_of(kind).describe(record, &mut listed)?;
    let payload = command.as_deref().unwrap_or(record.payload);
    listed.content = has_content.then(|| content(payload, CONTENT_BYTES));
    Ok(listed)
}

/// Completes a listing with what depends on this release: the pauses of aliases, the attempts that
/// are left, and whether it can run each delivery. `entity` is the owner of its timers.
pub(crate) fn complete_listing(
    shared: &Shared,
    holds: &Holds,
    entity: &str,
    listing: &mut Listing,
) {
    let functions = shared.get::<Functions>();
    for listed in &mut listing.listed {
        let function = functions.named(&listed.queue);

        // A range knows only the pause of the activity's own queue, and not the function's aliases.
        if function.is_some()
            && let Some(pause) =
                holds.read(|state| functions.pause_of(&listed.queue, &state.stored))
        {
            if !matches!(listed.stage, Stage::Running | Stage::Dead) {
                listed.stage = Stage::Paused;
            }

            // No attempt starts during a pause, and the total timeout is put off.
            listed.next_at = None;
            listed.timeout_at = None;
            listed.pause = Some(pause.to_string());
        }

        // An activity gets a last attempt even if a release has lowered the limit. `u32::MAX` means
        // that there is no limit.
        let limit = function.map(|function| function.options.attempts_max);
        let limit = limit.filter(|limit| *limit < u32::MAX);
        listed.attempts_left = limit.map(|limit| limit.saturating_sub(listed.failures).max(1));

        // A failing delivery already has the error of a real attempt, which must not be replaced.
        let entity = listed.to.as_deref().unwrap_or(entity);
        if listed.stage != Stage::Failing
            && let Some(payload) = listed.payload.take()
            && let Some(error) = unsupported(shared, holds, &listed.queue, entity, payload)
        {
            listed.is_unsupported = true;
            listed.error = Some(error);
        }
    }
}

/// In these functions, `entity` is `type/key`.
impl RangeState {
    /// Lists the timers of an entity, in memory and on disk. `has_content` adds their commands.
    pub(crate) async fn timers_of(
        &self,
        entity: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        self.timers.catch_up().await?;

        // This guard keeps timers from moving between memory and disk during the listing.
        let steady = self.disk_timers.steady().await?;
        let mut rows = self.disk_timers.rows_of(&steady, entity).await?;
        let ids = self.timers.with(|queue, _| {
            // The row of a cancelled or replaced timer stays on disk until it is swept.
            rows.retain(|row| row.is_live(queue));

            // An activity's own row shows its timeout, unless that timer is itself the problem.
            let listed_id = |name| {
                let id = queue.timers().timer(entity, name)?;
                (!queue.is_part_of_activity(id)).then_some(id)
            };
            queue
                .timers()
                .timers_of(entity)
                .filter_map(listed_id)
                .collect()
        });
        let mut listing = self.list(&self.timers, ids, has_content).await?;

        // Timers on disk all count towards the total, but only the earliest ones are read.
        rows.sort_by_key(|row| row.place.due_ms);
        let kind = QueueKind::Timers;
        let mut listed = Vec::new();
        for row in rows.iter().take(LISTED_MAX) {
            if let Some(record) = self.disk_timers.record(row).await? {
                let described = envelope(&record).and_then(|envelope| {
                    // There is one queue of timers, which needs no name, and a timer has no sender.
                    describe(kind, &kind.queue(""), &envelope, None, has_content)
                });
                listed.push(Listed {
                    id: format!("{}:{}", self.range, row.place.id),
                    ..described.map_err(Failure::boxed)?
                });
            }
        }

        listing.add(Listing {
            total: rows.len(),
            listed,
        });
        Ok(listing)
    }

    pub(crate) async fn sent_to(
        &self,
        entity: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        self.messages.catch_up().await?;
        let ids = self.messages.with(|queue, _| {
            let is_wanted = |id: &u64| queue.entity(*id).is_some_and(|owner| **owner == *entity);
            queue.records.ids().filter(is_wanted).collect()
        });
        self.list(&self.messages, ids, has_content).await
    }

    /// Adds the messages, outbox calls, activities and dead letters of `entity` to `listing`. It
    /// reads all messages and dead letters of the range, so the caller sets a timeout. The quick
    /// parts come first.
    pub(crate) async fn sent_by(
        &self,
        entity: &str,
        has_content: bool,
        listing: &mut Listing,
    ) -> Result<(), Failure> {
        let mut outboxes = Vec::new();
        let name = name_of(entity);
        for outbox in self.added_queues() {
            outbox.catch_up().await?;
            let ids = outbox.with(|queue, _| {
                // A sender is recorded under `name`, which abbreviates a long address. A record
                // without a sender has its entity as the ordering key.
                let is_wanted = |&id: &u64| match queue.sender(id) {
                    Some(sender) => sender.from == name,
                    None => queue
                        .records
                        .order(id)
                        .is_some_and(|owner| **owner == *entity),
                };
                queue.records.ids().filter(is_wanted).collect()
            });
            listing.add(self.list(&outbox, ids, has_content).await?);
            outboxes.push(outbox.with(|queue, _| (queue.kind, queue.name.clone())));
        }

        // Stuck messages are read individually, so they are listed even if the scan below times
        // out.
        let stuck: Vec<u64> = self
            .messages
            .with(|queue, _| queue.stuck().take(STUCK_MAX).map(|stuck| stuck.0).collect());
        for &id in &stuck {
            let described = self.describe(&self.messages, id, has_content).await?;
            let listed: Vec<_> = described
                .filter(|listed| listed.from.as_deref() == Some(entity))
                .into_iter()
                .collect();
            listing.add(Listing {
                total: listed.len(),
                listed,
            });
        }

        // The scheduler does not index the senders of messages.
        let mut ids = Vec::new();
        let mut select = |id, record: &Envelope<'_>| {
            if Message::of_envelope(record)?.from == entity && !stuck.contains(&id) {
                ids.push(id);
            }
            Ok(())
        };
        visit_pending(&self.messages, Duration::ZERO, &mut select).await?;

        // A message can end during the scan, and a compaction can have changed the order.
        self.messages
            .with(|queue, _| ids.retain(|&id| queue.records.contains(id)));
        ids.sort_unstable();
        listing.add(self.list(&self.messages, ids, has_content).await?);

        for (kind, queue) in outboxes {
            listing.add(
                self.dead_letters_of(kind, &queue, &name, has_content)
                    .await?,
            );
        }
        Ok(())
    }

    /// Lists the dead letters of one sender in a queue. `name` is the sender's address, as
    /// `name_of` abbreviates it.
    async fn dead_letters_of(
        &self,
        kind: QueueKind,
        queue: &str,
        name: &str,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        // The reason of a dead letter holds its sender as well as its error.
        let is_wanted = |reason: &str, record: &Envelope<'_>| {
            sender_name(Sender::of_reason(reason).0.as_ref(), record.order).as_deref() == Some(name)
        };
        let mut found = self.find_dead(queue, &is_wanted).await?;
        found.retain(|_, is_wanted| *is_wanted);

        // The search has kept no payloads, so the few letters that are shown are read again.
        let journal = self.dead_journal(queue);
        let total = found.len();
        let mut listed = Vec::new();
        for sequence in found.into_keys().take(LISTED_MAX) {
            let mut replay = journal.replay(sequence..=sequence);
            let event = replay.next().await?.and_then(|events| events.iter().next());
            if let Some((reason, record)) =
                event.and_then(|event| decode_dead_letter(event.payload))
            {
                let (sender, error) = Sender::of_reason(reason);
                let described = describe(kind, queue, &record, sender.as_ref(), has_content);
                listed.push(Listed {
                    id: format!("{:032x}", record.key),
                    stage: Stage::Dead,
                    error: Some(error.into()),
                    ..described.map_err(Failure::boxed)?
                });
            }
        }
        Ok(Listing { total, listed })
    }

    /// Returns whether each dead letter is wanted, by its sequence number. Unlike
    /// `Outbox::dead_letters`, it does not keep their payloads in memory.
    pub(crate) async fn find_dead(
        &self,
        queue: &str,
        is_wanted: &(dyn Fn(&str, &Envelope<'_>) -> bool + Sync),
    ) -> Result<BTreeMap<u64, bool>, Failure> {
        let journal = self.dead_journal(queue);
        let mut found = BTreeMap::new();
        let mut replay = journal.replay(journal.first_sequence()..=journal.last_sequence());
        while let Some(events) = replay.next().await? {
            for event in events.iter() {
                let sequence = event.sequence;
                let mut payload = event.payload;
                let applied = match event.name {
                    "dead" => decode_dead_letter(payload)
                        .map(|(reason, record)| found.insert(sequence, is_wanted(reason, &record))),
                    "taken" => take_number(&mut payload).map(|taken| found.remove(&taken)),
                    _ => None,
                };
                applied.ok_or_else(|| {
                    Failure::msg(format!("failed to decode event {sequence} of {journal:?}"))
                })?;
            }
        }
        Ok(found)
    }

    async fn list(
        &self,
        queue: &Queue,
        mut ids: Vec<u64>,
        has_content: bool,
    ) -> Result<Listing, Failure> {
        queue.with(|queue, _| {
            ids.sort_by_cached_key(|&id| (queue.stage(id), queue.records.queued_ms(id)));
        });
        let mut total = ids.len();
        let mut listed = Vec::new();
        for id in ids.into_iter().take(LISTED_MAX) {
            match self.describe(queue, id, has_content).await? {
                Some(described) => listed.push(described),
                None => total -= 1,
            }
        }
        Ok(Listing { total, listed })
    }

    /// Adds the total timeout and the progress of an activity, which its timer has.
    async fn add_progress(
        &self,
        record: &Envelope<'_>,
        listed: &mut Listed,
    ) -> Result<(), Failure> {
        let started = Started::of_envelope(record).map_err(Failure::boxed)?;
        let timer = stored_timer(&self.timers, &started.entity, &started.timer).await?;
        let Some(timer) = timer else { return Ok(()) };

        if !is_endless(timer.delay) {
            listed.timeout_at = Some(now_ms() + timer.delay.as_millis() as u64);
        }
        if let Some(steps) = timer.steps() {
            listed.finished_steps = steps.succeeded();
            listed.failed_steps = steps.failed();
        }
        if let Some(saved) = timer.activity.and_then(|awaited| awaited.progress) {
            let bulk = BulkProgress::decode(BulkProgress::NAME, 1, &saved.value);
            listed.progress_at = saved.at_ms;
            listed.counts = bulk.ok().map(|bulk| bulk.to_string());
        }
        Ok(())
    }

    /// Describes a pending record with its state in the scheduler. Returns `None` if it has ended.
    pub(crate) async fn describe(
        &self,
        queue: &Queue,
        id: u64,
        has_content: bool,
    ) -> Result<Option<Listed>, Failure> {
        let Some(queued) = payload(queue, id).await? else {
            return Ok(None);
        };

        let (kind, name, sender) =
            queue.with(|queue, _| (queue.kind, queue.name.clone(), queue.sender(id)));
        let record = envelope(&queued).map_err(Failure::boxed)?;
        let listed = describe(kind, &name, &record, sender.as_deref(), has_content);
        let mut listed = listed.map_err(Failure::boxed)?;

        if kind == QueueKind::Activity {
            self.add_progress(&record, &mut listed).await?;
            if self.holds.read(|holds| holds.awaits_call(&name, id)) {
                listed.step = Some(MOVED_STEP.into());
            } else if let Some(run) = run_of(queue, id)
                && let Some(open) = &*run.open_steps.locked()
            {
                let join = |all: String, next: String| format!("{all}, {next}");
                listed.step = open.keys().take(LISTED_MAX).cloned().reduce(join);
                let keys = open.values().take(LISTED_MAX);
                listed.step_key = keys.map(ToString::to_string).reduce(join);
            }
        }

        // The record may have ended during the reads above, so the queue is checked again.
        let is_paused = self
            .holds
            .read(|holds| holds.stored.paused.contains(&*name));
        Ok(queue.with(|queue, _| {
            let stage = match queue.stage(id) {
                // The pause of a queue lets a running attempt finish.
                stage if is_paused && stage != Stage::Running => Stage::Paused,
                stage => stage,
            };
            let now = Now::read();
            let due = queue.retry_due(id, now.instant).filter(|_| !is_paused);
            let is_quarantined = queue.was_quarantined(id) && !queue.is_running(id);
            let suspect = || Subject::delivery(&name, record.key).id(self.range);
            queue.records.contains(id).then(|| Listed {
                is_quarantined,
                // The suspect of a message or a timer is recorded in its receiver's range, as a
                // command. This ID selects only that of an outside call.
                suspect: (is_quarantined && queue.terms.is_external).then(suspect),
                id: format!("{}:{id}", self.range),
                stage,
                attempts: queue.records.attempts(id),
                failures: queue.failures(id),
                timeout_at: listed.timeout_at.filter(|_| !is_paused),
                next_at: due.map(|due| now.unix_ms + (due - now.instant).as_millis() as u64),
                error: queue.last_error(id),
                ..listed
            })
        }))
    }
}
