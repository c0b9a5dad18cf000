//! The queue of spans, and the thread that sends them.

use std::{
    collections::VecDeque,
    fmt,
    sync::{Arc, Condvar, Mutex},
    thread,
    time::{Duration, Instant},
};

use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{SpanExporter, WithExportConfig, WithHttpConfig};
use opentelemetry_sdk::{Resource, resource::TelemetryResourceDetector, trace::SpanExporter as _};
use treewarden_base::sync::MutexExt;

use super::{
    batches::{BATCH_MAX, Batches, Next},
    convert,
    http::{Client, LastError, PLACEHOLDER_URL},
};
use crate::{
    client::{FailureLog, SecretUrl},
    otlp::{Protocol, Settings, Signal},
    traces::FinishedSpan,
};

/// An exporter that sends spans over OTLP/HTTP to a collector, such as the OpenTelemetry Collector,
/// Jaeger or Tempo.
///
/// ```no_run
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// use std::time::Duration;
/// use tracing_subscriber::{layer::SubscriberExt, util::SubscriberInitExt};
/// use treewarden_operate::traces::{Otlp, Traces};
///
/// let otlp = Otlp::builder("shop").endpoint("http://collector.internal:4318").start()?;
/// let traces = Traces::new().sample_ratio(0.1).keep(otlp.keep());
/// tracing_subscriber::registry().with(traces).init();
/// // At the end of the program:
/// otlp.flush(Duration::from_secs(2));
/// # Ok(()) }
/// ```
///
/// The queue holds [`queue_max`](OtlpBuilder::queue_max) spans. Spans that do not fit or that the
/// collector rejects are dropped and [counted](Self::counts). The thread exits when all clones and
/// layers are dropped.
#[derive(Clone)]
#[cfg(feature = "otlp")]
pub struct Otlp(Arc<Handle>);

/// The configuration of [`Otlp`].
///
/// These environment variables apply, and the methods of this type override them:
///
/// - `OTEL_EXPORTER_OTLP_ENDPOINT`, `_HEADERS`, `_CERTIFICATE` and `_PROTOCOL`, and their
///   `OTEL_EXPORTER_OTLP_TRACES_*` variants. The protocol is `http/protobuf` (the default) or
///   `http/json`.
/// - `OTEL_RESOURCE_ATTRIBUTES`.
#[derive(Clone, Debug)]
#[must_use = "it sends nothing until it is started"]
#[cfg(feature = "otlp")]
pub struct OtlpBuilder {
    settings: Settings,
    timeout: Duration,
    queue_max: usize,
}

/// Span counters of an exporter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[cfg(feature = "otlp")]
pub struct OtlpCounts {
    /// Spans that the collector accepted.
    pub sent: u64,
    /// Spans that were dropped because the queue was full.
    pub dropped: u64,
    /// Spans that were dropped because the collector was unavailable or rejected them.
    pub failed: u64,
}

/// An error from [`OtlpBuilder::start`].
#[derive(Debug, thiserror::Error)]
#[error("cannot export traces: {0}")]
#[cfg(feature = "otlp")]
pub struct OtlpError(String);

/// Stops the export thread when the last owner drops it.
struct Handle(Arc<Shared>);

impl Drop for Handle {
    fn drop(&mut self) {
        self.0.state.locked().is_over = true;
        self.0.changed.notify_all();
    }
}

struct Shared {
    queue_max: usize,
    state: Mutex<State>,
    /// Wakes the export thread, and the callers that wait for a flush.
    changed: Condvar,
}

#[derive(Default)]
struct State {
    queue: VecDeque<FinishedSpan>,
    batches: Batches,
    counts: OtlpCounts,
    is_sending: bool,
    /// The number of callers that wait for a flush.
    hurries: usize,
    is_over: bool,
}

impl OtlpBuilder {
    /// Sets the name of this node, which is sent as `service.instance.id`.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.settings.node = Some(node.into());
        self
    }

    /// Sets the collector's base URL, to which `/v1/traces` is appended.
    ///
    /// The default is the environment's endpoint, or else `http://localhost:4318`.
    pub fn endpoint(mut self, endpoint: impl Into<String>) -> Self {
        self.settings.endpoint = Some(SecretUrl::new(&endpoint.into()));
        self
    }

    /// Sets the timeout for one batch, including retries. The default is 10 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Sets the capacity of the queue. The default is 2048 spans.
    pub fn queue_max(mut self, spans: usize) -> Self {
        self.queue_max = spans;
        self
    }

    /// Starts the export thread. The collector is not contacted yet.
    ///
    /// # Errors
    ///
    /// Returns an error if the endpoint or an environment variable is invalid, or if the thread
    /// cannot start.
    pub fn start(self) -> Result<Otlp, OtlpError> {
        let resolved = self.settings.resolve(Signal::Traces, self.timeout);
        let resolved = resolved.map_err(|invalid| OtlpError(invalid.to_string()))?;
        let protocol = match resolved.protocol {
            None | Some(Protocol::Protobuf) => opentelemetry_otlp::Protocol::HttpBinary,
            Some(Protocol::Json) => opentelemetry_otlp::Protocol::HttpJson,
        };

        let attributes = resolved.resource.iter().cloned();
        let attributes = attributes.map(|(name, value)| KeyValue::new(name, value));
        let resource = Resource::builder_empty()
            .with_detector(Box::new(TelemetryResourceDetector))
            .with_attributes(attributes)
            .build();

        let log = FailureLog::new("spans", resolved.url.clone());
        let last_error = LastError::default();
        let client = Client {
            exporter: resolved,
            last_error: last_error.clone(),
        };
        // The client replaces the placeholder URL with the configured one in each request.
        let exporter = SpanExporter::builder()
            .with_http()
            .with_http_client(client)
            .with_endpoint(PLACEHOLDER_URL)
            .with_protocol(protocol)
            .with_timeout(self.timeout)
            .build();
        let mut exporter = exporter.map_err(|error| OtlpError(error.to_string()))?;
        exporter.set_resource(&resource);

        let shared = Arc::new(Shared {
            queue_max: self.queue_max,
            state: Mutex::default(),
            changed: Condvar::new(),
        });
        let thread = thread::Builder::new().name("treewarden-otlp".to_owned());
        let thread_shared = shared.clone();
        let started = thread.spawn(move || thread_shared.send_all(&exporter, &last_error, log));
        started.map_err(|error| OtlpError(format!("failed to start a thread: {error}")))?;
        Ok(Otlp(Arc::new(Handle(shared))))
    }
}

impl Otlp {
    /// Creates a builder for an exporter with this `service.name`.
    pub fn builder(service: impl Into<String>) -> OtlpBuilder {
        OtlpBuilder {
            settings: Settings::new(service.into()),
            timeout: Duration::from_secs(10),
            queue_max: 2048,
        }
    }

    /// Returns the callback for [`Traces::keep`](super::super::Traces::keep).
    pub fn keep(&self) -> impl Fn(FinishedSpan) + Send + Sync + 'static {
        let handle = self.0.clone();
        move |span| handle.0.push(span)
    }

    /// Returns the span counters.
    #[must_use]
    pub fn counts(&self) -> OtlpCounts {
        self.0.0.state.locked().counts
    }

    /// Sends all queued spans, and blocks until that is done.
    ///
    /// Returns `false` if it takes longer than `at_most`. The export then continues in the
    /// background.
    pub fn flush(&self, at_most: Duration) -> bool {
        let shared = &self.0.0;
        let mut state = shared.state.locked();
        state.hurries += 1;
        shared.changed.notify_all();
        let is_busy = |state: &mut State| state.is_sending || !state.queue.is_empty();
        let waited = shared.changed.wait_timeout_while(state, at_most, is_busy);
        let (mut state, waited) = waited.unwrap_or_else(|poisoned| poisoned.into_inner());
        state.hurries -= 1;
        !waited.timed_out()
    }
}

impl fmt::Debug for Otlp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Otlp")
            .field("counts", &self.counts())
            .finish_non_exhaustive()
    }
}

impl Shared {
    fn push(&self, span: FinishedSpan) {
        let mut state = self.state.locked();
        if state.queue.len() >= self.queue_max {
            state.counts.dropped += 1;
            return;
        }
        state.queue.push_back(span);
        state.batches.came(Instant::now());
        // The thread needs a wake-up only for the first span and for a full batch.
        if state.queue.len() == 1 || state.queue.len() == BATCH_MAX {
            drop(state);
            self.changed.notify_all();
        }
    }

    fn send_all(&self, exporter: &SpanExporter, last_error: &LastError, mut log: FailureLog) {
        let scope = InstrumentationScope::builder("treewarden")
            .with_version(env!("CARGO_PKG_VERSION"))
            .build();
        while let Some(batch) = self.next_batch() {
            let count = batch.len() as u64;
            let batch = batch
                .into_iter()
                .map(|span| convert::span(span, scope.clone()));
            let sent = futures_executor::block_on(exporter.export(batch.collect()));
            let cause = last_error.locked().take();
            let failure = sent
                .as_ref()
                .err()
                .map(|error| cause.unwrap_or_else(|| error.to_string()));
            log.record(failure.as_deref());
            let mut state = self.state.locked();
            match &sent {
                Ok(()) => state.counts.sent += count,
                Err(_) => state.counts.failed += count,
            }
            state.batches.sent(Instant::now(), sent.is_ok());
            state.is_sending = false;
            drop(state);
            self.changed.notify_all();
        }
    }

    /// Blocks until a batch is due. Returns `None` once the exporter has stopped and has no spans.
    fn next_batch(&self) -> Option<Vec<FinishedSpan>> {
        let mut state = self.state.locked();
        loop {
            let now = Instant::now();
            let waiting = state.queue.len();
            let hurry = state.hurries > 0 || state.is_over;
            let wait = match state.batches.next(now, waiting, hurry) {
                Next::Send => {
                    let batch = state.queue.drain(..waiting.min(BATCH_MAX)).collect();
                    let left = state.queue.len();
                    state.batches.taken(now, left);
                    state.is_sending = true;
                    return Some(batch);
                }
                Next::Sleep if state.is_over => return None,
                Next::Sleep => Duration::MAX,
                Next::Wait(wait) => wait,
            };
            let waited = self.changed.wait_timeout(state, wait);
            state = waited.unwrap_or_else(|poisoned| poisoned.into_inner()).0;
        }
    }
}
