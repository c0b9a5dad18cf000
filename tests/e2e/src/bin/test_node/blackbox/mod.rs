//! The main loop of a node of the black-box test.

pub(crate) mod network;

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use treewarden::cluster::Node;
use treewarden::prelude::{Failure, Tree};
use treewarden_tests::blackbox::Request;
use treewarden_tests::nodes::{NodeSettings, Said, orders, say};

/// The service under test.
pub(crate) trait Service: Sized + Send + Sync + 'static {
    async fn start(settings: &NodeSettings) -> Result<(Self, Tree), Failure>;

    /// Returns the cluster node, or `None` in a single process.
    fn node(&self) -> Option<&Node>;

    fn handle(&self, request: Request) -> impl Future<Output = serde_json::Value> + Send;
}

#[tokio::main(worker_threads = 2)]
pub(crate) async fn run<S: Service>() -> ExitCode {
    tracing_subscriber::registry()
        .with(tracing_subscriber::fmt::layer().with_writer(std::io::stderr))
        .with(Targets::new().with_target("treewarden", LevelFilter::INFO))
        .init();
    match serve::<S>().await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("node failed: {error}: {error:?}");
            ExitCode::FAILURE
        }
    }
}

async fn serve<S: Service>() -> Result<(), Failure> {
    let settings = std::env::args().nth(2).unwrap_or_default();
    let (service, tree) = S::start(&serde_json::from_str(&settings)?).await?;
    let service = Arc::new(service);
    say(Said::Started {
        boot: service.node().map_or(0, |node| node.id().boot.0),
    });
    let mut orders = orders();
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
