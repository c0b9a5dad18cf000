//! The HTTP API for actions.
//!
//! `GET /api/actions?path=` lists the actions at a path. `POST /api/actions` runs one, and takes a
//! JSON body with `path`, `verb`, `value` and `by`.

use axum::{
    Json, Router,
    extract::{DefaultBodyLimit, Query, State, rejection::JsonRejection},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::get,
};
use serde::Deserialize;
use serde_json::{Value, json};
use treewarden_runtime::{Action, ActionOrder};

use super::{Access, ActError, Refusals, access::Refused};
use crate::Operate;

/// The maximum size of a request body, in bytes.
const ORDER_MAX: usize = 16 * 1024;

type Served = State<(Operate, Access, Refusals)>;

pub(crate) fn routes(operate: &Operate, access: Access, refusals: Refusals) -> Router {
    Router::new()
        .route("/api/actions", get(offered).post(act))
        .layer(DefaultBodyLimit::max(ORDER_MAX))
        .with_state((operate.clone(), access, refusals))
}

#[derive(Debug, Deserialize)]
struct Where {
    #[serde(default)]
    path: String,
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

fn answer(status: StatusCode, body: &Value) -> Response {
    let head = [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    (status, head, format!("{body}\n")).into_response()
}

fn refuse(status: StatusCode, why: impl ToString) -> Response {
    answer(status, &json!({ "error": why.to_string() }))
}

async fn offered(
    State((operate, access, _)): Served,
    Query(place): Query<Where>,
    head: HeaderMap,
) -> Response {
    let one = |action: &Action| {
        let input = action.input.as_ref();
        let input = input.map(|input| json!({ "label": input.label, "now": input.now }));
        json!({ "path": &*action.path, "verb": action.verb, "effect": action.effect, "input": input })
    };
    let actions = operate.actions(&place.path);
    let shown = actions.iter().filter(|action| !action.is_for_programs);
    let actions: Vec<_> = shown.map(one).collect();
    let body = json!({ "actions": actions, "token": access.wants_token(&head) });
    answer(StatusCode::OK, &body)
}

async fn act(
    State((operate, access, refusals)): Served,
    head: HeaderMap,
    wanted: Result<Json<Wanted>, JsonRejection>,
) -> Response {
    // Access is checked first, so that an error does not reveal which paths and actions exist.
    let known = match access.check(&head) {
        Ok(known) => known,
        Err(Refused { status, why }) => {
            refusals.record(why);
            return refuse(status, why);
        }
    };
    let wanted = match wanted {
        Ok(Json(wanted)) => wanted,
        Err(error) => return refuse(error.status(), error.body_text()),
    };
    let by = known.unwrap_or(wanted.by);
    let order = ActionOrder::by(by).value(wanted.value);
    match operate.act(&wanted.path, &wanted.verb, order).await {
        Ok(said) => answer(StatusCode::OK, &json!({ "done": said })),
        Err(error @ ActError::Unknown { .. }) => refuse(StatusCode::NOT_FOUND, error),
        Err(error) => refuse(StatusCode::CONFLICT, error),
    }
}
