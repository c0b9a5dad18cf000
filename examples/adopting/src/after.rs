//! The same service with its loops in a tree.

use tokio::net::TcpListener;
use treewarden::prelude::*;

use super::shop::{Db, expire_carts, refresh_prices, routes, send_mails};

/// Serves until `stop` resolves.
///
/// # Errors
///
/// Fails if the listener fails.
pub async fn run(
    db: Db,
    listener: TcpListener,
    stop: impl Future<Output = ()> + Send + 'static,
) -> Result<(), Failure> {
    let tree = Supervisor::dynamic("shop")
        .start(&System::new("shop"))
        .await?;
    let carts = db.clone();
    let prices = db.clone();
    let mails = db.clone();
    tree.spawn("carts", move || expire_carts(carts.clone()))
        .shutdown(Shutdown::BrutalKill);
    tree.spawn("prices", move || refresh_prices(prices.clone()))
        .shutdown(Shutdown::BrutalKill);
    tree.spawn_with_token("mails", move |token| send_mails(mails.clone(), token));

    axum::serve(listener, routes(db))
        .with_graceful_shutdown(stop)
        .await?;
    println!("the tree {}", tree.shutdown().await);
    Ok(())
}
