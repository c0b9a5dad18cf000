//! Captures the logs of a test.
//!
//! `tracing` caches for the whole process whether any subscriber is interested in a call site. With
//! only one subscriber, it asks the subscriber of the thread that reaches the call site first. That
//! thread may belong to another test without a subscriber, which disables the call site for all
//! tests. This module therefore keeps a second subscriber alive, which makes `tracing` ask all of
//! them.

use std::fmt::{self, Write as _};
use std::sync::{Arc, LazyLock, Mutex};

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Event, Level, Metadata, Subscriber};
use treewarden_base::sync::MutexExt;

static SECOND: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(NoSubscriber::default()));

/// Sends all log events and spans of this thread to a subscriber until the guard is dropped,
/// whatever other tests of the same process do.
///
/// It is meant for single-threaded tests, which is the default of `#[tokio::test]`. Use it instead
/// of `tracing::subscriber::set_default`, which can miss call sites that another test reached
/// first.
pub fn subscribe(subscriber: impl Subscriber + Send + Sync + 'static) -> DefaultGuard {
    LazyLock::force(&SECOND);
    tracing::subscriber::set_default(subscriber)
}

/// Captures the log events of this thread until it is dropped.
///
/// ```
/// use treewarden_testkit::LogCapture;
///
/// let log = LogCapture::start(tracing::Level::INFO);
/// tracing::warn!(left = 3, "nearly full");
/// tracing::debug!("not important enough");
/// assert_eq!(log.take()[0].to_string(), "WARN nearly full left=3");
/// assert!(log.take().is_empty());
/// ```
pub struct LogCapture {
    lines: Lines,
    _guard: DefaultGuard,
}

impl LogCapture {
    /// Captures the events that are at least as severe as `level`.
    pub fn start(level: Level) -> Self {
        let lines = Arc::default();
        let _guard = subscribe(Collector(level, Arc::clone(&lines)));
        Self { lines, _guard }
    }

    /// Removes and returns the captured events, in order.
    pub fn take(&self) -> Vec<Logged> {
        std::mem::take(&mut *self.lines.locked())
    }

    /// Returns the captured events without removing them.
    pub fn lines(&self) -> Vec<Logged> {
        self.lines.locked().clone()
    }
}

impl fmt::Debug for LogCapture {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(&*self.lines.locked()).finish()
    }
}

/// A captured log event. It is displayed as `LEVEL message field=value ..`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Logged {
    /// The level of the event.
    pub level: Level,
    /// The target of the event, which is its module by default.
    pub target: String,
    /// The message of the event.
    pub message: String,
    /// The other fields as `name=value`, separated by spaces.
    pub fields: String,
}

impl fmt::Display for Logged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.level, self.message)?;
        match self.fields.as_str() {
            "" => Ok(()),
            fields => write!(f, " {fields}"),
        }
    }
}

type Lines = Arc<Mutex<Vec<Logged>>>;

struct Collector(Level, Lines);

impl Visit for Logged {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Writing to a `String` cannot fail. A panic in `Debug` propagates to the code that logs.
        let _ = match (field.name(), self.fields.is_empty()) {
            ("message", _) => write!(self.message, "{value:?}"),
            (name, true) => write!(self.fields, "{name}={value:?}"),
            (name, false) => write!(self.fields, " {name}={value:?}"),
        };
    }
}

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        *metadata.level() <= self.0
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn event(&self, event: &Event<'_>) {
        let mut line = Logged {
            level: *event.metadata().level(),
            target: event.metadata().target().to_owned(),
            message: String::new(),
            fields: String::new(),
        };
        event.record(&mut line);
        self.1.locked().push(line);
    }

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chatter() {
        tracing::info!("heard on whichever thread it is first said");
    }

    #[test]
    fn call_site_first_hit_by_another_thread_is_captured() {
        for _ in 0..2 {
            let log = LogCapture::start(Level::INFO);
            std::thread::spawn(chatter).join().expect("it only logs");
            assert!(log.take().is_empty(), "each thread has a log of its own");
            chatter();
            assert_eq!(log.take().len(), 1);
        }
    }
}
