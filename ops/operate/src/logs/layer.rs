//! The layer that writes events, and its filter.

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
    span_fields::SpanFields,
    writer::Writer,
};
use crate::traces::{Attributes, Value, trace_of};

/// A JSON logger; see [the module](crate::logs). Clones share their state.
#[derive(Clone)]
pub struct Logs(pub(super) Arc<Shared>);

pub(super) struct Shared {
    service: Service,
    levels: Arc<RwLock<Levels>>,
    writer: Writer,
}

/// The configuration of [`Logs`].
#[must_use = "it writes nothing until it is started"]
pub struct LogsBuilder {
    service: Service,
    levels: Targets,
    to: Box<dyn Write + Send>,
    queue_bytes_max: usize,
}

/// An error from configuring or starting the logger.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum LogsError {
    /// The filter is not of the form `info,treewarden_remote=debug`.
    #[error("invalid log filter {given:?}: {why}; use the form \"info,treewarden_remote=debug\"")]
    Levels {
        /// The invalid filter.
        given: String,
        /// The parser's error.
        why: String,
    },
    /// The writer thread could not be started.
    #[error("failed to start the log writer thread: {0}")]
    Thread(io::Error),
    /// A global `tracing` subscriber is already set.
    #[error("a global tracing subscriber is already set; add `Logs::layer` to it instead")]
    Installed,
}

impl LogsBuilder {
    /// Sets `service.version`.
    pub fn version(mut self, version: impl Into<String>) -> Self {
        self.service.version = Some(version.into());
        self
    }

    /// Sets `service.node.name`.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.service.node = Some(node.into());
        self
    }

    /// Sets the level filter, such as `info,treewarden_remote=debug`. The default is `info`.
    ///
    /// Level names of other logging systems, such as `warning`, are accepted. A module without a
    /// level logs everything, and the other modules then default to `warn`.
    ///
    /// The target `openraft` is off unless `levels` names it. That library logs every step of the
    /// Raft protocol, and Treewarden logs the events that operators need.
    ///
    /// # Errors
    ///
    /// Returns [`LogsError::Levels`] if the filter is invalid.
    pub fn levels(mut self, levels: &str) -> Result<Self, LogsError> {
        self.levels = super::filter::parse(levels).map_err(|error| LogsError::Levels {
            given: levels.to_owned(),
            why: format!("{error}"),
        })?;
        Ok(self)
    }

    /// Sets the destination. The default is standard output.
    pub fn to(mut self, to: impl Write + Send + 'static) -> Self {
        self.to = Box::new(to);
        self
    }

    /// Sets the size of the buffer for unwritten lines, in bytes. The default is 8 MiB.
    pub fn queue_bytes_max(mut self, bytes: usize) -> Self {
        self.queue_bytes_max = bytes;
        self
    }

    /// Starts the writer thread.
    ///
    /// # Errors
    ///
    /// Returns [`LogsError::Thread`] if the thread cannot start.
    pub fn start(self) -> Result<Logs, LogsError> {
        let mut settings = self.levels;
        if !settings.iter().any(|(target, _)| target == "openraft") {
            settings = settings.with_target("openraft", LevelFilter::OFF);
        }
        let levels = Arc::new(RwLock::new(Levels::new(settings)));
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
    /// Creates a builder for a logger with this `service.name`.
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

    /// Returns the layer for your subscriber. Add it after [`Traces`](crate::traces::Traces), if
    /// any.
    pub fn layer<S>(&self) -> impl Layer<S> + Send + Sync + 'static
    where
        S: Subscriber + for<'l> LookupSpan<'l> + 'static,
    {
        Ecs(self.0.clone()).with_filter(ByLevel(self.0.clone()))
    }

    /// Sets the level of `scope` for the duration `lasts`. It replaces an earlier change of that
    /// scope.
    ///
    /// # Errors
    ///
    /// Returns an error if the scope is invalid or too many changes are active.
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

    /// Ends a [change](Self::change) early. Returns `false` if the scope has none.
    pub fn end_change(&self, scope: &Scope) -> bool {
        let ended = written(&self.0.levels).end(scope);
        rebuild_interest_cache();
        ended
    }

    /// Returns the active level changes.
    #[must_use]
    pub fn changes(&self) -> Vec<LevelChange> {
        read(&self.0.levels).changes().to_vec()
    }

    /// Returns the numbers of written and dropped lines.
    #[must_use]
    pub fn counts(&self) -> LogCounts {
        self.0.writer.counts()
    }

    /// Blocks until all earlier lines are written. Returns `false` if that takes longer than
    /// `at_most`.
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

/// Filters events by level. Spans pass, because their fields are added to the events inside them.
struct ByLevel(Arc<Shared>);

/// The most verbose level at which spans are always enabled.
const SPANS: LevelFilter = LevelFilter::INFO;

/// Returns whether this is a span that can add context to a log line. openraft creates dozens of
/// spans for each write, and none of them belongs to a request.
pub(super) fn is_context_span(metadata: &Metadata<'_>) -> bool {
    metadata.is_span() && !metadata.target().starts_with("openraft")
}

impl<S> Filter<S> for ByLevel
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    fn enabled(&self, metadata: &Metadata<'_>, _: &Context<'_, S>) -> bool {
        if is_context_span(metadata) && *metadata.level() <= SPANS {
            return true;
        }
        read(&self.0.levels).verdict(metadata) != Enabled::Ignored
    }

    fn callsite_enabled(&self, metadata: &'static Metadata<'static>) -> Interest {
        if is_context_span(metadata) && *metadata.level() <= SPANS {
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
                match extensions.get::<SpanFields>()?.get("path")? {
                    Value::Text(path) => Some(path),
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

/// A visitor that extracts the field `path` of an event.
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

impl<S> Layer<S> for Ecs
where
    S: Subscriber + for<'l> LookupSpan<'l>,
{
    fn on_new_span(&self, attributes: &SpanAttributes<'_>, id: &Id, cx: Context<'_, S>) {
        if let Some(span) = cx.span(id) {
            span.extensions_mut().insert(SpanFields::of(attributes));
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, cx: Context<'_, S>) {
        if let Some(span) = cx.span(id)
            && let Some(fields) = span.extensions_mut().get_mut::<SpanFields>()
        {
            fields.record(values);
        }
    }

    fn on_event(&self, event: &Event<'_>, cx: Context<'_, S>) {
        let span = cx.event_span(event);
        let mut fields = Attributes::default();
        for span in span.iter().flat_map(|span| span.scope().from_root()) {
            if let Some(outer) = span.extensions().get::<SpanFields>() {
                outer.add_to(&mut fields);
            }
        }
        event.record(&mut fields);
        let message = fields.take_text("message").unwrap_or_default();
        let trace = span.as_ref().and_then(trace_of).or_else(|| {
            // Without the `Traces` layer, the sender's span is the nearest known one.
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
