//! The same server in a tree. The writer is restarted after a panic, and a failed accept is retried.

use std::error::Error;
use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use treewarden::prelude::*;

use crate::service::{Store, open};

const DRAIN: Shutdown = Shutdown::Timeout(std::time::Duration::from_secs(30));

/// Serves until `signal` resolves, and then completes the accepted requests.
pub async fn run(
    listener: TcpListener,
    store: Arc<dyn Store>,
    signal: impl Future<Output = io::Result<()>>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let (server, writer) = open(store);
    let system = System::new("collector");
    let tree = Supervisor::one_for_one("server").start(&system).await?;
    let write = move || writer.clone().run();
    tree.spawn("writer", write).shutdown(DRAIN);

    let serve = move |socket, _| server.clone().serve(socket);
    tree.serve("tcp", listener, serve).shutdown(DRAIN);

    eprintln!("the tree {}", tree.run_until(signal).await?);
    Ok(())
}
