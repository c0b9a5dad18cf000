//! The service on tokio alone.

use std::io;

use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::shop::{Db, expire_carts, refresh_prices, routes, send_mails};

/// Serves until `stop` resolves.
///
/// # Errors
///
/// Fails if the listener fails, or if the remaining emails cannot be sent.
pub async fn run(
    db: Db,
    listener: TcpListener,
    stop: impl Future<Output = ()> + Send + 'static,
) -> io::Result<()> {
    let token = CancellationToken::new();
    tokio::spawn(expire_carts(db.clone()));
    tokio::spawn(refresh_prices(db.clone()));
    let mails = tokio::spawn(send_mails(db.clone(), token.clone()));

    axum::serve(listener, routes(db))
        .with_graceful_shutdown(stop)
        .await?;
    token.cancel();
    mails.await?
}
