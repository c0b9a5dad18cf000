//! The layer that writes events, and the filter before it.

use std::{
    fmt,
    io::{self, Write},
    sync::{Arc, RwLock, RwLockReadGuard, RwLockWriteGuard},
    time::{Duration, Instant, SystemTime},
};

use tracing::{
    Event, Metadata, Subscriber,
    callsite::rebuild_interest_cache,
    field::{Field, Visit},
    level_filters::LevelFilter,
    span::{Attributes as SpanAttributes, Id, Record},
    subscriber::Interest,
};
use tracing_subscriber::{
    filter::Targets,
    layer::{Context, Filter, Layer},
    registry::LookupSpan,
};

use super::{
    ChangeError, LevelChange, LogCounts, Scope,
    levels::{Enabled, Levels},
    line::{Entry, Service},
    writer::Writer,
};
use crate::traces::{Attributes, Value, trace_of};

/// The log of a service: see [the module](crate::logs). Clones are the same log.
#[derive(Clone)]
pub struct Logs(pub(super) Arc<Shared>);

pub(super) struct Shared {
    service: Service,
    levels: Arc<RwLock<Levels>>,
    writer: Writer,
}

/// Where a [log](Logs) goes, and what it says.
#[must_use = "it writes nothing until it is started"]
pub struct LogsBuilder {
    service: Service,
    levels: Targets,
    to: Box<dyn Write + Send>,
    queue_bytes_max: usize,
}

/// Why there is no log.
#[derive(Debug)]
#[non_exhaustive]
pub enum LogsError {
    /// The levels are not like `info,treewarden_remote=debug`.
    Levels {
        /// What was given.
        given: String,
        /// What is wrong with it.
        why: String,
    },
    /// No thread could be started.
    Thread(io::Error),
    /// The program has a `tracing` subscriber already.
    Installed,
}

impl fmt::Display for LogsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Levels { given, why } => write!(
                f,
                "the log levels {given:?} make no sense: {why}; write them as \"info,treewarden_remote=debug\""
            ),
            Self::Thread(error) => write!(f, "no thread for the log: {error}"),
            Self::Installed => f.write_str(
                "the program has a tracing subscriber already: add `Logs::layer` to that one",
            ),
        }
    }
}

impl std::error::Error for LogsError {}

impl LogsBuilder {
    /// The version of the service.
    pub fn version(mut self, version: impl Into<String>) -> Self {
        self.service.version = Some(version.into());
        self
    }

    /// The name of this node.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.service.node = Some(node.into());
        self
    }

    /// What is written, as `info,treewarden_remote=debug`. `info` by default.
    ///
    /// # Errors
    ///
    /// [`LogsError::Levels`].
    pub fn levels(mut self, levels: &str) -> Result<Self, LogsError> {
        self.levels = levels.parse().map_err(|error| LogsError::Levels {
            given: levels.to_owned(),
            why: format!("{error}"),
        })?;
        Ok(self)
    }

    /// Where the lines go. Standard output by default.
    pub fn to(mut self, to: impl Write + Send + 'static) -> Self {
        self.to = Box::new(to);
        self
    }

    /// How much may wait to be written, in bytes. 8 MiB by default.
    pub fn queue_bytes_max(mut self, bytes: usize) -> Self {
        self.queue_bytes_max = bytes;
        self
    }

    /// Starts the thread that writes.
    ///
    /// # Errors
    ///
    /// [`LogsError::Thread`].
    pub fn start(self) -> Result<Logs, LogsError> {
        let levels = Arc::new(RwLock::new(Levels::new(self.levels)));
        let expiring = levels.clone();
        let expire = move |now| {
            let is_changed = written(&expiring).expire(now);
            if is_changed {
                rebuild_interest_cache();
            }
            read(&expiring).next_end()
        };
        let service = self.service.clone();
        let writer = Writer::start(self.to, self.queue_bytes_max, service, Box::new(expire));
        Ok(Logs(Arc::new(Shared {
            service: self.service,
            levels,
            writer: writer.map_err(LogsError::Thread)?,
        })))
    }
}

impl fmt::Debug for LogsBuilder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LogsBuilder")
            .field("service", &self.service)
            .field("levels", &self.levels.to_string())
            .finish_non_exhaustive()
    }
}

impl Logs {
    /// The log of this service.
    pub fn builder(service: impl Into<String>) -> LogsBuilder {
        LogsBuilder {
            service: Service {
                name: service.into(),
                ..Service::default()
            },
            levels: Targets::new().with_default(LevelFilter::INFO),
            to: Box::new(io::stdout()),
            queue_bytes_max: 8 * 1024 * 1024,
        }
    }

    /// For the subscriber of the program, behind [`Traces`](crate::traces::Traces) if there is one.
    pub fn layer<S>(&self) -> impl Layer<S> + Send + Sync + 'static
    where
        S: Subscriber + for<'l> LookupSpan<'l> + 'static,
    {
        Ecs(self.0.clone()).with_filter(ByLevel(self.0.clone()))
    }

    /// Writes events of `scope` up to `level` from now on, and goes back by itself after `lasts`. An earlier change for the same scope ends.
    ///
    /// # Errors
    ///
    /// [`ChangeError`]; nothing has changed.
    pub fn change(
        &self,
        scope: Scope,
        level: impl Into<LevelFilter>,
        lasts: Duration,
    ) -> Result<(), ChangeError> {
        let changed = written(&self.0.levels).change(Instant::now(), scope, level.into(), lasts);
        self.0.writer.look();
        rebuild_interest_cache();
        changed
    }

    /// Ends a [change](Self::change) before its time. False: there is none for this scope.
    pub fn end_change(&self, scope: &Scope) -> bool {
        let ended = written(&self.0.levels).end(scope);
        rebuild_interest_cache();
        ended
    }

    /// The changes that hold at present.
    #[must_use]
    pub fn changes(&self) -> Vec<LevelChange> {
        read(&self.0.levels).changes().to_vec()
    }

    /// What became of the lines so far.
    #[must_use]
    pub fn counts(&self) -> LogCounts {
        self.0.writer.counts()
    }

    /// Blocks until everything up to now has been written, or for `at_most`. False: it was not. For the end of a program.
    pub fn flush(&self, at_most: Duration) -> bool {
        self.0.writer.flush(at_most)
    }
}

impl fmt::Debug for Logs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Logs")
            .field("service", &self.0.service)
            .field("counts", &self.counts())
            .finish_non_exhaustive()
    }
}

fn read(levels: &RwLock<Levels>) -> RwLockReadGuard<'_, Levels> {
    levels
        .read()
        .unwrap_or_else(|poisoned| poisoned.into_inner())
}

fn written(levels: &RwLock<Levels>) -> RwLockWriteGuard<'_, Levels> {
    levels
        .write()
        .unwrap_or_else(|poisoned| poisoned.into_inner())
}

/// Spans are let through, because their fields belong to the events in them.
struct ByLevel(Arc<Shared>);

/// A span is seen up to this level.
const SPANS: LevelFilter = LevelFilter::INFO;

impl<S> Filter<S> for ByLevel
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    fn enabled(&self, metadata: &Metadata<'_>, _: &Context<'_, S>) -> bool {
        if metadata.is_span() && *metadata.level() <= SPANS {
            return true;
        }
        read(&self.0.levels).verdict(metadata) != Enabled::Ignored
    }

    fn callsite_enabled(&self, metadata: &'static Metadata<'static>) -> Interest {
        if metadata.is_span() && *metadata.level() <= SPANS {
            return Interest::always();
        }
        match read(&self.0.levels).verdict(metadata) {
            Enabled::Written => Interest::always(),
            Enabled::Ignored => Interest::never(),
            Enabled::Depends => Interest::sometimes(),
        }
    }

    fn event_enabled(&self, event: &Event<'_>, cx: &Context<'_, S>) -> bool {
        let levels = read(&self.0.levels);
        if levels.verdict(event.metadata()) != Enabled::Depends {
            return true;
        }
        let mut path = Path(None);
        event.record(&mut path);
        let path = path.0.or_else(|| {
            let span = cx.event_span(event)?;
            span.scope().find_map(|span| {
                let extensions = span.extensions();
                match extensions.get::<SpanFields>()?.0.get("path")? {
                    Value::Text(path) => Some(path.clone()),
                    _ => None,
                }
            })
        });
        let metadata = event.metadata();
        levels.is_written(metadata.target(), *metadata.level(), path.as_deref())
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(read(&self.0.levels).max().max(SPANS))
    }
}

/// The field `path` of an event.
struct Path(Option<String>);

impl Visit for Path {
    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "path" {
            self.0 = Some(value.to_owned());
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        if field.name() == "path" {
            self.0 = Some(format!("{value:?}"));
        }
    }
}

struct Ecs(Arc<Shared>);

/// Lies with each span.
struct SpanFields(Attributes);

impl<S> Layer<S> for Ecs
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    fn on_new_span(&self, attributes: &SpanAttributes<'_>, id: &Id, cx: Context<'_, S>) {
        if let Some(span) = cx.span(id) {
            let mut fields = Attributes::default();
            attributes.record(&mut fields);
            // A message's label has the name of an event's text.
            fields.take("message");
            span.extensions_mut().insert(SpanFields(fields));
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, cx: Context<'_, S>) {
        if let Some(span) = cx.span(id)
            && let Some(SpanFields(fields)) = span.extensions_mut().get_mut()
        {
            values.record(fields);
        }
    }

    fn on_event(&self, event: &Event<'_>, cx: Context<'_, S>) {
        let span = cx.event_span(event);
        let mut fields = Attributes::default();
        for span in span.iter().flat_map(|span| span.scope().from_root()) {
            if let Some(SpanFields(outer)) = span.extensions().get() {
                fields.extend(outer);
            }
        }
        event.record(&mut fields);
        let message = fields.take_text("message").unwrap_or_default();
        let trace = span.as_ref().and_then(trace_of).or_else(|| {
            // Without a layer that gives identities, the span that sent the message is the next one that is known.
            match fields.get("trace_parent")? {
                Value::Text(parent) => parent.parse().ok(),
                _ => None,
            }
        });
        let metadata = event.metadata();
        self.0.writer.write(self.0.service.line(&Entry {
            at: SystemTime::now(),
            level: *metadata.level(),
            target: metadata.target(),
            trace,
            fields,
            message,
        }));
    }
}
