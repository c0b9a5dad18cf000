//! The event log, which records what failed first. Repeats are merged, and causes are linked.

mod cause;
mod log;
mod repeats;
#[cfg(test)]
mod tests;

use std::{num::NonZeroU64, sync::Arc, time::SystemTime};

use treewarden_runtime::{Severity, SystemEvent};

pub(crate) use log::EventLog;
pub use log::{Cursor, EventPage};

/// The maximum length of an event's text, in bytes.
const TEXT_BYTES_MAX: usize = 512;

/// An event of a child, link, member or circuit breaker, or an operator's action.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Event {
    /// The sequence number of the event in this process.
    pub number: u64,
    /// When the event first occurred.
    pub at: SystemTime,
    /// When the event last occurred.
    pub last_at: SystemTime,
    /// How often it occurred. A repeat within ten seconds increments this count.
    pub count: u64,
    /// The subject: the path of a child, `member/b` or `breaker/card provider`. A path such as
    /// `/app/sessions/*` stands for many children of one supervisor with the same event.
    pub path: Arc<str>,
    /// The type of the event, as `subject.verb`, such as `child.exited` or `member.down`.
    pub kind: &'static str,
    /// The severity of the event.
    pub severity: Severity,
    /// A one-word reason, which may be empty.
    pub reason: &'static str,
    /// A description of at most 512 bytes. It may quote errors, and therefore user input.
    pub text: Arc<str>,
    /// The incarnation of the child, or 0 if there is none.
    pub incarnation: u64,
    /// The label of the message that was being handled.
    pub handling: Option<&'static str>,
    /// The ID of the request that the message belonged to.
    pub request_id: Option<NonZeroU64>,
    /// The W3C `traceparent` of the message.
    pub trace_parent: Option<Arc<str>>,
    /// The number of the event that caused this one, if it is known.
    pub cause: Option<u64>,
}

impl Event {
    fn new(number: u64, occurrence: SystemEvent, at: SystemTime) -> Self {
        let context = occurrence.context.as_deref();
        Self {
            number,
            at,
            last_at: at,
            count: 1,
            path: occurrence.path,
            kind: occurrence.kind,
            severity: occurrence.severity,
            reason: occurrence.reason,
            text: shortened(&occurrence.text).into(),
            incarnation: occurrence.incarnation,
            handling: occurrence.handling,
            request_id: context.and_then(|context| context.request_id()),
            trace_parent: context.and_then(|context| context.trace_parent().map(Into::into)),
            cause: None,
        }
    }

    /// Returns whether the event is a warning or an error.
    pub fn is_trouble(&self) -> bool {
        self.severity >= Severity::Warn
    }

    /// Returns the approximate memory use of the event, in bytes.
    fn bytes(&self) -> usize {
        let trace = self.trace_parent.as_ref().map_or(0, |trace| trace.len());
        size_of::<Self>() + self.path.len() + self.text.len() + trace + 64
    }
}

/// Truncates a text to `TEXT_BYTES_MAX` bytes, at a character boundary.
fn shortened(text: &str) -> &str {
    if text.len() <= TEXT_BYTES_MAX {
        text
    } else {
        &text[..text.floor_char_boundary(TEXT_BYTES_MAX)]
    }
}
