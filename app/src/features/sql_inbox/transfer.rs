//! Moves one batch of a lane's rows to the queue of messages of its range.
//!
//! The messages commit with a [`Receipt`], and the rows are then deleted in one transaction with
//! that receipt's number. A transfer expects that number to be the journal's last one. If it is not,
//! the transfer only deletes the rows of the later receipts. So a row takes effect once, wherever a
//! process is killed, however many transfers run, and if the database loses the deletion.
//!
//! No position in the table is kept, so the order in which transactions commit has no effect.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::time::{Instant, timeout};
use tokio_postgres::types::Type;
use tokio_postgres::{Row, Transaction};
use treewarden_persistence::outbox::plumbing::{QUEUED, VERSION, now_ms};
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_runtime::Failure;

use super::commands::{Converted, Exposed, encoded_digits, undecoded};
use super::receipts::{self, EXPIRE_EVERY};
use super::schema::{Inbox, LANES, TIMEOUT};
use crate::base::{Range, range_count};
use crate::node::Shared;
use crate::protocol::inspection::Stage;
use crate::protocol::sql_inbox::{Receipt, Request, Transferred};
use crate::protocol::{CauseId, Lineage, Message, Record, Variant, flow};
use crate::scheduler::{Scheduler, Sending};
use crate::tables::{Messaging, RangeState};

/// The sender of the messages, for operators.
const SENDER: &str = "sql";

const BATCH_ROWS: usize = 256;
const BATCH_BYTES: usize = 2 << 20;
/// Rows stay in the table while their range has this many undelivered messages.
const PENDING_MAX: usize = 1024;
/// A receiver with this many of them no longer holds back the others of its lane.
const PENDING_EACH: usize = 64;
/// Once the backlog has refused this many receivers, a transfer skips their whole entity types. The
/// backlog then refuses a command, and a search behind each of its receivers would take too long.
const REFUSED_MAX: usize = 64;
const ERROR_BYTES_MAX: usize = 1024;
const SENT_US: &str = "(extract(epoch FROM sent_at) * 1000000)::bigint";

pub(super) fn range_of(lane: u16) -> Range {
    Range(lane * range_count() / LANES)
}

/// Serves the watcher's request to transfer one batch of a lane. With `may_skip`, a full queue
/// still takes the rows of receivers that are not behind.
pub(super) async fn run(
    shared: Arc<Shared>,
    inbox: Arc<Inbox>,
    store: Store,
    Request { lane, may_skip }: Request,
) -> Result<Transferred, Failure> {
    // The claim is decided before a connection is taken, because the decision may need one.
    timeout(TIMEOUT, inbox.ownership.confirm()).await??;

    let range = range_of(lane);
    let state = shared.get::<Messaging>().range(range, &store);

    // The queue must count the messages of the previous batch before its capacity is checked.
    state.messages.catch_up().await?;
    let skipped = state
        .messages
        .with(|queue, _| receivers_to_skip(queue, may_skip));
    let Some(skipped) = skipped else {
        return Ok(Transferred::Full);
    };

    let transfer = Transfer {
        shared: &shared,
        inbox: &inbox,
        state: &state,
        lane: lane.cast_signed(),
        receipts: receipts::journal(&store, lane),
        skipped,
    };
    let transfer = &transfer;
    inbox
        .transact(|transaction, _| Box::pin(transfer.run(transaction)))
        .await
}

/// Returns the receivers whose rows stay in the table, or `None` if all rows do.
fn receivers_to_skip(queue: &Scheduler, may_skip: bool) -> Option<Vec<String>> {
    if queue.records.len() < PENDING_MAX {
        return Some(Vec::new());
    }
    if !may_skip {
        return None;
    }
    let stuck: HashSet<_> = queue
        .records
        .ids()
        .filter(|id| matches!(queue.stage(*id), Stage::Failing | Stage::Paused))
        .filter_map(|id| queue.entity(id))
        .collect();
    let mut counts = HashMap::<_, usize>::new();
    for receiver in queue.records.ids().filter_map(|id| queue.entity(id)) {
        *counts.entry(receiver).or_default() += 1;
    }
    counts.retain(|receiver, count| *count >= PENDING_EACH || stuck.contains(receiver));
    let others = queue.records.len() - counts.values().sum::<usize>();
    (others < PENDING_MAX).then(|| counts.keys().map(ToString::to_string).collect())
}

struct Transfer<'a> {
    shared: &'a Shared,
    inbox: &'a Inbox,
    state: &'a RangeState,
    lane: i16,
    receipts: Journal,
    skipped: Vec<String>,
}

/// The messages that selected rows have become.
struct Batch {
    /// It names the rows of the messages.
    receipt: Receipt,
    messages: Vec<Vec<u8>>,
    has_dead_letters: bool,
    /// The receivers that the backlog has refused, as `type/key` with the key text of their rows.
    refused: BTreeSet<String>,
}

impl Transfer<'_> {
    /// Moves one batch, or only catches up with earlier receipts. The lock on the lane's row makes
    /// the transfers of a lane take turns.
    async fn run(&self, transaction: &Transaction<'_>) -> Result<Transferred, Failure> {
        let schema = &self.inbox.schema;
        // If this transaction is lost, the next one repeats its deletions, so its commit need not
        // wait for the disk.
        let lock = format!(
            "SELECT receipt, set_config('synchronous_commit', 'off', true)
            FROM {schema}.inbox_lane WHERE lane = $1 AND app = $2 FOR UPDATE"
        );
        let lane = [
            (&self.lane as _, Type::INT2),
            (&self.inbox.app as _, Type::TEXT),
        ];
        let row = transaction.query_typed_one(&lock, &lane).await?;
        let owner = self.inbox.owner_row();
        self.inbox
            .ownership
            .verify(transaction.client(), &owner)
            .await?;

        // Until the numbers agree, the table can have rows that are already in the queue.
        let confirmed = row.try_get::<_, i64>(0)?.cast_unsigned();
        if confirmed != self.receipts.last_sequence() {
            // `Batch` makes the watcher ask again, for further receipts or for new rows.
            self.reconcile(transaction, confirmed).await?;
            return Ok(Transferred::Batch);
        }

        let Some(batch) = self.next_batch(transaction).await? else {
            // The rows of skipped receivers may remain, so the lane then counts as full instead of
            // empty.
            return Ok(if self.skipped.is_empty() {
                Transferred::Nothing
            } else {
                Transferred::Full
            });
        };

        // The messages commit first, so a crash leaves a receipt instead of losing them. If all
        // rows have become dead letters, there is nothing to commit, and no receipt.
        if !batch.messages.is_empty() {
            self.commit(confirmed, &batch.receipt, &batch.messages)
                .await?;
            self.delete(transaction, confirmed + 1, &batch.receipt)
                .await?;
            let retention = self.shared.idempotency_retention;
            if confirmed.is_multiple_of(EXPIRE_EVERY)
                && let Err(error) = receipts::expire(&self.receipts, confirmed, retention).await
            {
                tracing::warn!(target: "treewarden::app", %error, "failed to expire receipts");
            }
        }
        Ok(Transferred::Batch)
    }

    /// Deletes the rows of the next receipts that the database has not confirmed.
    ///
    /// `confirmed` is the number of the last receipt whose rows the database has deleted. If it is
    /// beyond the end of the journal, it is lowered to that end.
    async fn reconcile(
        &self,
        transaction: &Transaction<'_>,
        confirmed: u64,
    ) -> Result<(), Failure> {
        let mut last = self.receipts.last_sequence();
        if confirmed > last {
            // The store was restored or replaced, and uses these numbers again. If the lower number
            // were lost, the old one would confirm new receipts whose rows remain.
            transaction
                .batch_execute("SET LOCAL synchronous_commit = on")
                .await?;
        } else if confirmed + 1 < self.receipts.first_sequence() {
            tracing::warn!(
                target: "treewarden::app",
                lane = self.lane,
                "the SQL inbox is older than idempotency_retention; its messages may be repeated"
            );
        }

        let mut all = Receipt::default();
        for (sequence, receipt) in receipts::after(&self.receipts, confirmed).await? {
            all.ids.extend(receipt.ids);
            all.sent_us.extend(receipt.sent_us);
            last = sequence;
        }

        if !all.ids.is_empty() {
            // The store may remember commits that its database has lost. A write would then fail.
            // So an empty receipt proves that the others are durable, before their rows are
            // deleted.
            let empty = Receipt::default().encode();
            let proof = [NewEvent::new(Receipt::NAME, 1, &empty)];
            self.receipts.append(Expected::Any, &proof).await?;
        }
        self.delete(transaction, last, &all).await
    }

    /// Returns the next batch that takes rows from the table, or `None` if no row is due. It searches
    /// behind the rows that the backlog refuses, and fails if it finds no others.
    async fn next_batch(&self, transaction: &Transaction<'_>) -> Result<Option<Batch>, Failure> {
        let mut skipped = self.skipped.clone();
        let mut refused = 0;
        loop {
            let rows = self.select(transaction, &skipped).await?;
            if rows.is_empty() && refused == 0 {
                return Ok(None);
            } else if rows.is_empty() {
                return Err(Failure::msg("too many messages wait; see backlog_max"));
            }

            let batch = self.convert(transaction, &rows).await?;
            if !batch.messages.is_empty() || batch.has_dead_letters {
                return Ok(Some(batch));
            }

            // The backlog has refused all these rows.
            refused += batch.refused.len();
            if refused < REFUSED_MAX {
                skipped.extend(batch.refused);
            } else {
                let types = rows.iter().map(|row| row.try_get::<_, String>(2));
                skipped.extend(types.collect::<Result<BTreeSet<_>, _>>()?);
            }
        }
    }

    /// Returns the next rows of the lane that are due, except those of the receivers and the entity
    /// types in `skipped`.
    ///
    /// The limit of bytes counts only the rows before each one, so the first row is always
    /// returned.
    async fn select(
        &self,
        transaction: &Transaction<'_>,
        skipped: &[String],
    ) -> Result<Vec<Row>, Failure> {
        let schema = &self.inbox.schema;
        let of_lane = format!(
            "FROM {schema}.inbox WHERE lane = $1
            AND entity_type <> ALL ($2) AND entity_type || '/' || key <> ALL ($2)"
        );

        // A delayed row takes its place as if it was sent when it became due. The other rows keep
        // the order of their IDs, even if the clock has gone back.
        // A row without a delay has '-infinity' as its `due_at`.
        let select = format!(
            "SELECT id, {SENT_US}, entity_type, key, command, arguments FROM (
                SELECT *, sum(octet_length(arguments))
                    OVER (ORDER BY place, id) - octet_length(arguments) AS bytes_before
                FROM (
                    (SELECT *, max(sent_at) OVER (ORDER BY due_at, id) AS place
                    {of_lane} AND due_at <= '-infinity' ORDER BY due_at, id LIMIT {BATCH_ROWS})
                    UNION ALL
                    (SELECT *, due_at {of_lane} AND due_at > '-infinity'
                    AND due_at <= (SELECT clock_timestamp()) ORDER BY due_at, id LIMIT {BATCH_ROWS})
                ) AS oldest
            ) AS sized WHERE bytes_before < {BATCH_BYTES} ORDER BY place, id LIMIT {BATCH_ROWS}"
        );

        // The statistics of this table are often wrong, and a sort would read the whole lane.
        let plan =
            "SET LOCAL enable_sort = off; SET LOCAL enable_seqscan = off; SET LOCAL jit = off";
        transaction.batch_execute(plan).await?;
        let values = [
            (&self.lane as _, Type::INT2),
            (&skipped as _, Type::TEXT_ARRAY),
        ];
        Ok(transaction.query_typed(&select, &values).await?)
    }

    /// Returns the records for the queue, and moves invalid rows to the dead letters.
    ///
    /// A row that the backlog refuses stays in the table. So do the later rows of its receiver, which
    /// keeps their order.
    async fn convert(&self, transaction: &Transaction<'_>, rows: &[Row]) -> Result<Batch, Failure> {
        let backlog = &self.shared.get::<Messaging>().backlog;
        let mut receipt = Receipt {
            at_ms: now_ms(),
            ..Receipt::default()
        };
        let mut messages = Vec::new();
        let mut bytes = 0;
        let mut has_dead_letters = false;
        let mut refused = BTreeSet::new();

        for row in rows {
            let address = format!(
                "{}/{}",
                row.try_get::<_, &str>(2)?,
                row.try_get::<_, &str>(3)?
            );
            if refused.contains(&address) {
                continue;
            }

            let id: i64 = row.try_get(0)?;
            let sent_us: i64 = row.try_get(1)?;
            let (receiver, command) = match self.decode(transaction, row).await? {
                Ok(converted) => converted,
                Err(error) => {
                    self.bury(transaction, id, error.to_string(), !has_dead_letters)
                        .await?;
                    has_dead_letters = true;
                    continue;
                }
            };

            // A row does not come from the handler of a message, so it relays no flow, and any full
            // account of the backlog refuses it.
            let flow = flow(&receiver, &command);
            let sending = Sending {
                sender: SENDER,
                receiver: &receiver,
                flow,
                relays: None,
            };
            if backlog.admit(sending, Instant::now().into_std()).is_err() {
                refused.insert(address);
                continue;
            }
            bytes += command.len();

            // A row that is transferred again after a restore asks for the same effects.
            let cause = u128::from(sent_us.cast_unsigned()) << 64 | u128::from(id.cast_unsigned());
            let message = Message {
                from: SENDER.into(),
                command: command.into(),
                trace: None,
                cause: Some(CauseId::of_key(cause)),
            };
            let key = Lineage::default().key(flow);
            messages.push(message.queued_with(key, &receiver, receipt.at_ms));
            receipt.ids.push(id);
            receipt.sent_us.push(sent_us);

            // A command can be much larger than its arguments, and a commit has a limit.
            if bytes >= BATCH_BYTES {
                break;
            }
        }
        Ok(Batch {
            receipt,
            messages,
            has_dead_letters,
            refused,
        })
    }

    /// Returns the receiver and the command of a row, or why it is invalid in every release.
    async fn decode(&self, transaction: &Transaction<'_>, row: &Row) -> Result<Converted, Failure> {
        let entity_type: &str = row.try_get(2)?;
        let mut key: String = row.try_get(3)?;
        let name: &str = row.try_get(4)?;
        let arguments: &str = row.try_get(5)?;

        // An invalid key is a dead letter, whatever its command is.
        if let Some(known) = Exposed::find(&self.inbox.commands, entity_type, name) {
            let converted = known.message(&key, arguments);
            match known.key(&key).filter(|_| converted.is_err()) {
                Some(normal)
                    if self
                        .is_of_other_release(transaction, &known, arguments)
                        .await? =>
                {
                    key = normal
                }
                _ => return Ok(converted),
            }
        }

        // The queue retries it, and holds back the later messages to its entity.
        Ok(undecoded(name, arguments).map(|command| (format!("{entity_type}/{key}"), command)))
    }

    /// Returns whether arguments that do not decode can be valid in another release.
    async fn is_of_other_release(
        &self,
        transaction: &Transaction<'_>,
        known: &Exposed,
        arguments: &str,
    ) -> Result<bool, Failure> {
        // This release lacks the variant of the command, or the row is a typed call, whose encoded
        // arguments cannot be compared by name.
        if known.variant == Variant::Unknown || encoded_digits(arguments).is_some() {
            return Ok(true);
        }

        // Only named arguments can show a difference between releases.
        let Some(names) = known.arguments().filter(|_| arguments.starts_with('{')) else {
            return Ok(false);
        };

        // Either this release lacks an argument, or a running one has removed an argument.
        // `$1::jsonb - $2` has the given arguments that this release does not know. The subquery
        // finds a process that knows all given arguments, and lacks one of this release.
        let select = format!(
            "SELECT $1::jsonb - $2 <> '{{}}' OR EXISTS (
                SELECT FROM {}.inbox_command WHERE entity_type = $3 AND command = $4
                AND expires_at > now() AND $1::jsonb - arguments = '{{}}' AND NOT arguments @> $2
            )",
            self.inbox.schema
        );
        let values = [
            (&arguments as _, Type::TEXT),
            (&names as _, Type::TEXT_ARRAY),
            (&known.entity_type as _, Type::TEXT),
            (&known.command as _, Type::TEXT),
        ];
        Ok(transaction
            .query_typed_one(&select, &values)
            .await?
            .try_get(0)?)
    }

    /// Makes a row a dead letter. Only the first one of a batch is logged.
    async fn bury(
        &self,
        transaction: &Transaction<'_>,
        id: i64,
        mut error: String,
        is_first: bool,
    ) -> Result<(), Failure> {
        error.truncate(error.floor_char_boundary(ERROR_BYTES_MAX));
        let error = error.replace('\0', "\\0");
        if is_first {
            tracing::warn!(target: "treewarden::app", id, error, "a message from SQL is invalid; see the table inbox_dead");
        }

        let schema = &self.inbox.schema;
        let bury = format!(
            "WITH dead AS (DELETE FROM {schema}.inbox WHERE id = $1 RETURNING *)
            INSERT INTO {schema}.inbox_dead
            SELECT id, sent_at, entity_type, key, command, arguments::jsonb, sent_by, $2 FROM dead
            ON CONFLICT DO NOTHING"
        );
        let values = [(&id as _, Type::INT8), (&error as _, Type::TEXT)];
        transaction.execute_typed(&bury, &values).await?;
        Ok(())
    }

    /// Adds the messages to the queue, unless another transfer has followed the receipt `confirmed`.
    async fn commit(
        &self,
        confirmed: u64,
        receipt: &Receipt,
        messages: &[Vec<u8>],
    ) -> Result<(), Failure> {
        let gate = self.shared.write_gate.check(&self.state.range.key());
        gate.map_err(|refusal| Failure::msg(refusal.cause))?;
        let queue = &self.state.messages;
        let events = messages.iter();
        let events: Vec<_> = events
            .map(|queued| NewEvent::new(QUEUED, VERSION, queued))
            .collect();
        let receipt = receipt.encode();
        let receipt = [NewEvent::new(Receipt::NAME, 1, &receipt)];
        // The mark wakes the dispatcher, even if this future is dropped.
        let mut writing = queue.mark(u32::MAX, None);
        let transaction = self.state.store.transaction();
        let transaction = transaction.append(&self.receipts, Expected::At(confirmed), &receipt);
        let transaction = transaction.append(&queue.journal, Expected::Any, &events);
        transaction.commit().await?;
        writing.mark_durable();
        let received = &self.inbox.monitor.received;
        received.fetch_add(messages.len() as u64, Ordering::Relaxed);
        Ok(())
    }

    async fn delete(
        &self,
        transaction: &Transaction<'_>,
        sequence: u64,
        receipt: &Receipt,
    ) -> Result<(), Failure> {
        let schema = &self.inbox.schema;
        let delete = format!(
            "WITH deleted AS (
                DELETE FROM {schema}.inbox USING unnest($3, $4) AS received (id, sent_us)
                WHERE inbox.id = received.id AND {SENT_US} = sent_us
            )
            UPDATE {schema}.inbox_lane SET receipt = $2 WHERE lane = $1"
        );
        let sequence = sequence.cast_signed();
        let values = [
            (&self.lane as _, Type::INT2),
            (&sequence as _, Type::INT8),
            (&receipt.ids as _, Type::INT8_ARRAY),
            (&receipt.sent_us as _, Type::INT8_ARRAY),
        ];
        transaction.execute_typed(&delete, &values).await?;
        Ok(())
    }
}
