//! The HTTP API for actions.
//!
//! `GET /api/actions?path=` lists the actions at a path. `POST /api/actions` runs one, and takes a
//! JSON body with `path`, `verb`, `value` and `by`. With `?async=true`, a long action returns
//! status 202 and the ID of its run, which the client polls with
//! `POST /api/actions/wait?run=ID`.

use axum::{
    Json, Router,
    extract::{DefaultBodyLimit, Query, State, rejection::JsonRejection},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde::Deserialize;
use serde_json::json;
use treewarden_runtime::{Action, ActionOrder};

use super::{
    Access, ActError, Refusals,
    access::Refused,
    runs::{Progress, Reply, Runs},
};
use crate::{Operate, http::KeepOpen};

/// The maximum size of a request body, in bytes.
const ORDER_MAX: usize = 16 * 1024;

#[derive(Clone)]
struct Api {
    operate: Operate,
    access: Access,
    refusals: Refusals,
    runs: Runs,
}

impl Api {
    /// Like [`Access::check`], and records a refusal.
    fn authorize(&self, head: &HeaderMap) -> Result<Option<String>, Reply> {
        self.access.check(head).map_err(|Refused { status, why }| {
            self.refusals.record(why);
            refusal(status, why)
        })
    }
}

pub(crate) fn routes(operate: &Operate, access: Access, refusals: Refusals) -> Router {
    Router::new()
        .route("/api/actions", get(offered).post(act))
        .route("/api/actions/wait", post(poll))
        .layer(DefaultBodyLimit::max(ORDER_MAX))
        .with_state(Api {
            operate: operate.clone(),
            access,
            refusals,
            runs: Runs::default(),
        })
}

#[derive(Debug, Deserialize)]
struct Where {
    #[serde(default)]
    path: String,
}

#[derive(Debug, Deserialize)]
struct Poll {
    run: String,
}

/// The query of `POST /api/actions`.
#[derive(Debug, Deserialize)]
struct Mode {
    #[serde(default, rename = "async")]
    is_async: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Wanted {
    path: String,
    verb: String,
    #[serde(default)]
    value: String,
    #[serde(default)]
    by: String,
}

fn answer((status, body): Reply) -> Response {
    let head = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, head, format!("{body}\n")).into_response()
}

fn refusal(status: StatusCode, why: impl ToString) -> Reply {
    (status, json!({ "error": why.to_string() }))
}

async fn offered(State(Api { operate, .. }): State<Api>, Query(place): Query<Where>) -> Response {
    let one = |action: &Action| {
        let input = action.input.as_ref();
        let input = input.map(|input| {
            json!({ "label": input.label, "now": input.now, "is_optional": input.is_optional })
        });
        json!({
            "path": &*action.path, "verb": action.verb, "effect": action.effect, "input": input,
            "is_read_only": action.is_read_only, "is_destructive": action.is_destructive,
        })
    };
    let actions = operate.actions(&place.path);
    let shown = actions.iter().filter(|action| !action.is_for_programs);
    let actions: Vec<_> = shown.map(one).collect();
    answer((StatusCode::OK, json!({ "actions": actions })))
}

/// Handles `POST /api/actions`. An unknown action returns 404, and one that fails returns 409.
async fn act(
    State(api): State<Api>,
    Query(mode): Query<Mode>,
    head: HeaderMap,
    connection: KeepOpen,
    wanted: Result<Json<Wanted>, JsonRejection>,
) -> Response {
    // Access is checked first, so that an error does not reveal which paths and actions exist.
    let authenticated_name = match api.authorize(&head) {
        Ok(authenticated_name) => authenticated_name,
        Err(refusal) => return answer(refusal),
    };

    let Wanted {
        path,
        verb,
        value,
        by,
    } = match wanted {
        Ok(Json(wanted)) => wanted,
        Err(error) if error.status() == StatusCode::PAYLOAD_TOO_LARGE => {
            let why = format!(
                "the request exceeds the length limit of {ORDER_MAX} bytes; nothing was changed"
            );
            return answer(refusal(error.status(), why));
        }
        Err(error) => return answer(refusal(error.status(), error.body_text())),
    };

    // An action may be slow. During this request, the connection does not time out, and is evicted
    // last.
    let _open = connection.hold();
    // An authenticated name takes precedence over the one that the request claims.
    let order = ActionOrder::by(authenticated_name.unwrap_or(by)).value(value);
    let progress = Progress::default();
    let operate = api.operate;
    let reported = progress.clone();
    let action = Box::pin(async move {
        match operate.act_with(&path, &verb, order, reported).await {
            Ok(output) => (StatusCode::OK, json!({ "done": output })),
            Err(error @ ActError::Unknown { .. }) => refusal(StatusCode::NOT_FOUND, error),
            Err(error) => {
                let (status, mut body) = refusal(StatusCode::CONFLICT, &error);
                if matches!(error, ActError::Failed(failure) if failure.is_permanent()) {
                    body["is_permanent"] = true.into();
                }
                (status, body)
            }
        }
    });

    answer(if mode.is_async {
        api.runs.start(action, progress).await
    } else {
        action.await
    })
}

/// A result can contain stored data, so it needs the same access as its action.
async fn poll(State(api): State<Api>, Query(poll): Query<Poll>, head: HeaderMap) -> Response {
    answer(match api.authorize(&head) {
        Ok(_) => api.runs.wait(&poll.run).await,
        Err(refusal) => refusal,
    })
}
