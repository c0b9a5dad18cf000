//! Starts an actor and sends it messages.

mod stock;

use stock::{Stock, StockMsg};
use treewarden::prelude::*;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let system = System::new("stockroom");
    let stock: ActorRef<StockMsg> = system.spawn(Stock::default());

    stock.tell(StockMsg::Add(10)).await?;
    for units in [4, 4, 4] {
        match stock.ask(|reply| StockMsg::Take(units, reply)).await? {
            Some(left) => println!("took {units}, {left} left"),
            None => println!("cannot take {units}"),
        }
    }
    Ok(())
}
