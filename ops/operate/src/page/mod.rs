//! The dashboard's static files and its read API.
//!
//! `/api/state` returns all sections once, and `/api/stream` then sends their changes as
//! server-sent events. `/api/events` filters the retained events, `/api/audit` runs the audit, and
//! `/api/entity` looks up a key. `/api/entity/status` returns an entity's page, without payloads.

pub(crate) mod json;
mod stream;

use std::time::Duration;

use axum::{
    Router,
    extract::{Query, RawQuery, State},
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use serde::Deserialize;
use serde_json::json;
use treewarden_runtime::{Setup, Severity};

pub(crate) use self::json::time as unix_millis;
use crate::{Cursor, Operate, keys, rows::Wanted, service};

/// The maximum number of events in one response.
const EVENTS_MAX: usize = 200;

/// The maximum length of a search text.
const TEXT_MAX: usize = 200;

const FILES: [(&str, &str, &str); 12] = [
    (
        "/icon.svg",
        "image/svg+xml",
        include_str!("assets/icon.svg"),
    ),
    (
        "/",
        "text/html; charset=utf-8",
        include_str!("assets/index.html"),
    ),
    (
        "/page.css",
        "text/css; charset=utf-8",
        include_str!("assets/page.css"),
    ),
    (
        "/page.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/page.js"),
    ),
    (
        "/dom.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/dom.js"),
    ),
    (
        "/api.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/api.js"),
    ),
    (
        "/verdict.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/verdict.js"),
    ),
    (
        "/charts.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/charts.js"),
    ),
    (
        "/actions.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/actions.js"),
    ),
    (
        "/service.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/service.js"),
    ),
    (
        "/entity.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/entity.js"),
    ),
    (
        "/audit.js",
        "text/javascript; charset=utf-8",
        include_str!("assets/audit.js"),
    ),
];

/// Returns the routes that serve data.
pub(crate) fn api(operate: &Operate) -> Router {
    Router::new()
        .route("/api/state", get(state))
        .route("/api/stream", get(stream::stream))
        .route("/api/events", get(events))
        .route("/api/audit", get(audit))
        .route("/api/entity", get(entity))
        .route("/api/entity/status", get(entity_status))
        .with_state(operate.clone())
}

/// Returns the routes of the static files, which contain no data of the service.
pub(crate) fn assets() -> Router {
    let mut router = Router::new();
    for (path, kind, text) in FILES {
        let file = async move || {
            let head = [
                (header::CONTENT_TYPE, kind),
                (header::CACHE_CONTROL, "no-cache"),
            ];
            (head, text)
        };
        router = router.route(path, get(file));
    }
    router
}

/// The query parameters that select rows of the tree.
#[derive(Debug, Default, Deserialize)]
struct View {
    #[serde(default)]
    below: String,
    #[serde(default)]
    search: String,
}

impl View {
    fn wanted(self) -> Result<Wanted, &'static str> {
        if self.search.len() <= TEXT_MAX && self.below.len() <= 4096 {
            Ok(Wanted {
                below: self.below,
                search: self.search,
            })
        } else {
            Err("`search` is limited to 200 bytes and `below` to 4096 bytes")
        }
    }
}

fn bad(text: &str) -> Response {
    (StatusCode::BAD_REQUEST, format!("{text}\n")).into_response()
}

fn answer(body: &serde_json::Value) -> Response {
    let mut response = body.to_string().into_response();
    let head = response.headers_mut();
    head.insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static("application/json"),
    );
    head.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

async fn state(State(operate): State<Operate>, Query(view): Query<View>) -> Response {
    match view.wanted() {
        Ok(wanted) => answer(
            &stream::Viewer::new(operate, wanted, None)
                .next()
                .await
                .into(),
        ),
        Err(wrong) => bad(wrong),
    }
}

/// The entity to look up.
#[derive(Debug, Deserialize)]
struct EntityQuery {
    r#type: String,
    key: String,
}

async fn entity(State(operate): State<Operate>, Query(query): Query<EntityQuery>) -> Response {
    match service::look_up(&operate, &query.r#type, &query.key).await {
        Some(Ok(lines)) => answer(&json!({ "lines": lines })),
        Some(Err(error)) => answer(&json!({ "error": format!("{error:#}") })),
        None => {
            let text = format!("this node has no entity type {:?}\n", query.r#type);
            (StatusCode::NOT_FOUND, text).into_response()
        }
    }
}

async fn entity_status(
    State(operate): State<Operate>,
    Query(query): Query<EntityQuery>,
) -> Response {
    let (status, error) = match service::status(&operate, &query.r#type, &query.key).await {
        Some(Ok(report)) => return answer(&report),
        Some(Err(error)) => (StatusCode::CONFLICT, format!("{error:#}")),
        None => (
            StatusCode::NOT_FOUND,
            format!(
                "this node has no app with the entity type {:?}",
                query.r#type
            ),
        ),
    };
    (status, answer(&json!({ "error": error }))).into_response()
}

/// The values from the process's manifest, in seconds, if the client has it.
#[derive(Debug, Deserialize)]
struct Deployment {
    grace: Option<u32>,
    killed_after: Option<u32>,
    left_alone_after: Option<u32>,
    #[serde(default)]
    killed_unready: bool,
}

impl Deployment {
    fn setup(&self) -> Setup {
        let time = |seconds: Option<u32>| Some(Duration::from_secs(seconds?.into()));
        Setup::new(keys::deployment::KIND, "deployment")
            .with_some(keys::deployment::GRACE, time(self.grace))
            .with_some(keys::deployment::KILLED_AFTER, time(self.killed_after))
            .with_some(
                keys::deployment::LEFT_ALONE_AFTER,
                time(self.left_alone_after),
            )
            .with(keys::deployment::KILLED_UNREADY, self.killed_unready)
    }
}

async fn audit(
    State(operate): State<Operate>,
    Query(deployment): Query<Deployment>,
    RawQuery(query): RawQuery,
) -> Response {
    let known = query.map(|_| deployment.setup());
    let audit = operate.audit_with(known).await;
    answer(&json::audit(operate.system().name(), &audit))
}

/// The query parameters that filter events.
#[derive(Debug, Deserialize)]
struct Filter {
    /// Matches the path, kind or text. Lower-case letters match both cases.
    #[serde(default)]
    text: String,
    /// The minimum severity: `debug`, `info`, `warn` or `error`.
    #[serde(default)]
    severity: String,
    /// Only events before this number.
    before: Option<u64>,
}

async fn events(State(operate): State<Operate>, Query(filter): Query<Filter>) -> Response {
    let severity = match &*filter.severity {
        "" | "debug" => Severity::Debug,
        "info" => Severity::Info,
        "warn" => Severity::Warn,
        "error" => Severity::Error,
        _ => return bad("`severity` is debug, info, warn or error"),
    };
    let text = filter.text.to_lowercase();
    let has = |part: &str| part.to_lowercase().contains(&text);
    let page = operate.events(Cursor::default());
    let mut found = page.events.iter().rev().filter(|event| {
        event.severity >= severity
            && filter.before.is_none_or(|before| event.number < before)
            && (text.is_empty() || has(&event.path) || has(event.kind) || has(&event.text))
    });
    let shown: Vec<_> = found.by_ref().take(EVENTS_MAX).map(json::event).collect();
    answer(&json!({ "events": shown, "more": found.next().is_some(), "missed": page.missed }))
}
