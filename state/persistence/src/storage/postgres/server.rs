//! The server as one storage uses it: where it is, and the thread that speaks to it.

use std::sync::OnceLock;
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::thread;
use std::time::Duration;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::time::timeout;
use tokio_postgres::Client;
use tokio_postgres::types::Type;
use treewarden_postgres::{Address, AddressError};

use super::failure::Failure;
use crate::storage::StorageErrorKind::Failed;

/// Older ones are not maintained any more, and not tried.
const VERSION_MIN: i32 = 12;
/// A connection that is not ready after this time is not waited for.
const READY: Duration = Duration::from_secs(20);
/// Somebody should hear of an answer that takes longer.
const SLOW: Duration = Duration::from_secs(10);

/// A server, or why the address names none.
#[derive(Debug)]
pub(super) struct Server {
    address: Result<Address, AddressError>,
    thread: OnceLock<Result<Thread, String>>,
}

/// All connections of a storage live in a runtime of their own, so it can be used in any thread, inside and outside of a runtime.
#[derive(Debug)]
struct Thread {
    runtime: Handle,
    /// The runtime ends with it.
    _alive: oneshot::Sender<()>,
}

impl Server {
    pub(super) fn new(url: &str) -> Self {
        Self {
            address: Address::parse(url),
            thread: OnceLock::new(),
        }
    }

    /// Where it is, for messages.
    pub(super) fn place(&self) -> &str {
        match &self.address {
            Ok(address) => address.place(),
            Err(_) => "PostgreSQL",
        }
    }

    /// Does `work` beside the connections, and blocks until it is done.
    pub(super) fn wait<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Failure> {
        let thread = self.thread.get_or_init(Thread::start);
        let thread = match thread {
            Ok(thread) => thread,
            Err(error) => return Err(Failure::found(Failed, error)),
        };
        let (done, result) = sync_channel(1);
        thread.runtime.spawn(async move {
            // Whoever waits is still there.
            let _ = done.send(work.await);
        });
        let mut waited = Duration::ZERO;
        loop {
            match result.recv_timeout(SLOW) {
                Ok(result) => return Ok(result),
                Err(RecvTimeoutError::Timeout) => {
                    waited += SLOW;
                    let (server, seconds) = (self.place(), waited.as_secs());
                    tracing::warn!(server, seconds, "still waiting for PostgreSQL");
                }
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(Failure::found(
                        Failed,
                        "a request to the server has panicked",
                    ));
                }
            }
        }
    }

    /// Opens a connection, and makes sure that the server can keep what a storage promises.
    pub(super) async fn connect(&self) -> Result<Client, Failure> {
        let address = self.address.as_ref();
        let address = address.map_err(|error| Failure::found(Failed, error.to_string()))?;
        let ready = async {
            let client = address.connect().await.map_err(Failure::Connect)?;
            check(&client).await?;
            Ok(client)
        };
        let ready = timeout(READY, ready).await;
        ready.unwrap_or(Err(Failure::Silence(READY)))
    }
}

impl Thread {
    fn start() -> Result<Self, String> {
        let failed = |error| format!("start a thread for connections: {error}");
        let runtime = Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(failed)?;
        let handle = runtime.handle().clone();
        let (alive, ended) = oneshot::channel();
        let thread = thread::Builder::new().name("store-postgres".into());
        let spawned = thread.spawn(move || {
            // Its sender is dropped with the storage and its readers.
            let _ = runtime.block_on(ended);
        });
        spawned.map_err(failed)?;
        Ok(Self {
            runtime: handle,
            _alive: alive,
        })
    }
}

/// That writes are allowed was found out when connecting; `synchronous_commit` is set for each transaction.
async fn check(client: &Client) -> Result<(), Failure> {
    let settings = client
        .query_typed_one(
            "SELECT current_setting('server_version_num')::int / 10000, current_setting('fsync')",
            &[] as &[(&(dyn tokio_postgres::types::ToSql + Sync), Type)],
        )
        .await?;
    let version: i32 = settings.try_get(0)?;
    if version < VERSION_MIN {
        let text = format!("PostgreSQL {version} is too old; {VERSION_MIN} or later is needed");
        return Err(Failure::found(Failed, text));
    }
    let fsync: &str = settings.try_get(1)?;
    if fsync != "on" {
        let text = "the server has fsync = off, so a power cut can damage all that it has; turn it on, also for tests";
        return Err(Failure::found(Failed, text));
    }
    Ok(())
}
