//! [`Watch`], a subscription to a part of the map.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::time::Duration;

use tokio::time::sleep;

use super::error::ConsensusError;
use super::handle::{Consensus, Entry, unexpected};
use super::message::{Call, Served, WireEntry};

/// How long a voter holds a long poll without changes.
const LONG_POLL: Duration = Duration::from_secs(30);
/// The pause between two attempts while no voter is available.
const PAUSE: Duration = Duration::from_millis(500);

/// An event of a [`Watch`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Change {
    /// The entry exists, and is new or has changed.
    Put(Entry),
    /// The entry was deleted.
    Deleted {
        /// The key.
        key: String,
        /// The revision of the deletion, or a later revision.
        revision: u64,
    },
    /// The watch is up to date. This follows the initial entries, and each recovery from a
    /// [`CutOff`](Self::CutOff).
    Current,
    /// No voter is available. The entries may be stale until the next [`Current`](Self::Current),
    /// and changes are reported once a voter is back.
    CutOff {
        /// The reason.
        why: String,
    },
}

/// A subscription to the entries with a prefix, created by [`Consensus::watch`].
///
/// It yields the current entries and then their changes. A caller that applies these events to its
/// own map always converges to the store, across leader changes and disconnections of any length.
/// Of several quick changes to one entry, the watch may report only the last.
///
/// A watch has no task, and sends requests only while [`next`](Self::next) is awaited.
pub struct Watch {
    consensus: Consensus,
    seen: Seen,
}

/// The events that were delivered and those that are pending (sans-I/O).
#[derive(Debug, Default)]
struct Seen {
    prefix: String,
    /// The keys that the caller knows, with their revisions.
    known: BTreeMap<String, u64>,
    /// The revision up to which all changes are known, or `None` if a full listing is needed.
    revision: Option<u64>,
    pending: VecDeque<Change>,
    /// Whether no [`Change::Current`] has followed the last [`Change::CutOff`].
    is_cut: bool,
}

impl Watch {
    pub(crate) fn new(consensus: Consensus, prefix: &str) -> Self {
        Self {
            consensus,
            seen: Seen {
                prefix: prefix.to_owned(),
                ..Seen::default()
            },
        }
    }

    /// Waits for the next event.
    ///
    /// # Cancel safety
    ///
    /// No event is lost if the future is dropped.
    pub async fn next(&mut self) -> Change {
        loop {
            if let Some(change) = self.seen.pending.pop_front() {
                return change;
            }
            match self.consensus.call(self.seen.request()).await {
                Ok(answer) => {
                    if let Err(error) = self.seen.receive(answer) {
                        self.cut_off(&error);
                    }
                }
                Err(error) => {
                    self.cut_off(&error);
                    if self.seen.pending.is_empty() {
                        sleep(PAUSE).await;
                    }
                }
            }
        }
    }

    fn cut_off(&mut self, error: &ConsensusError) {
        if !std::mem::replace(&mut self.seen.is_cut, true) {
            let why = match error {
                ConsensusError::Unserved(why) => why.to_string(),
                other => other.to_string(),
            };
            self.seen.pending.push_back(Change::CutOff { why });
        }
    }
}

impl Seen {
    fn request(&self) -> Call {
        let prefix = self.prefix.clone();
        match self.revision {
            None => Call::List { prefix },
            Some(after) => Call::Changes {
                prefix,
                after,
                wait: LONG_POLL,
            },
        }
    }

    /// Queues the events that follow from the response to [`request`](Self::request). Fails if the
    /// response belongs to another kind of call.
    fn receive(&mut self, answer: Served) -> Result<(), ConsensusError> {
        match answer {
            Served::Entries { entries, revision } => {
                // A listing has no deletions, so they follow from the known keys that it lacks.
                let listed: std::collections::BTreeSet<&str> =
                    entries.iter().map(|entry| entry.key.as_str()).collect();
                let gone: Vec<String> = self
                    .known
                    .keys()
                    .filter(|key| !listed.contains(key.as_str()))
                    .cloned()
                    .collect();
                drop(listed);
                for key in gone {
                    self.known.remove(&key);
                    self.pending.push_back(Change::Deleted { key, revision });
                }

                self.take(entries);
                self.revision = Some(revision);
                self.is_cut = false;
                self.pending.push_back(Change::Current);
            }
            Served::Changes { entries, revision } => {
                self.take(entries);
                self.revision = self.revision.max(Some(revision));

                // A listing always ends with `Current`, but changes do so only after a `CutOff`.
                if std::mem::take(&mut self.is_cut) {
                    self.pending.push_back(Change::Current);
                }
            }
            // The voter does not remember all changes since `revision`. The next request is a full
            // listing, which is compared with the known keys.
            Served::Forgotten => self.revision = None,
            other => return Err(unexpected(&other)),
        }
        Ok(())
    }

    fn take(&mut self, entries: Vec<WireEntry>) {
        for entry in entries {
            if self.known.get(&entry.key) >= Some(&entry.revision) {
                continue;
            }
            if entry.value.is_none() {
                // An entry that was created and deleted in the meantime was never reported.
                if self.known.remove(&entry.key).is_some() {
                    let key = entry.key;
                    let revision = entry.revision;
                    self.pending.push_back(Change::Deleted { key, revision });
                }
                continue;
            }
            self.known.insert(entry.key.clone(), entry.revision);
            self.pending
                .extend(Entry::from_wire(entry).map(Change::Put));
        }
    }
}

impl fmt::Debug for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watch")
            .field("prefix", &self.seen.prefix)
            .field("revision", &self.seen.revision)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(key: &str, value: Option<&str>, revision: u64) -> WireEntry {
        WireEntry {
            key: key.to_owned(),
            value: value.map(|value| value.to_owned().into_bytes().into()),
            revision,
        }
    }

    fn told(seen: &mut Seen) -> Vec<String> {
        let all = seen.pending.drain(..).map(|change| match change {
            Change::Put(entry) => {
                format!("{}={}", entry.key, String::from_utf8(entry.value).unwrap())
            }
            Change::Deleted { key, .. } => format!("-{key}"),
            Change::Current => "current".to_owned(),
            Change::CutOff { why } => why,
        });
        all.collect()
    }

    #[test]
    fn watch_yields_current_entries_and_then_changes() {
        let mut seen = Seen::default();
        assert!(matches!(seen.request(), Call::List { .. }));
        let entries = vec![entry("a", Some("1"), 3), entry("b", Some("2"), 5)];
        seen.receive(Served::Entries {
            entries,
            revision: 7,
        })
        .unwrap();
        assert_eq!(told(&mut seen), ["a=1", "b=2", "current"]);
        assert!(matches!(seen.request(), Call::Changes { after: 7, .. }));
        let entries = vec![
            entry("a", None, 8),
            entry("x", None, 9),
            entry("b", Some("3"), 10),
        ];
        seen.receive(Served::Changes {
            entries,
            revision: 10,
        })
        .unwrap();
        assert_eq!(told(&mut seen), ["-a", "b=3"]);
        assert!(matches!(seen.request(), Call::Changes { after: 10, .. }));
    }

    #[test]
    fn cut_off_watch_is_current_once_it_has_the_missed_changes() {
        let entries = || vec![entry("a", Some("1"), 8)];
        let changes = Served::Changes {
            entries: entries(),
            revision: 9,
        };
        let listing = Served::Entries {
            entries: entries(),
            revision: 9,
        };

        for answers in [vec![changes], vec![Served::Forgotten, listing]] {
            let mut seen = Seen {
                revision: Some(7),
                is_cut: true,
                ..Seen::default()
            };
            for answer in answers {
                seen.receive(answer).unwrap();
            }
            assert_eq!(told(&mut seen), ["a=1", "current"]);
            assert!(!seen.is_cut);
        }
    }

    #[test]
    fn watch_reports_only_the_differences_after_a_gap() {
        let mut seen = Seen::default();
        let entries = vec![entry("a", Some("1"), 3), entry("b", Some("2"), 5)];
        seen.receive(Served::Entries {
            entries,
            revision: 7,
        })
        .unwrap();
        told(&mut seen);
        seen.receive(Served::Forgotten).unwrap();
        assert!(matches!(seen.request(), Call::List { .. }));
        let entries = vec![entry("b", Some("2"), 5), entry("c", Some("4"), 900)];
        seen.receive(Served::Entries {
            entries,
            revision: 901,
        })
        .unwrap();
        assert_eq!(told(&mut seen), ["-a", "c=4", "current"]);
    }
}
