//! A shop with its own tables, to which durable loyalty points are added.
//!
//! A purchase credits its points in the shop's own transaction. The points expire after a year
//! without a purchase, and analysts find them in the table `members`.
//!
//! ```console
//! $ export TREEWARDEN__DATABASE_URL=postgres://app@localhost/shop
//! $ cargo run -p loyalty --features sqlx &
//! $ curl -X PUT 'localhost:8080/purchases/1?customer=ann&cents=250'
//! $ psql $TREEWARDEN__DATABASE_URL -c 'TABLE members'
//! ```
//!
//! With `TREEWARDEN__CLUSTER=postgres`, any number of replicas can run.

use std::process::ExitCode;
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::routing::put;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
use treewarden::app::prelude::*;
use treewarden::app::{PostgresTarget, SqlInbox, SqlSender};

const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);
/// The card issuer declines larger amounts.
const CENTS_MAX: i64 = 1000;

/// The lock lets replicas start at the same time.
const TABLES: &str = "SELECT pg_advisory_xact_lock(1);
    CREATE TABLE IF NOT EXISTS purchases (id bigint PRIMARY KEY, customer text, cents bigint)";

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "member", version = 1)]
struct Member {
    points: i64,
    purchases: u64,
}

#[treewarden::entity(name = "members", key = String)]
impl Member {
    pub fn credit(&mut self, cx: &mut Context<Self>, points: i64) {
        self.points += points;
        self.purchases += 1;
        cx.timer("expire", YEAR, cx.myself().expire());
    }

    pub fn expire(&mut self) {
        self.points = 0;
    }
}

#[derive(Clone)]
struct Shop {
    pool: PgPool,
    members: Entities<Member>,
    sender: SqlSender,
}

#[derive(Deserialize)]
struct Purchase {
    customer: String,
    cents: i64,
}

async fn buy(shop: &Shop, id: i64, purchase: &Purchase) -> Result<StatusCode, Failure> {
    let mut transaction = shop.pool.begin().await?;
    let insert = sqlx::query("INSERT INTO purchases VALUES ($1, $2, $3) ON CONFLICT DO NOTHING");
    let insert = insert
        .bind(id)
        .bind(&purchase.customer)
        .bind(purchase.cents);
    if insert.execute(&mut *transaction).await?.rows_affected() == 0 {
        // The client has repeated its request.
        return Ok(StatusCode::OK);
    }

    let credit = shop.members.of(&purchase.customer).credit(purchase.cents);
    let message = shop.sender.message(credit)?;
    let mut send = sqlx::query(message.statement());
    for parameter in message.parameters() {
        send = send.bind(parameter);
    }
    send.execute(&mut *transaction).await?;

    if purchase.cents > CENTS_MAX {
        transaction.rollback().await?;
        return Ok(StatusCode::PAYMENT_REQUIRED);
    }
    transaction.commit().await?;
    Ok(StatusCode::OK)
}

async fn put_purchase(shop: State<Shop>, id: Path<i64>, purchase: Query<Purchase>) -> StatusCode {
    buy(&shop, *id, &purchase).await.unwrap_or_else(|error| {
        eprintln!("failed to record the purchase {}: {error:#}", *id);
        StatusCode::SERVICE_UNAVAILABLE
    })
}

#[tokio::main]
async fn main() -> ExitCode {
    App::run("loyalty", async |app| {
        let url = std::env::var("TREEWARDEN__DATABASE_URL")
            .map_err(|_| Failure::permanent("set TREEWARDEN__DATABASE_URL"))?;
        let pool = PgPool::connect(&url).await?;
        sqlx::raw_sql(TABLES).execute(&pool).await?;

        let members = app.entities::<Member>()?;
        let database = PostgresTarget::new(&url)?;
        app.export(&members, "members", &database)?;
        let sender = app.sql_inbox(SqlInbox::new(&database).expose(&members, "credit"))?;

        let shop = Shop {
            pool,
            members,
            sender,
        };
        Ok(Router::new()
            .route("/purchases/{id}", put(put_purchase))
            .with_state(shop))
    })
    .await
}
