//! The server on plain tokio. A panic ends the writer, and a failed accept ends the server.

use std::error::Error;
use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio_util::task::TaskTracker;

use crate::service::{Store, open};

/// Serves until `signal` resolves, and then completes the accepted requests.
pub async fn run(
    listener: TcpListener,
    store: Arc<dyn Store>,
    signal: impl Future<Output = io::Result<()>>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let (server, writer) = open(store);
    let tasks = TaskTracker::new();
    tasks.spawn(writer.run());

    let mut signal = std::pin::pin!(signal);
    loop {
        tokio::select! {
            accepted = listener.accept() => tasks.spawn(server.clone().serve(accepted?.0)),
            received = &mut signal => break received?,
        };
    }

    drop((listener, server));
    tasks.close();
    tasks.wait().await;
    Ok(())
}
