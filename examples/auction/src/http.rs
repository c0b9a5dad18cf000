//! The HTTP API and the page.

use axum::extract::{Path, State, WebSocketUpgrade};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response, Result};
use axum::routing::{get, post};
use axum::{Json, Router};
use futures_util::StreamExt;
use treewarden::app::prelude::*;

use super::appraisal::Appraisal;
use super::auction::{HEARTBEAT, Lot, Refused};
use super::market::Market;

type M = State<Market>;
type Id = Path<u64>;

pub(crate) fn routes(market: Market) -> Router {
    let appraise = async |m: M, id: Id, title: String| m.appraisals.of(*id).start(title).await;
    let approve = async |m: M, id: Id| m.appraisals.of(*id).approve().await;
    let cancel = async |m: M, id: Id| m.appraisals.of(*id).cancel().await;
    let report = async |m: M| m.reports.of("sales").days().await.map(Json);
    Router::new()
        .route("/", get(Html(include_str!("page.html"))))
        .route("/auctions/{id}", post(open))
        .route("/auctions/{id}/bids", post(bid))
        .route("/auctions/{id}/events/{after}/{user}", get(events))
        .route("/auctions/{id}/socket/{after}", get(socket))
        .route("/sellers/{name}", get(lots))
        .route(
            "/appraisals/{id}",
            post(appraise).get(progress).delete(cancel),
        )
        .route("/appraisals/{id}/approve", post(approve))
        .route("/appraisals/{id}/result", get(result))
        .route("/report", get(report))
        .with_state(market)
}

/// The response has a `Write-Token`, with which [`lots`] includes this auction.
async fn open(m: M, id: Id, key: IdempotencyKey, Json(lot): Json<Lot>) -> impl IntoResponse {
    let call = m.auctions.of(*id).open(lot);
    call.idempotency_key(key).with_token().await
}

async fn bid(m: M, id: Id, key: IdempotencyKey, Json(bid): Json<(String, u32)>) -> Result<()> {
    let call = m.auctions.of(*id).bid(bid.0, bid.1);
    Ok(call.idempotency_key(key).await??)
}

async fn events(
    m: M,
    Path(path): Path<(u64, Position, String)>,
    sse: ServerSentEvents,
) -> Response {
    let (id, after, user) = path;
    let events = m.auctions.of(id).subscribe(after);
    let watch = move || m.auctions.of(id).watch(&user);
    sse.every(HEARTBEAT, "viewers", watch).stream(events)
}

async fn socket(m: M, Path((id, after)): Path<(u64, Position)>, ws: WebSocketUpgrade) -> Response {
    let events = m.auctions.of(id).subscribe(after).into_json();
    ws.on_upgrade(async |socket| {
        // Reading answers pings, and ends the subscription when the client leaves.
        let (sender, receiver) = socket.split();
        let messages = events.take_until(receiver.count());
        let _ = messages.map(|json| Ok(json.into())).forward(sender).await;
    })
}

async fn lots(m: M, seller: Path<String>, page: PageRequest) -> impl IntoResponse {
    m.by_seller.find(&*seller).page(page).await
}

async fn progress(m: M, id: Id, sse: ServerSentEvents) -> Response {
    sse.stream(m.appraisals.of(*id).states())
}

async fn result(m: M, id: Id) -> Result<Json<Appraisal>> {
    let appraisal = m.appraisals.of(*id);
    Ok(Json(appraisal.wait_until(Appraisal::is_over).await?))
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        let text = match self {
            Self::WrongState => "that is not possible now".into(),
            Self::NotAbove(best) => format!("bid more than {best} euros"),
        };
        (StatusCode::CONFLICT, text).into_response()
    }
}
