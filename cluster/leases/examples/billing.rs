//! Of all processes that run this, one writes an invoice each second. Stop it, or let it sleep with Ctrl-Z, and another goes on.
//!
//! ```console
//! $ cargo run -p treewarden-leases --features postgres --example billing -- postgres://app@127.0.0.1/shop
//! ```

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use tokio_postgres::{Client, NoTls};
use treewarden_base::lease::Token;
use treewarden_leases::hold;
use treewarden_leases::postgres::Postgres;

const TTL: Duration = Duration::from_secs(10);

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let url = std::env::args().nth(1);
    let url = url.ok_or("usage: billing postgres://user:password@host/database")?;
    let leases = Arc::new(Postgres::new(&url)?);
    // Differs from process to process, so only one has the lease.
    let owner = format!("process {}", std::process::id());
    loop {
        println!("{owner} waits for its turn");
        let held = hold(leases.clone(), "billing", &owner, TTL).await;
        println!("{owner} writes, with the token {}", held.token());
        tokio::select! {
            failed = write(&url, held.token()) => println!("{owner} can't write: {failed:?}"),
            end = held.ended() => println!("{owner} stops: {end}"),
        }
        if let Err(error) = held.release().await {
            println!("the next one has to wait: {error}");
        }
    }
}

/// Writes until that fails.
async fn write(url: &str, token: Token) -> Result<(), Box<dyn Error>> {
    let (mut client, connection) = tokio_postgres::connect(url, NoTls).await?;
    tokio::spawn(connection);
    let create = "CREATE TABLE IF NOT EXISTS invoices (token bigint, at timestamptz)";
    client.batch_execute(create).await?;
    loop {
        invoice(&mut client, token).await?;
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

async fn invoice(client: &mut Client, token: Token) -> Result<(), tokio_postgres::Error> {
    let token = token.0 as i64;
    let transaction = client.transaction().await?;
    // Fails if somebody else may write by now, however late this process is.
    let check = "SELECT treewarden_leases.require_token('billing', $1)";
    transaction.query(check, &[&token]).await?;
    let write = "INSERT INTO invoices VALUES ($1, now())";
    transaction.execute(write, &[&token]).await?;
    transaction.commit().await
}
