//! What has happened, kept in order: so that "what broke first" has an answer afterwards.
//!
//! | file | subject |
//! |---|---|
//! | `log` | what is kept, and what readers are given |
//! | `repeats` | the same again, and many at a time, are one event |
//! | `cause` | which event led to another |

mod cause;
mod log;
mod repeats;
#[cfg(test)]
mod tests;

use std::{num::NonZeroU64, sync::Arc, time::SystemTime};

use treewarden_runtime::{Occurrence, Severity};

pub(crate) use log::EventLog;
pub use log::{Cursor, EventPage};

/// How much of a text is kept, in bytes.
const TEXT_BYTES_MAX: usize = 512;

/// Something that happened in a system: to a child of a tree, a link, a member, a breaker, or by the hand of an operator.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Event {
    /// Rises by one with each event of this process.
    pub number: u64,
    /// When it happened first.
    pub at: SystemTime,
    /// When it happened last.
    pub last_at: SystemTime,
    /// How often: the same again within ten seconds is counted here.
    pub count: u64,
    /// To whom: the path of a child, `member/b`, `breaker/card provider`. `/app/sessions/*` stands for many below one supervisor, to whom the
    /// same happened at about the same time.
    pub path: Arc<str>,
    /// What, as `subject.verb`: `child.exited`, `member.down`.
    pub kind: &'static str,
    /// Whether anybody needs to look.
    pub severity: Severity,
    /// Why, in one word; may be empty.
    pub reason: &'static str,
    /// What happened, in words, at most 512 bytes. It may quote errors, and so what users sent.
    pub text: Arc<str>,
    /// The incarnation of the child; 0 if there is none.
    pub incarnation: u64,
    /// The label of the message that was in the handler.
    pub handling: Option<&'static str>,
    /// The id of the request to which that message belonged.
    pub request_id: Option<NonZeroU64>,
    /// The trace parent of that message, as in the header `traceparent`.
    pub trace_parent: Option<Arc<str>>,
    /// The number of the event that led to this one, if it is known.
    pub cause: Option<u64>,
}

impl Event {
    fn new(number: u64, occurrence: Occurrence, at: SystemTime) -> Self {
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

    /// Whether somebody should look.
    pub fn is_trouble(&self) -> bool {
        self.severity >= Severity::Warn
    }

    /// How much memory it takes, roughly.
    fn bytes(&self) -> usize {
        let trace = self.trace_parent.as_ref().map_or(0, |trace| trace.len());
        size_of::<Self>() + self.path.len() + self.text.len() + trace + 64
    }
}

/// The beginning of a text, cut between two characters.
fn shortened(text: &str) -> &str {
    match text.len() <= TEXT_BYTES_MAX {
        true => text,
        false => &text[..text.floor_char_boundary(TEXT_BYTES_MAX)],
    }
}
