//! Runs the gateway and its two upstreams. The optional argument is the gateway's address.

use std::time::Duration;

use gateway::{Config, upstreams};
use tokio::net::TcpListener;
use treewarden::resilience::limiter::LimiterConfig;
use treewarden::{layers::AdmissionLayer, prelude::*};

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let admission = AdmissionLayer::new().shared(LimiterConfig::default().build()?);
    let config = Config {
        prices: upstreams::prices().await?,
        stock: upstreams::stock(admission).await?,
        attempt_timeout: Duration::from_millis(400),
        request_timeout: Duration::from_secs(2),
    };
    let (_tree, routes) = gateway::start(&System::new("gateway"), config).await?;

    let address = std::env::args().nth(1);
    let listener = TcpListener::bind(address.as_deref().unwrap_or("127.0.0.1:8080")).await?;
    let address = listener.local_addr()?;
    println!("Get a quote:      curl -i -H 'tenant: ann' http://{address}/quote/7");
    println!(
        "Break the prices: curl -X PUT http://{}/mode/hung",
        config.prices
    );
    println!("The other modes are broken, shedding and healthy.");
    Ok(axum::serve(listener, routes).await?)
}
