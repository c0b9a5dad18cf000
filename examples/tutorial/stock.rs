//! An actor that counts the units of one product.

use treewarden::prelude::*;

#[derive(Default)]
pub(crate) struct Stock {
    units: u32,
}

pub(crate) enum StockMsg {
    /// Adds units to the stock.
    Add(u32),
    /// Removes units. Replies with the remaining units, or `None` if there are too few.
    Take(u32, Reply<Option<u32>>),
}

impl Actor for Stock {
    type Msg = StockMsg;
    type Error = Failure;

    async fn handle(&mut self, msg: StockMsg, _cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            StockMsg::Add(units) => {
                let sum = self.units.checked_add(units);
                self.units = sum.ok_or_else(|| Failure::msg("too many units"))?;
            }
            StockMsg::Take(units, reply) => {
                let left = self.units.checked_sub(units);
                self.units = left.unwrap_or(self.units);
                reply.send(left);
            }
        }
        Ok(())
    }
}
