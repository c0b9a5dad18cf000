//! The HTTP API.

use std::{net::SocketAddr, time::Duration};

use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Router, http::StatusCode};
use treewarden::{entities::Entities, http::RequestLayer, operate::Operate, prelude::*};

use crate::item::ItemMsg;

pub(crate) type Items = Entities<String, ItemMsg>;

/// Returns a supervised HTTP server.
pub(crate) fn server(system: &System, address: SocketAddr, items: Items) -> Child {
    let routes = Router::new()
        .route("/items/{name}", get(count))
        .route("/items/{name}/add/{units}", post(add))
        .route("/items/{name}/take/{units}", post(take))
        .layer(RequestLayer::new().timeout(Duration::from_secs(5)))
        .with_state(items);
    // There is no load balancer to notify, so the port can close as soon as shutdown starts.
    let edge = Operate::attach(system).edge("api").notice(Duration::ZERO);
    edge.child("http", address, move |_| {
        let routes = routes.clone();
        async { Ok(routes) }
    })
}

async fn count(State(items): State<Items>, Path(name): Path<String>) -> Result<String, AskError> {
    let stock = items.ask(&name, ItemMsg::Count).await?;
    Ok(format!("{name}: {stock}\n"))
}

async fn add(
    State(items): State<Items>,
    Path((name, units)): Path<(String, u32)>,
) -> Result<String, AskError> {
    let stock = items.ask(&name, |reply| ItemMsg::Add(units, reply)).await?;
    Ok(format!("{name}: {stock}\n"))
}

async fn take(
    State(items): State<Items>,
    Path((name, units)): Path<(String, u32)>,
) -> Result<(StatusCode, String), AskError> {
    let taken = items.ask(&name, |reply| ItemMsg::Take(units, reply));
    Ok(match taken.await? {
        Some(stock) => (StatusCode::OK, format!("{name}: {stock}\n")),
        None => (StatusCode::CONFLICT, format!("not enough {name}\n")),
    })
}
