//! The routes for health probes and metrics.

use std::collections::BTreeSet;

use axum::{
    Router,
    extract::State,
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use serde_json::json;

use crate::{HealthReport, Operate, metrics};

/// The content type of the Prometheus text format.
const TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";

impl Operate {
    /// Returns the routes `/livez`, `/startupz`, `/readyz` and `/metrics`.
    pub(crate) fn probes(&self) -> Router {
        Router::new()
            .route(
                "/livez",
                get(async |State(operate): State<Operate>| answer(&operate.live())),
            )
            .route(
                "/startupz",
                get(async |State(operate): State<Operate>| answer(&operate.started())),
            )
            .route(
                "/readyz",
                get(async |State(operate): State<Operate>| answer(&operate.ready().await)),
            )
            .route("/metrics", get(scrape))
            .with_state(self.clone())
    }
}

/// Returns the report with its reasons as JSON. The status is 503 if it is down, and otherwise 200.
fn answer(report: &HealthReport) -> Response {
    // Each range of a replica reports its own problem, with details that a probe does not show.
    let mut shown = BTreeSet::new();
    let reasons = report.why.iter();
    let distinct = reasons.filter(|why| shown.insert((&why.path, &why.text)));

    let why = distinct.map(|why| {
        json!({
            "path": &*why.path,
            "since_seconds": why.since.map(|since| since.as_secs()),
            "text": why.text,
        })
    });
    let body = json!({ "status": report.status.kind(), "why": why.collect::<Vec<_>>() });
    let status = if report.is_ready() {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    let head = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, head, format!("{body}\n")).into_response()
}

async fn scrape(State(operate): State<Operate>) -> Response {
    let text = metrics::text(&*operate.reading().await);
    let head = [
        (header::CONTENT_TYPE, TEXT),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (head, text).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HealthReason;

    #[tokio::test]
    async fn probe_shows_a_repeated_reason_once() {
        let reasons = ["a", "b", "a"].map(|path| HealthReason::new(path, None, "it is failing"));

        let body = answer(&HealthReport::down(reasons.into())).into_body();
        let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();

        let report: serde_json::Value = serde_json::from_slice(&body).unwrap();
        let why = report["why"].as_array().unwrap();
        let paths: Vec<_> = why.iter().map(|why| &why["path"]).collect();
        assert_eq!(paths, ["a", "b"]);
    }
}
