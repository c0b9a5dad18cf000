//! Prints each line that a client sends to port 7000, until `SIGTERM` or Ctrl-C.
//!
//! ```text
//! cargo run -p embedded-server            # with a tree
//! cargo run -p embedded-server -- before  # on tokio alone
//! echo hello | nc 127.0.0.1 7000
//! ```

use std::error::Error;
use std::sync::Arc;

use embedded_server::service::Store;
use embedded_server::{after, before};
use tokio::net::TcpListener;
use treewarden::supervisor::terminated;

struct Console;

impl Store for Console {
    fn count_connection(&self) {
        eprintln!("accepted a connection");
    }

    fn parse(&self, request: &str) -> String {
        request.trim().to_owned()
    }

    fn write(&self, record: &str) {
        println!("{record}");
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    let listener = TcpListener::bind("127.0.0.1:7000").await?;
    let signal = async { terminated().await.map(drop) };
    match std::env::args().nth(1).as_deref() {
        Some("before") => before::run(listener, Arc::new(Console), signal).await,
        _ => after::run(listener, Arc::new(Console), signal).await,
    }
}
