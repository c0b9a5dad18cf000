//! The HTTP API. Every node serves every room. A failed call becomes a 503, 504, 502 or 500 response.

use std::{collections::BTreeSet, time::Duration};

use axum::{
    Json, Router,
    extract::{Path, State},
    routing::{get, put},
};
use treewarden::{http::RequestLayer, keyed::KeyedHandle, prelude::*};

use crate::room::{RoomClient, RoomMsg};

/// The deadline of a request. It is long enough to wait for a room whose node has crashed.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(15);

type Rooms = KeyedHandle<RoomMsg>;
type Players = Result<Json<BTreeSet<String>>, AskError>;

pub fn routes(rooms: Rooms) -> Router {
    Router::new()
        .route("/rooms/{room}", get(players))
        .route("/rooms/{room}/{player}", put(join))
        .layer(RequestLayer::new().timeout(REQUEST_TIME_MAX))
        .with_state(rooms)
}

async fn players(State(rooms): State<Rooms>, Path(room): Path<String>) -> Players {
    let room = RoomClient::from(rooms.of(room));
    Ok(Json(room.players().await?))
}

async fn join(State(rooms): State<Rooms>, Path((room, player)): Path<(String, String)>) -> Players {
    let room = RoomClient::from(rooms.of(room));
    Ok(Json(room.join(player).await?))
}
