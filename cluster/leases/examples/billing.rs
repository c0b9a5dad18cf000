//! Leader election with PostgreSQL. Of all processes that run this example, one writes an invoice
//! each second. If you stop it, or suspend it with Ctrl-Z, another process takes over.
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
    // Each process needs its own owner name.
    let owner = format!("process {}", std::process::id());
    loop {
        println!("{owner} is waiting for the lease");
        let held = hold(leases.clone(), "billing", &owner, TTL).await;
        println!("{owner} is writing with fencing token {}", held.token());
        tokio::select! {
            failed = write(&url, held.token()) => println!("{owner} failed to write: {failed:?}"),
            end = held.ended() => println!("{owner} lost the lease: {end}"),
        }
        if let Err(error) = held.release().await {
            println!("failed to release the lease: {error}");
        }
    }
}

/// Writes invoices until a write fails.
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
    // This fails if the lease has expired, however long this process was paused.
    let check = "SELECT treewarden_leases.require_token('billing', $1)";
    transaction.query(check, &[&token]).await?;
    let write = "INSERT INTO invoices VALUES ($1, now())";
    transaction.execute(write, &[&token]).await?;
    transaction.commit().await
}
