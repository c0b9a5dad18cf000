//! A job is a workflow with one step. A plain call increments a counter in a virtual object.
//! Restate's server takes the HTTP requests, and calls this process.

use restate_sdk::prelude::*;

struct Counter;

#[object]
impl Counter {
    #[handler]
    async fn add(&self, cx: ObjectContext<'_>) -> Result<u64, TerminalError> {
        let total = cx.get::<u64>("total").await?.unwrap_or(0) + 1;
        cx.set("total", total);
        Ok(total)
    }
}

struct Job;

#[workflow]
impl Job {
    #[handler]
    async fn run(&self, cx: WorkflowContext<'_>) -> Result<u64, TerminalError> {
        cx.run(|| async { Ok(2 * 21u64) }).await
    }
}

#[tokio::main]
async fn main() {
    let server = HttpServer::new(Endpoint::builder().bind(Counter).bind(Job).build());
    server.listen_and_serve(([127, 0, 0, 1], 9080).into()).await;
}
