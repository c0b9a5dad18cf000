//! Pushes metrics to a collector over OTLP/HTTP, for services that are not scraped.
//!
//! A failed push is not retried, because the next one has the same cumulative values. Names omit
//! their unit: the collector turns `treewarden.runtime_lag` into `treewarden_runtime_lag_seconds`.

use std::{
    convert::Infallible,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use opentelemetry_proto::tonic::collector::metrics::v1::ExportMetricsServiceRequest;
use prost::Message;
use serde_json::{Value, json};
use tokio::time::{MissedTickBehavior, interval};
use treewarden_base::task;
use treewarden_runtime::{MetricFamily, MetricKind, Sample};

use super::families;
use crate::{
    Operate, Reading,
    client::{FailureLog, SecretUrl, describe},
    otlp::{Exporter, Invalid, Protocol, Settings, Signal},
    requests::{BOUNDS, RequestsReading},
};

/// How long a push may take.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The OTLP aggregation temporality for sums that count from the start of the process.
const CUMULATIVE: u8 = 2;

/// The configuration of [`Operate::push_metrics`].
///
/// These environment variables apply, and the methods of this type override them:
///
/// - `OTEL_EXPORTER_OTLP_ENDPOINT`, `_HEADERS`, `_CERTIFICATE` and `_PROTOCOL`, and their
///   `OTEL_EXPORTER_OTLP_METRICS_*` variants. The protocol is `http/json` (the default) or
///   `http/protobuf`.
/// - `OTEL_RESOURCE_ATTRIBUTES`.
#[derive(Clone, Debug)]
#[must_use = "nothing is sent until this is passed to `Operate::push_metrics`"]
#[cfg(feature = "otlp")]
pub struct Push {
    settings: Settings,
    every: Duration,
}

/// An invalid configuration of the metrics push.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[cfg(feature = "otlp")]
pub enum PushError {
    /// The endpoint is not an HTTP or HTTPS URL. The text omits parts that may be credentials.
    #[error(
        "cannot push metrics to {0}: set a URL like http://collector.internal:4318 with Push::endpoint or OTEL_EXPORTER_OTLP_ENDPOINT"
    )]
    Endpoint(String),
    /// A header, the protocol or the CA certificate is invalid.
    #[error("cannot push metrics: {0}")]
    Setting(String),
}

impl Push {
    /// Creates a configuration that sends metrics every minute, with this `service.name`.
    pub fn new(service: impl Into<String>) -> Self {
        Self {
            settings: Settings::new(service.into()),
            every: Duration::from_secs(60),
        }
    }

    /// Sets the name of this node, which is sent as `service.instance.id`.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.settings.node = Some(node.into());
        self
    }

    /// Sets the collector's base URL, to which `/v1/metrics` is appended.
    ///
    /// The default is the environment's endpoint, or else `http://localhost:4318`.
    pub fn endpoint(mut self, endpoint: impl Into<String>) -> Self {
        self.settings.endpoint = Some(SecretUrl::new(&endpoint.into()));
        self
    }

    /// Adds a header to each request, such as an API key. The header is never logged.
    pub fn header(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.settings.headers.push((name.into(), value.into()));
        self
    }

    /// Sets the interval between pushes. The minimum is one second.
    pub fn every(mut self, every: Duration) -> Self {
        self.every = every.max(Duration::from_secs(1));
        self
    }
}

impl Operate {
    /// Periodically sends all metrics to an OpenTelemetry collector.
    ///
    /// With a valid configuration this never returns, so run it as a task or as a child of a tree.
    /// An unavailable collector does not delay the service. The first failure is logged.
    ///
    /// # Errors
    ///
    /// Returns an error immediately if the configuration is invalid.
    #[cfg(feature = "otlp")]
    pub async fn push_metrics(&self, push: Push) -> Result<Infallible, PushError> {
        let exporter = push.settings.resolve(Signal::Metrics, TIMEOUT);
        let exporter = Arc::new(exporter.map_err(|invalid| match invalid {
            Invalid::Endpoint(url) => PushError::Endpoint(url.to_string()),
            Invalid::Other(why) => PushError::Setting(why),
        })?);
        let mut log = FailureLog::new("metrics", exporter.url.clone());
        let mut interval = interval(push.every);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            let request = request(&*self.reading().await, &exporter, self.shared.since);
            let exporter = exporter.clone();
            let sent = task::spawn_blocking(move || send(&exporter, &request)).await;
            let sent = sent.unwrap_or_else(|error| Err(error.to_string()));
            log.record(sent.err().as_deref());
        }
    }
}

/// Sends one request, and blocks until the collector responds.
fn send(exporter: &Exporter, request: &Value) -> Result<(), String> {
    let json = request.to_string();
    let (content_type, body) = match exporter.protocol {
        None | Some(Protocol::Json) => ("application/json", json.into_bytes()),
        Some(Protocol::Protobuf) => {
            let request = serde_json::from_str::<ExportMetricsServiceRequest>(&json);
            let request = request.map_err(|error| format!("failed to encode them: {error}"))?;
            ("application/x-protobuf", request.encode_to_vec())
        }
    };
    let mut post = exporter
        .client
        .post(exporter.uri.clone())
        .content_type(content_type);
    for (name, value) in &exporter.headers {
        post = post.header(name, value);
    }
    match post.send(body).map_err(|error| describe(&error))?.status() {
        status if status.is_success() => Ok(()),
        status => Err(format!("the collector responded with {status}")),
    }
}

fn nanoseconds(at: SystemTime) -> String {
    let since = at.duration_since(UNIX_EPOCH).unwrap_or_default();
    // This is a string, because a JSON number lacks the precision.
    since.as_nanos().to_string()
}

fn attribute(name: &str, value: &str) -> Value {
    json!({ "key": name, "value": { "stringValue": value } })
}

/// An `ExportMetricsServiceRequest`.
fn request(reading: &Reading, exporter: &Exporter, since: SystemTime) -> Value {
    let resource = exporter.resource.iter();
    let resource: Vec<_> = resource
        .map(|(name, value)| attribute(name, value))
        .collect();
    let times = [nanoseconds(since), nanoseconds(reading.at)];
    let mut metrics: Vec<_> = families(reading)
        .iter()
        .map(|family| metric(family, &times))
        .collect();
    if !reading.requests.is_empty() {
        metrics.extend(requests(&reading.requests, &times));
    }
    let scope = json!({ "name": env!("CARGO_PKG_NAME"), "version": env!("CARGO_PKG_VERSION") });
    json!({ "resourceMetrics": [{
        "resource": { "attributes": resource },
        "scopeMetrics": [{ "scope": scope, "metrics": metrics }],
    }] })
}

/// The name of a metric, and its unit.
fn named(name: &str) -> (String, &'static str) {
    let name = name.trim_end_matches("_total");
    let units = [("_seconds", "s"), ("_bytes", "By"), ("_ratio", "1")];
    let unit = units.iter().find(|(word, _)| name.ends_with(word));
    let (name, unit) = match unit {
        Some((word, unit)) => (&name[..name.len() - word.len()], *unit),
        None => (name, ""),
    };
    match name.strip_prefix("process_") {
        Some(name) => (format!("process.{name}"), unit),
        None => (format!("treewarden.{name}"), unit),
    }
}

fn metric(family: &MetricFamily, times: &[String; 2]) -> Value {
    let point = |sample: &Sample| {
        let labels = sample.labels.iter();
        let attributes: Vec<_> = labels.map(|(name, value)| attribute(name, value)).collect();
        json!({
            "attributes": attributes,
            "startTimeUnixNano": times[0],
            "timeUnixNano": times[1],
            "asDouble": sample.value,
        })
    };
    let points: Vec<_> = family.samples.iter().map(point).collect();
    let (name, unit) = named(&family.name);
    let (kind, data) = match family.kind {
        MetricKind::Gauge => ("gauge", json!({ "dataPoints": points })),
        MetricKind::Counter => ("sum", sum(points)),
    };
    json!({ "name": name, "description": family.help, "unit": unit, kind: data })
}

fn sum(points: Vec<Value>) -> Value {
    json!({ "dataPoints": points, "aggregationTemporality": CUMULATIVE, "isMonotonic": true })
}

/// Returns the request counter and the latency histogram, which `families` does not include.
/// `times` has the start of the cumulative values and the time of the reading.
fn requests(services: &[RequestsReading], times: &[String; 2]) -> [Value; 2] {
    let [start_time, time] = times;
    let mut counts = Vec::new();
    let mut histograms = Vec::new();
    for service in services {
        let label = attribute("service", &service.service);
        for (outcome, count) in service.by_outcome() {
            counts.push(json!({
                "attributes": [label, attribute("outcome", outcome)],
                "startTimeUnixNano": start_time,
                "timeUnixNano": time,
                "asDouble": count as f64,
            }));
        }

        // The JSON encoding of OTLP represents 64-bit integers as strings.
        histograms.push(json!({
            "attributes": [label],
            "startTimeUnixNano": start_time,
            "timeUnixNano": time,
            "count": service.buckets.iter().sum::<u64>().to_string(),
            "sum": service.took.as_secs_f64(),
            "bucketCounts": service.buckets.map(|count| count.to_string()),
            "explicitBounds": BOUNDS,
        }));
    }

    [
        json!({ "name": "treewarden.requests", "description": "Requests that were answered, by outcome.", "sum": sum(counts) }),
        json!({
            "name": "treewarden.request", "description": "How long requests took.", "unit": "s",
            "histogram": { "dataPoints": histograms, "aggregationTemporality": CUMULATIVE },
        }),
    ]
}
