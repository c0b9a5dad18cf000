//! The HTTP API. Each `POST` accepts an `Idempotency-Key` header, which makes a retry safe.

use std::collections::HashMap;

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Result};
use axum::routing::{get, post};
use axum::{Json, Router};
use treewarden::app::{Entities, IdempotencyKey, View};

use crate::order::{Order, Purchase};
use crate::stock::Stock;
use crate::wallet::Wallet;

#[derive(Clone)]
pub(crate) struct Shop {
    pub(crate) orders: Entities<Order>,
    pub(crate) all_orders: View<Order, Order>,
    pub(crate) stock: Entities<Stock>,
    pub(crate) wallets: Entities<Wallet>,
}

pub(crate) fn routes(shop: Shop) -> Router {
    Router::new()
        .route("/orders", get(list))
        .route("/orders/{id}", get(order).put(place))
        .route("/orders/{id}/pay", post(pay))
        .route("/stock/{item}", get(available).post(restock))
        .route("/wallets/{customer}", get(balance).post(deposit))
        .with_state(shop)
}

async fn list(
    State(shop): State<Shop>,
    Query(query): Query<HashMap<String, String>>,
) -> Result<impl IntoResponse> {
    let after = query.get("after").map(String::as_str);
    Ok(Json(shop.all_orders.list(after, 100).await?))
}

async fn order(State(shop): State<Shop>, Path(id): Path<u64>) -> Result<Json<Order>> {
    let order = shop.orders.of(id).get().await?;
    Ok(Json(order.ok_or(StatusCode::NOT_FOUND)?))
}

async fn place(
    State(shop): State<Shop>,
    Path(id): Path<u64>,
    Json(purchase): Json<Purchase>,
) -> Result<StatusCode> {
    Ok(if shop.orders.of(id).place(purchase).await? {
        StatusCode::ACCEPTED
    } else {
        StatusCode::CONFLICT
    })
}

async fn pay(
    State(shop): State<Shop>,
    Path(id): Path<u64>,
    key: IdempotencyKey,
) -> Result<StatusCode> {
    let started = shop.orders.of(id).pay().idempotency_key(key).await?;
    started.map_err(|status| (StatusCode::CONFLICT, Json(status)))?;
    Ok(StatusCode::ACCEPTED)
}

async fn available(State(shop): State<Shop>, Path(item): Path<String>) -> Result<Json<u64>> {
    Ok(Json(shop.stock.of(item).available().await?))
}

async fn restock(
    State(shop): State<Shop>,
    Path(item): Path<String>,
    key: IdempotencyKey,
    Json(quantity): Json<u32>,
) -> Result<()> {
    Ok(shop
        .stock
        .of(item)
        .add(quantity)
        .idempotency_key(key)
        .await?)
}

async fn balance(State(shop): State<Shop>, Path(customer): Path<String>) -> Result<Json<u64>> {
    Ok(Json(shop.wallets.of(customer).balance().await?))
}

async fn deposit(
    State(shop): State<Shop>,
    Path(customer): Path<String>,
    key: IdempotencyKey,
    Json(cents): Json<u32>,
) -> Result<()> {
    let deposit = shop.wallets.of(customer).deposit(cents);
    Ok(deposit.idempotency_key(key).await?)
}
