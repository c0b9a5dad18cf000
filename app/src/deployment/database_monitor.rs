//! [`DatabaseMonitor`]: checks an app's database even while the app is idle, and reports outages,
//! rollbacks and other owners.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use ring::hmac;
use tokio::time::{Instant, sleep};
use treewarden_base::random::fresh_seed;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::NodeConfig;
use treewarden_cluster::node::Key;
use treewarden_consensus::{Consensus, ConsensusError};
use treewarden_runtime::{Failure, HealthProblem, MetricFamily, System};
use treewarden_supervisor::Child;

use super::database::Database;
use super::schema::Schema;

/// This bounds how long an idle process serves reads from a lost history.
const CHECK_EVERY: Duration = Duration::from_millis(500);
const RAFT_RETRY: Duration = Duration::from_millis(100);
/// A shorter interruption is not reported as an outage.
const OUTAGE_AFTER: Duration = Duration::from_secs(3);
/// How long a rollback or a failover stays in the health and in the gauges.
const REPORTED_FOR: Duration = Duration::from_secs(3600);

/// What the monitor needs of a node's configuration.
pub(super) struct Membership {
    node: String,
    voters: Vec<String>,
    key_fingerprints: Vec<String>,
}

impl Membership {
    pub(super) fn of(node: &NodeConfig) -> Self {
        let voters = node.consensus_settings().map(|it| it.voters().to_vec());
        Self {
            node: node.name().into(),
            voters: voters.unwrap_or_default(),
            key_fingerprints: node.cluster_identity().1.map(fingerprint).collect(),
        }
    }
}

/// Identifies a key without revealing it.
fn fingerprint(key: &Key) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key.to_bytes());
    let tag = hmac::sign(&key, b"treewarden database owner");
    let first = tag.as_ref().first_chunk().expect("the tag has 32 bytes");
    format!("{:032x}", u128::from_be_bytes(*first))
}

pub(super) struct DatabaseMonitor {
    app: String,
    service: Arc<dyn Schema>,
    cluster: Option<(Membership, Consensus)>,
    findings: Mutex<Findings>,
}

#[derive(Default)]
struct Findings {
    /// The start of the first check since the last successful one.
    waiting_since: Option<Instant>,
    error: Option<String>,
    rollbacks: Recent,
    replacements: Recent,
}

impl Findings {
    fn is_unavailable(&self) -> bool {
        self.waiting_since
            .is_some_and(|since| since.elapsed() >= OUTAGE_AFTER)
    }
}

/// A count, and when it last increased.
#[derive(Default)]
struct Recent(u64, Option<Instant>);

impl Recent {
    fn update(&mut self, count: u64) {
        if count > self.0 {
            *self = Self(count, Some(Instant::now()));
        }
    }

    fn has_increased(&self) -> bool {
        self.1.is_some_and(|at| at.elapsed() < REPORTED_FOR)
    }
}

impl DatabaseMonitor {
    /// Creates a monitor, and adds its health check and metrics to the system.
    pub(super) fn register(
        system: &System,
        app: &str,
        database: &Database,
        cluster: Option<(Membership, Consensus)>,
    ) -> Arc<Self> {
        let monitor = Arc::new(Self {
            app: app.into(),
            service: database.service.clone(),
            cluster,
            findings: Mutex::default(),
        });
        let weak = Arc::downgrade(&monitor);
        system
            .health()
            .add(move || Some(weak.upgrade()?.problems()));
        let weak = Arc::downgrade(&monitor);
        system
            .metrics()
            .add(move || Some(weak.upgrade()?.metrics()));
        monitor
    }

    pub(super) fn child(self: Arc<Self>) -> Child {
        // No entity type can have this name.
        Child::future("$database", move || self.clone().run())
    }

    async fn run(self: Arc<Self>) {
        let Some((membership, consensus)) = &self.cluster else {
            return self.keep_checking().await;
        };
        // The Raft store reports its own problems.
        let id = loop {
            match self.cluster_id(consensus).await {
                Ok(id) => break id,
                Err(_) => sleep(RAFT_RETRY).await,
            }
        };
        self.service
            .identify(id, membership.key_fingerprints.clone());
        tokio::join!(
            self.keep_checking(),
            self.accept_promotions(membership, consensus)
        );
    }

    async fn keep_checking(&self) {
        loop {
            self.findings
                .locked()
                .waiting_since
                .get_or_insert_with(Instant::now);
            let error = self.service.check().await.err();
            self.record(error.map(|error| error.to_string()));
            sleep(CHECK_EVERY).await;
        }
    }

    fn record(&self, error: Option<String>) {
        let (status, mut findings) = (self.service.status(), self.findings.locked());
        findings.rollbacks.update(status.rollbacks);
        findings.replacements.update(status.replacements);
        findings.waiting_since.take_if(|_| error.is_none());
        findings.error = error;
    }

    /// Returns the random ID that tells this cluster from another one with the same name.
    async fn cluster_id(&self, consensus: &Consensus) -> Result<String, ConsensusError> {
        let key = format!("app-database/{}/id", self.app);
        if let Some(entry) = consensus.get(&key).await? {
            return Ok(String::from_utf8_lossy(&entry.value).into());
        }
        let id = format!("{:016x}", fresh_seed());
        consensus.put_if(&key, id.clone(), None).await?;
        Ok(id)
    }

    /// Accepts a promoted standby once a majority of the voters uses it. A single node that was
    /// given the address of a clone therefore keeps refusing its outdated stores.
    async fn accept_promotions(&self, membership: &Membership, consensus: &Consensus) {
        let mut accepted = None;
        loop {
            if let Some(timeline) = self.service.status().timeline
                && accepted != Some(timeline)
            {
                match self.vote(timeline, membership, consensus).await {
                    Ok(has_majority) => accepted = has_majority.then_some(timeline),
                    Err(error) => {
                        tracing::debug!(target: "treewarden::app", %error, "failed to compare the database with that of other nodes")
                    }
                }
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn vote(
        &self,
        timeline: u64,
        membership: &Membership,
        consensus: &Consensus,
    ) -> Result<bool, Failure> {
        let (value, mut votes) = (timeline.to_string().into_bytes(), 0);
        for voter in &membership.voters {
            let key = format!("app-database/{}/timeline/{voter}", self.app);
            if consensus
                .get(&key)
                .await?
                .is_some_and(|entry| entry.value == value)
            {
                votes += 1;
            } else if *voter == membership.node {
                consensus.put(&key, value.clone()).await?;
                votes += 1;
            }
        }
        let has_majority = 2 * votes > membership.voters.len();
        if has_majority {
            self.service.accept_promotion().await?;
        }
        Ok(has_majority)
    }

    fn problems(&self) -> Vec<HealthProblem> {
        let (status, findings) = (self.service.status(), self.findings.locked());
        let (component, mut problems) = (&*format!("app/{}/database", self.app), Vec::new());
        if let Some(refusal) = status.refusal {
            let reason = "this process must not use its database";
            problems.push(HealthProblem::not_ready(component, reason).with_detail(refusal));
        } else if self.cluster.is_some() && status.timeline.is_none() {
            let reason = "this node has not yet verified that its cluster owns the database";
            let detail = findings
                .error
                .as_deref()
                .unwrap_or("it needs the Raft store and PostgreSQL");
            problems.push(HealthProblem::not_ready(component, reason).with_detail(detail));
        } else if findings.is_unavailable() {
            // Active entities still serve reads, and other nodes probably have the same problem.
            let detail = findings
                .error
                .as_deref()
                .unwrap_or("the server does not respond");
            problems.push(
                HealthProblem::degraded(component, "PostgreSQL is unavailable").with_detail(detail),
            );
        }
        if findings.rollbacks.has_increased() {
            let reason = "PostgreSQL was rolled back within the last hour, and has lost acknowledged commits";
            let detail = "the service continues with the remaining data; see DatabaseRolledBack in the runbook";
            problems.push(HealthProblem::degraded(component, reason).with_detail(detail));
        }
        problems
    }

    fn metrics(&self) -> Vec<MetricFamily> {
        let findings = self.findings.locked();
        let gauge = |name: &'static str, help, is_set: bool| {
            MetricFamily::gauge(name, help)
                .sample([("app", self.app.clone().into())], f64::from(is_set))
        };
        vec![
            gauge(
                "app_database_available",
                "Whether this process can use its PostgreSQL schema.",
                !findings.is_unavailable(),
            ),
            gauge(
                "app_database_replaced",
                "Whether PostgreSQL has failed over or was restored within the last hour.",
                findings.replacements.has_increased(),
            ),
            gauge(
                "app_database_rolled_back",
                "Whether PostgreSQL has lost commits of this process within the last hour.",
                findings.rollbacks.has_increased(),
            ),
        ]
    }
}
