//! [`Trace`]: what a run records about itself.

use std::any::Any;
use std::collections::VecDeque;
use std::fmt::{self, Write};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tracing::field::Field;
use tracing::level_filters::LevelFilter;
use tracing::subscriber::Interest;
use tracing::{Dispatch, Event, Level, Metadata, Subscriber, span};
use treewarden_base::random::mix;
use treewarden_base::sync::MutexExt;

use super::process::{machine_name, now};

/// How many of the last lines a report shows.
const TIMELINE_MAX: usize = 60;
const WARNINGS_MAX: usize = 12;

pub(super) struct Trace {
    fingerprint: Mutex<u64>,
    timeline: Mutex<VecDeque<String>>,
    warnings: Mutex<VecDeque<String>>,
    warning_count: Mutex<u64>,
    printed: LevelFilter,
}

impl Trace {
    pub(super) fn new() -> Self {
        Self {
            fingerprint: Mutex::default(),
            timeline: Mutex::default(),
            warnings: Mutex::default(),
            warning_count: Mutex::default(),
            printed: super::variable("TREEWARDEN_SIMULATION_LOG").unwrap_or(LevelFilter::OFF),
        }
    }

    /// Adds an operation on a socket or a file to the fingerprint.
    pub(super) fn record(&self, operation: &str, place: u64, size: u64) {
        let mut hash = self.fingerprint.locked();
        let now = now();
        *hash = mix(mix(mix(*hash ^ now.as_millis() as u64) ^ place) ^ size);
        if self.printed == LevelFilter::TRACE {
            eprintln!(
                "{} {} {operation} {place}: {size}",
                stamp(now),
                machine_name().unwrap_or_default()
            );
        }
    }

    pub(super) fn note(&self, text: String) {
        let hash = text
            .bytes()
            .fold(0, |hash, byte| mix(hash ^ u64::from(byte)));
        self.record("note", hash, 0);
        let line = format!("{} {text}", stamp(now()));
        if self.printed != LevelFilter::OFF {
            eprintln!("{line}");
        }
        push(&self.timeline, line, TIMELINE_MAX);
    }

    pub(super) fn fingerprint(&self) -> u64 {
        *self.fingerprint.locked()
    }

    pub(super) fn warning_count(&self) -> u64 {
        *self.warning_count.locked()
    }

    pub(super) fn report(&self, seed: u64, elapsed: Duration, panic: &(dyn Any + Send)) -> String {
        let message = panic.downcast_ref::<String>().map(String::as_str);
        let message = message.or_else(|| panic.downcast_ref::<&str>().copied());
        let message = message.unwrap_or("the test has panicked");
        let mut report =
            format!("the simulation failed with seed {seed} after {elapsed:?}: {message}\n");
        for (title, lines) in [
            ("timeline", &self.timeline),
            ("last warnings", &self.warnings),
        ] {
            let lines = Vec::from(lines.locked().clone()).join("\n");
            if !lines.is_empty() {
                report += &format!("\n{title}:\n{lines}\n");
            }
        }
        report
    }

    /// Receives the log events of this thread until the result is dropped.
    pub(super) fn capture_log(self: &Arc<Self>) -> impl Sized + use<> {
        // With only one dispatcher, tracing lets other threads disable a call site for this one.
        let second = Dispatch::new(self.clone());
        (tracing::subscriber::set_default(self.clone()), second)
    }
}

fn stamp(time: Duration) -> String {
    format!("{:9.3}s", time.as_secs_f64())
}

fn push(lines: &Mutex<VecDeque<String>>, line: String, max: usize) {
    let mut lines = lines.locked();
    if lines.len() == max {
        lines.pop_front();
    }
    lines.push_back(line);
}

impl Subscriber for Trace {
    fn register_callsite(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::sometimes()
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(self.printed.max(LevelFilter::WARN))
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        // Openraft logs every failed request as an error, with real times.
        *metadata.level() <= self.printed.max(LevelFilter::WARN)
            && metadata.is_event()
            && !metadata.target().starts_with("openraft")
    }

    fn event(&self, event: &Event<'_>) {
        let Some(machine) = machine_name() else {
            return;
        };
        let level = *event.metadata().level();
        let mut line = format!("{} {} {level}", stamp(now()), machine);
        event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
            let _ = match field.name() {
                "message" => write!(line, " {value:?}"),
                name => write!(line, " {name}={value:?}"),
            };
        });
        if level <= self.printed {
            eprintln!("{line}");
        }
        if level <= Level::WARN {
            *self.warning_count.locked() += 1;
            push(&self.warnings, line, WARNINGS_MAX);
        }
    }

    fn new_span(&self, _: &span::Attributes<'_>) -> span::Id {
        span::Id::from_u64(1)
    }

    fn record(&self, _: &span::Id, _: &span::Record<'_>) {}

    fn record_follows_from(&self, _: &span::Id, _: &span::Id) {}

    fn enter(&self, _: &span::Id) {}

    fn exit(&self, _: &span::Id) {}
}
