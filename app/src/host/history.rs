//! [`HistoryWriter`]: adds an entry to an entity's history, in the transaction of its command.

use treewarden_persistence::outbox::plumbing::now_ms;
use treewarden_persistence::{Journal, ReadError, Store};

use crate::base::Range;
use crate::node::AnyEntity;
use crate::protocol::command_history::{
    ENTRIES_MAX, EntryOrigin, HistoryEntry, journal_of, marker_of,
};
use crate::protocol::{
    ActivityTimer, Origin, REQUEST, Record, Report, command_name, declared_name,
};
use crate::transaction::Concluded;

/// An event for a history or its marker.
pub(super) struct Append {
    pub(super) journal: Journal,
    pub(super) payload: Vec<u8>,
    /// The entries up to this sequence number have expired.
    pub(super) deletes_to: u64,
}

#[derive(Default)]
pub(super) struct HistoryWriter {
    /// It is loaded for the first entry, so an entity that is only read does not pay for it.
    journal: Option<Journal>,
    /// The marker of the entity's type, until it is known to exist.
    marker: Option<Journal>,
    /// The sequence number of the last entry, if all submitted ones commit.
    last: u64,
}

impl HistoryWriter {
    pub(super) fn is_loaded(&self) -> bool {
        self.journal.is_some()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.last == 0
    }

    pub(super) async fn load(
        &mut self,
        entity: &dyn AnyEntity,
        store: &Store,
    ) -> Result<(), ReadError> {
        let journal = store.journal(journal_of(entity.entity_type(), entity.key()));
        let last = journal.load_for_append().await?;

        // An append to a journal that has lost its rows would fail the command. The scrubber reports
        // that damage.
        if !journal.is_lost() {
            self.start(entity, journal, last);
        }
        Ok(())
    }

    fn start(&mut self, entity: &dyn AnyEntity, journal: Journal, last: u64) {
        self.marker = Some(marker(entity, journal.store()));
        self.journal = Some(journal);
        self.last = last;
    }

    pub(super) fn append(&mut self, entry: &HistoryEntry, write: &mut dyn FnMut(Append)) {
        let Some(journal) = self.journal.clone() else {
            return;
        };
        self.marker.take_if(|marker| marker.last_sequence() > 0);
        if let Some(journal) = self.marker.clone() {
            write(Append {
                journal,
                payload: Vec::new(),
                deletes_to: 0,
            });
        }

        // Old entries are deleted in batches. `last` is too high after a rejected command, and the
        // journal's own number is too high until a deletion is durable.
        self.last += 1;
        let mut deletes_to = 0;
        if self.last.is_multiple_of(ENTRIES_MAX) {
            deletes_to = self
                .last
                .min(journal.last_sequence())
                .saturating_sub(ENTRIES_MAX);
        }
        write(Append {
            journal,
            payload: entry.encode(),
            deletes_to,
        });
    }
}

fn marker(entity: &dyn AnyEntity, store: &Store) -> Journal {
    store.journal(marker_of(Range::of(entity.key()), entity.entity_type()))
}

/// Returns the journal to delete with an entity. Without a `writer`, an earlier release of the
/// program may still have kept one.
pub(super) fn deleted_history(
    writer: Option<&mut HistoryWriter>,
    entity: &dyn AnyEntity,
    store: &Store,
) -> Option<Journal> {
    let open = || store.journal(journal_of(entity.entity_type(), entity.key()));
    let Some(writer) = writer else {
        return (marker(entity, store).last_sequence() > 0).then(open);
    };

    let journal = writer.journal.take().unwrap_or_else(open);
    writer.start(entity, journal.clone(), 0);
    Some(journal)
}

/// Describes a command. `request` is the request whose outcome it receives.
pub(super) fn entry_of(
    command: &[u8],
    origin: Option<&Origin>,
    request: Option<&Concluded>,
) -> HistoryEntry {
    let mut outcome = request.map(|request| request.stage);
    let mut activity = None;
    let (origin, source) = match origin {
        Some(Origin::Call {
            operator: Some(operator),
            ..
        }) => (EntryOrigin::Operator, Some(&**operator)),
        // A message that completes a request is shown as the outcome of that request.
        Some(Origin::Message(_) | Origin::Pipelined(..)) => {
            match request.and_then(|request| ActivityTimer::parse(&request.timer)) {
                Some(request) => (EntryOrigin::Request, Some(request.name)),
                None => (EntryOrigin::Message, None),
            }
        }
        // A schedule of the app is shown by its declared name, without the prefix of its timer.
        Some(Origin::Tick(tick)) => (
            EntryOrigin::Schedule,
            declared_name(&tick.name).or(Some(&tick.name)),
        ),
        // The outcomes of activities and requests arrive as timers with structured names. Any other
        // name is that of the program's own timer.
        Some(Origin::Timer {
            name, is_result, ..
        }) => match ActivityTimer::parse(name) {
            // The timer of a request without calls has no name, and is not a timeout.
            Some(timer) if timer.function == REQUEST => {
                outcome = Some(timer.outcome(timer.name.is_empty()));
                (EntryOrigin::Request, Some(timer.name))
            }
            Some(timer) => {
                outcome = Some(timer.outcome(*is_result));
                activity = Some(timer.name.into());
                (EntryOrigin::Activity, Some(timer.function))
            }
            None => (EntryOrigin::Timer, Some(&**name)),
        },
        _ => (EntryOrigin::Call, None),
    };

    HistoryEntry {
        at: now_ms(),
        name: command_name(command).into(),
        origin,
        source: source.map(String::from),
        activity,
        outcome: outcome.map(|stage| stage.name().into()),
        error: request.and_then(|request| request.error.clone()),
        ..HistoryEntry::default()
    }
}

/// Describes a report with which an operator ends an activity. No other report has an entry.
pub(super) fn entry_of_report(report: &[u8], origin: &Origin) -> Option<Box<HistoryEntry>> {
    let Origin::Report { timer } = origin else {
        return None;
    };
    let (verb, operator) = match Report::decode(Report::NAME, 1, report).ok()? {
        Report::Completed { operator, .. } => ("complete", operator),
        Report::Discarded { operator } => ("discard", operator),
        _ => return None,
    };

    let activity = ActivityTimer::parse(timer).filter(|activity| !activity.is_cleanup())?;
    Some(Box::new(HistoryEntry {
        at: now_ms(),
        name: format!("{verb} {}", activity.queue()),
        origin: EntryOrigin::Operator,
        source: Some(operator),
        ..HistoryEntry::default()
    }))
}
