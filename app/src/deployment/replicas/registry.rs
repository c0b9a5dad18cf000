//! [`Replica`]: keeps the row of this replica, and connects gossip with the rows of the others.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::Node;
use treewarden_cluster::membership::{NodeId, State};
use treewarden_cluster::partition::{PartitionPolicy, Verdict, View};
use treewarden_persistence::storage::cluster_table::{Entry, Request, Verb};
use treewarden_runtime::{Failure, HealthProblem, MetricFamily};
use treewarden_sharding::Sharding;
use treewarden_supervisor::Child;

use super::authority::{DatabaseAuthority, request};
use super::batches::POLL_DELAY;
use super::eviction::Watchers;
use super::links::Links;
use super::partition::{Partition, Rows, is_split};
use super::trust::Trust;
use crate::base::{add_check, add_metrics};
use crate::deployment::schema::Schema;
use crate::protocol::replicas::{Row, Standing};

pub(super) const PREFIX: &str = "replica/";
/// It is also the shortest time for which the row of a replica is valid.
const DEFAULT_SESSION: Duration = Duration::from_millis(2800);
/// Expired rows and leases are removed after this time.
const RETENTION: Duration = Duration::from_secs(30);
/// The time between two rounds of a replica that is joining or has news.
const JOIN_INTERVAL: Duration = Duration::from_millis(50);
const RELEASE_TIMEOUT: Duration = Duration::from_secs(1);
/// How many peers a health problem names.
const LISTED_MAX: usize = 8;

/// The partition policy that declares unreachable members down once their rows have expired.
#[derive(Clone, Debug, Default)]
pub(super) struct ByDatabase {
    /// The time from which each such member counts as gone.
    gone: Arc<Mutex<BTreeMap<NodeId, Instant>>>,
    pub(super) trust: Arc<Trust>,
}

impl PartitionPolicy for ByDatabase {
    fn decide(&self, view: &View) -> Verdict {
        let gone = self.gone.locked();
        let now = Instant::now();
        let is_gone = |id| gone.get(id).is_some_and(|at| *at <= now);
        if view
            .unreachable
            .iter()
            .all(|member| is_gone(&member.peer.id))
        {
            Verdict::DownUnreachable
        } else {
            Verdict::WaitFor(Duration::from_secs(1))
        }
    }

    fn is_advisory(&self) -> bool {
        true
    }
}

pub(in crate::deployment) struct Replica {
    component: String,
    pub(super) node: Arc<Node>,
    pub(super) authority: DatabaseAuthority,
    schema: Arc<dyn Schema>,
    pub(super) policy: ByDatabase,
    pub(super) links: Links,
    /// How many peers this replica has evicted.
    pub(super) evictions: AtomicU64,
    session: Duration,
    /// How long a row is valid.
    ttl: Duration,
    /// The revision of this replica's row.
    revision: AtomicU64,
    /// Describes the running replicas with which this one has no contact.
    cut_off: Mutex<Option<String>>,
    /// Why the table has been unusable for longer than the TTL.
    error: Mutex<Option<String>>,
}

impl Replica {
    /// Creates the replica, and adds its health check and its metric to the node's system.
    /// `session` is the setting of that name, if it is set.
    pub(super) fn new(
        app: &str,
        node: Arc<Node>,
        authority: DatabaseAuthority,
        schema: Arc<dyn Schema>,
        policy: ByDatabase,
        session: Option<Duration>,
    ) -> Arc<Self> {
        let session = session.unwrap_or(DEFAULT_SESSION);
        let replica = Arc::new(Self {
            component: format!("app/{app}/replicas"),
            node,
            authority,
            schema,
            policy,
            links: Links::default(),
            evictions: AtomicU64::new(0),
            session,
            ttl: session.max(DEFAULT_SESSION),
            revision: AtomicU64::new(0),
            cut_off: Mutex::default(),
            error: Mutex::default(),
        });
        add_check(replica.node.system(), &replica, |replica| {
            replica.problem().into_iter().collect::<Vec<_>>()
        });

        let app = app.to_owned();
        add_metrics(replica.node.system(), &replica, move |replica| {
            let help = "The number of peers that this replica has evicted.";
            let count = replica.evictions.load(Relaxed) as f64;
            let family = MetricFamily::counter("app_replica_evictions_total", help);
            vec![family.sample([("app", app.clone().into())], count)]
        });
        replica
    }

    pub(in crate::deployment) fn child(self: Arc<Self>, sharding: Sharding) -> Child {
        Child::task("$replicas", move |cx| {
            let replica = self.clone();
            let sharding = sharding.clone();
            async move {
                cx.ready();
                let news = &replica.policy.trust.news;
                tokio::select! {
                    () = cx.cancelled() => {}
                    never = replica.run(&sharding) => match never {},
                    never = replica.links.run(&replica.node, &sharding, news) => match never {},
                }
                let release = request(
                    Verb::Release,
                    &replica.row_name(),
                    Some(replica.revision.load(Relaxed)),
                );
                // If this fails, the row expires.
                let _ = timeout(RELEASE_TIMEOUT, replica.authority.batches.send(release)).await;
                Ok::<_, Failure>(())
            }
        })
    }

    fn row_name(&self) -> String {
        format!("{PREFIX}{}", self.node.id().name)
    }

    /// Keeps renewing this replica's row and reading the rows of the others, and acts on them.
    ///
    /// A row has the address of a replica, the peers that it does not reach, and its *group*. A
    /// replica has a group while it *takes part*, which means that it may hold leases. After a
    /// partition between replicas, only one side keeps its group.
    async fn run(self: &Arc<Self>, sharding: &Sharding) -> Infallible {
        let name = self.node.id().name.to_string();
        let started = Instant::now();
        let trust = &self.policy.trust;
        let mut partition = Partition::new(name.clone(), self.ttl + POLL_DELAY);
        let mut rows = Rows::new();
        let mut was_searching = false;
        let mut listed_at = None;
        let mut timeline = None;
        // From this time on, every running replica has had the time to write its row. A starting
        // replica assumes that the others have written theirs already.
        let mut complete_at = started;
        let mut is_urgent = true;
        let mut watchers = Watchers::new(self.clone(), sharding.clone());

        loop {
            let own_row = || self.own_row(&rows, partition.group(), sharding);
            let (announced, listed) = self.exchange_soon(is_urgent, &own_row).await;

            // A failed exchange is reported only once it has lasted long enough for rows to expire.
            let now = Instant::now();
            let is_late = now - listed_at.unwrap_or(started) >= self.ttl;
            let lasting_error = listed.as_ref().err().filter(|_| is_late);
            *self.error.locked() = lasting_error.map(ToString::to_string);

            is_urgent = false;
            if let Ok(listed) = listed {
                // A new timeline shows that the database has failed over or was restored.
                let current = self.schema.status().timeline;
                let is_replaced = std::mem::replace(&mut timeline, current) != current;

                // After an outage or a failover, the other replicas need time to write their rows
                // again. The first listing is exempt, because it always finds a new timeline. It is
                // exempt after an outage too, so this replica may then miss peers and found its own
                // group. Safety does not depend on the groups.
                if listed_at.replace(now).is_some() && (is_late || is_replaced) {
                    complete_at = now + self.ttl;
                }

                // Some peers may have stayed with the previous database, so the trust in a peer
                // ends early unless its row appears in this one.
                if is_replaced {
                    trust.limit_to(complete_at);
                }
                rows = listed;
                trust.extend(&rows, now + RETENTION);
                // The watchers skip the row of this replica, and a missing row only stops a
                // watcher. They therefore need not wait for `complete_at`.
                watchers.follow(&rows);

                // Gossip gets the addresses of the unreached peers, and one empty list when the
                // last of them has been reached.
                let own = self.own_row(&rows, partition.group(), sharding);
                let addresses: Vec<_> = own
                    .unreached
                    .iter()
                    .map(|peer| rows[peer].address)
                    .collect();
                if was_searching || !addresses.is_empty() {
                    was_searching = !addresses.is_empty();
                    self.node.agent().contact(addresses).await;
                }

                // This replica wrote its row before it read this listing, so the listed copy can
                // lack peers that it does not reach.
                rows.insert(name.clone(), own);

                // Before `complete_at`, a missing row does not prove that its replica is gone.
                let has_lost_links = !sharding.unreachable_peers().is_empty();
                if now >= complete_at {
                    trust.prune(now);
                    // Lost links rule out a short suspicion by gossip. If all other replicas also
                    // miss this one, it then stands aside without a delay.
                    partition.update(now, &rows, has_lost_links);
                    let takes_part = partition.group().is_some();
                    self.authority.takes_part.store(takes_part, Relaxed);
                    self.report(&rows, partition.confirmed(now));
                    self.note_gone(&rows);
                }

                // Replicas that miss each other show a partition, which may affect further links.
                if is_split(&rows) {
                    self.links.probe_all();
                }

                // The other replicas decide by this row, so a change must not wait.
                is_urgent = announced != self.own_row(&rows, partition.group(), sharding);

                // After a lost contact, the rows are read often until the others have reported it.
                is_urgent |= has_lost_links && partition.expects_reports(now);
            }

            // A starting replica serves nothing until it has joined, so it polls quickly at first.
            is_urgent |= partition.group().is_none() && started.elapsed() < self.ttl;
            sleep(JOIN_INTERVAL).await;
        }
    }

    fn own_row(&self, rows: &Rows, group: Option<u64>, sharding: &Sharding) -> Row {
        let id = self.node.id();
        let without_link = sharding.unreachable_peers();
        let is_reached = |peer: &String| {
            let is_linked = self.node.member(peer).is_some_and(|member| {
                member.state == State::Alive && self.links.has_reached(&member.id)
            });
            peer == id.name.as_str() || is_linked && !without_link.contains(peer.as_str())
        };
        let seen = rows.values().map(|row| row.revision).max();
        let unreached = rows.keys().filter(|peer| !is_reached(peer));
        Row {
            address: self.node.agent().addr(),
            unreached: unreached.cloned().collect(),
            standing: Standing {
                boot: id.boot.0,
                seen: seen.unwrap_or(0),
                group,
            },
            is_evictable: self.authority.is_evictable,
            revision: self.revision.load(Relaxed),
        }
    }

    /// Exchanges rows with a later statement, or at once if there is news. Also returns the row
    /// that it has sent.
    async fn exchange_soon(
        &self,
        is_urgent: bool,
        own_row: &(dyn Fn() -> Row + Sync),
    ) -> (Row, Result<Rows, Failure>) {
        let exchange = async |delay| {
            let own = own_row();
            let listed = self.exchange(&own, delay).await;
            (own, listed)
        };
        if !is_urgent {
            let polling = async {
                sleep(POLL_DELAY - JOIN_INTERVAL).await;
                exchange(POLL_DELAY).await
            };
            tokio::select! {
                biased;
                polled = polling => return polled,
                () = self.policy.trust.news.notified() => {}
            }
        }
        exchange(Duration::ZERO).await
    }

    /// Writes this replica's row, and returns the valid rows.
    async fn exchange(&self, own: &Row, delay: Duration) -> Result<Rows, Failure> {
        let announce = Request {
            value: serde_json::to_vec(own)?,
            ttl: self.ttl,
            ..request(Verb::Announce, &self.row_name(), None)
        };
        let list = Request {
            ttl: RETENTION,
            ..request(Verb::List, PREFIX, None)
        };
        let send = |request| self.authority.batches.send_within(delay, request);
        let (announced, listed) = tokio::try_join!(send(announce), send(list))?;
        if let Some(entry) = announced.first() {
            self.revision.store(entry.revision, Relaxed);
        }
        listed.iter().map(decode_row).collect()
    }

    /// Tells the policy which unreachable members have no row. They get one TTL to write it again.
    fn note_gone(&self, rows: &Rows) {
        let mut members = self.node.members();
        members.retain(|member| {
            member.state == State::Unreachable && !rows.contains_key(member.id.name.as_str())
        });
        let mut gone = self.policy.gone.locked();
        gone.retain(|id, _| members.iter().any(|member| member.id == *id));
        for member in members {
            gone.entry(member.id).or_insert(Instant::now() + self.ttl);
        }
    }

    fn report<'a>(&self, rows: &Rows, lost: impl Iterator<Item = &'a String>) {
        let lost: Vec<_> = lost
            .take(LISTED_MAX)
            .map(|peer| format!("{peer} at {}", rows[peer].address))
            .collect();
        let own = self.node.agent().addr();
        let detail = (!lost.is_empty()).then(|| {
            format!(
                "this replica at {own} has no contact with {}; allow TCP and UDP to port {} and to \
                 theirs, and check cluster_listen, cluster_advertise and cluster_secrets",
                lost.join(", "),
                own.port()
            )
        });
        let before = std::mem::replace(&mut *self.cut_off.locked(), detail.clone());
        match (before, detail) {
            (None, Some(detail)) => tracing::warn!(target: "treewarden::app", "{detail}"),
            (Some(_), None) => {
                tracing::info!(target: "treewarden::app", "this replica reaches all others again")
            }
            _ => {}
        }
    }

    /// Returns the first problem of this replica, with causes before their effects. A replica that
    /// does not take part can hold no leases, so it is not ready. Any other one is only degraded.
    fn problem(&self) -> Option<HealthProblem> {
        let takes_part = self.authority.takes_part.load(Relaxed);
        let problem = |reason: &str| {
            if takes_part {
                HealthProblem::degraded(&*self.component, reason)
            } else {
                HealthProblem::not_ready(&*self.component, reason)
            }
        };
        if let Some(error) = self.error.locked().clone() {
            return Some(
                problem("this replica cannot register in its database").with_detail(error),
            );
        }

        // The coordinator's lease must outlast two statements, and has three quarters of a session.
        let latency = self.authority.batches.latency();
        if latency > self.session / 3 {
            let detail = format!(
                "each statement takes {} ms, and the session of {:?} allows {} ms; speed up the \
                 database, or raise the setting session to four times its latency",
                latency.as_millis(),
                self.session,
                (self.session / 3).as_millis()
            );
            return Some(problem("the database is too slow to renew leases").with_detail(detail));
        }

        match self.cut_off.locked().clone() {
            Some(detail) => {
                Some(problem("the replicas cannot reach each other").with_detail(detail))
            }
            None => (!takes_part)
                .then(|| problem("this replica is waiting for contact with the others")),
        }
    }
}

/// Returns the name and the row of a replica.
///
/// An unreadable row is an error, because skipping it would let this replica serve beside one that
/// it knows nothing about. The error ends when that replica has stopped and its row has expired.
fn decode_row(entry: &Entry) -> Result<(String, Row), Failure> {
    let name = &entry.name[PREFIX.len()..];
    let mut row: Row = serde_json::from_slice(&entry.value).map_err(|error| {
        Failure::msg(format!(
            "failed to read the row of the replica {name}: {error}; that replica runs an \
             unsupported release, so stop it"
        ))
    })?;
    row.revision = entry.revision;
    Ok((name.into(), row))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn row_without_a_standing_is_refused_with_its_name() {
        let entry = |standing: &str| Entry {
            name: "replica/a".into(),
            revision: 7,
            value: format!(r#"{{"address":"127.0.0.1:1","unreached":[]{standing}}}"#).into(),
        };

        let standing = r#","standing":{"boot":1,"seen":2,"group":null}"#;
        let (name, row) = decode_row(&entry(standing)).unwrap();
        assert_eq!((&*name, row.revision, row.standing.boot), ("a", 7, 1));

        let error = decode_row(&entry("")).unwrap_err().to_string();
        assert!(error.contains("the replica a: missing field"), "{error}");
    }
}
