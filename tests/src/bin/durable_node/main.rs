//! A node of a durable sharded cluster, for the black-box test in `treewarden_tests::blackbox`.
//!
//! `.ci/released-clusters` also builds this program against each release that has volumes. It must
//! therefore use only the public API of 8f7e94e, and it includes the files that it shares with the
//! driver by path. The data in `tests/released/*/data/cluster.tar.gz` was written by it, so its
//! stored formats must not change.

mod entities;
#[allow(dead_code, unreachable_pub)]
#[path = "../../nodes/input.rs"]
mod input;
#[allow(unreachable_pub)]
#[path = "../../blackbox/protocol.rs"]
mod protocol;
#[allow(unreachable_pub)]
#[path = "../../nodes/said.rs"]
mod said;
mod service;

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use treewarden::prelude::Failure;

use protocol::Request;
use said::{Said, say};
use service::Service;

#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    tracing_subscriber::registry()
        .with(tracing_subscriber::fmt::layer().with_writer(std::io::stderr))
        .with(Targets::new().with_target("treewarden", LevelFilter::INFO))
        .init();
    match run().await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("durable_node: {error}: {error:?}");
            ExitCode::FAILURE
        }
    }
}

async fn run() -> Result<(), Failure> {
    let settings = std::env::args().nth(1).unwrap_or_default();
    let (service, tree) = Service::start(&serde_json::from_str(&settings)?).await?;
    let service = Arc::new(service);
    say(Said::Started {
        boot: service.node.id().boot.0,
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
    service.node.retire(Duration::from_secs(10)).await;
    Ok(())
}
