//! Reads and writes the journal of a [`Machine`].

use treewarden_persistence::actor::RecoveryError;
use treewarden_persistence::{AppendError, Appending, Expected, Journal, NewEvent, ReadError};
use treewarden_runtime::Failure;

use super::machine::{Machine, Now};
use super::record::{self, Encoded, Event, SNAPSHOT, VERSION};

/// Fills an empty machine from the newest readable snapshot and the events after it.
pub(super) async fn recover(
    journal: &Journal,
    machine: &mut Machine,
    now: Now,
) -> Result<(), Failure> {
    // Committing an empty transaction waits for the appends of earlier incarnations, which the
    // replay would otherwise miss.
    journal.store().transaction().commit().await?;

    let restored = restore(journal, machine, now).await;
    let snapshot_sequence = restored.map_err(|error| failed(journal, error))?;
    let mut replay = journal.replay(snapshot_sequence + 1..);
    while let Some(events) = replay
        .next()
        .await
        .map_err(|error| failed(journal, error))?
    {
        for event in events.iter() {
            let decoded = Event::decode(event.name, event.version, event.payload);
            // Skipping the event could lose a reminder, and a retry would read the same bytes.
            let decoded = decoded.map_err(|cause| {
                Failure::permanent(RecoveryError::Unreadable {
                    journal: journal.name().clone(),
                    sequence: event.sequence,
                    name: event.name.into(),
                    version: event.version,
                    cause,
                })
            })?;
            machine.replay(decoded, now);
            // The log needs the sequence for its next append, and the size to decide on a
            // compaction.
            machine.log.recovered(event.sequence, event.payload.len());
        }

        // A long journal must not keep other tasks from running.
        tokio::task::yield_now().await;
    }

    Ok(())
}

/// Applies the newest readable snapshot and returns its sequence, or 0. If a skipped snapshot was
/// needed, the replay fails because its events are deleted.
async fn restore(journal: &Journal, machine: &mut Machine, now: Now) -> Result<u64, ReadError> {
    let mut up_to = u64::MAX;
    while let Some(found) = journal.intact_snapshot(up_to).await? {
        match record::decode_snapshot(&found.name, found.version, &found.payload) {
            Ok((last_id, events)) => {
                machine.restore(last_id, events, now);
                machine.log.recovered(found.sequence, found.payload.len());
                return Ok(found.sequence);
            }
            Err(error) => tracing::warn!(
                journal = %journal.name(), sequence = found.sequence, %error,
                "failed to read a snapshot of the reminders; trying an older one"
            ),
        }
        up_to = found.sequence - 1;
    }
    Ok(0)
}

fn failed(journal: &Journal, error: ReadError) -> Failure {
    let is_transient = matches!(error, ReadError::Storage(_));
    let journal = journal.name().clone();
    let error = RecoveryError::Storage { journal, error };
    if is_transient {
        error.into()
    } else {
        Failure::permanent(error)
    }
}

pub(super) fn append(journal: &Journal, expected: Expected, events: &[Encoded]) -> Appending {
    let events = events.iter();
    let events = events.map(|event| NewEvent::new(event.name, VERSION, &event.payload));
    journal.append(expected, &events.collect::<Vec<_>>())
}

/// Makes all pending events durable.
pub(super) async fn write(journal: &Journal, machine: &mut Machine) -> Result<(), AppendError> {
    while let Some((last, events)) = machine.log.next_append() {
        let count = events.len();
        append(journal, Expected::At(last), events).await?;
        machine.log.appended(count);
    }
    Ok(())
}

/// Deletes the events that a compaction has made redundant, if there are any.
pub(super) async fn truncate(journal: &Journal, machine: &mut Machine) -> Result<(), AppendError> {
    if let Some(sequence) = machine.log.next_truncation() {
        let payload = record::empty_snapshot(machine.last_id());
        let snapshot = NewEvent::new(SNAPSHOT, VERSION, &payload);
        // The store keeps two snapshots, and those of an earlier release contain the reminders.
        if machine.log.is_purging() && sequence > 1 && journal.first_sequence() <= sequence {
            journal.save_snapshot(sequence - 1, snapshot).await?;
        }
        journal.save_snapshot(sequence, snapshot).await?;
        journal.delete_to(sequence).await?;
        machine.log.truncated();
    }
    Ok(())
}
