//! [`Findings`]: the damage that is known in the rows of a store, and its remedies. Sans-I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Span;
use super::totals::Slot;
use crate::abbreviated::Abbreviated;
use crate::common::error::Damage;
use crate::common::files::MARKER;
use crate::storage::FileName;

/// The most journals that are remembered. A later pass finds the others.
const JOURNALS_MAX: usize = 1024;
/// The most ranges in a description.
const LISTED_MAX: usize = 16;

/// Returns what an operator can do about unreadable data in a journal of an app.
#[must_use]
pub fn remedy(journal: &str) -> String {
    match journal.strip_prefix("$range/") {
        Some(rest) if rest.split('/').nth(1) == Some("view") => "rebuild the read model".into(),
        Some(rest) => format!(
            "restore a backup, or give up the unreadable records with `treewarden act app/APP \
             discard-damaged {rest} --yes`"
        ),
        None => match journal
            .split_once('/')
            .filter(|_| !journal.starts_with('$'))
        {
            Some((kind, _)) => format!(
                "restore a backup, or give up the entity with `treewarden act entities/{kind} \
                 delete KEY --yes`"
            ),
            None => "restore a backup".into(),
        },
    }
}

/// The first entry of a journal that is missing or has a wrong checksum.
#[derive(Clone)]
pub(super) struct Unreadable {
    pub(super) entry: Span,
    /// The name of the journal and its range. A reader of entries does not know them.
    pub(super) journal: Option<(Arc<str>, Option<u16>)>,
}

impl Unreadable {
    pub(super) fn describe(&self) -> String {
        let Span { journal, first, .. } = self.entry;
        let Some((name, range)) = &self.journal else {
            return format!("entry {first} of the journal number {journal} has a wrong checksum");
        };
        let range = range
            .map(|range| format!(" in range {range}"))
            .unwrap_or_default();
        let shown = Abbreviated(name);
        let remedy = remedy(name);
        format!("entry {first} of the journal {shown:?}{range} is missing or damaged; {remedy}")
    }
}

#[derive(Default)]
pub(crate) struct Findings {
    /// By the number of the journal.
    pub(super) unreadable: BTreeMap<u64, Unreadable>,
    /// The totals that differ from the rows.
    pub(super) lost: BTreeSet<Slot>,
    /// Why the scrubber keeps failing.
    pub(crate) error: Option<String>,
}

impl Findings {
    /// Records an entry, and returns whether it is the first one of its journal.
    pub(super) fn add(&mut self, found: Unreadable) -> bool {
        let number = found.entry.journal;
        let is_known = self.unreadable.contains_key(&number);
        let is_new = !is_known && self.unreadable.len() < JOURNALS_MAX;
        if is_new || is_known && found.journal.is_some() {
            self.unreadable.insert(number, found);
        }
        is_new
    }

    pub(crate) fn has_loss(&self) -> bool {
        !self.lost.is_empty()
    }

    pub(crate) fn has_damage(&self) -> bool {
        !self.unreadable.is_empty() || self.has_loss()
    }

    pub(crate) fn journals(&self) -> impl Iterator<Item = Arc<str>> {
        self.unreadable
            .values()
            .filter_map(|unreadable| Some(unreadable.journal.clone()?.0))
    }

    #[cfg(feature = "actors")]
    pub(crate) fn ranges(&self) -> impl Iterator<Item = u16> {
        let unreadable = self
            .unreadable
            .values()
            .filter_map(|unreadable| unreadable.journal.as_ref()?.1);
        self.lost
            .iter()
            .filter_map(|slot| slot.range())
            .chain(unreadable)
    }

    /// Returns one text for the lost rows, and one for each journal.
    pub(crate) fn describe(&self) -> impl Iterator<Item = String> {
        let lost = self
            .has_loss()
            .then(|| describe_loss(self.lost.iter().copied()));
        lost.into_iter()
            .chain(self.unreadable.values().map(Unreadable::describe))
    }

    pub(crate) fn summary(&self) -> Option<String> {
        let shown = 1 + usize::from(self.has_loss());
        let text = self
            .describe()
            .take(shown)
            .collect::<Vec<_>>()
            .join(". Also, ");
        Some(match self.unreadable.len() {
            _ if text.is_empty() => return None,
            0 | 1 => text,
            count => format!("{text}. {count} journals are unreadable, and the log names them"),
        })
    }
}

/// Returns a text such as ` of range 7`, which is empty if no range is known.
pub(crate) fn of_ranges(ranges: impl Iterator<Item = u16>) -> String {
    let mut ranges: Vec<_> = ranges.map(|range| range.to_string()).collect();
    let count = ranges.len();
    ranges.truncate(LISTED_MAX);
    match count {
        0 => String::new(),
        1 => format!(" of range {}", ranges[0]),
        2..=LISTED_MAX => format!(" of the ranges {}", ranges.join(", ")),
        _ => format!(
            " of the ranges {} and {} others",
            ranges.join(", "),
            count - LISTED_MAX
        ),
    }
}

pub(crate) fn describe_loss(slots: impl Iterator<Item = Slot>) -> String {
    let place = of_ranges(slots.filter_map(Slot::range));
    format!(
        "rows{place} are missing from store_entry or store_journal, so writes have been lost; \
         restore a backup, or continue without them with `treewarden act app/APP accept-loss --yes`"
    )
}

/// Returns damage in rows, which have no file of their own.
pub(crate) fn damage(position: u64, what: &str) -> Damage {
    Damage::in_file(FileName::new(MARKER).expect("a valid name"), position, what)
}
