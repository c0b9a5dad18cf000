//! Runs the actor under a supervisor and crashes it.

mod stock;

use std::process::ExitCode;
use std::time::Duration;

use stock::{Stock, StockMsg};
use treewarden::prelude::*;

#[tokio::main]
async fn main() -> Result<ExitCode, Failure> {
    let system = System::new("stockroom");
    let tree = Supervisor::one_for_one("stockroom")
        .intensity(2, Duration::from_secs(60))
        .child(Child::actor("stock", |_| async { Ok(Stock::default()) }))
        .start(&system)
        .await?;
    let stock: ActorRef<StockMsg> = tree.actor("stock")?;

    stock.tell(StockMsg::Add(10)).await?;
    stock.tell(StockMsg::Add(u32::MAX)).await?; // The handler fails here.
    stock.tell(StockMsg::Add(3)).await?;
    let left = stock.ask(|reply| StockMsg::Take(1, reply)).await?;
    println!("{left:?} left in incarnation {}", stock.incarnation());

    // Two more failures exceed the limit of two restarts per minute.
    for units in [u32::MAX, 1, u32::MAX] {
        stock.tell(StockMsg::Add(units)).await?;
    }
    println!("the tree stopped: {}", tree.wait().await);
    Ok(ExitCode::FAILURE)
}
