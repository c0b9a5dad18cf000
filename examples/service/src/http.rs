//! The shop over HTTP.
//!
//! The routes are:
//!
//! - `GET /products`: lists the products
//! - `POST /carts/{cart}/{product}/{amount}`: adds a product to a cart
//! - `GET /carts/{cart}`: shows a cart
//! - `POST /carts/{cart}/checkout`: 201 if the order is paid; 202 if the outcome is not known yet
//! - `GET /orders/{order}`: shows the state of an order
//! - `GET /readyz`, `/livez`, `/metrics`: health checks and metrics
//! - `GET /tree`: shows the supervision tree and the state of the bank's circuit breaker
//! - `POST /crash/{actor}`: crashes `catalogue`, `carts` or `payments`
//! - `POST /bank/down`, `POST /bank/up`: starts or ends an outage of the bank

use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::json;
use treewarden::http::{Refusal, RequestLayer};
use treewarden::operate::Operate;
use treewarden::prelude::*;
use treewarden::runtime::Criticality;
use treewarden::steps::finish;

use super::Shop;
use super::catalogue::{Line, Order, Product};
use super::checkout::checkout;

/// The deadline of a request, which is longer than the bank's timeout. Each ask inherits the
/// remaining time.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);

pub(super) fn routes(shop: Shop, operate: &Operate) -> Router {
    let requests = RequestLayer::new().timeout(REQUEST_TIME_MAX);
    // Under overload, checkouts are shed last.
    let checkouts = requests.criticality(Criticality::Critical);
    Router::new()
        .route("/products", get(products))
        .route("/carts/{cart}/{product}/{amount}", post(add))
        .route("/carts/{cart}", get(cart))
        .route("/orders/{order}", get(order))
        .layer(requests)
        .route("/carts/{cart}/checkout", post(check_out).layer(checkouts))
        .route(
            "/tree",
            get(async |State(shop): State<Shop>| shop.system.snapshot().to_string()),
        )
        .route("/crash/{actor}", post(crash))
        .route("/bank/{state}", post(set_bank))
        .with_state(shop)
        .merge(operate.probes_router())
}

/// The reason why a request failed, which determines the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refused {
    NotFound,
    Amount,
    CartIsFull,
    OutOfStock(u32),
    /// 503, 504, 502 or 500.
    Because(Refusal),
}

impl Refused {
    /// Nothing was done, so the customer can retry.
    pub(super) const BUSY: Self = Self::Because(Refusal::Busy);
}

impl From<AskError> for Refused {
    fn from(error: AskError) -> Self {
        Self::Because(error.into())
    }
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        match self {
            Self::NotFound => StatusCode::NOT_FOUND.into_response(),
            Self::Amount => (StatusCode::BAD_REQUEST, "1 to 1000 of a kind\n").into_response(),
            Self::CartIsFull => (StatusCode::CONFLICT, "the cart is full\n").into_response(),
            Self::OutOfStock(product) => (
                StatusCode::CONFLICT,
                Json(json!({ "out_of_stock": product })),
            )
                .into_response(),
            Self::Because(refusal) => refusal.into_response(),
        }
    }
}

async fn products(State(shop): State<Shop>) -> Result<Json<Vec<Product>>, Refused> {
    Ok(Json(shop.catalogue.list().await?))
}

async fn add(
    State(shop): State<Shop>,
    Path((cart, product, amount)): Path<(u64, u32, u32)>,
) -> Result<StatusCode, Refused> {
    if !(1..=1000).contains(&amount) {
        return Err(Refused::Amount);
    }
    shop.carts(cart).add(cart, (product, amount)).await??;
    Ok(StatusCode::NO_CONTENT)
}

async fn cart(State(shop): State<Shop>, Path(id): Path<u64>) -> Result<Json<Vec<Line>>, Refused> {
    let lines = shop.carts(id).get(id).await?;
    lines.map(Json).ok_or(Refused::NotFound)
}

async fn order(State(shop): State<Shop>, Path(id): Path<u64>) -> Result<Json<Order>, Refused> {
    let order = shop.catalogue.find(id).await?;
    order.map(Json).ok_or(Refused::NotFound)
}

async fn check_out(
    State(shop): State<Shop>,
    Path(cart): Path<u64>,
) -> Result<(StatusCode, Json<Order>), Refused> {
    // The server drops this handler if the client disconnects, so the checkout runs in a separate
    // task.
    let order = finish(checkout(shop, cart)).await??;
    let status = if order.is_paid() {
        StatusCode::CREATED
    } else {
        StatusCode::ACCEPTED
    };
    Ok((status, Json(order)))
}

async fn crash(State(shop): State<Shop>, Path(actor): Path<String>) -> StatusCode {
    match &*actor {
        "catalogue" => shop.catalogue.actor_ref().kill(),
        "carts" => shop.carts(0).actor_ref().kill(),
        "payments" => shop.payments.actor_ref().kill(),
        _ => return StatusCode::NOT_FOUND,
    }
    StatusCode::ACCEPTED
}

async fn set_bank(State(shop): State<Shop>, Path(state): Path<String>) -> StatusCode {
    match &*state {
        "down" => shop.bank.set_down(true),
        "up" => shop.bank.set_down(false),
        _ => return StatusCode::NOT_FOUND,
    }
    StatusCode::ACCEPTED
}
