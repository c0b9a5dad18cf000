//! [`PostgresService`]: the stores of one service, which own a schema and go back in time together.
//!
//! The stores of a service depend on each other: a receipt in one refers to a message in another.
//! After a rollback the database is consistent, but the memory of the processes is not, even for a
//! store that has lost nothing. So the schema has a *timeline*, and a store can be used only within
//! the timeline in which it was claimed.
//!
//! - Each statement carries a [`Guard`], which fails it unless the server process and the tables
//!   are the ones that this process has verified. This works through a pooler.
//! - The first process that finds another server, other tables or lost commits starts a new
//!   timeline. The same transaction revokes the claims of all stores, on all nodes.
//! - A restart that has lost nothing continues the timeline, so appends resume.

mod boots;
mod claims;
mod cluster;
mod indexes;
mod instance;
mod member;
mod owner;
mod record;
mod repetition;
mod verify;

use std::fmt;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use tokio::sync::SetOnce;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;

use self::claims::Claims;
pub(super) use self::cluster::CLUSTER_TABLE;
pub(super) use self::member::Member;
use self::owner::Owner;
use self::record::{Cause, Place, Tables};
pub(super) use self::record::{GUARD_SETTING, Guard, RECORD};
use self::verify::Verifier;
use super::failure::Failure;
use super::format1::transaction;
use super::link::{Attempt, Link};
use super::right::Right;
use super::schema::Format;
use super::server::Server;
use super::{Postgres, block_on};
use crate::storage::StorageErrorKind::{Failed, NotFound};
use crate::storage::{ServiceStatus, StorageError};

/// One process's use of the schema of a service. Not part of the public API.
#[doc(hidden)]
#[derive(Clone)]
pub struct PostgresService(Arc<Service>);

struct Service {
    /// Its own requests have no guard.
    link: Arc<Link>,
    /// The connection for the table of the replicas.
    cluster_server: OnceLock<Arc<Server>>,
    /// How long the last successful statement on that table has taken.
    exchange_time: Mutex<Duration>,
    /// Whether a statement on that table has failed because of the default isolation level.
    needs_isolation: AtomicBool,
    name: String,
    identity: SetOnce<Owner>,
    /// Held during a verification. It is locked before `state`.
    verifier: tokio::sync::Mutex<Verifier>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// `None` while the schema must not be used.
    guard: Option<Arc<Guard>>,
    /// Whether a request has found that `guard` may be out of date.
    is_doubted: bool,
    /// Why the stores must wait, although the schema is verified.
    hold: Option<&'static str>,
    /// The timeline in which a store has found that its commits are missing.
    loss_in: Option<i64>,
    /// The last timeline that this process has used, and where.
    known: Option<(i64, Place)>,
    claims: Claims,
    /// Once a single process has claimed its store: the last epoch that is known to be its own, and
    /// the stamp of its last claim, whose outcome may be unknown. It outlasts timelines.
    own_claim: Option<Right>,
    status: ServiceStatus,
}

impl State {
    fn trusted_guard(&self) -> Option<Arc<Guard>> {
        let guard = self.guard.clone().filter(|_| !self.is_doubted)?;
        (self.loss_in != Some(guard.timeline)).then_some(guard)
    }
}

impl PostgresService {
    /// Creates the service of an app in the schema of `storage`, which is one of its stores. The
    /// stores of a cluster wait for [`identify`](Self::identify).
    pub fn new(storage: &Postgres, app: &str, cluster: Option<&str>) -> Result<Self, StorageError> {
        let link = storage
            .link()
            .map_err(|failure| storage.error(failure, "use the schema"))?;
        let owner = Owner::named(app, cluster);
        Ok(Self(Arc::new(Service {
            link: link.clone(),
            cluster_server: OnceLock::new(),
            exchange_time: Mutex::default(),
            needs_isolation: AtomicBool::new(false),
            name: owner.name.clone(),
            identity: SetOnce::new_with(cluster.is_none().then_some(owner)),
            verifier: Default::default(),
            state: Mutex::default(),
        })))
    }

    /// Sets the ID of the cluster, and the fingerprints of its keys. Only the first call counts.
    pub fn identify(&self, id: String, keys: Vec<String>) {
        let name = self.0.name.clone();
        let _ = self.0.identity.set(Owner { name, id, keys });
    }

    /// Keeps the stores from making requests, or lets them continue for `None`.
    pub fn hold_stores(&self, reason: Option<&'static str>) {
        self.0.state.locked().hold = reason;
    }

    /// Makes a storage in the service's schema one of its stores.
    #[must_use]
    pub fn attach(&self, mut storage: Postgres) -> Postgres {
        storage.service = Some(self.clone());
        storage.unlinked()
    }

    /// Like [`attach`](Self::attach), for a store that may keep its journals in rows.
    #[must_use]
    pub fn attach_with_rows(
        &self,
        mut storage: Postgres,
        options: crate::rows::RowOptions,
    ) -> Postgres {
        storage.rows = Some(options);
        self.attach(storage)
    }

    /// Returns a refusal if the schema belongs to a service of another name. It changes nothing.
    pub async fn conflict(&self) -> Result<Option<String>, StorageError> {
        let reading = self.0.link.request(|Attempt { link, .. }| async move {
            if link.layout.current(&link).await? != Some(Format::Two) {
                return Ok(None);
            }
            let client = link.server.pool.get().await?;
            client.watch(Tables::of(&client, &link).owner()).await
        });
        let owner = reading.await.map_err(|failure| self.0.error(failure))?;
        let other = owner.filter(|owner| owner.name != self.0.name);
        Ok(other.map(|owner| format!("{}: {}", self.0.place(), owner.refusal_of(&self.0.name))))
    }

    /// Compares the database with what this process knows, and revokes the stores that are out of
    /// date. Call it at least once per second, because idle stores make no requests.
    pub async fn check(&self) -> Result<(), StorageError> {
        // A task completes its transaction even if this future is dropped.
        let service = self.0.clone();
        let checking = task::spawn_on(
            &self.0.link.server.runtime,
            async move { service.poll().await },
        );
        let panicked = |_| Err(Failure::found(Failed, "the check has panicked"));
        let checked = checking.await.unwrap_or_else(panicked);
        checked.map_err(|failure| self.0.error(failure))
    }

    /// Lets stores open that a promoted standby has with an outdated fencing token.
    ///
    /// A process that was running during the failover does this by itself. One that has started
    /// later may have been given the address of a clone, so the cluster must first agree.
    pub async fn accept_promotion(&self) -> Result<(), StorageError> {
        let accepting = self.0.link.request(|Attempt { link, .. }| async move {
            let client = link.server.pool.get().await?;
            let tables = Tables::of(&client, &link);
            client
                .watch(tables.forget_tokens(Some(Cause::Promoted)))
                .await
        });
        accepting.await.map_err(|failure| self.0.error(failure))
    }

    /// Returns the results of the checks so far.
    #[must_use]
    pub fn status(&self) -> ServiceStatus {
        let pool = &self.0.link.server.pool;
        let connect_error = pool.connections.refusal();
        let state = self.0.state.locked();
        let status = state.status.clone();
        let hold = state.hold.filter(|_| status.timeline.is_some());
        ServiceStatus {
            connect_error,
            delay: pool.connections.delay(),
            has_unanswered_requests: pool.path.has_unanswered_requests(),
            refusal: status.refusal.or_else(|| hold.map(Into::into)),
            ..status
        }
    }
}

impl Service {
    fn place(&self) -> String {
        let Link { server, schema, .. } = &*self.link;
        format!("{}, schema {}", server.pool.place(), schema.name())
    }

    fn error(&self, failure: Failure) -> StorageError {
        failure.into_storage(format!("use {}", self.place()))
    }
}

impl Postgres {
    /// Makes an app the owner of the schema, and returns a description of the previous owner.
    /// `cluster` is the name of the app's cluster, or `None` for a single process. It blocks the
    /// thread.
    ///
    /// The previous owner can no longer write. The new owner accepts the stores as they are, even
    /// if they are older than it remembers or another cluster has fenced them. No entity is
    /// changed.
    ///
    /// # Errors
    ///
    /// Fails if the schema has no tables of format 2. It is safe to repeat the call.
    pub fn take_over_blocking(
        &self,
        app: &str,
        cluster: Option<&str>,
    ) -> Result<Option<String>, StorageError> {
        let owner = Owner::named(app, cluster);
        let request = move |Attempt { link, .. }| take_over(link, owner.clone());
        let previous = block_on(async { self.link()?.request(request).await });
        previous.map_err(|failure| self.error(failure, "take over the schema"))
    }
}

async fn take_over(link: Arc<Link>, owner: Owner) -> Result<Option<String>, Failure> {
    if link.layout.current(&link).await? != Some(Format::Two) {
        let text = "the schema has no tables of format 2; check its name, or migrate it";
        return Err(Failure::found(NotFound, text));
    }
    let client = link.server.pool.get().await?;
    let tables = Tables::of(&client, &link);
    let taking = transaction(&client, async {
        let place = tables.place().await?;
        // This is also the remedy for a record that cannot be decoded.
        let previous = tables.owner().await.ok().flatten();
        tables.create_record(&owner, &place).await?;
        tables.start_timeline(Cause::Replaced).await?;
        tables.write_record(&owner, &place).await?;
        tables.forget_tokens(None).await?;
        cluster::forget_secrets(&client, &link.schema).await?;
        Ok(previous.map(|owner| owner.name))
    });
    client.watch(taking).await
}

impl fmt::Debug for PostgresService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PostgresService({})", self.0.place())
    }
}
