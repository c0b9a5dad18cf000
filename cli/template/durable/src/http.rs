//! The HTTP API. An error of a call becomes a status code, such as 503 during a failover.

use std::collections::HashMap;

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::Result;
use axum::routing::{get, get_service};
use axum::{Json, Router};
use serde::Deserialize;
use treewarden::app::{App, IdempotencyKey, Page};
use treewarden::operate::Operate;

use crate::Shop;
use crate::order::Order;

pub fn routes(shop: Shop) -> Router {
    Router::new()
        .route("/stock/{item}", get(count).post(restock))
        .route("/orders", get(list))
        .route("/orders/{id}", get(order).put(place))
        .with_state(shop)
}

/// Returns `/readyz` for platforms that check health only on the service's own port. The metrics
/// stay on the port of `TREEWARDEN__OPERATE`.
pub fn readiness(app: &App) -> Router {
    let probes = Operate::attach(app.system()).probes_router();
    Router::new().route("/readyz", get_service(probes))
}

async fn count(State(shop): State<Shop>, Path(item): Path<String>) -> Result<Json<u64>> {
    Ok(Json(shop.stock.of(item).count().await?))
}

/// With an `Idempotency-Key` header, a client can repeat this request safely.
async fn restock(
    State(shop): State<Shop>,
    Path(item): Path<String>,
    key: IdempotencyKey,
    Json(quantity): Json<u32>,
) -> Result<Json<u64>> {
    let add = shop.stock.of(item).add(quantity);
    Ok(Json(add.idempotency_key(key).await?))
}

#[derive(Deserialize)]
struct NewOrder {
    item: String,
    quantity: u32,
}

async fn place(
    State(shop): State<Shop>,
    Path(id): Path<u64>,
    Json(new): Json<NewOrder>,
) -> Result<StatusCode> {
    shop.orders.of(id).place(new.item, new.quantity).await?;
    Ok(StatusCode::ACCEPTED)
}

async fn order(State(shop): State<Shop>, Path(id): Path<u64>) -> Result<Json<Order>> {
    Ok(Json(shop.orders.of(id).get().await?))
}

async fn list(
    State(shop): State<Shop>,
    Query(query): Query<HashMap<String, String>>,
) -> Result<Json<Page<u64, Order>>> {
    let after = query.get("after").map(String::as_str);
    Ok(Json(shop.all_orders.list(after, 100).await?))
}
