//! Figures on their way to a collector, over OTLP/HTTP with JSON, for services that nobody scrapes.
//!
//! Rules. Nothing waits: a push that fails is forgotten, as the next one says all that it would have said. Names are those of `/metrics` without
//! their last words: the collector makes `treewarden_runtime_lag_seconds` again from `treewarden.runtime_lag` and its unit.

use std::{
    convert::Infallible,
    fmt,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde_json::{Value, json};
use tokio::time::{MissedTickBehavior, interval};
use treewarden_runtime::{MetricFamily, MetricKind, Sample};
use ureq::http::Uri;

use super::families;
use crate::{
    Operate, Reading,
    client::client,
    requests::{BOUNDS, RequestsReading},
};

/// How long a push may take.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Sums count from the start.
const CUMULATIVE: u8 = 2;

/// Where figures go, and how often. See [`Operate::push_metrics`].
#[derive(Clone, Debug)]
#[must_use = "it sends nothing: give it to `Operate::push_metrics`"]
pub struct Push {
    service: String,
    node: Option<String>,
    endpoint: Option<String>,
    headers: Vec<(String, String)>,
    every: Duration,
}

/// Why nothing can be sent.
#[derive(Debug)]
#[non_exhaustive]
pub enum PushError {
    /// No address like `http://collector.internal:4318`.
    Endpoint(String),
}

impl fmt::Display for PushError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Endpoint(endpoint) = self;
        write!(
            f,
            "figures cannot be sent to {endpoint:?}: give an address as http://collector.internal:4318, with Push::endpoint or \
             OTEL_EXPORTER_OTLP_ENDPOINT"
        )
    }
}

impl std::error::Error for PushError {}

impl Push {
    /// Figures of this service (`service.name`), each minute.
    pub fn new(service: impl Into<String>) -> Self {
        Self {
            service: service.into(),
            node: None,
            endpoint: None,
            headers: Vec::new(),
            every: Duration::from_secs(60),
        }
    }

    /// The name of this node, `service.instance.id`.
    pub fn node(mut self, node: impl Into<String>) -> Self {
        self.node = Some(node.into());
        self
    }

    /// Where the collector listens, for example `http://localhost:4318`; `/v1/metrics` is added. Without it, the environment variables
    /// `OTEL_EXPORTER_OTLP_METRICS_ENDPOINT` (in full) and `OTEL_EXPORTER_OTLP_ENDPOINT` apply, and then `http://localhost:4318`.
    pub fn endpoint(mut self, endpoint: impl Into<String>) -> Self {
        self.endpoint = Some(endpoint.into());
        self
    }

    /// A header of each request, as for a token.
    pub fn header(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.headers.push((name.into(), value.into()));
        self
    }

    /// How often; at least each second.
    pub fn every(mut self, every: Duration) -> Self {
        self.every = every.max(Duration::from_secs(1));
        self
    }

    fn address(&self) -> Result<Uri, PushError> {
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        let whole = match self.endpoint {
            Some(_) => None,
            None => variable("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"),
        };
        let address = whole.unwrap_or_else(|| {
            let endpoint = self.endpoint.clone();
            let endpoint = endpoint.or_else(|| variable("OTEL_EXPORTER_OTLP_ENDPOINT"));
            let endpoint = endpoint.unwrap_or_else(|| "http://localhost:4318".into());
            format!("{}/v1/metrics", endpoint.trim_end_matches('/'))
        });
        let parsed = address.parse::<Uri>().ok();
        let parsed = parsed.filter(|uri| {
            matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some()
        });
        parsed.ok_or(PushError::Endpoint(address))
    }
}

impl Operate {
    /// Sends all figures to a collector of OpenTelemetry, again and again. Never returns if the address is one: run it as a task, or as a child of a
    /// tree. A collector that is away is told in the log once, and holds up nobody.
    ///
    /// # Errors
    ///
    /// [`PushError`], at once.
    pub async fn push_metrics(&self, push: Push) -> Result<Infallible, PushError> {
        let address = push.address()?;
        let client = client(TIMEOUT);
        let mut interval = interval(push.every);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_away = false;
        loop {
            interval.tick().await;
            let reading = self.reading().await;
            let body = request(&reading, &push, self.shared.since).to_string();
            let mut post = client
                .post(address.clone())
                .content_type("application/json");
            for (name, value) in &push.headers {
                post = post.header(name, value);
            }
            let sent = tokio::task::spawn_blocking(move || post.send(body)).await;
            let trouble = match sent {
                Ok(Ok(answer)) if answer.status().is_success() => None,
                Ok(Ok(answer)) => Some(format!("it answers {}", answer.status())),
                Ok(Err(error)) => Some(error.to_string()),
                Err(error) => Some(error.to_string()),
            };
            match (&trouble, is_away) {
                (Some(why), false) => {
                    tracing::warn!(%address, %why, "the collector does not take figures; trying on");
                }
                (None, true) => tracing::info!(%address, "the collector takes figures again"),
                _ => {}
            }
            is_away = trouble.is_some();
        }
    }
}

fn nanoseconds(at: SystemTime) -> String {
    let since = at.duration_since(UNIX_EPOCH).unwrap_or_default();
    // As text, because numbers of JSON are too short for it.
    since.as_nanos().to_string()
}

fn attribute(name: &str, value: &str) -> Value {
    json!({ "key": name, "value": { "stringValue": value } })
}

/// An `ExportMetricsServiceRequest`.
fn request(reading: &Reading, push: &Push, since: SystemTime) -> Value {
    let mut resource = vec![attribute("service.name", &push.service)];
    resource.extend(
        push.node
            .iter()
            .map(|node| attribute("service.instance.id", node)),
    );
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

fn requests(services: &[RequestsReading], times: &[String; 2]) -> [Value; 2] {
    let (mut counts, mut histograms) = (Vec::new(), Vec::new());
    for service in services {
        let label = attribute("service", &service.service);
        for (outcome, count) in service.by_outcome() {
            counts.push(json!({
                "attributes": [label, attribute("outcome", outcome)],
                "startTimeUnixNano": times[0],
                "timeUnixNano": times[1],
                "asDouble": count as f64,
            }));
        }
        histograms.push(json!({
            "attributes": [label],
            "startTimeUnixNano": times[0],
            "timeUnixNano": times[1],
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
