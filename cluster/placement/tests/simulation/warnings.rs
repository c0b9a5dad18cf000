//! The log of the simulated processes.

use std::fmt::{self, Write};
use std::sync::{Arc, Mutex};

use tracing::dispatcher::{self, DefaultGuard, Dispatch};
use tracing::subscriber::NoSubscriber;
use tracing::{Event, Level, Metadata, Subscriber, field::Field, span};
use treewarden_base::sync::MutexExt;

/// Collects the warnings and errors of this thread, which runs all simulated processes.
pub(super) struct Warnings {
    lines: Arc<Mutex<Vec<String>>>,
    _default: DefaultGuard,
    /// With only one dispatcher, a thread without it would disable a call site for all threads.
    _second: Dispatch,
}

impl Warnings {
    pub(super) fn collect() -> Self {
        let lines = Arc::<Mutex<Vec<String>>>::default();
        Self {
            _second: Dispatch::new(NoSubscriber::new()),
            _default: dispatcher::set_default(&Dispatch::new(Collector(lines.clone()))),
            lines,
        }
    }

    pub(super) fn with(&self, text: &str) -> Vec<String> {
        let mut lines = self.lines.locked().clone();
        lines.retain(|line| line.contains(text));
        lines
    }
}

struct Collector(Arc<Mutex<Vec<String>>>);

impl Subscriber for Collector {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && *metadata.level() <= Level::WARN
    }

    fn event(&self, event: &Event<'_>) {
        let mut line = event.metadata().level().to_string();
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            write!(line, " {field}={value:?}").unwrap();
        });
        self.0.locked().push(line);
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}
    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}
    fn enter(&self, _: &span::Id) {}
    fn exit(&self, _: &span::Id) {}
}
