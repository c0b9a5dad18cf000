//! What one request costs in PostgreSQL: its statements, and the bytes that it adds to the WAL.
//!
//! The requests come one at a time, so none shares its commit. Under load, a job writes about half
//! as much WAL.

use std::process::ExitCode;

use axum::extract::Path;
use axum::routing::get;
use serde::{Deserialize, Serialize};
use treewarden::app::{ActivityContext, ActivityError, App, Context, Outcome, Stored, Subscribe};
use treewarden_test_support::postgres::Server;

use super::fleet::{Process, body, is_replica};

const REQUESTS: u64 = 30;

#[derive(Default, Clone, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job(u64);

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub fn start(&self, cx: &mut Context<Self>) {
        cx.activity("double", double, 21, JobClient::finish);
    }

    pub fn finish(&mut self, outcome: Outcome<u64>) {
        self.0 = outcome.into_result().expect("the activity cannot fail");
    }

    pub fn add_one(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}

async fn double(_: ActivityContext, number: u64) -> Result<u64, ActivityError> {
    Ok(2 * number)
}

fn serve_jobs() -> ! {
    let serving = App::run("shop", async |app| {
        let jobs = app.entities::<Job>()?;
        app.activity("double", double)?;
        let finished = jobs.clone();
        let run = async move |Path(key): Path<u64>| {
            let job = jobs.of(key);
            job.start().await.unwrap();
            job.wait_until(|job| job.0 > 0).await.unwrap().0.to_string()
        };
        let add_one =
            async move |Path(key): Path<u64>| finished.of(key).add_one().await.unwrap().to_string();
        Ok(axum::Router::new()
            .route("/run/{key}", get(run))
            .route("/add-one/{key}", get(add_one)))
    });
    let code = tokio::runtime::Runtime::new().unwrap().block_on(serving);
    std::process::exit(i32::from(code != ExitCode::SUCCESS));
}

/// Returns the reads and commits of stores so far, and the position of the WAL.
fn totals(server: &Server) -> [u64; 2] {
    let totals = server.sql(
        "SELECT coalesce(sum(calls), 0), pg_current_wal_insert_lsn() - '0/0'
         FROM pg_stat_statements WHERE toplevel AND query ~ '[.]rows_(read|write)[(]'",
    );
    let (statements, wal_bytes) = totals.split_once('|').unwrap();
    [statements, wal_bytes].map(|number| number.parse().unwrap())
}

/// Requests a route for each key, and returns the statements and the WAL bytes of one request.
fn cost(server: &Server, process: &Process, route: &str, expected: &str) -> [u64; 2] {
    let mut costs = [Vec::new(), Vec::new()];
    let mut before = totals(server);
    for key in 0..REQUESTS {
        assert_eq!(body(process.http, &format!("/{route}/{key}")), expected);
        let after = totals(server);
        for (kind, costs) in costs.iter_mut().enumerate() {
            costs.push(after[kind] - before[kind]);
        }
        before = after;
    }

    // Background work only adds to a request, so the cheap ones show its own cost.
    costs.map(|mut costs| {
        costs.sort_unstable();
        costs[costs.len() / 10]
    })
}

#[test]
fn job_and_call_to_an_inactive_entity_take_two_statements_each() {
    if is_replica() {
        serve_jobs();
    }
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements");
    server.stop();
    server.resume();
    server.sql("CREATE EXTENSION pg_stat_statements");
    let url = server.trusted_url_at(server.port);
    let start = || Process::start(&[("DATABASE_URL", &url)]).ready();

    let process = start();
    let [statements, wal_bytes] = cost(&server, &process, "run", "42");
    assert_eq!(statements, 2, "the start and the outcome");
    assert!(wal_bytes <= 4000, "{wal_bytes} bytes of WAL");
    process.stop();

    let [statements, _] = cost(&server, &start(), "add-one", "43");
    assert_eq!(statements, 2, "one read and one commit");
}
