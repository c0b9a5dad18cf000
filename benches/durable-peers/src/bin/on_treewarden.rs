//! A job is a new entity with one activity. A plain call increments a counter.

use axum::{Json, Router, extract::Path, response::Result, routing::post};
use serde::{Deserialize, Serialize};
use treewarden::app::{ActivityContext, ActivityError, App, Context, Outcome, Stored, Subscribe};

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = String)]
impl Counter {
    pub(crate) fn add(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job(Option<u64>);

#[treewarden::entity(name = "jobs", key = String)]
impl Job {
    pub(crate) fn start(&self, cx: &mut Context<Self>) {
        cx.activity("double", double, 21, JobClient::finish);
    }

    pub(crate) fn finish(&mut self, outcome: Outcome<u64>) {
        self.0 = Some(outcome.into_result().expect("the activity cannot fail"));
    }
}

async fn double(_: ActivityContext, number: u64) -> Result<u64, ActivityError> {
    Ok(2 * number)
}

#[tokio::main]
async fn main() -> std::process::ExitCode {
    App::run("jobs", async |app| {
        let counters = app.entities::<Counter>()?;
        let jobs = app.entities::<Job>()?;
        app.activity("double", double)?;
        let add = async move |Path(key): Path<String>| counters.of(key).add().await.map(Json);
        let run = async move |Path(key): Path<String>| -> Result<_> {
            let job = jobs.of(key);
            job.start().await?;
            Ok(Json(job.wait_until(|job| job.0.is_some()).await?.0))
        };
        Ok(Router::new()
            .route("/Counter/{key}/add", post(add))
            .route("/Job/{key}/run", post(run)))
    })
    .await
}
