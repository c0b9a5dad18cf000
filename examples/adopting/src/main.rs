//! A service before and after its background loops became children of a supervision tree.
//! [Embedding in a tokio application](https://github.com/treewarden/treewarden/blob/main/docs/guides/embedding.md)
//! explains each step.
//!
//! ```sh
//! cargo run -p adopting            # with a tree
//! cargo run -p adopting -- before  # on tokio alone
//! ```
//!
//! The database fails after five seconds and recovers after ten. Ctrl-C stops the service.

use std::time::Duration;

use adopting::{after, before, shop::Db};
use tokio::{net::TcpListener, time::sleep};
use treewarden::{prelude::*, supervisor::terminated};

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let listener = TcpListener::bind("127.0.0.1:8080").await?;
    println!("serving on http://{}", listener.local_addr()?);
    let db = Db::default();
    tokio::spawn(outage(db.clone()));
    let stop = async {
        if let Err(error) = terminated().await {
            eprintln!("failed to install the signal handlers: {error}");
            std::future::pending().await
        }
    };
    match std::env::args().nth(1).as_deref() {
        Some("before") => Ok(before::run(db, listener, stop).await?),
        _ => after::run(db, listener, stop).await,
    }
}

async fn outage(db: Db) {
    sleep(Duration::from_secs(5)).await;
    db.set_away(true);
    sleep(Duration::from_secs(5)).await;
    db.set_away(false);
    loop {
        println!("prices were read {} times", db.executed("select prices"));
        sleep(Duration::from_secs(10)).await;
    }
}
