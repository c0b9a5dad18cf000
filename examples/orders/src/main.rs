//! An order service: durable orders, a saga with compensation, an expiry timer and a read model.
//!
//! The same program runs alone, on PostgreSQL, and under `treewarden dev`.
//! [Sagas](https://github.com/treewarden/treewarden/blob/main/docs/guides/sagas.md) explains it.
//! Start reading at `order.rs`.

mod http;
mod order;
mod stock;
mod wallet;

use std::process::ExitCode;

use treewarden::app::{ActivityOptions, App};

use self::order::{Order, charge};

#[tokio::main]
async fn main() -> ExitCode {
    App::run("orders", async |app| {
        let orders = app.entities::<Order>()?;
        let all_orders = app.view(&orders, "all-orders", |row, _, event| {
            Order::apply(row.get_or_insert_default(), event);
        })?;
        app.activity_with("charge", ActivityOptions::new().retry_forever(), charge)?;
        Ok(http::routes(http::Shop {
            orders,
            all_orders,
            stock: app.entities()?,
            wallets: app.entities()?,
        }))
    })
    .await
}
