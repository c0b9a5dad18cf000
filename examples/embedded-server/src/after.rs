//! The same server in a tree. The listener and the writer are restarted after a panic.

use std::error::Error;
use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use treewarden::prelude::*;

use crate::service::{Server, Store, open};

const DRAIN: Shutdown = Shutdown::Timeout(std::time::Duration::from_secs(30));

/// Serves until `signal` resolves, and then completes the accepted requests.
pub async fn run(
    listener: TcpListener,
    store: Arc<dyn Store>,
    signal: impl Future<Output = io::Result<()>>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let token = CancellationToken::new();
    let (server, writer) = open(listener, store, token.clone());
    let system = System::new("collector");
    let tree = Supervisor::dynamic("server").start(&system).await?;
    let parent = tree.clone();
    let write = move || writer.clone().run();
    let accept = move || listen(server.clone(), parent.clone());
    tree.spawn("writer", write).shutdown(DRAIN);
    tree.spawn("listener", accept).shutdown(DRAIN);

    signal.await?;
    token.cancel();
    eprintln!("the tree {}", tree.shutdown().await);
    Ok(())
}

async fn listen(server: Server, tree: Tree) -> io::Result<()> {
    while let Some(socket) = server.accept().await? {
        let connection = server.clone().serve(socket);
        tree.spawn_once("connection", connection).shutdown(DRAIN);
        server.store.count_connection();
    }
    Ok(())
}
