//! The HTTP API.

use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Router, http::StatusCode};
use treewarden::app::{CallError, Entities, IdempotencyKey};

use crate::item::Item;

type Items = Entities<Item>;

pub(crate) fn routes(items: Items) -> Router {
    Router::new()
        .route("/items/{name}", get(count))
        .route("/items/{name}/add/{units}", post(add))
        .route("/items/{name}/take/{units}", post(take))
        .with_state(items)
}

async fn count(State(items): State<Items>, Path(name): Path<String>) -> Result<String, CallError> {
    let stock = items.of(&name).count().await?;
    Ok(format!("{name}: {stock}\n"))
}

async fn add(
    State(items): State<Items>,
    Path((name, units)): Path<(String, u32)>,
    key: IdempotencyKey,
) -> Result<String, CallError> {
    let stock = items.of(&name).add(units).idempotency_key(key).await?;
    Ok(format!("{name}: {stock}\n"))
}

async fn take(
    State(items): State<Items>,
    Path((name, units)): Path<(String, u32)>,
    key: IdempotencyKey,
) -> Result<(StatusCode, String), CallError> {
    let left = items.of(&name).take(units).idempotency_key(key).await?;
    Ok(match left {
        Some(stock) => (StatusCode::OK, format!("{name}: {stock}\n")),
        None => (StatusCode::CONFLICT, format!("not enough {name}\n")),
    })
}
