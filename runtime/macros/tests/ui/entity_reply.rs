use serde::{Deserialize, Serialize};
use treewarden::app::prelude::*;

mod anyhow {
    pub struct Error;
    pub type Result<T> = std::result::Result<T, Error>;
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "order", version = 1)]
pub struct Order;

#[treewarden::entity(name = "orders", key = u64)]
impl Order {
    pub fn pay(&mut self) -> anyhow::Result<u64> {
        Ok(1)
    }
}

fn main() {}
