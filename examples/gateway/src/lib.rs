//! An API gateway. A quote combines a price from an HTTP upstream with the stock from a gRPC
//! upstream, and a pool of actors renders it. The last known price covers an outage of its upstream.

mod policies;
pub mod upstreams;

use std::net::SocketAddr;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{Path, State};
use axum::http::{HeaderMap, Request};
use axum::routing::get;
use hyper_util::client::legacy::{Client, connect::HttpConnector};
use hyper_util::rt::TokioExecutor;
use tokio::time::Instant;
use tonic::{Status, metadata::MetadataMap, transport::Channel};
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};
use tower::{Layer, ServiceExt};
use treewarden::http::{Refusal, outgoing_headers};
use treewarden::layers::{DependencyLayer, DependencyService, Rejection, protocol::Http};
use treewarden::resilience::dependency::Dependency;
use treewarden::resilience::{fallback::LastGood, keyed::PerKey, retry::Idempotency};
use treewarden::{classify, prelude::*};

/// The addresses of the upstreams, and the timeouts.
#[derive(Clone, Copy, Debug)]
pub struct Config {
    /// The HTTP upstream.
    pub prices: SocketAddr,
    /// The gRPC upstream.
    pub stock: SocketAddr,
    /// The timeout of one attempt to call an upstream.
    pub attempt_timeout: Duration,
    /// The timeout of a request to the gateway.
    pub request_timeout: Duration,
}

#[derive(Clone)]
struct Gateway {
    config: Config,
    prices: DependencyService<Client<HttpConnector, String>, Http>,
    last_prices: PerKey<u32, LastGood<String>>,
    stock: HealthClient<Channel>,
    stock_policies: Dependency,
    renderers: Router<Render>,
}

/// Starts the gateway's actors, and returns their tree and the routes.
pub async fn start(system: &System, config: Config) -> Result<(Tree, axum::Router), Failure> {
    let renderer = |number: usize| Child::actor(number.to_string(), |_| async { Ok(Renderer) });
    let pool = Pool::new("renderers", 4, renderer);
    let tree = Supervisor::one_for_one("gateway").child(&pool);
    let tree = tree.start(system).await?;

    let client = Client::builder(TokioExecutor::new()).build_http();
    let channel = Channel::from_shared(format!("http://{}", config.stock))?.connect_lazy();
    let upstream = |name| policies::upstream(system, name, config.attempt_timeout);
    let gateway = Gateway {
        config,
        prices: DependencyLayer::http(upstream("prices")?).layer(client),
        last_prices: policies::last_prices()?,
        stock: HealthClient::new(channel),
        stock_policies: upstream("stock")?,
        renderers: pool.find(&tree)?.router().clone(),
    };

    let routes = axum::Router::new().route("/quote/{item}", get(quote));
    let routes = policies::protect(routes.with_state(gateway), config.request_timeout)?;
    Ok((tree, routes))
}

async fn quote(State(gateway): State<Gateway>, Path(item): Path<u32>) -> Result<String, Rejection> {
    let last_price = gateway.last_prices.get(&item, Instant::now().into_std());
    let price = last_price.or_last_good(|_| true, gateway.price(item));
    let check = |_| gateway.is_in_stock(item);
    let stock = (gateway.stock_policies).run(Idempotency::Natural, classify::grpc, check);
    let (price, is_in_stock) = tokio::join!(price, stock);

    let price = price?;
    let quote = Quote {
        is_cached: price.is_degraded(),
        price: price.value,
        is_in_stock: is_in_stock?,
    };
    Ok(gateway.renderers.ask(|reply| Render(quote, reply)).await?)
}

impl Gateway {
    async fn price(&self, item: u32) -> Result<String, Rejection> {
        let request = Request::get(format!("http://{}/prices/{item}", self.config.prices));
        let request = request.body(String::new()).expect("the URL is valid");
        let response = self.prices.clone().oneshot(request).await?;
        Rejection::of_upstream(&response).map_or(Ok(()), Err)?;

        let body = to_bytes(Body::new(response.into_body()), 1024).await;
        Ok(String::from_utf8_lossy(&body.map_err(|_| Refusal::Gone)?).into_owned())
    }

    async fn is_in_stock(&self, item: u32) -> Result<bool, Status> {
        let mut headers = HeaderMap::new();
        outgoing_headers(&mut headers);
        let service = item.to_string();
        let mut request = tonic::Request::new(HealthCheckRequest { service });
        *request.metadata_mut() = MetadataMap::from_headers(headers);

        let response = self.stock.clone().check(request).await?;
        Ok(response.into_inner().status() == ServingStatus::Serving)
    }
}

struct Quote {
    price: String,
    is_cached: bool,
    is_in_stock: bool,
}

struct Render(Quote, Reply<String>);

struct Renderer;

impl Actor for Renderer {
    type Msg = Render;
    type Error = Failure;

    async fn handle(&mut self, render: Render, _: &mut Context<Self>) -> Result<(), Failure> {
        let Render(quote, reply) = render;
        let age = if quote.is_cached { "cached" } else { "fresh" };
        let stock = if quote.is_in_stock { "in" } else { "out of" };
        reply.send(format!("{} cents ({age}), {stock} stock\n", quote.price));
        Ok(())
    }
}
