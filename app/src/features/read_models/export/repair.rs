//! Corrects rows from the present state of their entities, where no change will do that.
//!
//! A rebuild never drops or empties the table. Each store first [sweeps](Export::sweep) the rows
//! that are ahead of their entities, and its changes then overwrite the others. Refused rows are
//! [retried](maintain) in the same way. Both lock the store's cursor, so no batch overtakes them.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_postgres::types::Type;
use treewarden_base::join::try_join_all;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::follow::FollowError;
use treewarden_persistence::{Journal, Store};
use treewarden_runtime::Failure;

use super::table::{Origin, Row, unescape};
use super::values::{Encoded, Value, recover};
use super::{Export, READ_TOGETHER, Source};
use crate::base::Range;
use crate::features::read_models::postgres::{Database, PostgresPart, PostgresParts};
use crate::features::read_models::view::latest_rows;

/// The number of keys that one transaction of a sweep checks.
const SWEEP_KEYS: usize = 512;
const MAINTAIN_EVERY: Duration = Duration::from_secs(5);
const START_PAUSE: Duration = Duration::from_millis(250);

/// A row to correct. `event` is 0 for a state, and for the deletion of events.
struct Stale {
    key: String,
    event: u64,
}

impl Export {
    fn journal(&self, store: &Store, key: &str) -> Journal {
        store.journal(format!("{}/{key}", self.entity_type))
    }

    /// Returns the row that the table should have now, or a deletion if it should have none. Returns
    /// `None` for an event that its entity has deleted after a snapshot.
    async fn present(
        &self,
        store: &Store,
        Stale { key, event }: &Stale,
    ) -> Result<Option<Row>, Failure> {
        let journal = self.journal(store, key);
        let mut sequence = journal.load().await?;

        // `event` is 0 for a state, and for a request to delete events. In an export of events, 0
        // is never stored, so the rows beyond the end of the journal are deleted.
        let is_stored = (journal.first_sequence().max(1)..=sequence).contains(event);
        if !is_stored && (1..=sequence).contains(event) {
            return Ok(None);
        }

        // The sequence number 0 means that the entity does not exist. The deletion then removes all
        // its rows.
        if sequence == 0 || self.table.has_events && !is_stored {
            return Ok(Some(Row::delete_after(key, sequence)));
        }

        // The entity can be deleted during the read. The caller then starts again.
        let changed = || FollowError::CursorChanged;
        let value = match &self.source {
            Source::Events(json) => {
                sequence = *event;
                let mut replay = journal.replay(sequence..=sequence);
                let events = replay.next().await?;
                let event = events
                    .and_then(|events| events.iter().next())
                    .ok_or_else(changed)?;
                Encoded::new(event.name, event.version, event.payload).value(*json)
            }
            Source::StoredStates(json) => {
                // `u64::MAX` selects the newest state, which may have been written since the load.
                let state = journal.snapshot(u64::MAX).await?.ok_or_else(changed)?;
                sequence = state.sequence;
                Encoded::new(&state.name, state.version, &state.payload).value(*json)
            }
            Source::FoldedStates(new) => {
                let folded = recover(&journal, new(), sequence).await?;
                folded.ok_or_else(changed)?.value()
            }
            Source::View(view, json) => match latest_rows(view, &[key]).await?.first() {
                Some(row) => Value::new(None, &|| json(row)),
                None => return Ok(Some(Row::delete_after(key, 0))),
            },
        };

        Ok(Some(Row {
            key: key.clone(),
            sequence,
            time: journal.written_at(sequence).await?,
            value: Some(value),
        }))
    }

    /// Describes a refused event that can no longer be exported.
    fn loss(&self, Stale { key, event }: &Stale) -> Result<String, Failure> {
        let cursors = &self.table.cursors;
        Ok(format!(
            "key {key:?}: the entity has deleted its event {event}, so only a backup has it; \
             accept that with DELETE FROM {} WHERE app = '{}' AND name = '{}'",
            cursors.table()?,
            cursors.app,
            self.table.refusal(key, *event)
        ))
    }

    /// Writes the present for some rows of a store, and describes those that are refused.
    async fn correct(
        &self,
        part: &PostgresPart<Self>,
        stale: &[Stale],
    ) -> Result<Vec<String>, Failure> {
        let cursors = &self.table.cursors;
        let correcting = cursors.transact(|transaction, _| {
            Box::pin(async {
                part.lock(transaction).await?;
                let reads = stale.iter().map(|row| self.present(&part.store, row));
                let present = try_join_all(reads.collect::<Vec<_>>()).await?;

                // The note of a lost event stays, so that it is reported until an operator acts.
                let mut rows = Vec::new();
                let mut causes = Vec::new();
                for (stale, row) in stale.iter().zip(present) {
                    let Some(row) = row else {
                        causes.push(self.loss(stale)?);
                        continue;
                    };
                    let note = self.table.refusal(&stale.key, stale.event);
                    cursors.remove_note(transaction, &note).await?;
                    rows.push(row);
                }
                causes.extend(
                    self.table
                        .write(transaction, &rows, Origin::Present)
                        .await?,
                );
                Ok(causes)
            })
        });
        correcting.await
    }

    /// Corrects the rows whose changes the store does not have. Their entities were deleted while
    /// the export was behind, or a restore has lost those changes.
    ///
    /// The build has begun, so it receives the deletion of each entity that the sweep still finds.
    pub(super) async fn sweep(&self, part: &PostgresPart<Self>) -> Result<(), Failure> {
        let select = format!(
            "SELECT key_range, key, max(sequence) FROM {}
            WHERE (key_range, key) >= ($1, $2) AND key_range <= {}
            GROUP BY 1, 2 ORDER BY 1, 2 LIMIT {SWEEP_KEYS}",
            self.table.name()?,
            part.ranges.iter().last().expect("a store has a range")
        );

        // Each page starts at the last key of the previous one. The comparison includes that key,
        // because the first page must include the empty key. A second check is harmless.
        let mut range = part.ranges.home().0.cast_signed();
        let mut key = String::new();
        loop {
            let client = self.table.cursors.pool.get().await?;
            let first = [(&range as _, Type::INT2), (&key as _, Type::TEXT)];
            let page = client.watch(client.query_typed(&select, &first)).await??;

            // `correct` takes its own connection, so this one returns to the pool first.
            drop(client);

            let mut checks = Vec::new();
            for row in &page {
                checks.push(async move {
                    let key = unescape(row.try_get(1)?);
                    let stored = self.journal(&part.store, &key).load().await?;

                    // A deleted entity has the sequence number 0, so each of its rows is ahead.
                    let is_ahead = row.try_get::<_, i64>(2)? > stored.cast_signed();
                    Ok::<_, Failure>(is_ahead.then_some(Stale { key, event: 0 }))
                });
            }
            let stale: Vec<_> = try_join_all(checks).await?.into_iter().flatten().collect();
            for stale in stale.chunks(READ_TOGETHER) {
                self.correct(part, stale).await?;
            }

            // A page that is not full is the last one.
            let Some(last) = page.get(SWEEP_KEYS - 1) else {
                return Ok(());
            };
            range = last.try_get(0)?;
            key = last.try_get(1)?;
        }
    }

    /// Retries a sample of the refused rows of this process, and returns whether any has passed.
    ///
    /// It also updates the health report. The sample is random, so that rows that are always
    /// refused cannot keep the others from their retry.
    async fn retry(&self, parts: &PostgresParts<Self>) -> Result<bool, Failure> {
        let parts = parts.all();
        let ranges: Vec<_> = parts
            .iter()
            .flat_map(|part| part.target.ranges.iter())
            .map(|range| range.0)
            .collect();
        let cursors = &self.table.cursors;

        // The note of a refused row has the entity's key in the column `cursor`, and the sequence
        // number of its event in `generation`.
        let select = format!(
            "SELECT cursor, generation, count(*) OVER () FROM {}
            WHERE app = '{}' AND starts_with(name, '{}') AND store = ANY (ARRAY{ranges:?}::int[])
            ORDER BY random() LIMIT {READ_TOGETHER}",
            cursors.table()?,
            cursors.app,
            self.table.refusals()
        );
        let notes = cursors.query(&select).await?;

        let mut passed = 0;
        let mut example = String::new();
        for note in &notes {
            let key = unescape(note.try_get(0)?);
            let event = note.try_get::<_, i64>(1)?.cast_unsigned();
            let range = Range::of(&key);
            let part = parts
                .iter()
                .find(|part| part.target.ranges.iter().any(|own| own == range));
            let part = part.ok_or_else(|| Failure::msg("a note has the wrong range"))?;

            // Each row has its own transaction. An empty list of causes means that it has passed.
            let corrected = self.correct(&part.target, &[Stale { key, event }]).await;
            match corrected.map(|mut causes| causes.pop()) {
                Ok(None) => passed += 1,
                Ok(Some(cause)) => example = cause,
                // One store that is failing or has moved must not hold back the others.
                Err(error) if example.is_empty() => example = format!("{error:#}"),
                Err(_) => {}
            }
        }

        // Each note of the sample also has the number of all notes, before the `LIMIT`.
        let total: i64 = notes.first().map_or(Ok(0), |note| note.try_get(2))?;
        let count = total as usize - passed;
        let detail =
            format!("{count} in all, such as {example}; correct the entities or the table");
        *self.refused.locked() = (count > 0).then_some(detail);
        Ok(passed > 0)
    }
}

/// Keeps checking the table, and retrying its refused rows.
pub(super) async fn maintain(database: Arc<Database<Export>>, parts: PostgresParts<Export>) {
    let export = &database.writer;
    let mut changes = parts.changes();
    loop {
        until_next_pass(&mut changes).await;

        // The projections report a start that fails.
        if database.open().await.is_err() {
            continue;
        }

        let maintaining = async {
            export.table.check(false).await?;
            while export.retry(&parts).await? {}
            Ok::<_, Failure>(())
        };
        let error = maintaining.await.err();
        *export.unchecked.locked() = error.map(|error| format!("{error:#}"));
    }
}

/// Waits for the regular pass, or for an earlier one after a change of this process's stores.
///
/// A store that has just started here may have refused rows, which the health must show at once.
/// Stores start together, and the pause lets them share one pass.
async fn until_next_pass<T>(stores: &mut watch::Receiver<T>) {
    let _ = timeout(MAINTAIN_EVERY - START_PAUSE, stores.changed()).await;
    sleep(START_PAUSE).await;
    stores.mark_unchanged();
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn stores_that_start_together_share_one_early_pass() {
        let (stores, mut changes) = watch::channel(());
        let second = Duration::from_secs(1);
        let begun = Instant::now();
        let start_two = async {
            for pause in [second, START_PAUSE / 2] {
                sleep(pause).await;
                stores.send_replace(());
            }
        };
        tokio::join!(start_two, until_next_pass(&mut changes));
        assert_eq!(begun.elapsed(), second + START_PAUSE);

        let begun = Instant::now();
        until_next_pass(&mut changes).await;
        assert_eq!(begun.elapsed(), MAINTAIN_EVERY);

        // This store has started during a pass.
        let begun = Instant::now();
        stores.send_replace(());
        until_next_pass(&mut changes).await;
        assert_eq!(begun.elapsed(), START_PAUSE);
    }
}
