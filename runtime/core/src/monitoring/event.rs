//! System events, such as a failed child, a lost link, a departed member or an opened breaker. They
//! are delivered to one sink.
//!
//! Only rare events are emitted, never one for each message, tell or ask. Without a sink, emitting
//! costs one pointer check and formats no text. The emitter may hold locks, so a [sink](EventSink)
//! must be fast, must not call back into the system and must not run foreign code.

use std::{any::Any, fmt, sync::Arc};

use crate::message::envelope::MessageContext;

/// How much attention an event needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Severity {
    /// Normal operation, such as the start or stop of a child.
    Debug,
    /// A notable change, or the end of a condition.
    Info,
    /// A failure that is being handled.
    Warn,
    /// A failure that this component does not handle.
    Error,
}

impl Severity {
    /// One word for logs and filters: `debug`, `info`, `warn`, `error`.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Debug => "debug",
            Self::Info => "info",
            Self::Warn => "warn",
            Self::Error => "error",
        }
    }
}

impl fmt::Display for Severity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.kind())
    }
}

/// An event in a system, such as a restart or a lost link. Build it with [`new`](Self::new) and the
/// methods that follow.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SystemEvent {
    /// The subject: the path of a child, `member/b`, `breaker/card provider`, ...
    pub path: Arc<str>,
    /// The type of the event, as `subject.verb`: `child.exited`, `member.down`.
    pub kind: &'static str,
    /// How much attention the event needs.
    pub severity: Severity,
    /// A one-word reason for filters, such as `panicked` or `left`. It may be empty.
    pub reason: &'static str,
    /// A description of the event. It may quote errors, and therefore user input.
    pub text: String,
    /// The incarnation of the child; 0 if there is none.
    pub incarnation: u64,
    /// The label of the message that was in the handler.
    pub handling: Option<&'static str>,
    /// The context that travelled with that message.
    pub context: Option<Arc<MessageContext>>,
}

impl SystemEvent {
    /// An event of [`Severity::Info`] without a reason.
    pub fn new(path: impl Into<Arc<str>>, kind: &'static str, text: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            kind,
            severity: Severity::Info,
            reason: "",
            text: text.into(),
            incarnation: 0,
            handling: None,
            context: None,
        }
    }

    /// Sets the severity.
    pub fn severity(mut self, severity: Severity) -> Self {
        self.severity = severity;
        self
    }

    /// Sets the reason.
    pub fn reason(mut self, reason: &'static str) -> Self {
        self.reason = reason;
        self
    }
}

/// A receiver of all events of a [`System`](crate::System).
pub trait EventSink: Any + Send + Sync {
    /// Records an event.
    ///
    /// It can be called from any thread, even while a supervisor holds a lock, so it must not block
    /// or call the system.
    fn record(&self, event: SystemEvent);
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use treewarden_base::sync::MutexExt;

    use super::*;
    use crate::System;

    #[derive(Default)]
    struct Kinds(Mutex<Vec<&'static str>>);

    impl EventSink for Kinds {
        fn record(&self, occurrence: SystemEvent) {
            self.0.locked().push(occurrence.kind);
        }
    }

    #[test]
    fn events_are_not_built_without_a_sink_and_first_sink_stays() {
        let system = System::new("test");
        system.emit_event(|| unreachable!("there is no subscriber"));
        let kinds = Arc::new(Kinds::default());
        system.event_sink_or(|| kinds.clone());
        system.event_sink_or(|| unreachable!("there is one"));
        system.emit_event(|| SystemEvent::new("x", "x.done", ""));
        assert_eq!(*kinds.0.locked(), ["x.done"]);
    }
}
