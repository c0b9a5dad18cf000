//! A durable counter for each key: `curl -X POST 127.0.0.1:8080/counters/alice`.
//!
//! The same program runs alone, on PostgreSQL (set `TREEWARDEN__DATABASE_URL`), and as a cluster
//! (start it with `treewarden dev`).

use axum::{Json, Router, extract::Path, routing::post};
use serde::{Deserialize, Serialize};
use treewarden::app::{App, IdempotencyKey, Stored};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter {
    total: u64,
}

#[treewarden::entity(name = "counters", key = String)]
impl Counter {
    /// Returns the new total once it is stored.
    pub(crate) fn add(&mut self, n: u64) -> u64 {
        self.total += n;
        self.total
    }
}

#[tokio::main]
async fn main() -> std::process::ExitCode {
    App::run("counter", async |app| {
        let counters = app.entities::<Counter>()?;
        let add = async move |Path(key): Path<String>, id: IdempotencyKey| {
            counters.of(key).add(1).idempotency_key(id).await.map(Json)
        };
        Ok(Router::new().route("/counters/{key}", post(add)))
    })
    .await
}
