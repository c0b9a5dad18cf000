//! The two upstreams of the gateway, on ports of the loopback interface.

use std::future::pending;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::{StatusCode, header::RETRY_AFTER};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, put};
use tokio::net::TcpListener;
use tonic::transport::{Server, server::TcpIncoming};
use tonic::{Status, codegen::tokio_stream::Empty};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::{Health, HealthServer};
use tonic_health::pb::{HealthCheckRequest, HealthCheckResponse};
use tower::Layer;
use treewarden::layers::AdmissionLayer;
use treewarden::{http::RequestLayer, prelude::*};

type Mode = Arc<Mutex<String>>;

/// Starts the HTTP upstream. `PUT /mode/NAME` makes it `hung`, `broken`, `shedding` or `healthy`.
pub async fn prices() -> Result<SocketAddr, Failure> {
    let routes = axum::Router::new()
        .route("/prices/{item}", get(price))
        .route("/mode/{name}", put(set_mode))
        .with_state(Mode::default());
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    tokio::spawn(axum::serve(listener, routes).into_future());
    Ok(address)
}

async fn set_mode(State(mode): State<Mode>, Path(name): Path<String>) -> StatusCode {
    if !["hung", "broken", "shedding", "healthy"].contains(&name.as_str()) {
        return StatusCode::NOT_FOUND;
    }
    *mode.lock().expect("no holder panics") = name;
    StatusCode::NO_CONTENT
}

async fn price(State(mode): State<Mode>, Path(item): Path<u32>) -> Response {
    let mode = mode.lock().expect("no holder panics").clone();
    match mode.as_str() {
        "hung" => pending().await,
        "broken" => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        "shedding" => (StatusCode::SERVICE_UNAVAILABLE, [(RETRY_AFTER, "90")]).into_response(),
        _ => (100 * u64::from(item)).to_string().into_response(),
    }
}

/// Starts the gRPC upstream, which admits requests through `admission`.
pub async fn stock(admission: AdmissionLayer) -> Result<SocketAddr, Failure> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));

    let requests = RequestLayer::new().timeout(Duration::from_secs(60));
    let service = requests.layer(admission.layer(HealthServer::new(Warehouse)));
    let server = Server::builder().add_service(service);
    tokio::spawn(server.serve_with_incoming(incoming));
    Ok(address)
}

/// Has the items below 100 in stock. It uses the messages of the standard health service, so that
/// the example needs no protobuf compiler.
struct Warehouse;

#[tonic::async_trait]
impl Health for Warehouse {
    type WatchStream = Empty<Result<HealthCheckResponse, Status>>;

    async fn check(
        &self,
        request: tonic::Request<HealthCheckRequest>,
    ) -> Result<tonic::Response<HealthCheckResponse>, Status> {
        let status = match request.into_inner().service.parse::<u32>() {
            Ok(..100) => ServingStatus::Serving.into(),
            Ok(_) => ServingStatus::NotServing.into(),
            Err(_) => return Err(Status::invalid_argument("an item is a number")),
        };
        Ok(tonic::Response::new(HealthCheckResponse { status }))
    }

    async fn watch(
        &self,
        _: tonic::Request<HealthCheckRequest>,
    ) -> Result<tonic::Response<Self::WatchStream>, Status> {
        Err(Status::unimplemented("the stock cannot be watched"))
    }
}
