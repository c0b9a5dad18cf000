//! The HTTP API and the page.

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response, Result};
use axum::routing::{get, post, put};
use axum::{Json, Router};
use serde::Deserialize;
use treewarden::app::prelude::*;

use super::chat::{Chat, ChatKey};
use super::service::{Refused, Service};
use super::user::{Status, UserKey};

type S = State<Service>;
type Id = Path<String>;
type Key = Path<ChatKey>;

pub(crate) fn routes(service: Service) -> Router {
    let office = async |s: S| s.office.get().await.map(Json);
    let tenant = async |s: S, id: Id| s.tenants.of(id.0).get().await.map(Json);
    let quota = async |s: S, id: Id, Json(tokens)| s.tenants.of(id.0).set_quota(tokens).await;
    let locale = async |s: S, id: Id, text: String| s.tenants.of(id.0).backfill(&text).await;
    let users = async |s: S, id: Id, page| s.by_login.prefix(&id.0).page(page).await;
    let erase = async |s: S, key: Path<UserKey>| s.users.of(key.0).erase().await;
    let approve = async |s: S, key: Key, by: String| s.chats.of(key.0).approve(by).await;
    let cancel = async |s: S, key: Key| s.chats.of(key.0).cancel().await;
    let chat = Router::new()
        .route("/", put(open).post(ask).get(history))
        .route("/events", get(events))
        .route("/approve", post(approve))
        .route("/cancel", post(cancel));
    Router::new()
        .route("/", get(Html(include_str!("page.html"))))
        .route("/office", get(office))
        .route("/t/{tenant}", get(tenant).put(quota))
        .route("/t/{tenant}/locale", post(locale))
        .route("/t/{tenant}/users", get(users))
        .route("/t/{tenant}/users/{user}", put(register).delete(erase))
        .nest("/t/{tenant}/users/{user}/chats/{chat}", chat)
        .with_state(service)
}

async fn register(s: S, key: Path<UserKey>, Json(names): Json<(String, String)>) -> Result<()> {
    let user = s.users.of(key.0);
    user.register(names.0, names.1).await?;
    let user = user
        .wait_until(|user| user.status != Status::Claiming)
        .await?;
    match user.status {
        Status::Active => Ok(()),
        _ => Err(Refused::Taken.into()),
    }
}

async fn open(s: S, Path(user): Path<UserKey>, Path(key): Key) -> Result<()> {
    let chat = s.chats.of(&key);
    s.users.of(user).open_chat(key).await??;
    chat.wait_until(|chat| *chat != Chat::Missing).await?;
    Ok(())
}

async fn ask(s: S, key: Key, id: IdempotencyKey, text: String) -> impl IntoResponse {
    s.chats.of(key.0).ask(text).idempotency_key(id).await
}

#[derive(Deserialize)]
struct Window {
    before: Option<u64>,
    #[serde(default)]
    after: u64,
}

async fn history(s: S, key: Key, window: Query<Window>) -> impl IntoResponse {
    let chat = s.chats.of(key.0);
    chat.events_before(window.before, 20).await.map(Json)
}

async fn events(s: S, key: Key, window: Query<Window>, sse: ServerSentEvents) -> Result<Response> {
    let chat = s.chats.of(key.0);
    let sse = sse.with_broadcasts("draft", chat.broadcasts::<String>().await?);
    Ok(sse.stream(chat.subscribe(window.after)))
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        let response = match self {
            Self::NotFound => (StatusCode::NOT_FOUND, "the user or chat does not exist"),
            Self::NotNow => (StatusCode::CONFLICT, "that is not possible now"),
            Self::Taken => (StatusCode::CONFLICT, "the login or email address is taken"),
        };
        response.into_response()
    }
}
