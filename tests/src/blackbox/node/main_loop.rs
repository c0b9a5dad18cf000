//! The main loop of a node. Each node program includes this file, and defines its `Service`.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use treewarden::prelude::Failure;

use crate::input;
use crate::protocol::Request;
use crate::said::{Said, say};
use crate::service::Service;

#[tokio::main(worker_threads = 2)]
pub(crate) async fn run() -> ExitCode {
    tracing_subscriber::registry()
        .with(tracing_subscriber::fmt::layer().with_writer(std::io::stderr))
        .with(Targets::new().with_target("treewarden", LevelFilter::INFO))
        .init();
    match serve().await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("node failed: {error}: {error:?}");
            ExitCode::FAILURE
        }
    }
}

async fn serve() -> Result<(), Failure> {
    let settings = std::env::args().nth(1).unwrap_or_default();
    let (service, tree) = Service::start(&serde_json::from_str(&settings)?).await?;
    let service = Arc::new(service);
    say(Said::Started {
        boot: service.node().map_or(0, |node| node.id().boot.0),
    });
    let mut orders = input::orders();
    loop {
        let order = tokio::select! {
            order = orders.recv() => order,
            reason = tree.wait() => {
                return Err(Failure::msg(format!("the supervision tree stopped: {reason:?}")));
            }
        };
        // The driver is gone.
        let Some(order) = order else { return Ok(()) };
        let request = serde_json::from_str(&order)?;
        if matches!(request, Request::Leave) {
            break;
        }
        let service = service.clone();
        tokio::spawn(async move {
            let answer = Ok(service.handle(request).await.to_string());
            say(Said::Answer { order, answer });
        });
    }
    tree.shutdown().await;
    if let Some(node) = service.node() {
        node.retire(Duration::from_secs(10)).await;
    }
    Ok(())
}
