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

/// Sends spans to a collector (OpenTelemetry Collector, Jaeger, Tempo and others), over OTLP/HTTP with protobuf.
///
/// ```no_run
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// use std::time::Duration;
/// use tracing_subscriber::{layer::SubscriberExt, util::SubscriberInitExt};
/// use treewarden_operate::traces::{Otlp, Traces};
///
/// let otlp = Otlp::builder("shop").endpoint("http://collector.internal:4318").start()?;
/// let traces = Traces::new().share(0.1).keep(otlp.keep());
/// tracing_subscriber::registry().with(traces).init();
/// // At the end of the program:
/// otlp.flush(Duration::from_secs(2));
/// # Ok(()) }
/// ```
///
/// The queue holds [`queue_max`](OtlpBuilder::queue_max) spans. Those that find no room, and those that the collector does not take, are dropped
/// and [counted](Self::counts). The thread ends when all clones and layers are dropped.
#[derive(Clone)]
pub struct Otlp(Arc<Handle>);

/// How [`Otlp`] sends.
#[derive(Clone, Debug)]
#[must_use = "it sends nothing until it is started"]
pub struct OtlpBuilder {
    settings: Settings,
    timeout: Duration,
    queue_max: usize,
}

/// What became of the spans that were to be sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct OtlpCounts {
    /// The collector has them.
    pub sent: u64,
    /// Dropped, because the queue was full.
    pub dropped: u64,
    /// Dropped, because the collector was away or refused them.
    pub failed: u64,
}

/// Why nothing can be sent: an address or a setting that does not make sense, or no thread.
#[derive(Debug, thiserror::Error)]
#[error("cannot export traces: {0}")]
pub struct OtlpError(String);

/// Ends the thread with its last owner.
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
    /// For the thread and for those who wait for it.
    changed: Condvar,
}

#[derive(Default)]
struct State {
    queue: VecDeque<FinishedSpan>,
    batches: Batches,
    counts: OtlpCounts,
    is_sending: bool,
    /// How many wait until the queue is empty.
    hurries: usize,
    is_over: bool,
}

impl OtlpBuilder {
    /// The name of this node, `service.instance.id`.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.settings.node = Some(node.into());
        self
    }

    /// Where the collector listens, for example `http://localhost:4318`; `/v1/traces` is added. Without it, the environment variables of
    /// OpenTelemetry apply (`OTEL_EXPORTER_OTLP_ENDPOINT` and so on), and their default is `http://localhost:4318`.
    pub fn endpoint(mut self, endpoint: impl Into<String>) -> Self {
        self.settings.endpoint = Some(SecretUrl::new(&endpoint.into()));
        self
    }

    /// How long one batch may take, with all attempts. 10 s by default.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// How many spans may wait. 2048 by default.
    pub fn queue_max(mut self, spans: usize) -> Self {
        self.queue_max = spans;
        self
    }

    /// Starts the thread that sends. It does not look whether the collector is there.
    ///
    /// # Errors
    ///
    /// [`OtlpError`], if the address or a variable of the environment is wrong.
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
        let sender = shared.clone();
        let started = thread.spawn(move || sender.send_all(&exporter, &last_error, log));
        started.map_err(|error| OtlpError(format!("failed to start a thread: {error}")))?;
        Ok(Otlp(Arc::new(Handle(shared))))
    }
}

impl Otlp {
    /// Sends spans of this service, `service.name`.
    pub fn builder(service: impl Into<String>) -> OtlpBuilder {
        OtlpBuilder {
            settings: Settings::new(service.into()),
            timeout: Duration::from_secs(10),
            queue_max: 2048,
        }
    }

    /// For [`Traces::keep`](super::super::Traces::keep).
    pub fn keep(&self) -> impl Fn(FinishedSpan) + Send + Sync + 'static {
        let handle = self.0.clone();
        move |span| handle.0.push(span)
    }

    /// What became of the spans so far.
    #[must_use]
    pub fn counts(&self) -> OtlpCounts {
        self.0.0.state.locked().counts
    }

    /// Sends what there is, and blocks until that is done, or for `at_most`. False: it was not done; the thread goes on.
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
        // In between the thread knows when to look.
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

    /// Blocks until there is something to be sent. `None`: there never will be.
    fn next_batch(&self) -> Option<Vec<FinishedSpan>> {
        let mut state = self.state.locked();
        loop {
            let now = Instant::now();
            let (waiting, hurry) = (state.queue.len(), state.hurries > 0 || state.is_over);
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
