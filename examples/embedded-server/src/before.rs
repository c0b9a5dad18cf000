//! The server on plain tokio. A panic ends the listener or the writer permanently.

use std::error::Error;
use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::service::{Server, Store, open};

/// Serves until `signal` resolves, and then completes the accepted requests.
pub async fn run(
    listener: TcpListener,
    store: Arc<dyn Store>,
    signal: impl Future<Output = io::Result<()>>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let token = CancellationToken::new();
    let (server, writer) = open(listener, store, token.clone());
    let tasks = TaskTracker::new();
    tasks.spawn(writer.run());
    tasks.spawn(listen(server, tasks.clone()));

    signal.await?;
    token.cancel();
    tasks.close();
    tasks.wait().await;
    Ok(())
}

async fn listen(server: Server, tasks: TaskTracker) -> io::Result<()> {
    while let Some(socket) = server.accept().await? {
        tasks.spawn(server.clone().serve(socket));
        server.store.count_connection();
    }
    Ok(())
}
