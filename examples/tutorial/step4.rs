//! Serves durable entities from one process.

mod http;
mod item;

use std::process::ExitCode;

use item::Item;
use treewarden::persistence::{Store, storage::Files};
use treewarden::{entities::Kind, prelude::*, supervisor::run};

#[tokio::main]
async fn main() -> ExitCode {
    run(async {
        let system = System::new("stockroom");
        let store = Store::open(Files::at("data/single")).await?;
        let kind = Kind::persistent("items", &store, |_name: String, _| async { Ok(Item) });
        let (items, entities) = kind.child();

        let tree = Supervisor::one_for_one("stockroom")
            .child(entities)
            .child(http::server(&system, "127.0.0.1:8080".parse()?, items));
        Ok(tree.start(&system).await?)
    })
    .await
}
