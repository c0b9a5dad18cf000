//! The code that both versions share: the database, three background loops and the routes.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::{Router, extract::State, http::StatusCode, routing::get};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// A stand-in for a database connection pool. Clones share the pool, and calls fail while the
/// server is down.
#[derive(Clone, Debug, Default)]
pub struct Db(Arc<Mutex<Server>>);

#[derive(Debug, Default)]
struct Server {
    is_away: bool,
    /// How often each statement was executed.
    executed: BTreeMap<&'static str, u64>,
}

impl Db {
    /// Executes a statement.
    ///
    /// # Errors
    ///
    /// Fails while the server is down.
    pub async fn execute(&self, statement: &'static str) -> io::Result<()> {
        let mut server = self.server();
        if server.is_away {
            return Err(io::Error::other("the database does not answer"));
        }
        *server.executed.entry(statement).or_default() += 1;
        Ok(())
    }

    /// Starts or ends an outage of the server.
    pub fn set_away(&self, is_away: bool) {
        self.server().is_away = is_away;
    }

    /// Returns how often a statement was executed.
    #[must_use]
    pub fn executed(&self, statement: &str) -> u64 {
        self.server().executed.get(statement).copied().unwrap_or(0)
    }

    fn server(&self) -> std::sync::MutexGuard<'_, Server> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Deletes old carts, every minute.
///
/// # Errors
///
/// Fails if the database fails.
pub async fn expire_carts(db: Db) -> io::Result<()> {
    loop {
        db.execute("delete carts").await?;
        sleep(Duration::from_secs(60)).await;
    }
}

/// Reloads the prices every ten seconds.
///
/// # Errors
///
/// Fails if the database fails.
pub async fn refresh_prices(db: Db) -> io::Result<()> {
    loop {
        db.execute("select prices").await?;
        sleep(Duration::from_secs(10)).await;
    }
}

/// Sends queued emails every second, and sends the remaining ones when it is stopped.
///
/// # Errors
///
/// Fails if the database fails.
pub async fn send_mails(db: Db, token: CancellationToken) -> io::Result<()> {
    loop {
        let is_last = tokio::select! {
            () = sleep(Duration::from_secs(1)) => false,
            () = token.cancelled() => true,
        };
        db.execute("select mails").await?;
        if is_last {
            return db.execute("close the mail server").await;
        }
    }
}

/// Returns the routes. `GET /` succeeds if the database is up.
pub fn routes(db: Db) -> Router {
    async fn home(State(db): State<Db>) -> StatusCode {
        match db.execute("select products").await {
            Ok(()) => StatusCode::OK,
            Err(_) => StatusCode::SERVICE_UNAVAILABLE,
        }
    }
    Router::new().route("/", get(home)).with_state(db)
}
