//! A connection that reconnects and retries requests.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};
use tokio_postgres::Client;

use super::failure::Failure;
use super::server::Server;

const PAUSE: Duration = Duration::from_millis(20);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// One connection, on which the requests of several threads are pipelined.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) server: Arc<Server>,
    /// How long requests are retried while the server is unavailable.
    retry_timeout: Duration,
    client: Mutex<Option<Arc<Client>>>,
    /// Until the first connection succeeds, a wrong address is more likely than an outage.
    has_answered: AtomicBool,
}

impl Link {
    pub(super) fn new(server: Arc<Server>, retry_timeout: Duration) -> Self {
        Self {
            server,
            retry_timeout,
            client: Mutex::default(),
            has_answered: AtomicBool::new(false),
        }
    }

    /// Sends a request, and blocks until it completes. Retries while the server is unavailable.
    ///
    /// The second argument of `request` is `true` if an earlier attempt may have been executed.
    pub(super) fn request<T, F>(
        self: &Arc<Self>,
        request: impl Fn(Arc<Client>, bool) -> F + Send + Sync + 'static,
    ) -> Result<T, Failure>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send,
    {
        let link = self.clone();
        let answer = async move { link.repeat(request).await };
        self.server.wait(answer).and_then(|answer| answer)
    }

    async fn repeat<T, F>(&self, request: impl Fn(Arc<Client>, bool) -> F) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let server = self.server.place();
        let mut is_again = false;
        let mut away_since = None;
        let mut pause = PAUSE;
        loop {
            let failure = match self.client().await {
                Ok(client) => match request(client.clone(), is_again).await {
                    Ok(answer) => {
                        if away_since.is_some() {
                            tracing::info!(server, "PostgreSQL is available again");
                        }
                        return Ok(answer);
                    }
                    Err(failure) => {
                        is_again = true;
                        if failure.may_pass() {
                            // A new connection may reach another server.
                            self.forget(&client).await;
                        }
                        failure
                    }
                },
                Err(failure) => failure,
            };
            let since = *away_since.get_or_insert_with(|| {
                if failure.may_pass() && self.has_answered.load(Ordering::Relaxed) {
                    let (error, timeout_seconds) = (failure.text(), self.retry_timeout.as_secs());
                    tracing::warn!(server, %error, timeout_seconds, "PostgreSQL is unavailable; retrying");
                }
                Instant::now()
            });
            let is_over = since.elapsed() + pause > self.retry_timeout;
            if is_over || !failure.may_pass() || !self.has_answered.load(Ordering::Relaxed) {
                return Err(failure);
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// The connection, opened again if it was lost.
    async fn client(&self) -> Result<Arc<Client>, Failure> {
        // While one task connects, the others wait for the same connection.
        let mut current = self.client.lock().await;
        if let Some(client) = current.as_ref().filter(|client| !client.is_closed()) {
            return Ok(client.clone());
        }
        let client = Arc::new(self.server.connect().await?);
        *current = Some(client.clone());
        self.has_answered.store(true, Ordering::Relaxed);
        Ok(client)
    }

    async fn forget(&self, client: &Arc<Client>) {
        let mut current = self.client.lock().await;
        if current
            .as_ref()
            .is_some_and(|current| Arc::ptr_eq(current, client))
        {
            *current = None;
        }
    }
}
