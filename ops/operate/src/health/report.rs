//! What a probe is answered.

use std::{sync::Arc, time::Duration};

use treewarden_runtime::HealthProblem;

/// How a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum HealthStatus {
    /// All is well.
    Ok,
    /// Something is away that others share, as a database behind an open breaker. To take this node out of service would help nobody.
    Degraded,
    /// It is not to be given work.
    Down,
}

impl HealthStatus {
    /// One word: `ok`, `degraded`, `down`.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Degraded => "degraded",
            Self::Down => "down",
        }
    }
}

/// One reason for a status.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Why {
    /// Whom it is about: the path of a child or tree, `breaker/card provider`, `node`, `runtime`.
    pub path: Arc<str>,
    /// For how long, if that is known.
    pub since: Option<Duration>,
    /// What is wrong. It never quotes errors.
    pub text: String,
    /// The problem, if a health check reported one. Its detail must not reach a probe.
    pub(crate) problem: Option<HealthProblem>,
}

impl Why {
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

/// What a probe is answered.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HealthReport {
    /// How it is.
    pub status: HealthStatus,
    /// Why, if it is not well.
    pub why: Vec<Why>,
}

impl HealthReport {
    pub(crate) fn ok() -> Self {
        Self {
            status: HealthStatus::Ok,
            why: Vec::new(),
        }
    }

    pub(crate) fn down(why: Vec<Why>) -> Self {
        Self {
            status: HealthStatus::Down,
            why,
        }
    }

    /// Whether it is to be given work: also if it is degraded.
    pub fn is_ready(&self) -> bool {
        self.status != HealthStatus::Down
    }
}
