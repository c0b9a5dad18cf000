//! Serves until SIGTERM or Ctrl-C. `README.md` lists the settings.

use std::process::ExitCode;

use treewarden::app::App;

use my_durable_service::{Shop, http};

#[tokio::main]
async fn main() -> ExitCode {
    // The name is stored with the data, so keep it if you rename the package.
    App::run("my-service", async |app| {
        let shop = Shop::new(app)?;
        Ok(http::routes(shop).merge(http::readiness(app)))
    })
    .await
}
