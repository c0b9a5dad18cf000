//! A durable service that sells items. It runs alone, on PostgreSQL or as a cluster.

pub mod http;
pub mod order;
pub mod stock;

use std::time::Duration;

use treewarden::app::{ActivityOptions, App, Entities, EntityOptions, View};
use treewarden::prelude::Failure;

use self::order::{Carrier, Order};
use self::stock::Stock;

/// The handles of the service's entities and read models. They work on every node.
#[derive(Clone)]
pub struct Shop {
    pub stock: Entities<Stock>,
    pub orders: Entities<Order>,
    pub all_orders: View<Order, Order>,
}

impl Shop {
    /// Adds the service to an app.
    pub fn new(app: &mut App) -> Result<Self, Failure> {
        // With the default options, an activity gives up after about three minutes.
        let retries = ActivityOptions::new().retry_for(Duration::from_secs(3600));
        app.activity_with("ship", retries, order::ship)?;
        app.provide(Carrier::default());

        // A handler that never returns would block its entity. A cancelled command stores nothing.
        let options = EntityOptions::new()
            .handler_timeout(Duration::from_secs(10))
            .command_history(true);
        let orders = app.entities_with(options.clone())?;
        app.expose_to_operators(&orders, "ship_again")?;

        let all_orders = app.view(&orders, "all-orders", |row, _, order: &Order| {
            *row = Some(order.clone());
        })?;
        Ok(Self {
            stock: app.entities_with(options)?,
            orders,
            all_orders,
        })
    }
}
