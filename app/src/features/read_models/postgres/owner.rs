//! [`Ownership`]: keeps a second service from using an SQL inbox or a read model in PostgreSQL.
//!
//! Each such object has a row with its [`Owner`] and a counter. The owner of range 0 claims it for
//! the whole app, and each transaction that changes the object compares the token.
//!
//! | The service has | It is | Result |
//! |---|---|---|
//! | The token or the site | The owner after a failover or a restart | It continues at once. |
//! | Only the service ID | A restore or a copy | It challenges the owner. |
//! | None of them | Unrelated | It is refused, and can challenge after a take-over. |
//!
//! A challenger makes the counter odd, and a running owner makes it even. After that answer, the
//! challenger replaces its service ID, so that it does not win during the owner's next deploy.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use tokio_postgres::Client;
use tokio_postgres::types::Type;
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_postgres::Address;
use treewarden_postgres::pool::{Pool, Work};
use treewarden_postgres::scripts::ANY_SERVICE;
use treewarden_runtime::Failure;

use crate::base::Range;
use crate::deployment::Wiring;
use crate::node::Shared;
use crate::protocol::sql_owner::{Claim, Owner, SERVICE_ID};
use crate::protocol::{RangeErrorKind, hash};

const CHECK_EVERY: Duration = Duration::from_millis(2500);
/// An owner that leaves a challenge unanswered for this long has stopped.
const SILENCE: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
const PENDING_PAUSE: Duration = Duration::from_millis(50);

/// The place of an owner's record. It is in a table that the object has anyway, so it needs no
/// further privilege, and is restored together with the object.
pub(crate) struct OwnerRow {
    pub(crate) table: String,
    /// The columns with the record and the counter.
    pub(crate) columns: &'static str,
    pub(crate) condition: String,
}

impl OwnerRow {
    pub(crate) fn select(&self) -> String {
        format!(
            "SELECT {} FROM {} WHERE {}",
            self.columns, self.table, self.condition
        )
    }
}

/// An object in the user's database.
pub(crate) trait Owned: Send + Sync {
    fn ownership(&self) -> &Ownership;

    /// Creates the row for the owner if it is missing.
    fn prepare(&self) -> Work<'_, OwnerRow, Failure>;

    /// Returns whether the object has progress that the store of range 0 has not made. This
    /// protects an owner whose release leaves no record.
    fn has_other_history<'a>(&'a self, store: &'a Store) -> Work<'a, bool, Failure>;
}

pub(crate) struct Ownership {
    shared: Arc<Shared>,
    /// The name of the journal with the service ID, and of the service that returns the claim.
    name: String,
    /// The server and the schema of the stores, unless they are in the directory.
    database: Option<String>,
    directory: PathBuf,
    pool: Pool,
    claim: Arc<Mutex<Claim>>,
    /// Whether a record has refused this process. The loss of that record then frees nothing.
    has_met_owner: AtomicBool,
    /// Lets the projections of all ranges share a request.
    asking: tokio::sync::Mutex<()>,
}

/// The content of an [`OwnerRow`].
struct Found {
    record: String,
    counter: i64,
}

struct Challenge {
    counter: i64,
    since: Instant,
}

fn random_id() -> String {
    format!("{:016x}", fresh_seed())
}

/// Makes the owner of range 0 claim an object, and answer its challenges.
pub(crate) fn keep_claim(wiring: &mut Wiring, object: Arc<dyn Owned>) {
    let name = object.ownership().name.clone();
    let claim = object.ownership().claim.clone();
    wiring.services.add(&name, move |_, _, (): ()| {
        std::future::ready(Ok(claim.locked().clone()))
    });

    wiring
        .deployment
        .for_each_store(name, move |ranges, store| {
            let object = object.clone();
            async move {
                let ownership = object.ownership();
                while ranges.home() == Range(0) {
                    let Err(error) = Box::pin(ownership.keep(&*object, &store)).await;
                    // An outage does not end a claim.
                    if ownership.token().is_none() {
                        let cause = format!("{error:#}");
                        *ownership.claim.locked() = Claim::Refused { cause };
                    }
                    sleep(RETRY_PAUSE).await;
                }
                Ok(())
            }
        });
}

impl Ownership {
    pub(crate) fn new(wiring: &Wiring, object: &str, pool: &Pool) -> Self {
        let config = &wiring.config;
        let url = config.settings.database_url.as_deref();
        let address = url.and_then(|url| Address::parse(url).ok());
        Self {
            shared: wiring.shared.clone(),
            name: format!("sql-owner/{object}"),
            database: address.map(|address| format!("{} {}", address.place(), config.schema())),
            directory: config.dir(),
            pool: pool.clone(),
            claim: Arc::default(),
            has_met_owner: false.into(),
            asking: tokio::sync::Mutex::default(),
        }
    }

    /// Identifies this copy of an open store. A needless change only costs a challenge.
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

    fn token(&self) -> Option<String> {
        match &*self.claim.locked() {
            Claim::Held { token } => Some(token.clone()),
            _ => None,
        }
    }

    fn refusal(&self) -> String {
        format!(
            "it belongs to another service of the app; correct the URL of the PostgresTarget, or \
             stop the owner and run `treewarden store take-over URL --app {} --target`",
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
        let found = client.query_typed_opt(&row.select(), &[]).await?;
        let record = found.as_ref().map_or(Ok(""), |found| found.try_get(0))?;
        let token = Owner::decode(record).token;

        let mut claim = self.claim.locked();
        match &*claim {
            // A restore of the target may have removed the record.
            Claim::Held { token: own } if token.is_empty() || token == *own => return Ok(()),
            Claim::Unchecked => return Ok(()),
            Claim::Held { .. } => *claim = Claim::Pending,
            Claim::Pending | Claim::Refused { .. } => {}
        }
        Err(Failure::msg(self.refusal()))
    }

    /// Checks the record until that fails. An outage thus never counts as the owner's silence.
    async fn keep(
        &self,
        object: &dyn Owned,
        store: &Store,
    ) -> Result<std::convert::Infallible, Failure> {
        let row = object.prepare().await?;
        let journal = store.journal(Range(0).journal(&self.name));
        let save =
            |id: &str| journal.put(Expected::Any, NewEvent::new(SERVICE_ID, 1, id.as_bytes()));
        let mut own = Owner {
            service: match journal.snapshot(u64::MAX).await? {
                Some(saved) => String::from_utf8(saved.payload)?,
                None => random_id(),
            },
            token: String::new(),
            site: self.site(store),
        };

        let mut challenge = None::<Challenge>;
        loop {
            let found = self.read(&row).await?;
            let owner = Owner::decode(&found.record);
            let is_owner = owner.site == own.site || self.token().as_ref() == Some(&owner.token);
            let is_answered = found.counter % 2 == 0;

            // A lower counter is no answer: the target has lost the challenge.
            let ended = challenge.take_if(|_| is_answered);
            if ended.is_some_and(|ended| found.counter > ended.counter) && !is_owner {
                own.service = random_id();
                save(&own.service).await?;
            }

            let is_free = found.record.is_empty()
                && (self.token().is_some()
                    || !self.has_met_owner.load(Ordering::Relaxed)
                        && !object.has_other_history(store).await?);
            let has_won = challenge
                .as_ref()
                .is_some_and(|open| open.since.elapsed() >= SILENCE);

            let claim = if is_owner || is_free || has_won {
                own.token = if is_owner {
                    owner.token
                } else {
                    self.token().unwrap_or_else(random_id)
                };
                if own.encode() != found.record || !is_answered {
                    // This fails in a fenced process, which must not answer its own successor.
                    save(&own.service).await?;
                    self.replace(&row, &found, &own.encode(), (found.counter + 1) & !1)
                        .await?;
                }

                if is_owner && !is_answered {
                    let object = &self.name;
                    tracing::warn!(target: "treewarden::app", object, "a second service has tried to use this app's PostgresTarget, and was refused");
                }
                challenge = None;
                Claim::Held {
                    token: own.token.clone(),
                }
            } else if owner.service == own.service || owner.service == ANY_SERVICE {
                if challenge.is_none() {
                    let counter = (found.counter + 1) | 1;
                    self.replace(&row, &found, &found.record, counter).await?;
                    let since = Instant::now();
                    challenge = Some(Challenge { counter, since });
                    let object = &self.name;
                    tracing::warn!(target: "treewarden::app", object, "taking over a PostgresTarget, unless its owner responds within {SILENCE:?}");
                }
                Claim::Pending
            } else {
                self.has_met_owner
                    .fetch_or(!found.record.is_empty(), Ordering::Relaxed);
                Claim::Refused {
                    cause: self.refusal(),
                }
            };

            *self.claim.locked() = claim;
            sleep(CHECK_EVERY).await;
        }
    }

    async fn read(&self, row: &OwnerRow) -> Result<Found, Failure> {
        let client = self.pool.get().await?;
        let found = client
            .watch(client.query_typed_one(&row.select(), &[]))
            .await??;
        Ok(Found {
            record: found.try_get(0)?,
            counter: found.try_get(1)?,
        })
    }

    /// Writes the row, and fails if it has changed since it was read.
    async fn replace(
        &self,
        row: &OwnerRow,
        found: &Found,
        record: &str,
        counter: i64,
    ) -> Result<(), Failure> {
        let update = format!(
            "UPDATE {} SET ({columns}) = ($1, {counter}) WHERE {} AND ({columns}) = ($2, {})",
            row.table,
            row.condition,
            found.counter,
            columns = row.columns
        );
        let mut client = self.pool.get().await?;
        let updating = client.transact(|transaction, _| {
            Box::pin(async {
                let records = [(&record as _, Type::TEXT), (&found.record as _, Type::TEXT)];
                match transaction.execute_typed(&update, &records).await? {
                    0 => Err(Failure::msg("another process has changed the owner")),
                    _ => Ok(()),
                }
            })
        });
        updating.await
    }
}
