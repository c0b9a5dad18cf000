//! A storage's server: its address, its requirements, and the thread for its connections.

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

/// Older versions are unmaintained and untested.
const VERSION_MIN: i32 = 12;
/// The timeout for connecting, including the TLS handshake and authentication.
const READY: Duration = Duration::from_secs(20);
/// The interval of warnings about a slow request.
const SLOW: Duration = Duration::from_secs(10);

/// A server, or the reason why its address is invalid.
#[derive(Debug)]
pub(super) struct Server {
    address: Result<Address, AddressError>,
    thread: OnceLock<Result<Thread, String>>,
}

/// A dedicated runtime, so that the storage works on any thread, with or without a runtime.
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

    /// Runs `work` on the connections' runtime, and blocks until it completes.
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
            // The caller is blocked on the receiver.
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

    /// Opens a connection, and checks that the server can keep the storage's guarantees.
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
        let failed = |error| format!("failed to start a thread for connections: {error}");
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

/// Connecting has checked that the server is writable, and each transaction sets
/// `synchronous_commit`.
async fn check(client: &Client) -> Result<(), Failure> {
    let settings = client
        .query_typed_one(
            "SELECT current_setting('server_version_num')::int / 10000, current_setting('fsync')",
            &[] as &[(&(dyn tokio_postgres::types::ToSql + Sync), Type)],
        )
        .await?;
    let version: i32 = settings.try_get(0)?;
    if version < VERSION_MIN {
        let text = format!("PostgreSQL {version} is too old; {VERSION_MIN} or later is required");
        return Err(Failure::found(Failed, text));
    }
    let fsync: &str = settings.try_get(1)?;
    if fsync != "on" {
        let text = "the server has fsync = off, so a power cut can corrupt all its data; turn it on, even for tests";
        return Err(Failure::found(Failed, text));
    }
    Ok(())
}
