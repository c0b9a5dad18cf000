//! A job is a workflow with one step. DBOS has no entities, so a plain call is an upsert.

use axum::{Json, Router, extract::Path, routing::post};
use dbos::{Config, DBOS};
use sqlx::postgres::PgPoolOptions;
use tokio::net::TcpListener;

const TABLE: &str = "CREATE TABLE counter (key text PRIMARY KEY, total bigint NOT NULL)";
const UPSERT: &str = "INSERT INTO counter VALUES ($1, 1) \
                      ON CONFLICT (key) DO UPDATE SET total = counter.total + 1 RETURNING total";

async fn job(number: u64) -> dbos::Result<u64> {
    dbos::step("double", move || async move { Ok(2 * number) }).await
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let config = Config {
        app_version: Some("1".into()),
        ..Config::from_env("jobs")
    };
    // By default, sqlx would ping the connection before each call.
    let pool = PgPoolOptions::new().test_before_acquire(false);
    let pool = pool.connect(&config.database_url).await?;
    sqlx::query(TABLE).execute(&pool).await?;
    let dbos = DBOS::new(config);
    let job = dbos.register_workflow("job", job)?;
    dbos.launch().await?;

    let add = async move |Path(key): Path<String>| {
        let total = sqlx::query_scalar(UPSERT).bind(key).fetch_one(&pool).await;
        Json::<i64>(total.expect("the upsert has failed"))
    };
    let run = async move || Json(job.run(21).await.expect("the workflow has failed"));
    let routes = Router::new()
        .route("/Counter/{key}/add", post(add))
        .route("/Job/{key}/run", post(run));
    Ok(axum::serve(TcpListener::bind("127.0.0.1:8080").await?, routes).await?)
}
