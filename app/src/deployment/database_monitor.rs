//! [`DatabaseMonitor`]: checks an app's database even while the app is idle, and reports outages,
//! rollbacks and other owners.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_operate::keys;
use treewarden_runtime::{HealthProblem, MetricFamily, System};
use treewarden_supervisor::Child;

use super::database::Database;
use super::read_lease::ReadLease;
use super::schema::Schema;
use crate::base::{add_check, add_metrics};

/// This bounds how long an idle process serves reads from a lost history. Each check also renews the
/// [`ReadLease`] of a single process.
pub(super) const CHECK_EVERY: Duration = Duration::from_millis(500);
/// The ID of the child. No entity type can have this name.
pub(super) const CHILD: &str = "$database";
/// A shorter interruption is not reported as an outage.
const OUTAGE_AFTER: Duration = Duration::from_secs(3);
/// A check that takes this long shows a problem, although it succeeds.
const SLOW_CHECK: Duration = Duration::from_secs(1);
/// How long a rollback or a failover stays in the health and in the gauges.
const REPORTED_FOR: Duration = Duration::from_secs(3600);
const UNANSWERED: &str = "the server responds to checks, but other statements get no response; \
                          check the proxies, the firewalls and the MTU on the route to it";

pub(super) struct DatabaseMonitor {
    pub(super) app: String,
    pub(super) service: Arc<dyn Schema>,
    pub(super) lease: Arc<ReadLease>,
    is_cluster: bool,
    findings: Mutex<Findings>,
}

#[derive(Default)]
struct Findings {
    /// The start of the first check since the last successful one.
    waiting_since: Option<Instant>,
    /// The start of the first check since the last one that was successful and not slow.
    doubted_since: Option<Instant>,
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
        is_cluster: bool,
    ) -> Arc<Self> {
        let monitor = Arc::new(Self {
            app: app.into(),
            service: database.service.clone(),
            lease: Arc::default(),
            is_cluster,
            findings: Mutex::default(),
        });
        add_check(system, &monitor, Self::problems);
        add_metrics(system, &monitor, Self::metrics);
        monitor
    }

    /// Returns the child for a process without a Raft store.
    pub(super) fn child(self: Arc<Self>, interval: Duration) -> Child {
        Child::future(CHILD, move || {
            let monitor = self.clone();
            async move { monitor.keep_checking(interval).await }
        })
    }

    pub(super) async fn keep_checking(&self, interval: Duration) {
        loop {
            let started = Instant::now();
            self.findings.locked().waiting_since.get_or_insert(started);
            self.findings.locked().doubted_since.get_or_insert(started);
            let error = self.check().await.err();
            let has_passed = error.is_none() && started.elapsed() < SLOW_CHECK;
            self.findings.locked().doubted_since.take_if(|_| has_passed);
            self.record(error);
            sleep(if has_passed { interval } else { CHECK_EVERY }).await;
        }
    }

    /// A server that responds to the check is of no use while the commits do not reach it.
    async fn check(&self) -> Result<(), String> {
        self.service
            .check()
            .await
            .map_err(|error| error.to_string())?;
        if self.service.status().has_unanswered_requests {
            return Err(UNANSWERED.into());
        }
        Ok(())
    }

    /// Returns whether the checks have been failing or slow for a second.
    #[cfg(feature = "cluster")]
    pub(super) fn is_impaired(&self) -> bool {
        let since = self.findings.locked().doubted_since;
        since.is_some_and(|since| since.elapsed() >= SLOW_CHECK)
    }

    /// Returns whether no check has succeeded for several seconds.
    #[cfg(feature = "cluster")]
    pub(super) fn is_unavailable(&self) -> bool {
        self.findings.locked().is_unavailable()
    }

    fn record(&self, error: Option<String>) {
        let status = self.service.status();
        self.lease.update(&status);
        let mut findings = self.findings.locked();
        findings.rollbacks.update(status.rollbacks);
        findings.replacements.update(status.replacements);
        findings.waiting_since.take_if(|_| error.is_none());
        findings.error = error;
    }

    /// Returns at most one problem with the access to the database, and one for a recent rollback.
    fn problems(&self) -> Vec<HealthProblem> {
        let status = self.service.status();
        let findings = self.findings.locked();
        let component = &*format!("app/{}/database", self.app);

        // Neither an existing connection nor a new one works, so this is reported without waiting
        // for `OUTAGE_AFTER`.
        let is_shut_out = findings.error.is_some() && status.connect_error.is_some();

        let mut problems = Vec::new();

        // One cause can meet several of these conditions, so only the most severe is reported.
        if let Some(refusal) = status.refusal {
            let reason = "this process must not use its database";
            problems.push(HealthProblem::not_ready(component, reason).with_detail(refusal));
        } else if status.has_successor {
            let reason = "another process has replaced this one";
            let detail = "stop this process; to run several, set cluster = \"postgres\"";
            problems.push(HealthProblem::not_ready(component, reason).with_detail(detail));
        } else if self.is_cluster && status.timeline.is_none() {
            let reason = "this node has not yet verified that its cluster owns the database";
            let detail = findings
                .error
                .as_deref()
                .unwrap_or("it needs the Raft store and PostgreSQL");
            problems.push(HealthProblem::not_ready(component, reason).with_detail(detail));
        } else if findings.is_unavailable() || is_shut_out {
            // Other nodes probably have the same problem, so this one stays ready.
            let detail = findings
                .error
                .as_deref()
                .or(status.connect_error.as_deref())
                .unwrap_or("the server does not respond");
            problems.push(
                HealthProblem::degraded(component, "PostgreSQL is unavailable").with_detail(detail),
            );
        } else if let Some(cause) = status.delay {
            // The checks only read, so they pass while the commits wait.
            let reason = "statements have been waiting for PostgreSQL for more than 10 seconds";
            problems.push(HealthProblem::degraded(component, reason).with_detail(cause));
        } else if let Some(cause) = status.connect_error {
            let reason = "PostgreSQL refuses new connections; the existing ones still work";
            problems.push(HealthProblem::degraded(component, reason).with_detail(cause));
        }

        // Lost commits matter even if the database is available again.
        if findings.rollbacks.has_increased() {
            let reason = "PostgreSQL was rolled back within the last hour, and has lost acknowledged commits";
            let detail = "the service continues with the remaining data; see DatabaseRolledBack in the runbook";
            problems.push(HealthProblem::degraded(component, reason).with_detail(detail));
        }

        problems
    }

    fn metrics(&self) -> Vec<MetricFamily> {
        let is_delayed = self.service.status().delay.is_some();
        let findings = self.findings.locked();
        let gauge = |name: &'static str, help, is_set: bool| {
            MetricFamily::gauge(name, help)
                .sample([("app", self.app.clone().into())], f64::from(is_set))
        };
        vec![
            gauge(
                keys::app_database::AVAILABLE,
                "Whether this process can use its PostgreSQL schema.",
                !findings.is_unavailable() && !is_delayed,
            ),
            gauge(
                keys::app_database::REPLACED,
                "Whether PostgreSQL has failed over or was restored within the last hour.",
                findings.replacements.has_increased(),
            ),
            gauge(
                keys::app_database::ROLLED_BACK,
                "Whether PostgreSQL has lost commits of this process within the last hour.",
                findings.rollbacks.has_increased(),
            ),
        ]
    }
}
