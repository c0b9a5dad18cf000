//! The event buffer, which holds up to 4096 events or 2 MiB.
//!
//! Part of it is reserved for warnings and errors, so that a thousand restarts do not evict the
//! crash that caused them.

use std::{
    collections::VecDeque,
    time::{Duration, SystemTime},
};

use treewarden_runtime::SystemEvent;

use super::{
    Event,
    cause::cause_of,
    repeats::{Repeats, Seen},
    shortened,
};

/// The maximum number of retained events.
const EVENTS_MAX: usize = 4096;
/// The maximum memory of the retained events, in bytes.
const BYTES_MAX: usize = 2 << 20;
/// The number of slots that are reserved for warnings and errors.
const TROUBLE_KEPT: usize = 1024;

/// A position in the event log. It converts to and from text with `Display` and `FromStr`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// The number of the latest event.
    number: u64,
    /// The sequence number of the latest change, which is a new event or a repeat.
    change: u64,
}

impl std::fmt::Display for Cursor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{}", self.number, self.change)
    }
}

impl std::str::FromStr for Cursor {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (number, change) = text.split_once('.').unwrap_or((text, "0"));
        Ok(Self {
            number: number.parse()?,
            change: change.parse()?,
        })
    }
}

/// The result of [`Operate::events`](crate::Operate::events).
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct EventPage {
    /// The events that are new or have recurred since the cursor, ordered by number.
    pub events: Vec<Event>,
    /// The number of events that were evicted before they could be read.
    pub missed: u64,
    /// The cursor for the next call.
    pub next: Cursor,
}

/// The bounded event buffer; see the [module](self).
#[derive(Default)]
pub(crate) struct EventLog {
    /// The events that are neither warnings nor errors. Both queues are ordered by number.
    calm: VecDeque<Kept>,
    trouble: VecDeque<Kept>,
    repeats: Repeats,
    bytes: usize,
    last: Cursor,
    forgotten: u64,
}

struct Kept {
    event: Event,
    changed: u64,
}

impl EventLog {
    /// Records an event, and returns its number.
    pub(crate) fn record(&mut self, occurrence: SystemEvent, at: SystemTime) -> u64 {
        self.last.change += 1;
        let seen = self.repeats.look(&occurrence, at);
        if let Seen::Again(number) = &seen
            && self.repeat(*number, &occurrence, at)
        {
            return *number;
        }
        let mut event = Event::new(self.last.number + 1, occurrence, at);
        if let Seen::Many { path, .. } = &seen {
            event.path = path.clone();
        }
        event.cause = cause_of(&event, self.trouble.iter().rev().map(|kept| &kept.event));
        self.last.number = event.number;
        self.repeats.note(seen, event.number, at);
        self.bytes += event.bytes();
        let number = event.number;
        let kept = Kept {
            changed: self.last.change,
            event,
        };
        if kept.event.is_trouble() {
            self.trouble.push_back(kept);
        } else {
            self.calm.push_back(kept);
        }
        self.make_room();
        number
    }

    /// Counts a repeat of an earlier event. Returns `false` if that event has been evicted.
    fn repeat(&mut self, number: u64, occurrence: &SystemEvent, at: SystemTime) -> bool {
        let change = self.last.change;
        let Some(kept) = self.find_mut(number) else {
            return false;
        };
        kept.changed = change;
        kept.event.count += 1;
        kept.event.last_at = at;
        kept.event.incarnation = occurrence.incarnation;
        let text = shortened(&occurrence.text);
        if *kept.event.text != *text {
            let before = kept.event.text.len();
            kept.event.text = text.into();
            self.bytes = self.bytes + text.len() - before;
        }
        true
    }

    fn find_mut(&mut self, number: u64) -> Option<&mut Kept> {
        for kept in [&mut self.trouble, &mut self.calm] {
            if let Ok(index) = kept.binary_search_by_key(&number, |kept| kept.event.number) {
                return kept.get_mut(index);
            }
        }
        None
    }

    fn make_room(&mut self) {
        while self.trouble.len() + self.calm.len() > EVENTS_MAX || self.bytes > BYTES_MAX {
            let oldest = |kept: &VecDeque<Kept>| kept.front().map(|kept| kept.event.number);
            let calm_first = self.trouble.len() <= TROUBLE_KEPT
                || oldest(&self.calm).is_some_and(|calm| Some(calm) < oldest(&self.trouble));
            let gone = if calm_first {
                self.calm.pop_front().or_else(|| self.trouble.pop_front())
            } else {
                self.trouble.pop_front()
            };
            let Some(gone) = gone else { return };
            self.bytes -= gone.event.bytes();
            self.forgotten += 1;
        }
    }

    /// Returns the events after `cursor`.
    pub(crate) fn since(&self, cursor: Cursor) -> EventPage {
        // A cursor that is ahead of this log comes from another process, so all events are new.
        let cursor = if cursor.number > self.last.number || cursor.change > self.last.change {
            Cursor::default()
        } else {
            cursor
        };
        let all = self.trouble.iter().chain(&self.calm);
        let new = |kept: &&Kept| kept.event.number > cursor.number;
        let kept = all.clone().filter(new).count() as u64;
        let changed = all.filter(|kept| kept.changed > cursor.change);
        let mut events: Vec<_> = changed.map(|kept| kept.event.clone()).collect();
        events.sort_by_key(|event| event.number);
        EventPage {
            events,
            missed: self.last.number - cursor.number - kept,
            next: self.last,
        }
    }

    /// Returns the number of evicted events.
    pub(crate) fn forgotten(&self) -> u64 {
        self.forgotten
    }

    /// Returns the total number of recorded events.
    pub(crate) fn count(&self) -> u64 {
        self.last.number
    }
}

/// Returns the time since `earlier`, or zero if the clock was set back.
pub(super) fn since(earlier: SystemTime, now: SystemTime) -> Duration {
    now.duration_since(earlier).unwrap_or_default()
}
