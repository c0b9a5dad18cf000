//! An existing tokio program supervises one of its loops. It keeps its own `main`, runtime and
//! channels, and needs no actor.
//!
//! `docs/guides/embedding.md` also covers servers, signals and the order of a shutdown.
//!
//! ```text
//! $ cargo run -p basics --example embedding
//! the poller starts
//! the price is 101
//! the price is 102
//! the poller starts
//! the price is 104
//! the price is 105
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{io, time::Duration};

use tokio::{sync::mpsc, time::sleep};
use treewarden::prelude::*;

/// Stands in for a remote service, whose third request fails.
#[derive(Default)]
struct Exchange {
    requests: AtomicU32,
}

impl Exchange {
    async fn price(&self) -> io::Result<u32> {
        sleep(Duration::from_millis(50)).await;
        match self.requests.fetch_add(1, Ordering::Relaxed) + 1 {
            3 => Err(io::ErrorKind::ConnectionReset.into()),
            request => Ok(100 + request),
        }
    }
}

/// An ordinary loop. Under `tokio::spawn`, its first error would end it unnoticed.
async fn poll(exchange: Arc<Exchange>, prices: mpsc::Sender<u32>) -> io::Result<()> {
    println!("the poller starts");
    while prices.send(exchange.price().await?).await.is_ok() {}
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Failure> {
    let exchange = Arc::new(Exchange::default());
    let (sender, mut prices) = mpsc::channel(1);

    // Before: tokio::spawn(poll(exchange, sender));
    // The loop has nothing to clean up, so the shutdown may drop it at once.
    let system = System::new("ticker");
    let tree = Supervisor::one_for_one("ticker").start(&system).await?;
    tree.spawn("poller", move || poll(exchange.clone(), sender.clone()))
        .shutdown(Shutdown::BrutalKill);

    // The rest of the program is unchanged.
    for _ in 0..4 {
        let price = prices.recv().await.ok_or(Failure::msg("no poller"))?;
        println!("the price is {price}");
    }

    tree.shutdown().await;
    Ok(())
}
