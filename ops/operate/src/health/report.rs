//! The result of a health probe.

use std::{sync::Arc, time::Duration};

use treewarden_runtime::HealthProblem;

/// The health of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HealthStatus {
    /// The node is healthy.
    Ok,
    /// The node has a problem but should still receive work, for example because a database that
    /// all nodes share is unavailable.
    Degraded,
    /// The node should receive no work.
    Down,
}

impl HealthStatus {
    /// Returns `ok`, `degraded` or `down`.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Degraded => "degraded",
            Self::Down => "down",
        }
    }
}

/// One reason for a [`HealthStatus`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HealthReason {
    /// The subject: the path of a child or tree, `breaker/card provider`, `node` or `runtime`.
    pub path: Arc<str>,
    /// How long the problem has lasted, if that is known.
    pub since: Option<Duration>,
    /// A description of the problem, which never quotes an error.
    pub text: String,
    /// The problem, if a health check reported one. Its detail must not reach a probe.
    pub(crate) problem: Option<HealthProblem>,
}

impl HealthReason {
    pub(crate) fn new(
        path: impl Into<Arc<str>>,
        since: Option<Duration>,
        text: impl Into<String>,
    ) -> Self {
        Self {
            path: path.into(),
            since,
            text: text.into(),
            problem: None,
        }
    }

    pub(super) fn of_problem(problem: HealthProblem, since: Duration) -> Self {
        let why = Self::new(&*problem.component, Some(since), &problem.reason);
        Self {
            problem: Some(problem),
            ..why
        }
    }
}

/// The result of a health probe.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HealthReport {
    /// The overall status.
    pub status: HealthStatus,
    /// The reasons for a status other than [`HealthStatus::Ok`].
    pub why: Vec<HealthReason>,
}

impl HealthReport {
    pub(crate) fn ok() -> Self {
        Self {
            status: HealthStatus::Ok,
            why: Vec::new(),
        }
    }

    pub(crate) fn down(why: Vec<HealthReason>) -> Self {
        Self {
            status: HealthStatus::Down,
            why,
        }
    }

    /// Returns whether the node should receive work, which includes a degraded node.
    pub fn is_ready(&self) -> bool {
        self.status != HealthStatus::Down
    }
}
