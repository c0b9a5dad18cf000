//! A marketplace with live auctions, a slow job that waits for approval, a nightly report and a
//! seller's page.
//!
//! Run `cargo run -p auction`, and open <http://127.0.0.1:8080> in two windows. To run it on
//! PostgreSQL or under `treewarden dev`, build it with `--features treewarden/app`.
//! Start reading at `market.rs`. It has no authentication.

mod appraisal;
mod auction;
mod http;
mod market;
mod report;

use std::process::ExitCode;

use treewarden::app::App;

#[tokio::main]
async fn main() -> ExitCode {
    App::run("auction", async |app| Ok(http::routes(market::build(app)?))).await
}
