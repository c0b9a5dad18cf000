//! Health checks that the components of a system register.
//!
//! Like [metrics](crate::Metrics), the checks run only when a caller reads them.

use std::{
    fmt,
    panic::{AssertUnwindSafe, Location, catch_unwind},
    sync::{Arc, Mutex},
};

use treewarden_base::env::Home;
use treewarden_base::sync::MutexExt;
use treewarden_base::task::Crashes;

/// A problem that a health check reports for as long as its cause lasts.
///
/// The component and the reason appear in the response to readiness probes, which are not
/// authenticated. They must not quote errors, file paths, keys or user data. Put those in the
/// [detail](Self::with_detail), which only operators see.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HealthProblem {
    /// The name of the affected component, such as `consensus` or `volumes/orders`.
    pub component: String,
    /// A short description of what is wrong.
    pub reason: String,
    /// More information for operators, such as an error message or a remedy.
    pub detail: Option<String>,
    /// Whether the problem makes the node unready. If not, the node is only degraded.
    pub blocks_readiness: bool,
    /// The path and the verb of the [action](Self::with_action) that an operator should run first.
    pub action: Option<(String, String)>,
}

impl HealthProblem {
    /// Creates a problem that makes the node unready.
    ///
    /// Load balancers stop sending requests to an unready node, and a rolling update halts at it.
    /// Use this for faults of this node. For a dependency that all nodes share, use
    /// [`degraded`](Self::degraded), because all nodes would become unready at the same time.
    pub fn not_ready(component: impl Into<String>, reason: impl Into<String>) -> Self {
        Self {
            blocks_readiness: true,
            ..Self::degraded(component, reason)
        }
    }

    /// Creates a problem that is reported to operators while the node stays ready.
    pub fn degraded(component: impl Into<String>, reason: impl Into<String>) -> Self {
        Self {
            component: component.into(),
            reason: reason.into(),
            detail: None,
            blocks_readiness: false,
            action: None,
        }
    }

    /// Adds information that the dashboard and the CLI show, but probes and metrics do not.
    #[must_use]
    pub fn with_detail(mut self, detail: impl fmt::Display) -> Self {
        self.detail = Some(detail.to_string());
        self
    }

    /// Names an action, which the dashboard and the CLI suggest as `treewarden act PATH VERB`.
    #[must_use]
    pub fn with_action(mut self, path: impl Into<String>, verb: impl Into<String>) -> Self {
        self.action = Some((path.into(), verb.into()));
        self
    }
}

impl fmt::Display for HealthProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.component, self.reason)?;
        match &self.detail {
            Some(detail) => write!(f, ": {detail}"),
            None => Ok(()),
        }
    }
}

/// The health checks of one [`System`](crate::System).
///
/// `treewarden-operate` reads them for its readiness probe, its metrics and its dashboard.
///
/// One check is built in. If a background task of Treewarden panics, such as the membership agent,
/// the systems that exist in the process at that time become unready, with the component `tasks`.
///
/// # Examples
///
/// ```
/// use std::sync::{Arc, atomic::{AtomicBool, Ordering}};
/// use treewarden_runtime::{HealthProblem, System};
///
/// let system = System::new("shop");
/// let loaded = Arc::new(AtomicBool::new(false));
/// let weak = Arc::downgrade(&loaded);
/// system.health().add(move || {
///     Some(if weak.upgrade()?.load(Ordering::Relaxed) {
///         Vec::new()
///     } else {
///         vec![HealthProblem::not_ready("catalog", "the prices are not loaded yet")]
///     })
/// });
///
/// assert!(!system.health().is_ready());
/// loaded.store(true, Ordering::Relaxed);
/// assert!(system.health().read().is_empty());
/// ```
#[derive(Default)]
pub struct HealthChecks {
    checks: Mutex<Vec<Check>>,
    crashes: Crashes,
    home: Home,
}

#[derive(Clone)]
struct Check {
    run: Arc<dyn Fn() -> Option<Vec<HealthProblem>> + Send + Sync>,
    added_at: &'static Location<'static>,
}

impl HealthChecks {
    /// Registers a check, which returns the current problems of its component.
    ///
    /// An empty list means that the component is healthy. `None` means that the component no
    /// longer exists, and unregisters the check. The check runs for every probe, so it must be
    /// cheap and must not block. It should hold its component weakly. Register one check for a
    /// long-lived component, not one for each short-lived object.
    ///
    /// A check that panics stays registered and counts as [not ready](HealthProblem::not_ready)
    /// for that read, because the health of its component is unknown. The other checks still run.
    #[track_caller]
    pub fn add(&self, check: impl Fn() -> Option<Vec<HealthProblem>> + Send + Sync + 'static) {
        let check = Check {
            run: Arc::new(check),
            added_at: Location::caller(),
        };
        self.checks.locked().push(check);
    }

    /// Runs all checks and returns their problems, those that block readiness first.
    pub fn read(&self) -> Vec<HealthProblem> {
        self.home.call(|| self.collect())
    }

    fn collect(&self) -> Vec<HealthProblem> {
        let checks = self.checks.locked().clone();
        let crashed = |site| {
            HealthProblem::not_ready("tasks", "a background task panicked").with_detail(
                format_args!("it was spawned at {site}; restart the process"),
            )
        };
        let mut problems: Vec<_> = self.crashes.sites().into_iter().map(crashed).collect();
        let mut over = Vec::new();
        for check in &checks {
            match catch_unwind(AssertUnwindSafe(&*check.run)) {
                Ok(Some(found)) => problems.extend(found),
                Ok(None) => over.push(check.clone()),
                Err(_) => problems.push(
                    HealthProblem::not_ready("health", "a health check panicked")
                        .with_detail(format_args!("it was registered at {}", check.added_at)),
                ),
            }
        }

        super::unregister(&self.checks, &over, |check| &check.run);
        for check in over.into_iter().chain(checks) {
            // This may be the last reference, and what the check captured may panic in `drop`.
            let _ = catch_unwind(AssertUnwindSafe(|| drop(check)));
        }
        problems.sort_by_key(|problem| !problem.blocks_readiness);
        problems
    }

    /// Runs all checks and returns whether none of their problems blocks readiness.
    ///
    /// This is only one input of `/readyz`, which also fails while the node is starting, cordoned,
    /// retiring or shutting down, or has a stopped core child.
    pub fn is_ready(&self) -> bool {
        !self.read().iter().any(|problem| problem.blocks_readiness)
    }
}

impl fmt::Debug for HealthChecks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.read()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(health: &HealthChecks) -> Vec<String> {
        health.read().iter().map(ToString::to_string).collect()
    }

    #[test]
    fn only_not_ready_problems_block_readiness_and_come_first() {
        let health = HealthChecks::default();
        health.add(|| Some(vec![HealthProblem::degraded("mail", "slow")]));
        assert!(health.is_ready());
        health.add(|| {
            let problem = HealthProblem::not_ready("disk", "full");
            Some(vec![problem.with_detail("0 bytes free")])
        });
        assert!(!health.is_ready());
        assert_eq!(texts(&health), ["disk: full: 0 bytes free", "mail: slow"]);
    }

    #[test]
    fn check_that_returns_none_is_unregistered() {
        let health = HealthChecks::default();
        let disk = Arc::new("disk");
        let weak = Arc::downgrade(&disk);
        health.add(move || Some(vec![HealthProblem::not_ready(*weak.upgrade()?, "full")]));
        health.add(|| Some(Vec::new()));
        assert_eq!(texts(&health), ["disk: full"]);
        drop(disk);
        assert!(health.read().is_empty());
        assert_eq!(health.checks.locked().len(), 1);
    }

    #[test]
    fn panicking_check_is_not_ready_and_the_others_still_run() {
        let health = HealthChecks::default();
        health.add(|| panic!("a secret"));
        health.add(|| Some(vec![HealthProblem::degraded("mail", "slow")]));
        for _ in 0..2 {
            let texts = texts(&health);
            assert!(texts[0].starts_with("health: a health check panicked"));
            assert!(texts[0].contains("health.rs") && !texts[0].contains("secret"));
            assert_eq!(texts[1], "mail: slow");
        }
        assert!(!health.is_ready());
    }
}
