//! The operator's actions on a queue: `list`, `retry`, `retry-one` and `discard`. They cover the
//! whole cluster.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};
use treewarden_base::join::join_all;
use treewarden_persistence::outbox::plumbing::{DONE, TRIED, count_dead, numbers};
use treewarden_persistence::outbox::{DeadLetter, Outbox};
use treewarden_runtime::{Action, ActionOrder, Failure};

use super::{activities, complete};
use crate::base::{RANGES, Range};
use crate::delivery::kinds::work_of;
use crate::delivery::monitor::queue_names;
use crate::deployment::Wiring;
use crate::entity::Functions;
use crate::node::Shared;
use crate::protocol::inspection::{abbreviated, content};
use crate::protocol::{
    ENTITIES, Envelope, Handling, Note, OPERATE_BY, QueueKind, QueueOperation, Sender, name_of,
    sender_name,
};
use crate::supervision::hung_after;
use crate::tables::{Messaging, Queue, RangeState, append, serve_range};

/// The number of entries in a list, and of dead letters that are read at a time.
const PAGE: usize = 100;
/// The input that selects everything.
const ALL: &str = "all";
/// With this prefix, an ID also selects a delivery that is not failing, and an entity also selects
/// the timers that keep its activities pending.
const PENDING: &str = "pending:";
/// A list shows this many bytes of a delivery's content.
const CONTENT_BYTES: usize = 256;
/// How long a range has to respond to a list.
const LIST_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a range has to respond to a change.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(60);
/// A loop is discarded in rounds, because its running handlers still add messages.
const LOOP_ROUNDS_MAX: u32 = 10;
/// The pause between two rounds of discarding a loop.
const LOOP_PAUSE: Duration = Duration::from_millis(500);

/// The number of affected deliveries, and the lines of a list or the reason why a retry is refused.
type Found = (usize, Vec<String>);

pub(super) fn install(wiring: &mut Wiring) {
    let shared = Arc::downgrade(&wiring.shared);
    wiring.shared.system.actions().add(move || {
        let shared = shared.upgrade()?;
        let names = shared.try_get().map(queue_names).unwrap_or_default();
        let queue = |name| QueueActions {
            shared: shared.clone(),
            name,
        };
        let queues = names.into_iter().map(queue);
        Some(queues.flat_map(QueueActions::actions).collect())
    });

    serve_range(wiring, OPERATE_BY, operate);
}

async fn operate(
    shared: Arc<Shared>,
    state: Arc<RangeState>,
    (name, operation, by): (String, QueueOperation, String),
) -> Result<Found, Failure> {
    let Some(part) = Part::of(state, &name) else {
        return Ok(Found::default());
    };

    let count = match operation {
        QueueOperation::List => return part.list().await,
        QueueOperation::Retry => part.retry().await?,
        QueueOperation::RetryOne(id) => match part.hold_of(&shared, &name, &id) {
            Some(hold) => return Ok((0, vec![hold])),
            None => part.retry_one(&shared, &id).await?,
        },
        QueueOperation::Discard(wanted) => part.discard(&shared, &wanted, &by).await?,
    };
    Ok((count, Vec::new()))
}

pub(super) fn parse_id(wanted: &str) -> Option<(Range, u64)> {
    let (range, id) = wanted.split_once(':')?;
    Some((Range(range.parse().ok()?), id.parse().ok()?))
}

/// Returns the `type/key` of an input that selects an entity.
fn parse_entity(wanted: &str) -> Option<&str> {
    let wanted = wanted.strip_prefix(PENDING).unwrap_or(wanted);
    wanted.strip_prefix(ENTITIES)
}

fn parse_loop(wanted: &str) -> Option<u32> {
    let id = u32::from_str_radix(wanted.strip_prefix("loop:")?, 16);
    id.ok().filter(|id| *id != 0)
}

/// One queue in all ranges.
#[derive(Clone)]
struct QueueActions {
    shared: Arc<Shared>,
    name: String,
}

impl QueueActions {
    /// Returns the actions of this queue. The queue of an activity also has one that completes it.
    fn actions(self) -> impl Iterator<Item = Action> {
        let is_activity = QueueKind::Activity.has(&self.name);
        let complete =
            is_activity.then(|| complete::action(self.shared.clone(), self.name.clone()));

        let path: Arc<str> = format!("app/{}/{}", self.shared.name, self.name).into();
        let for_list = self.clone();
        let for_retry = self.clone();
        let lists = if is_activity {
            "Lists the failing and the oldest activities on all nodes. Changes nothing."
        } else {
            "Lists the failing deliveries and the dead letters on all nodes. Changes nothing."
        };
        let retries = "Retries the failed deliveries and the dead letters on all nodes now.";
        let discards = "Permanently deletes deliveries, on any node. The ones behind them \
                        continue. A running attempt is interrupted, but may still take effect.";
        let retries_one = "Retries one delivery or dead letter now, and interrupts its attempt.";
        let for_retry_one = self.clone();
        let retry_one = move |order: ActionOrder| for_retry_one.clone().retry_one(order.value);
        let discard = move |order: ActionOrder| self.clone().discard(order);
        [
            Action::new(path.clone(), "list", lists, move |_| {
                for_list.clone().list()
            })
            .read_only(),
            Action::new(path.clone(), "retry", retries, move |_| {
                for_retry.clone().retry()
            }),
            Action::new(path.clone(), "retry-one", retries_one, retry_one)
                .input("an ID from the list", ""),
            Action::new(path, "discard", discards, discard)
                .destructive()
                .input(
                    "an ID from the list, all, loop:ID, or entities/TYPE/KEY",
                    "",
                ),
        ]
        .into_iter()
        .chain(complete)
    }

    /// Runs an operation in all ranges, or only in the range that its ID names. Returns the sum of
    /// the results, and a line about the ranges that have failed, or an empty text.
    ///
    /// Only a discard records the operator `by`, so the other operations pass an empty text.
    async fn ask(&self, operation: QueueOperation, by: &str) -> (Found, String) {
        let timeout = match operation {
            QueueOperation::List => LIST_TIMEOUT,
            _ => CHANGE_TIMEOUT,
        };
        let shared = &self.shared;
        let request = &(&self.name, &operation, by);
        let ask = |range| shared.call_range_within::<Found>(range, OPERATE_BY, request, timeout);

        let mut found = Found::default();
        let mut errors = Vec::new();
        // An action on one delivery must not wait for the owners of other ranges.
        let only = match &operation {
            QueueOperation::Discard(id) | QueueOperation::RetryOne(id) => {
                parse_id(id.strip_prefix(PENDING).unwrap_or(id))
            }
            QueueOperation::List | QueueOperation::Retry => None,
        };
        let ranges = Range::all().filter(|range| only.is_none_or(|(only, _)| only == *range));
        for response in join_all(ranges.map(ask)).await {
            match response {
                Ok((count, lines)) => {
                    // The count covers everything, but all ranges share one page of lines.
                    found.0 += count;
                    found.1.extend(lines.into_iter().take(PAGE - found.1.len()));
                }
                Err(error) => errors.push(error),
            }
        }
        (found, incomplete(&errors))
    }

    async fn list(self) -> Result<String, Failure> {
        let ((total, mut lines), missing) = if QueueKind::Activity.has(&self.name) {
            let (found, errors) = activities::list(&self.shared, &self.name).await;
            (found, incomplete(&errors))
        } else {
            self.ask(QueueOperation::List, "").await
        };
        lines.insert(
            0,
            format!("listed: {} of {}", lines.len(), total.max(lines.len())),
        );
        Ok(lines.join("\n") + &missing)
    }

    async fn retry(self) -> Result<String, Failure> {
        let ((count, _), missing) = self.ask(QueueOperation::Retry, "").await;
        Ok(format!("retried: {count}{missing}"))
    }

    async fn retry_one(self, id: String) -> Result<String, Failure> {
        let operation = QueueOperation::RetryOne(id.trim().into());
        let ((count, holds), missing) = self.ask(operation, "").await;
        let cause = match holds.first() {
            _ if count > 0 => return Ok(format!("retried: {count}")),
            Some(hold) => hold.as_str(),
            None => "no failed delivery has this ID, or it is paused",
        };
        Err(Failure::msg(format!(
            "failed to retry {id:?}: {cause}{missing}"
        )))
    }

    /// Discards what the operator's input selects, and returns the text of the response. A *loop*
    /// is a set of messages whose handlers keep sending further ones.
    async fn discard(self, order: ActionOrder) -> Result<String, Failure> {
        // A key may end with a space, and is then another entity than the key without it.
        let wanted = order.value.trim_start();
        let wanted = match parse_entity(wanted) {
            Some(_) => wanted,
            None => wanted.trim_end(),
        };

        let mut count = 0;
        let mut rounds = 0;
        let missing = loop {
            let ((discarded, _), missing) = self
                .ask(QueueOperation::Discard(wanted.into()), &order.by)
                .await;
            count += discarded;
            rounds += 1;

            // Only a loop needs further rounds, because its handlers add new messages.
            if discarded == 0 || parse_loop(wanted).is_none() || rounds == LOOP_ROUNDS_MAX {
                break missing;
            }
            sleep(LOOP_PAUSE).await;
        };

        // `all` may find nothing. Any other input names something that the operator expects to
        // exist.
        if count == 0 && wanted != ALL {
            return Err(Failure::msg(format!(
                "failed to discard {wanted:?}: no delivery matches; enter an ID from the action \
                 list, {ALL}, loop:ID, or entities/TYPE/KEY{missing}"
            )));
        }
        tracing::warn!(
            target: "treewarden::app",
            queue = self.name,
            wanted,
            count,
            "an operator has discarded deliveries"
        );
        Ok(format!("discarded: {count}{missing}"))
    }
}

/// Returns a line about the ranges that have failed, or an empty text.
fn incomplete(errors: &[Failure]) -> String {
    let count = errors.len();
    let line = |first| format!("\nincomplete: {count} of {RANGES} ranges have failed; {first:#}");
    errors.first().map(line).unwrap_or_default()
}

/// A queue in one range.
struct Part {
    state: Arc<RangeState>,
    queue: Arc<Queue>,
    /// The journals of an outbox.
    outbox: Option<Outbox<()>>,
}

impl Part {
    fn of(state: Arc<RangeState>, name: &str) -> Option<Self> {
        let mut queues = state.queues().into_iter();
        let queue = queues.find(|candidate| candidate.with(|queue, _| *queue.name == *name))?;
        let is_external = queue.with(|queue, _| queue.terms.is_external);
        Some(Self {
            outbox: is_external.then(|| state.journals_of(&queue)),
            state,
            queue,
        })
    }

    /// Returns the number of stuck records and dead letters, and lines for the first of them. A
    /// record is *stuck* if its failure has lasted, or is certain to repeat.
    async fn list(&self) -> Result<Found, Failure> {
        let (mut total, stuck) = self.queue.with(|queue, _| {
            let line = |(id, error)| {
                let target = queue.target(id);
                let attempts = queue.records.attempts(id);
                let range = self.state.range;
                (
                    id,
                    format!("{range}:{id} {target}, attempts: {attempts}: {error:?}"),
                )
            };
            let stuck: Vec<_> = queue.stuck().take(PAGE).map(line).collect();
            (queue.stuck_count() + queue.dead_letters, stuck)
        });

        // The details get half of the caller's timeout, so that a slow store still yields a list.
        let mut lines = Vec::new();
        let has_content = true;
        let deadline = Instant::now() + LIST_TIMEOUT / 2;
        for (id, line) in stuck {
            let described =
                timeout_at(deadline, self.state.describe(&self.queue, id, has_content)).await;
            match described.unwrap_or_else(|_| Err(Failure::msg("the store is too slow"))) {
                Ok(Some(it)) => {
                    lines.push(line + &details(it.from, &it.content.unwrap_or_default()))
                }
                // The record has ended in the meantime.
                Ok(None) => {}
                // The operator needs its ID to discard it.
                Err(error) => lines.push(format!("{line}, unreadable: {:?}", error.to_string())),
            }
        }

        for dead in self.dead_letters(PAGE - lines.len()).await? {
            let key = dead.key;
            let attempts = dead.attempts;
            let (sender, error) = Sender::of_reason(&dead.reason);
            let from = sender_name(sender.as_ref(), dead.order.as_deref().unwrap_or_default());

            // `details` abbreviates the content, so it needs no limit here.
            let details = details(from, &content(&dead.payload, usize::MAX));
            lines.push(format!(
                "{key} dead letter, attempts: {attempts}: {error:?}{details}"
            ));
        }

        // Distant timers are on disk instead of in the queue, so an unreadable one is not among the
        // stuck records.
        if Arc::ptr_eq(&self.queue, &self.state.timers) {
            let range = self.state.range;
            let unreadable = self.state.disk_timers.unreadable();
            total += unreadable.len();
            let line = |(id, error)| format!("{range}:{id} timer on disk, unreadable: {error:?}");
            lines.extend(unreadable.into_iter().take(PAGE).map(line));
        }

        Ok((total, lines))
    }

    async fn retry(&self) -> Result<usize, Failure> {
        let now = Instant::now().into_std();
        let count = self.queue.with(|queue, _| queue.retry_now(now));
        if count > 0 {
            self.queue.wake();
        }
        Ok(count + self.take_all_dead(true).await?)
    }

    /// Returns the reason why a retry would not run this record.
    fn hold_of(&self, shared: &Shared, name: &str, wanted: &str) -> Option<String> {
        let (_, id) = parse_id(wanted)?;
        let functions = shared.get::<Functions>();
        let holds = &self.state.holds;
        let app = &shared.name;
        self.queue.with(|queue, _| {
            if !queue.records.contains(id) || queue.is_running(id) {
                None
            } else if queue.was_quarantined(id) {
                Some(format!(
                    "it is quarantined; use the action release of app/{app}/quarantine"
                ))
            } else {
                let pause = holds.read(|holds| functions.pause_of(name, &holds.stored))?;
                Some(format!(
                    "it is paused; use the action resume of app/{app}/deliveries with {pause}"
                ))
            }
        })
    }

    async fn retry_one(&self, shared: &Shared, wanted: &str) -> Result<usize, Failure> {
        let Some((_, id)) = parse_id(wanted).filter(|parsed| parsed.0 == self.state.range) else {
            return self.take_one_dead(true, wanted).await;
        };
        let is_running = self.queue.with(|queue, _| queue.is_running(id));
        if let Some(handling) = Handling::of(&self.queue, id).await {
            handling
                .interrupt(shared)
                .await
                .or_else(|error| if is_running { Err(error) } else { Ok(()) })?;
        } else if is_running && !self.interrupt_call(id) {
            return Err(Failure::msg(
                "its call is finishing on the previous owner of its range",
            ));
        }
        let now = Instant::now().into_std();
        let is_retried = self.queue.with(|queue, _| queue.retry_one(id, now));
        self.queue.wake();
        Ok(is_retried.into())
    }

    /// Has an outside call dropped. Returns `false` if it is out of reach.
    fn interrupt_call(&self, id: u64) -> bool {
        self.queue.with(|queue, _| {
            let awaits_call = self
                .state
                .holds
                .read(|holds| holds.awaits_call(&queue.name, id));
            if !awaits_call && queue.terms.is_external {
                queue.interrupted.push(id);
            } else if awaits_call && queue.terms.is_long {
                queue.recalled.insert(id);
            } else {
                return false;
            }
            true
        })
    }

    /// Returns the records whose handlers this node reports as hung, and that are not stuck yet.
    async fn hung(&self, shared: &Shared) -> Vec<u64> {
        let mut hung = Vec::new();
        for id in self
            .queue
            .with(|queue, _| queue.unstuck().collect::<Vec<_>>())
        {
            let elapsed = Handling::of(&self.queue, id)
                .await
                .and_then(|handling| handling.elapsed(shared));
            hung.extend((elapsed >= Some(hung_after(shared))).then_some(id));
        }
        hung
    }

    async fn discard(&self, shared: &Shared, wanted: &str, by: &str) -> Result<usize, Failure> {
        if !Arc::ptr_eq(&self.queue, &self.state.timers) {
            return self.discard_records(shared, wanted, by).await;
        }
        let disk_timers = &self.state.disk_timers;
        let _moves = disk_timers.moves.lock().await;
        let in_memory = self.discard_records(shared, wanted, by).await?;
        let range = self.state.range;
        let mut count = in_memory;
        let unreadable = disk_timers.unreadable().into_iter().map(|timer| timer.0);
        let unreadable =
            unreadable.filter(|&id| wanted == ALL || parse_id(wanted) == Some((range, id)));
        let pending = wanted
            .strip_prefix(PENDING)
            .and_then(parse_id)
            .filter(|parsed| parsed.0 == range && in_memory == 0);
        for id in unreadable
            .chain(pending.map(|parsed| parsed.1))
            .collect::<Vec<_>>()
        {
            count += disk_timers.discard_one(id).await?;
        }
        if let Some(entity) = parse_entity(wanted) {
            count += disk_timers.discard_entity(entity).await?;
        }
        Ok(count)
    }

    /// Returns the IDs of the records that `wanted` selects. A selected loop is also banned.
    fn select_for_discard(&self, shared: &Shared, wanted: &str) -> Vec<u64> {
        let range = self.state.range;
        let looping = parse_loop(wanted);

        self.queue.with(|queue, _| {
            let pending = queue.records.ids();
            let stuck = queue.stuck().map(|(id, _)| id);
            if let Some(looping) = looping {
                // The ban keeps the running handlers from multiplying the loop again.
                shared
                    .get::<Messaging>()
                    .backlog
                    .ban(looping, Instant::now().into_std());
                pending
                    .filter(|&id| queue.tag(id).looping == looping)
                    .collect()
            } else if let Some(entity) = parse_entity(wanted) {
                // An outside call has no receiving entity, and is selected by its sender.
                let name = name_of(entity);
                let is_wanted = |&id: &u64| match queue.sender(id) {
                    Some(sender) => sender.from == name,
                    None => queue.entity(id).is_some_and(|owner| **owner == *entity),
                };
                // An activity ends without an outcome if its timer is discarded, so only an input
                // with the prefix `pending:` selects such a timer.
                let spares_activities =
                    queue.kind == QueueKind::Timers && !wanted.starts_with(PENDING);
                pending
                    .filter(is_wanted)
                    .filter(|&id| !(spares_activities && queue.is_part_of_activity(id)))
                    .collect()
            } else if let Some(one) = wanted.strip_prefix(PENDING).and_then(parse_id) {
                pending.filter(|&id| (range, id) == one).collect()
            } else if wanted == ALL {
                // A stuck record is kept if it only waits for other deliveries or for the cluster.
                stuck.filter(|&id| !queue.is_waiting(id)).collect()
            } else {
                // The list has all activities, and the other records only if they are stuck.
                let is_listed = |id: u64| {
                    queue.terms.is_long
                        || queue.is_running(id)
                        || queue.stuck().any(|stuck| stuck.0 == id)
                };
                let one = parse_id(wanted)
                    .filter(|(of_range, _)| *of_range == range)
                    .map(|(_, id)| id);
                one.filter(|&id| queue.records.contains(id) && is_listed(id))
                    .into_iter()
                    .collect::<Vec<_>>()
            }
        })
    }

    /// Returns the sender of an outside call, or the receiver of any other record.
    fn entity_of(&self, id: u64) -> Option<String> {
        self.queue.with(|queue, _| match queue.sender(id) {
            Some(sender) => Some(sender.from.clone()),
            None => queue.entity(id).map(|entity| entity.to_string()),
        })
    }

    /// Discards the records and dead letters that `wanted` selects, and returns their number. `by`
    /// is the operator. Timers on disk are left to [`discard`](Self::discard).
    async fn discard_records(
        &self,
        shared: &Shared,
        wanted: &str,
        by: &str,
    ) -> Result<usize, Failure> {
        let range = self.state.range;
        let mut ids = self.select_for_discard(shared, wanted);

        // A timer whose handler hangs may not be stuck yet, so the selection can lack it.
        if wanted == ALL && Arc::ptr_eq(&self.queue, &self.state.timers) {
            ids.extend(self.hung(shared).await);
        }

        // The handlers are identified now, while their records are still in the queue.
        let mut handlings = Vec::new();
        for &id in &ids {
            handlings.extend(Handling::of(&self.queue, id).await);
        }

        // A record whose cancellation is refused stays. The refusal is reported only after the
        // other records have been discarded.
        let (work, name) = self
            .queue
            .with(|queue, _| (work_of(queue.kind), queue.name.clone()));
        let mut refusal = None;

        // A cancellation runs before the discard, for example to inform an entity that waits for
        // the record. `ids` is filled again with the records whose cancellation has succeeded.
        for page in std::mem::take(&mut ids).chunks(PAGE) {
            let entities: Vec<_> = page.iter().map(|&id| self.entity_of(id)).collect();
            let cancelling = page
                .iter()
                .map(|&id| work.cancel(shared, &self.queue, id, by));
            let cancelled = join_all(cancelling).await;

            let mut affected = BTreeSet::new();
            for ((&id, entity), cancelled) in page.iter().zip(entities).zip(cancelled) {
                match cancelled {
                    Ok(()) => {
                        ids.push(id);
                        affected.extend(entity);
                    }
                    Err(error) => refusal = Some((id, error)),
                }
            }
            if !affected.is_empty() {
                tracing::warn!(
                    target: "treewarden::app",
                    queue = &*name, entities = ?affected, "discarding deliveries of these entities"
                );
            }
        }

        // The oldest go last, because each of them lets the one behind it start.
        for ids in ids.rchunks(4096) {
            let done: Vec<_> = ids.iter().rev().map(|&id| numbers(&[id])).collect();
            append(&self.queue.journal, DONE, &done).await?;
            self.queue.wake();
        }
        if !ids.is_empty() {
            // The queue removes the records when it reads their `done` events. That precedes the
            // interruptions, so that an interrupted record is not attempted again.
            self.queue.catch_up().await?;
        }

        self.queue.with(|queue, _| {
            // The dispatcher drops the running calls of these records once it is woken.
            if queue.terms.is_external {
                queue.interrupted.extend(&ids);
            }
        });
        if !ids.is_empty() {
            self.queue.wake();
        }
        // A handler that cannot be reached stays in the health of its own node.
        join_all(handlings.iter().map(|handling| handling.interrupt(shared))).await;

        if let Some((id, error)) = refusal {
            return Err(Failure::msg(format!(
                "the entity of {range}:{id} has refused the cancellation: {error}; retry, or discard \
                 {PENDING}{ENTITIES}TYPE/KEY in the queue of timers, which deletes all its timers \
                 and ends its activities without outcomes"
            )));
        }
        let resend = false;
        let dead = match wanted {
            ALL => self.take_all_dead(resend).await?,
            _ => self.take_one_dead(resend, wanted).await?,
        };
        Ok(ids.len() + dead)
    }

    async fn dead_letters(&self, at_most: usize) -> Result<Vec<DeadLetter>, Failure> {
        match &self.outbox {
            Some(outbox) => Ok(outbox.dead_letters(at_most).await?),
            None => Ok(Vec::new()),
        }
    }

    async fn take_all_dead(&self, resend: bool) -> Result<usize, Failure> {
        let Some(outbox) = &self.outbox else {
            return Ok(0);
        };
        let mut taken = 0;
        // The count bounds the loop, because a resent letter can die again at once.
        let count = count_dead(outbox).await?;
        while taken < count {
            let letters = self.dead_letters(PAGE.min(count - taken)).await?;
            if letters.is_empty() {
                break;
            }
            taken += self.take_dead(outbox, &letters, resend).await?;
        }
        Ok(taken)
    }

    async fn take_one_dead(&self, resend: bool, key: &str) -> Result<usize, Failure> {
        let (Some(outbox), Ok(key)) = (&self.outbox, u128::from_str_radix(key, 16)) else {
            return Ok(0);
        };
        let name = self.queue.with(|queue, _| queue.name.clone());
        let is_wanted = |_: &str, letter: &Envelope<'_>| letter.key == key;
        let found = self.state.find_dead(&name, &is_wanted).await?;
        let Some((sequence, _)) = found.into_iter().find(|(_, is_wanted)| *is_wanted) else {
            return Ok(0);
        };
        let letters = outbox.dead_letters_at([sequence].into()).await?;
        self.take_dead(outbox, &letters, resend).await
    }

    /// Resends or deletes dead letters, and returns their number.
    async fn take_dead(
        &self,
        outbox: &Outbox<()>,
        letters: &[DeadLetter],
        resend: bool,
    ) -> Result<usize, Failure> {
        let (taken, note) = if resend {
            let note = self.expect_senders(letters).await?;
            (outbox.send_again(letters).await?, note.encode())
        } else {
            (outbox.discard(letters).await?, None)
        };
        self.queue
            .with(|queue, _| queue.dead_letters = queue.dead_letters.saturating_sub(taken));
        self.queue.wake();
        if let Some(note) = note {
            append(&self.queue.journal, TRIED, &[note]).await?;
            self.queue.wake();
        }
        Ok(taken)
    }

    /// Gives the scheduler the senders of letters that are about to be resent, and returns their
    /// note.
    async fn expect_senders(&self, letters: &[DeadLetter]) -> Result<Note, Failure> {
        // The end of the letters' previous attempts would remove the senders again.
        self.queue.catch_up().await?;
        let mut note = Note::default();
        for letter in letters {
            if let (Some(sender), _) = Sender::of_reason(&letter.reason) {
                let tag = letter.key.bits() as u64;
                self.queue
                    .with(|queue, _| queue.senders.expect(tag, sender.clone()));
                note.0.push((sender, vec![tag]));
            }
        }
        Ok(note)
    }
}

/// Describes the sender and the content of a delivery.
fn details(from: Option<String>, content: &str) -> String {
    let from = from
        .map(|from| format!(", from {from:?}"))
        .unwrap_or_default();
    format!("{from}, content: {}", abbreviated(content, CONTENT_BYTES))
}
