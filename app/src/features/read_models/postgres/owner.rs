//! [`Ownership`]: keeps a second service from using an SQL inbox or a read model in PostgreSQL.
//!
//! Each such object has a row with its [`Owner`]. The owner of range 0 drives a [`Claimant`] for
//! the whole app, and each transaction that changes the object compares the token.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tokio_postgres::Client;
use tokio_postgres::types::Type;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::{Expected, Journal, NewEvent, Store};
use treewarden_postgres::Address;
use treewarden_postgres::pool::{Connection, Pool, PoolError, Work};
use treewarden_runtime::Failure;

use super::claimant::{Claimant, Decision, Rival};
use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::sql_owner::{Claim, OWNER, Owner};
use crate::protocol::{RangeErrorKind, hash};

const CHECK_EVERY: Duration = Duration::from_millis(2500);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How long a heartbeat waits for a connection of its pool before it uses the spare one.
const SPARE_AFTER: Duration = Duration::from_secs(1);
const PENDING_PAUSE: Duration = Duration::from_millis(100);

/// The place of an owner's record. It is in a table that the object has anyway, so it needs no
/// further privilege, and is restored together with the object.
pub(crate) struct OwnerRow {
    pub(crate) table: String,
    pub(crate) column: &'static str,
    pub(crate) condition: String,
    /// The condition for the records of all objects that the app has in the table.
    pub(crate) neighbors: String,
}

impl OwnerRow {
    pub(crate) fn select(&self, condition: &str) -> String {
        let Self { table, column, .. } = self;
        format!("SELECT {column} FROM {table} WHERE {condition}")
    }
}

/// An object in the user's database.
pub(crate) trait Owned: Send + Sync {
    fn ownership(&self) -> &Ownership;

    /// Creates the row for the owner if it is missing.
    fn prepare(&self) -> Work<'_, OwnerRow, Failure>;

    /// Returns whether the object has progress that the store of range 0 has not made. This
    /// protects an owner whose record is lost, or whose object was stored without one.
    fn has_other_history<'a>(&'a self, store: &'a Store) -> Work<'a, bool, Failure>;
}

pub(crate) struct Ownership {
    shared: Arc<Shared>,
    /// The name of the journal with the record, and of the service that returns the claim.
    name: String,
    /// The server and the schema of the stores, unless they are in the directory.
    database: Option<String>,
    directory: PathBuf,
    pool: Pool,
    /// The target's connection for heartbeats, which is opened only if `pool` is exhausted.
    spare: Pool,
    claim: Arc<Mutex<Claim>>,
    /// Lets the projections of all ranges share a request.
    asking: tokio::sync::Mutex<()>,
}

/// What each object of an app shows of other services.
pub(crate) type Rivals = Arc<Mutex<BTreeMap<String, Rival>>>;

/// The driver of a [`Claimant`].
struct ClaimDriver {
    object: Arc<dyn Owned>,
    rivals: Rivals,
    store: Store,
    journal: Journal,
    claimant: Claimant,
}

fn random_id() -> String {
    format!("{:016x}", fresh_seed())
}

/// Makes the owner of range 0 claim an object, and write its heartbeats.
pub(crate) fn keep_claim(wiring: &mut Wiring, rivals: Rivals, object: Arc<dyn Owned>) {
    let name = object.ownership().name.clone();
    let claim = object.ownership().claim.clone();
    wiring.services.add(&name, move |_, _, (): ()| {
        std::future::ready(Ok(claim.locked().clone()))
    });

    rivals.locked().insert(name.clone(), Rival::Possible);
    let deployment = &mut wiring.deployment;
    deployment.for_each_store(name, move |ranges, store| {
        let object = object.clone();
        let rivals = rivals.clone();
        async move {
            if ranges.home() != Range(0) {
                return Ok(());
            }
            Box::pin(ClaimDriver::run(object, rivals, store)).await
        }
    });
}

impl Ownership {
    pub(crate) fn new(wiring: &Wiring, object: &str, pool: &Pool, spare: &Pool) -> Self {
        let config = &wiring.config;
        let url = config.settings.database_url.as_deref();
        let address = url.and_then(|url| Address::parse(url).ok());
        Self {
            shared: wiring.shared.clone(),
            name: format!("sql-owner/{object}"),
            database: address.map(|address| format!("{} {}", address.place(), config.schema())),
            directory: config.dir(),
            pool: pool.clone(),
            spare: spare.clone(),
            claim: Arc::default(),
            asking: tokio::sync::Mutex::default(),
        }
    }

    /// Identifies this copy of an open store. A needless change only costs a wait.
    #[allow(
        clippy::disallowed_methods,
        reason = "a simulation has no PostgreSQL target"
    )]
    fn site(&self, store: &Store) -> String {
        let place = self.database.clone().unwrap_or_else(|| {
            // The snapshot of a disk differs from its original only in the machine that uses it.
            let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id");
            let created = self.directory.metadata().and_then(|dir| dir.created());
            format!("{boot:?} {created:?} {:?}", self.directory.canonicalize())
        });
        format!(
            "{}-{:x}-{:x}",
            store.id(),
            store.history(),
            hash(&place, "")
        )
    }

    /// Compares the part of a site that a process knows without range 0.
    fn is_own_database(&self, site: &str) -> bool {
        let place = self.database.as_ref();
        place.is_some_and(|place| site.ends_with(&format!("-{:x}", hash(place, ""))))
    }

    fn token(&self) -> Option<String> {
        match &*self.claim.locked() {
            Claim::Held { token } => Some(token.clone()),
            _ => None,
        }
    }

    fn refusal(&self) -> String {
        format!(
            "it belongs to another service of the app, or this service has lost its latest commits; \
             correct the URL of the PostgresTarget, or stop any other owner and run `treewarden \
             store take-over URL --app {} --target`",
            self.shared.name
        )
    }

    /// Waits until the claim is decided. The caller must not hold a connection, which the decision
    /// may need.
    pub(crate) async fn confirm(&self) -> Result<(), Failure> {
        let _asking = self.asking.lock().await;
        while self.token().is_none() {
            match self.shared.query_range(Range(0), &self.name, &()).await {
                Ok(Claim::Refused { cause }) => return Err(Failure::msg(cause)),
                Ok(held @ Claim::Held { .. }) => *self.claim.locked() = held,
                // During a deploy that adds the object, the owner of range 0 may not have it yet.
                Err(error) if RangeErrorKind::UnknownService.matches(&error) => {
                    *self.claim.locked() = Claim::Unchecked;
                    break;
                }
                // A range without an owner has its own report.
                Ok(_) | Err(_) => sleep(PENDING_PAUSE).await,
            }
        }
        Ok(())
    }

    /// Fails unless this service may change the object. A transaction calls it after its lock.
    pub(crate) async fn verify(&self, client: &Client, row: &OwnerRow) -> Result<(), Failure> {
        let select = row.select(&row.condition);
        let found = client.query_typed_opt(&select, &[]).await?;
        let record = found.as_ref().map_or(Ok(""), |found| found.try_get(0))?;
        let Owner { token, site, .. } = Owner::decode(record);

        let mut claim = self.claim.locked();
        match &*claim {
            // A restore of the target may have removed the record.
            Claim::Held { token: own } if token.is_empty() || token == *own => return Ok(()),
            Claim::Unchecked if token.is_empty() || self.is_own_database(&site) => return Ok(()),
            Claim::Held { .. } => *claim = Claim::Pending,
            Claim::Pending | Claim::Unchecked | Claim::Refused { .. } => {}
        }
        Err(Failure::msg(self.refusal()))
    }

    /// Takes a connection for the owner's record. Statements that wait for a lock can occupy the
    /// whole pool, and a service without heartbeats would look stopped to a restored backup.
    async fn connection(&self) -> Result<Connection, PoolError> {
        let spare = async {
            sleep(SPARE_AFTER).await;
            self.spare.get().await
        };
        tokio::select! {
            biased;
            pooled = self.pool.get() => pooled,
            // A server without a free slot refuses the spare connection.
            Ok(spare) = spare => Ok(spare),
        }
    }

    async fn read(&self, select: &str) -> Result<Vec<String>, Failure> {
        let client = self.connection().await?;
        let rows = client.watch(client.query_typed(select, &[])).await??;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }

    /// Writes the record, and fails if it has changed since it was read.
    async fn replace(&self, row: &OwnerRow, found: &str, record: &str) -> Result<(), Failure> {
        let column = row.column;
        let update = format!(
            "UPDATE {} SET {column} = $1 WHERE {} AND {column} = $2",
            row.table, row.condition
        );
        let mut client = self.connection().await?;
        let updating = client.transact(|transaction, _| {
            Box::pin(async {
                let records = [(&record as _, Type::TEXT), (&found as _, Type::TEXT)];
                match transaction.execute_typed(&update, &records).await? {
                    0 => Err(Failure::msg("another process has changed the owner")),
                    _ => Ok(()),
                }
            })
        });
        updating.await
    }
}

impl ClaimDriver {
    /// Claims the object and keeps the claim, until the future is dropped. It fails only if the
    /// store's own record cannot be read.
    async fn run(object: Arc<dyn Owned>, rivals: Rivals, store: Store) -> Result<(), Failure> {
        let ownership = object.ownership();
        let journal = store.journal(Range(0).journal(&ownership.name));
        let mut own = match journal.snapshot(u64::MAX).await? {
            Some(saved) => Owner::decode(str::from_utf8(&saved.payload)?),
            // A store without a record is a new service. It starts with a random ID and no
            // heartbeat.
            None => Owner::decode(&random_id()),
        };

        // A backup is restored into a new store, while a copy keeps the ID of its original. A site
        // starts with the ID of its store.
        let is_restored = own.heartbeat > 0 && !own.site.starts_with(&store.id().to_string());
        own.site = ownership.site(&store);
        let mut driver = Self {
            object: object.clone(),
            rivals,
            store,
            journal,
            claimant: Claimant::new(own, is_restored),
        };

        loop {
            let Err(error) = driver.keep(ownership).await;

            // The time in which the target is unreachable must not count as the silence of its
            // owner.
            driver.claimant.interrupt();
            // An outage does not end a claim.
            if ownership.token().is_none() {
                let cause = format!("{error:#}");
                *ownership.claim.locked() = Claim::Refused { cause };
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Checks the record until that fails.
    ///
    /// Each check publishes the claim. While this service holds the object, it also writes a
    /// heartbeat.
    async fn keep(&mut self, ownership: &Ownership) -> Result<Infallible, Failure> {
        let row = self.object.prepare().await?;
        loop {
            let record = ownership.read(&row.select(&row.condition)).await?.pop();
            let record = record.ok_or_else(|| Failure::msg("the owner's row was deleted"))?;
            let owner = Owner::decode(&record);

            // The owner continues even if it cannot write its heartbeat, or has lost its record.
            if owner.site == self.claimant.own.site {
                let token = owner.token.clone();
                *ownership.claim.locked() = Claim::Held { token };
            }
            let held = ownership.token();

            // An empty token means that a restore of the target has removed the record. Another
            // token means that another service has taken over.
            let held = held.filter(|token| owner.token.is_empty() || *token == owner.token);
            let decision = match held {
                Some(_) => Decision::Take,
                None => self.contend(&row, &owner).await?,
            };

            let claim = match decision {
                Decision::Take => {
                    let token = held.unwrap_or_else(random_id);
                    let mut own = self.claimant.own.clone();
                    own.token.clone_from(&token);

                    // The heartbeat exceeds that of the record, and never falls, even if a restore
                    // of the target has lowered the record.
                    own.heartbeat = own.heartbeat.max(owner.heartbeat + 1);
                    self.report(Rival::Absent);

                    // The store is first, so it is never behind, and a fenced process stays silent.
                    self.save(&own).await?;

                    // With its own heartbeat, the service no longer counts as a restored backup.
                    let is_restored = false;
                    self.claimant = Claimant::new(own, is_restored);
                    ownership
                        .replace(&row, &record, &self.claimant.own.encode())
                        .await?;
                    Claim::Held { token }
                }
                Decision::Wait => Claim::Pending,
                Decision::Refuse => Claim::Refused {
                    cause: ownership.refusal(),
                },
            };
            *ownership.claim.locked() = claim;

            let is_waiting = decision == Decision::Wait;
            sleep(if is_waiting {
                PENDING_PAUSE
            } else {
                CHECK_EVERY
            })
            .await;
        }
    }

    /// Decides whether to take an object that this service does not hold. A *rival* is another
    /// service of the app that may be running.
    async fn contend(&mut self, row: &OwnerRow, owner: &Owner) -> Result<Decision, Failure> {
        let ownership = self.object.ownership();
        let mut others = vec![owner.clone()];

        // A vacant object has no heartbeats to observe, but the app's other objects in the same
        // table can show a rival.
        if owner.is_vacant() {
            let records = ownership.read(&row.select(&row.neighbors)).await?;
            others.extend(records.iter().map(|record| Owner::decode(record)));
        }
        let now = Instant::now();
        let mut rival = self.claimant.observe(others, now);

        // An owner without a record shows only in the progress of the object.
        if owner.is_vacant() && self.object.has_other_history(&self.store).await? {
            rival = Rival::Present;
        }

        // A running owner can be silent for one object, whose connections are all busy or which
        // its present release lacks. So the signs of all objects count.
        let rival = self.report(rival);

        // Without its heartbeat, a copy cannot win during a later deploy, even if the target is
        // then restored from a dump that is older than the copy.
        if self.claimant.is_proven_copy(owner, rival) {
            let mut own = self.claimant.own.clone();
            own.heartbeat = 0;
            self.save(&own).await?;
            self.claimant.own = own;
            self.claimant.is_restored = false;
        }

        let decision = self.claimant.decide(owner, rival, now);
        if decision == Decision::Take && !owner.is_vacant() {
            let object = &ownership.name;
            tracing::warn!(target: "treewarden::app", object, "taking over a PostgresTarget whose owner has stopped");
        }
        Ok(decision)
    }

    /// Records what this object shows, and returns the strongest sign among all objects.
    fn report(&self, rival: Rival) -> Rival {
        let mut rivals = self.rivals.locked();
        rivals.insert(self.object.ownership().name.clone(), rival);
        rivals.values().copied().fold(rival, Ord::max)
    }

    async fn save(&self, own: &Owner) -> Result<(), Failure> {
        let record = own.encode();
        let state = NewEvent::new(OWNER, 1, record.as_bytes());
        self.journal.put(Expected::Any, state).await?;
        Ok(())
    }
}
