//! Merges repeated and similar events.
//!
//! - The same event for the same path within ten seconds is counted. For a warning or an error, the
//!   text must also be the same.
//! - Operator actions are merged only if the same operator repeats them, and always keep their
//!   path.
//! - Under one supervisor, eight children per ten seconds get their own event, and the rest are
//!   merged as `/app/sessions/*`. A mass failure therefore cannot fill the log.

use std::{
    hash::BuildHasher,
    sync::Arc,
    time::{Duration, SystemTime},
};

use foldhash::{HashMap, quality::RandomState};
use treewarden_runtime::{Severity, SystemEvent};

use super::log::since;

/// A repeat within this time is merged into the earlier event.
const WINDOW: Duration = Duration::from_secs(10);
/// How many children of one supervisor get their own event within the window.
const BY_NAME_MAX: u32 = 8;
/// The maximum number of tracked keys. If more distinct events occur within the window, some
/// repeats are recorded as separate events.
const REMEMBERED_MAX: usize = 4096;

/// How an event relates to the recent ones.
pub(super) enum Seen {
    /// It repeats the event with this number.
    Again(u64),
    /// It is new, and has this key.
    New(u64),
    /// It is new, and represents all further children of one supervisor.
    Many { path: Arc<str>, key: u64 },
}

#[derive(Default)]
pub(super) struct Repeats {
    /// It is fast, because each start and each exit of a child is an event.
    hasher: RandomState,
    /// The latest occurrence of each event, by a hash of the event and its path.
    events: HashMap<u64, Last>,
    /// By supervisor: how many children got their own event, and since when.
    siblings: HashMap<u64, (u32, SystemTime)>,
}

struct Last {
    number: u64,
    at: SystemTime,
}

impl Repeats {
    /// Classifies an event as a repeat, as a new event, or as the first of a merged group of
    /// siblings.
    pub(super) fn look(&mut self, occurrence: &SystemEvent, at: SystemTime) -> Seen {
        self.forget(at);

        let is_operator_action = occurrence.kind.starts_with("action.");
        // Below the warning level, the text is left out of the key. Actions are an exception: their
        // text names the operator, which keeps different operators apart.
        let text = if occurrence.severity >= Severity::Warn || is_operator_action {
            &*occurrence.text
        } else {
            ""
        };
        let key = self.key_of(&occurrence.path, occurrence, text);
        if let Some(number) = self.again(key, at) {
            return Seen::Again(number);
        }

        // The first few siblings in a window keep their own paths.
        let Some((parent, _)) = occurrence
            .path
            .rsplit_once('/')
            .filter(|_| !is_operator_action)
        else {
            return Seen::New(key);
        };
        let siblings_key = self.key_of(parent, occurrence, "");
        let siblings = self.siblings.entry(siblings_key);
        let (sibling_count, window_start) = siblings.or_insert((0, at));
        if since(*window_start, at) > WINDOW {
            *sibling_count = 0;
            *window_start = at;
        }
        *sibling_count = sibling_count.saturating_add(1);
        if *sibling_count <= BY_NAME_MAX {
            return Seen::New(key);
        }

        // The parent may have the same event itself, which `siblings_key` would identify too.
        let key = self.hasher.hash_one(siblings_key);
        match self.again(key, at) {
            Some(number) => Seen::Again(number),
            None => Seen::Many {
                path: format!("{parent}/*").into(),
                key,
            },
        }
    }

    fn key_of(&self, path: &str, occurrence: &SystemEvent, text: &str) -> u64 {
        let subject = (path, occurrence.kind, occurrence.reason, text);
        self.hasher.hash_one(subject)
    }

    fn again(&mut self, key: u64, at: SystemTime) -> Option<u64> {
        let last = self.events.get_mut(&key)?;
        if since(last.at, at) > WINDOW {
            return None;
        }
        last.at = at;
        Some(last.number)
    }

    /// Remembers the number under which an event was recorded.
    pub(super) fn note(&mut self, seen: Seen, number: u64, at: SystemTime) {
        match seen {
            Seen::New(key) | Seen::Many { key, .. } => {
                self.events.insert(key, Last { number, at });
            }
            // The earlier event was evicted.
            Seen::Again(_) => {}
        }
    }

    fn forget(&mut self, now: SystemTime) {
        if self.events.len() >= REMEMBERED_MAX {
            self.events.retain(|_, last| since(last.at, now) <= WINDOW);
            if self.events.len() >= REMEMBERED_MAX {
                self.events.clear();
            }
        }
        if self.siblings.len() >= REMEMBERED_MAX {
            self.siblings
                .retain(|_, (_, began)| since(*began, now) <= WINDOW);
            if self.siblings.len() >= REMEMBERED_MAX {
                self.siblings.clear();
            }
        }
    }
}
