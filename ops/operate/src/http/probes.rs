//! The routes for health probes and metrics.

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
    let why = report.why.iter().map(|why| {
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
