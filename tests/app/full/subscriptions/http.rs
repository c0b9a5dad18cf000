//! Server-sent events, and JSON for a WebSocket.

use std::time::Duration;

use axum::Router;
use axum::body::{Body, BodyDataStream};
use axum::extract::{Path, Request, State};
use axum::routing::get;
use futures_util::StreamExt;
use tower_service::Service;
use treewarden::app::{ServerSentEvents, Subscribe};
use treewarden::operate::edge::Edge;
use treewarden::testkit::TestCluster;
use treewarden_test_support::soon;

use super::{AuctionClient, Market, SECOND, lot, start};
use crate::app::simulate_small;

fn routes(app: &TestCluster<Market>) -> Router {
    type Lot = State<AuctionClient>;
    let all = async |lot: Lot, sse: ServerSentEvents| sse.stream(lot.subscribe(0));
    let even = async |lot: Lot, Path(user): Path<String>, sse: ServerSentEvents| {
        let bids = lot.subscribe(0);
        sse.every(SECOND, "who", move || lot.here(&user))
            .stream_with(bids, |bid| bid.0.is_multiple_of(2).then_some(bid.0))
    };
    let states = async |lot: Lot, sse: ServerSentEvents| sse.stream(lot.states());
    let routes = Router::new()
        .route("/", get(all))
        .route("/states", get(states));
    routes.route("/{user}", get(even)).with_state(lot(app, 0))
}

/// A browser's connection.
struct Client {
    status: u16,
    body: BodyDataStream,
    last_id: String,
}

impl Client {
    async fn open(routes: &Router, path: &str, last_id: &str) -> Self {
        let request = Request::get(path).header("last-event-id", last_id);
        let Ok(response) = (routes.clone().call(request.body(Body::empty()).unwrap())).await;
        Self {
            status: response.status().as_u16(),
            body: response.into_body().into_data_stream(),
            last_id: last_id.into(),
        }
    }

    /// Returns the name and the data of the next event.
    async fn next(&mut self) -> Option<String> {
        loop {
            let event = soon(self.body.next()).await?.unwrap();
            let lines = str::from_utf8(&event).unwrap().lines();
            let field = |name| lines.clone().find_map(|line| line.strip_prefix(name));
            self.last_id = field("id: ").unwrap_or(&self.last_id).into();
            if let Some(data) = field("data: ") {
                return Some(format!("{} {data}", field("event: ").unwrap_or("message")));
            }
        }
    }
}

#[test]
fn event_stream_ends_at_a_shutdown_and_resumes_after_its_last_id() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        let routes = routes(&app);
        let edge = Edge::new().notice(Duration::ZERO);
        let mut client = Client::open(&routes.clone().layer(edge.layer()), "/", "").await;
        lot.bid(1, 1).await.unwrap();
        assert_eq!(client.next().await.unwrap(), r#"message [1,"x"]"#);
        assert_eq!(tokio::join!(client.next(), edge.leave()).0, None);

        lot.bid(1, 1).await.unwrap();
        let mut client = Client::open(&routes, "/", &client.last_id).await;
        assert_eq!(client.next().await.unwrap(), r#"message [2,"x"]"#);
        app.node(0).auctions.delete("lot").await.unwrap();
        assert_eq!(client.next().await.unwrap(), "deleted null");
        assert_eq!(client.next().await, None);
        for (last_id, status) in [(&*client.last_id, 204), ("nonsense", 400)] {
            assert_eq!(Client::open(&routes, "/", last_id).await.status, status);
        }
        drop(app);
        assert_eq!(Client::open(&routes, "/", "").await.status, 503);
    });
}

#[test]
fn event_stream_shows_presence_and_only_selected_events() {
    simulate_small(async || {
        let app = start(1).await;
        let routes = routes(&app);
        let mut ann = Client::open(&routes, "/ann", "").await;
        assert_eq!(ann.next().await.unwrap(), r#"who ["ann"]"#);
        Client::open(&routes, "/bob", "").await.next().await;
        assert_eq!(ann.next().await.unwrap(), r#"who ["ann","bob"]"#);
        assert_eq!(ann.next().await.unwrap(), r#"who ["ann"]"#);
        lot(&app, 0).bid(2, 0).await.unwrap();
        assert_eq!(ann.next().await.unwrap(), "message 2");
    });
}

#[test]
fn stream_of_states_reports_a_deletion_during_a_reconnection() {
    simulate_small(async || {
        let app = start(1).await;
        let routes = routes(&app);
        lot(&app, 0).bid(1, 0).await.unwrap();
        let mut client = Client::open(&routes, "/states", "").await;
        assert_eq!(client.next().await.unwrap(), r#"message {"bids":1}"#);
        app.node(0).auctions.delete("lot").await.unwrap();
        let mut client = Client::open(&routes, "/states", &client.last_id).await;
        assert_eq!(client.next().await.unwrap(), "deleted null");
    });
}

#[test]
fn json_stream_has_positions_and_ends_with_the_reason() {
    simulate_small(async || {
        let app = start(1).await;
        let mut texts = lot(&app, 0).subscribe(0).into_json();
        lot(&app, 0).bid(1, 0).await.unwrap();
        let text = texts.next().await.unwrap();
        assert!(text.starts_with(r#"{"position":"1-"#) && text.ends_with(r#""value":[1,""]}"#));
        app.node(0).auctions.delete("lot").await.unwrap();
        assert_eq!(texts.collect::<Vec<_>>().await, [r#"{"error":"deleted"}"#]);
    });
}

#[test]
fn event_that_json_cannot_express_is_skipped_and_counted() {
    simulate_small(async || {
        let app = start(1).await;
        let lot = lot(&app, 0);
        lot.bid(2, 0).await.unwrap();
        // The key of a JSON object cannot be a tuple.
        let select = |bid: super::Bid| {
            Some(
                (bid.0 == 1)
                    .then_some(((1, 2), 3))
                    .into_iter()
                    .collect::<std::collections::BTreeMap<_, _>>(),
            )
        };
        let route = async move |sse: ServerSentEvents| sse.stream_with(lot.subscribe(0), select);
        let mut client = Client::open(&Router::new().route("/", get(route)), "/", "").await;
        assert_eq!(client.next().await.unwrap(), "skipped null");
        assert!(client.last_id.starts_with("1-"));
        assert_eq!(client.next().await.unwrap(), "message {}");
        assert_eq!(
            super::metric(app.system(0), "app_subscription_errors_total", "unreadable"),
            1
        );
    });
}
