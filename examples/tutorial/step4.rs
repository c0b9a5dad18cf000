//! Serves durable entities, alone or as a node of a cluster.

mod http;
mod item;

use std::process::ExitCode;

use item::Item;
use treewarden::app::App;

#[tokio::main]
async fn main() -> ExitCode {
    App::run("stockroom", async |app| {
        let items = app.entities::<Item>()?;
        Ok(http::routes(items))
    })
    .await
}
