//! What is logged while a test runs.
//!
//! `tracing` remembers for a whole process whether anybody listens to a place in the code. While there is only one subscriber it asks the thread that
//! meets the place first, and that may be one of another test, to which nobody listens: then the place is silent for all. So there is always a second
//! subscriber here, which makes `tracing` ask them all.

use std::fmt::{self, Write as _};
use std::sync::{Arc, LazyLock, Mutex};

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing::{Dispatch, Event, Level, Metadata, Subscriber};
use treewarden_base::sync::MutexExt;

static SECOND: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(NoSubscriber::default()));

/// Sends all log events and spans of this thread to a subscriber until the guard is dropped, whatever other tests of the same process do.
///
/// For tests on one thread, as `#[tokio::test]` makes them. Use it instead of
/// `tracing::subscriber::set_default`, which can miss call sites that another test reached first.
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
        let _guard = subscribe(Keeper(level, Arc::clone(&lines)));
        Self { lines, _guard }
    }

    /// What was logged since the start or the last `take`, in order.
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

/// One line of a log. Shown as `LEVEL message field=value ..`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Logged {
    /// The level of the event.
    pub level: Level,
    /// The target of the event, which is its module by default.
    pub target: String,
    /// Its text.
    pub message: String,
    /// Its other fields, `name=value`, with a blank between them.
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

struct Keeper(Level, Lines);

impl Visit for Logged {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Writing to a string cannot fail; what panics while it is shown is the concern of whoever logs it.
        let _ = match (field.name(), self.fields.is_empty()) {
            ("message", _) => write!(self.message, "{value:?}"),
            (name, true) => write!(self.fields, "{name}={value:?}"),
            (name, false) => write!(self.fields, " {name}={value:?}"),
        };
    }
}

impl Subscriber for Keeper {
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
    fn what_another_thread_logged_first_is_still_heard() {
        for _ in 0..2 {
            let log = LogCapture::start(Level::INFO);
            std::thread::spawn(chatter).join().expect("it only logs");
            assert!(log.take().is_empty(), "each thread has a log of its own");
            chatter();
            assert_eq!(log.take().len(), 1);
        }
    }
}
