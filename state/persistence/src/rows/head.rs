//! [`Head`]: the highest entries of a journal, from which all its numbers follow. Sans-I/O.

use super::{END, Entry, EntryKind, Span};

/// The sequence number and the position of an entry.
type Version = (u64, u64);

/// The result does not depend on the order in which entries are applied.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Head {
    pub(crate) number: u64,
    /// Every journal has an entry, unless rows are missing.
    pub(crate) has_entries: bool,
    pub(crate) last: u64,
    /// The highest event that has a row, or 0.
    pub(crate) last_event: u64,
    state: Option<Version>,
    snapshots: [Option<Version>; 2],
    trimmed: Version,
}

impl Span {
    pub(crate) fn events(journal: u64, first: u64, last: u64) -> Self {
        Self {
            journal,
            kind: EntryKind::Event,
            first,
            last,
            position: None,
        }
    }

    pub(super) fn includes(&self, entry: &Entry) -> bool {
        (entry.journal, entry.kind) == (self.journal, self.kind)
            && (self.first..=self.last).contains(&entry.sequence)
            && self.position.is_none_or(|at| at == entry.position)
    }
}

impl Head {
    pub(super) fn new(number: u64) -> Self {
        Self {
            number,
            ..Self::default()
        }
    }

    pub(super) fn apply(&mut self, entry: &Entry) {
        let version = (entry.sequence, entry.position);
        self.has_entries = true;
        self.last = self.last.max(entry.sequence);
        match entry.kind {
            EntryKind::Event => self.last_event = self.last_event.max(entry.sequence),
            EntryKind::State => self.state = self.state.max(Some(version)),
            EntryKind::Trimmed => self.trimmed = self.trimmed.max(version),
            EntryKind::Snapshot => {
                let all = self.snapshots.into_iter().flatten().chain([version]);
                let newest = all.clone().fold(version, Ord::max);
                self.snapshots = [Some(newest), all.filter(|value| value.0 < newest.0).max()];
            }
            EntryKind::Reached | EntryKind::Erased => {}
        }
    }

    /// Returns the sequence number up to which events are deleted.
    pub(crate) fn deleted(&self) -> u64 {
        self.trimmed.0
    }

    /// Returns the state or the last two snapshots, the newest first.
    pub(crate) fn values(&self) -> impl Iterator<Item = Span> + use<> {
        let journal = self.number;
        let state = self.state;
        let snapshots = self.snapshots.into_iter().flatten();
        let snapshots = snapshots.filter(move |value| state.is_none_or(|state| value.0 >= state.0));
        let state = state.filter(|state| snapshots.clone().all(|value| value.0 != state.0));
        let all = snapshots
            .map(|value| (EntryKind::Snapshot, value))
            .chain(state.map(|value| (EntryKind::State, value)));
        all.take(2).map(move |(kind, (sequence, position))| Span {
            kind,
            position: Some(position),
            ..Span::events(journal, sequence, sequence)
        })
    }

    /// Returns the state, unless the journal has none or has a newer snapshot.
    pub(crate) fn state(&self) -> Option<Span> {
        self.values()
            .next()
            .filter(|span| span.kind == EntryKind::State)
    }

    /// Returns what no reader needs from the position `floor` on, if this is the head at `floor`.
    ///
    /// In these spans, `position` is an exclusive bound: only the entries below it are deleted. The
    /// sweep deletes the spans in order, and can be interrupted after any of them.
    pub(super) fn garbage(&self, floor: u64) -> Vec<Span> {
        let mut garbage = Vec::new();
        let mut add = |kind, first, last, below| {
            garbage.push(Span {
                kind,
                position: Some(below),
                ..Span::events(self.number, first, last)
            });
        };

        // The newest `Trimmed` entry stays, because it records how far the events are deleted.
        if let (deleted @ 1.., position) = self.trimmed {
            // A sequence number is never used for a second event, so no position is spared.
            add(EntryKind::Event, 0, deleted, END);
            add(EntryKind::Trimmed, 0, deleted, position);
        }

        if self.snapshots[0].is_some() {
            // A snapshot that was saved again has replaced those with its sequence number.
            for kept in self
                .values()
                .filter(|span| span.kind == EntryKind::Snapshot)
            {
                add(
                    EntryKind::Snapshot,
                    kept.first,
                    kept.last,
                    kept.position.unwrap_or(0),
                );
            }
            if let Some(oldest) = self.values().last().filter(|span| span.first > 0) {
                // A snapshot can be saved for any earlier sequence number. This head does not know
                // those from `floor` on, so they are spared.
                add(EntryKind::Snapshot, 0, oldest.first - 1, floor);
            }
        }

        // The state goes last, because it hides the snapshots before it.
        let is_state_kept = self.values().any(|span| span.kind == EntryKind::State);
        // The newest revision is garbage too if snapshots have replaced it. Revisions start at 1.
        if let Some(replaced @ 1..) = self
            .state
            .map(|(revision, _)| revision - u64::from(is_state_kept))
        {
            add(EntryKind::State, 0, replaced, floor);
        }
        garbage
    }
}
