//! The second release, which also reports its version.

mod http;
mod item;

use std::process::ExitCode;

use axum::routing::get;
use item::Item;
use treewarden::app::App;

#[tokio::main]
async fn main() -> ExitCode {
    App::run("stockroom", async |app| {
        let items = app.entities::<Item>()?;
        Ok(http::routes(items).route("/version", get("release 2\n")))
    })
    .await
}
