//! [`Connector`]: opens the connections of a pool, and checks their server.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

use deadpool::managed::{Manager, Metrics, RecycleError, RecycleResult};
use tokio::time::{Instant, timeout};
use tokio_postgres::{Client, Error};
use treewarden_base::sync::MutexExt;

use super::session::Session;
use super::silence::Backend;
use super::watchdog::{INSTANCE, PROBE_EVERY, RECHECK_EVERY, Watchdog, Watched};
use super::{PoolError, Purpose, READY};
use crate::{Address, describe};

/// Older versions are unmaintained and untested.
const VERSION_MIN: i32 = 12;

pub(super) struct Connector {
    purpose: Purpose,
    pub(super) watchdog: Arc<Watchdog>,
    /// When and why the last attempt to connect failed.
    pub(super) refusal: Mutex<Option<(Instant, String)>>,
    pub(super) users: AtomicUsize,
}

pub(super) struct Pooled {
    pub(super) client: Client,
    pub(super) session: Session,
    pub(super) watched: Watched,
}

/// What a server tells about itself. Connecting has checked that it is writable.
struct Greeting {
    version: i32,
    has_fsync: bool,
    instance: i64,
    backend: Backend,
}

impl Greeting {
    async fn read(client: &Client) -> Result<Self, Error> {
        let select = format!(
            "SELECT current_setting('server_version_num')::int / 10000, \
             current_setting('fsync') = 'on', {INSTANCE}, pg_backend_pid(), now()"
        );
        let row = client.query_typed_one(&select, &[]).await?;
        Ok(Self {
            version: row.try_get(0)?,
            has_fsync: row.try_get(1)?,
            instance: row.try_get(2)?,
            backend: Backend {
                pid: row.try_get(3)?,
                seen_at: row.try_get(4)?,
            },
        })
    }

    /// Each transaction of a store sets `synchronous_commit` itself.
    fn check_for_stores(&self, address: &Address) -> Result<(), String> {
        let version = self.version;
        if version < VERSION_MIN {
            return Err(format!(
                "PostgreSQL {version} is too old; {VERSION_MIN} or later is required"
            ));
        }
        if !self.has_fsync && !address.allows_fsync_off() {
            let text = "the server has fsync = off, so a power cut can corrupt all its data; turn it \
                        on, or add allow_fsync_off=true to the URL if the provider makes commits \
                        durable in another way";
            return Err(text.into());
        }
        Ok(())
    }
}

impl Connector {
    pub(super) fn new(address: Address, purpose: Purpose) -> Self {
        Self {
            purpose,
            watchdog: Arc::new(Watchdog::new(address)),
            refusal: Mutex::default(),
            users: AtomicUsize::new(0),
        }
    }

    /// Starts again when an interruption of the network ends.
    async fn open(&self) -> Result<Pooled, PoolError> {
        let interruptions = self.watchdog.interruptions();
        let mut opening = Box::pin(self.open_once());
        let mut interval = PROBE_EVERY;
        while interruptions == self.watchdog.interruptions() {
            if let Ok(opened) = timeout(interval, &mut opening).await {
                return opened;
            }
            interval = RECHECK_EVERY;
            self.watchdog.probe_network();
        }
        opening.set(self.open_once());
        opening.await
    }

    /// Opens a connection, checks its server, and registers it with the watchdog.
    async fn open_once(&self) -> Result<Pooled, PoolError> {
        let address = self.watchdog.address();
        // This is read first, so that the connection is obsolete if the pool replaces all
        // connections while it is being opened.
        let generation = self.watchdog.generation.load(Relaxed);
        let listener = match &self.purpose {
            Purpose::Notifications(listener) => Some(listener.clone()),
            Purpose::Stores | Purpose::Statements => None,
        };
        let (client, socket) = address.open(listener).await.map_err(PoolError::Connect)?;

        // A pooler may connect to its server only now.
        let greeting = timeout(READY, socket.track(Greeting::read(&client)))
            .await
            .map_err(|_| PoolError::Unready("the server does not respond".into()))?
            .map_err(|error| PoolError::Unready(describe(&error)))?;
        if let Purpose::Stores = self.purpose {
            greeting
                .check_for_stores(address)
                .map_err(PoolError::Unsuitable)?;
        }
        // If the instance is new, the watchdog abandons requests that wait for the previous one.
        self.watchdog.note_instance(greeting.instance);

        let session = Session::new(&client, greeting.backend.pid).await;

        // Behind a pooler, the server process can serve other clients later. It is therefore
        // recorded only for a direct connection, where the watchdog may terminate it.
        let watched = Watched {
            watchdog: self.watchdog.clone(),
            socket,
            generation,
            instance: greeting.instance,
            backend: session.is_direct().then_some(greeting.backend).into(),
        };
        Ok(Pooled {
            client,
            session,
            watched,
        })
    }
}

impl Manager for Connector {
    type Type = Pooled;
    type Error = PoolError;

    async fn create(&self) -> Result<Pooled, PoolError> {
        // Connecting needs a large future, which every request would otherwise contain.
        let opened = Box::pin(self.open()).await;
        let error = opened.as_ref().err();
        *self.refusal.locked() = error.map(|error| (Instant::now(), error.to_string()));
        opened
    }

    async fn recycle(&self, pooled: &mut Pooled, _: &Metrics) -> RecycleResult<PoolError> {
        let watched = &pooled.watched;
        if pooled.client.is_closed() || watched.socket.is_busy() || watched.is_obsolete() {
            Err(RecycleError::message("the connection is obsolete"))
        } else {
            Ok(())
        }
    }
}
