//! The HTTP API. If an ask fails, its `AskError` becomes a 503, 504, 502 or 500 response.

use std::time::Duration;

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde::Serialize;
use treewarden::{http::RequestLayer, prelude::*};

use crate::stock::{Amounts, NotSold, StockClient, StockMsg};

/// The deadline of a request. Each ask inherits the remaining time.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);

pub fn routes(stock: ActorRef<StockMsg>) -> Router {
    Router::new()
        .route("/stock", get(list))
        .route("/orders/{item}", post(order))
        .layer(RequestLayer::new().timeout(REQUEST_TIME_MAX))
        .with_state(stock.into())
}

#[derive(Serialize)]
struct Sold {
    left: u32,
}

impl IntoResponse for NotSold {
    fn into_response(self) -> Response {
        match self {
            Self::Unknown => (StatusCode::NOT_FOUND, "there is no such item\n").into_response(),
            Self::SoldOut => (StatusCode::CONFLICT, "it is sold out\n").into_response(),
        }
    }
}

async fn list(State(stock): State<StockClient>) -> Result<Json<Amounts>, AskError> {
    Ok(Json(stock.amounts().await?))
}

async fn order(
    State(stock): State<StockClient>,
    Path(item): Path<String>,
) -> Result<Result<(StatusCode, Json<Sold>), NotSold>, AskError> {
    let sold = stock.sell(item).await?;
    Ok(sold.map(|left| (StatusCode::CREATED, Json(Sold { left }))))
}
