//! [`DatabaseAuthority`]: keys and leases in the table of the replicas.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use treewarden_base::lease::{Lease, LeaseError, LeaseFuture, Token};
use treewarden_base::sync::MutexExt;
use treewarden_persistence::storage::StorageError;
use treewarden_persistence::storage::cluster_table::{EVICTION, Entry, Request, Verb, lease_value};
use treewarden_sharding::{Authority, AuthorityError, AuthorityFuture, Versioned};

use super::batches::{Batches, POLL_DELAY};

#[derive(Clone, Debug)]
pub(super) struct DatabaseAuthority {
    pub(super) batches: Batches,
    /// Whether this replica has joined the others. Otherwise it gets no lease.
    pub(super) takes_part: Arc<AtomicBool>,
    /// Whether this replica allows the eviction of its sessions.
    pub(super) is_evictable: bool,
}

/// What the leases of a provider are for.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Purpose {
    Candidacy,
    EvictableSession,
    Other,
}

impl DatabaseAuthority {
    pub(super) fn new(batches: Batches, is_evictable: bool) -> Self {
        Self {
            batches,
            takes_part: Arc::default(),
            is_evictable,
        }
    }

    fn provider(&self, purpose: Purpose) -> Arc<dyn Lease> {
        Arc::new(Leases {
            authority: self.clone(),
            purpose,
            was_refused: AtomicBool::new(false),
            held: Mutex::default(),
        })
    }
}

pub(super) fn request(verb: Verb, name: &str, revision: Option<u64>) -> Request {
    Request {
        verb,
        name: name.into(),
        revision,
        ..Request::default()
    }
}

fn versioned(
    Entry {
        value, revision, ..
    }: Entry,
) -> Versioned {
    Versioned { value, revision }
}

fn failed(error: StorageError) -> AuthorityError {
    AuthorityError::Failed(error.to_string())
}

fn unknown(error: StorageError) -> LeaseError {
    LeaseError::Unknown {
        why: error.to_string(),
    }
}

impl Authority for DatabaseAuthority {
    fn read<'a>(&'a self, key: &'a str) -> AuthorityFuture<'a, Option<Versioned>> {
        let reading = self.batches.send(request(Verb::Read, key, None));
        Box::pin(async { Ok(reading.await.map_err(failed)?.map(versioned)) })
    }

    fn write<'a>(
        &'a self,
        key: &'a str,
        value: Vec<u8>,
        after: Option<u64>,
    ) -> AuthorityFuture<'a, u64> {
        let writing = self.batches.send(Request {
            value,
            ..request(Verb::Write, key, after)
        });
        Box::pin(async {
            let written = writing.await.map_err(failed)?;
            Ok(written.ok_or(AuthorityError::Conflict)?.revision)
        })
    }

    fn changed<'a>(&'a self, key: &'a str, after: Option<u64>) -> AuthorityFuture<'a, Versioned> {
        Box::pin(async move {
            loop {
                let polling = self
                    .batches
                    .send_within(POLL_DELAY, request(Verb::Read, key, after));
                if let Some(entry) = polling.await.map_err(failed)?.pop()
                    && Some(entry.revision) > after
                    // Until it has joined, a replica does not know the addresses of the owners.
                    && (after.is_some() || self.takes_part.load(Relaxed))
                {
                    return Ok(versioned(entry));
                }
            }
        })
    }

    fn leases(&self) -> Arc<dyn Lease> {
        self.provider(Purpose::Other)
    }

    fn candidacy(&self) -> Arc<dyn Lease> {
        self.provider(Purpose::Candidacy)
    }

    fn evictable_leases(&self) -> Option<Arc<dyn Lease>> {
        self.is_evictable
            .then(|| self.provider(Purpose::EvictableSession))
    }

    fn evicted_for(&self) -> AuthorityFuture<'_, Duration> {
        Box::pin(async {
            let Some(left) = self.read(EVICTION).await? else {
                return Ok(Duration::ZERO);
            };
            let millis = String::from_utf8_lossy(&left.value).parse();
            let damaged = |_| AuthorityError::Failed(format!("the key {EVICTION:?} holds no time"));
            millis.map(Duration::from_millis).map_err(damaged)
        })
    }
}

#[derive(Debug)]
struct Leases {
    authority: DatabaseAuthority,
    purpose: Purpose,
    was_refused: AtomicBool,
    /// The granted leases. A renewal that an outage has delayed must not acquire the lease again,
    /// because its holder has given up and the next one would have to wait.
    held: Mutex<BTreeMap<String, Grant>>,
}

#[derive(Clone, Debug)]
struct Grant {
    owner: String,
    token: u64,
    /// The TTL of the first request, which is part of the lease's value.
    ttl: Duration,
}

impl Lease for Leases {
    /// Acquires or renews a lease. A renewal passes the revision of the lease's row, which is also
    /// its fencing token.
    fn acquire<'l>(
        &'l self,
        name: &'l str,
        owner: &'l str,
        ttl: Duration,
    ) -> LeaseFuture<'l, Token> {
        Box::pin(async move {
            // Of the replicas that cannot reach each other, only one group may hold leases.
            if !self.authority.takes_part.load(Relaxed) {
                return Err(LeaseError::Held);
            }

            // A request with a known token can only renew the lease. A delayed renewal therefore
            // cannot acquire an expired lease for a holder that has given up.
            let known = self
                .held
                .locked()
                .get(name)
                .filter(|grant| grant.owner == owner)
                .cloned();

            // The requests for the coordinator's lease can wait for the next renewal of the
            // session, and share its statement. A refused candidate only polls, so it can wait
            // longer than a coordinator that renews. All other requests are sent at once.
            let is_candidacy = self.purpose == Purpose::Candidacy;
            let delay = if is_candidacy && self.was_refused.load(Relaxed) {
                POLL_DELAY.min(ttl / 4)
            } else if is_candidacy && known.is_some() {
                ttl / 12
            } else {
                Duration::ZERO
            };

            // A renewal repeats the value, which states the part that an eviction may cut off. A
            // longer TTL thus postpones the eviction.
            let first_ttl = known.as_ref().map_or(ttl, |grant| grant.ttl);
            let acquire = Request {
                value: lease_value(owner, first_ttl, self.purpose == Purpose::EvictableSession),
                ttl,
                ..request(Verb::Acquire, name, known.map(|grant| grant.token))
            };
            let granted = self
                .authority
                .batches
                .send_within(delay, acquire)
                .await
                .map_err(unknown)?
                .pop();

            self.was_refused.store(granted.is_none(), Relaxed);
            let mut held = self.held.locked();
            let Some(Entry { revision, .. }) = granted else {
                // Without the token, the owner's next request can acquire the lease again.
                held.retain(|lease, grant| lease != name || grant.owner != owner);
                return Err(LeaseError::Held);
            };
            let grant = Grant {
                owner: owner.into(),
                token: revision,
                ttl: first_ttl,
            };
            held.insert(name.into(), grant);
            Ok(Token(revision))
        })
    }

    fn awaits_slow_requests(&self) -> bool {
        true
    }

    fn release<'l>(&'l self, name: &'l str, _: &'l str, token: Token) -> LeaseFuture<'l, ()> {
        self.held
            .locked()
            .retain(|lease, grant| lease != name || grant.token != token.0);
        let releasing = self
            .authority
            .batches
            .send(request(Verb::Release, name, Some(token.0)));
        Box::pin(async { releasing.await.map(drop).map_err(unknown) })
    }
}
