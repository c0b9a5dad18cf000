//! [`Shortage`], the health check of a controller whose items lack replicas.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_base::sync::MutexExt;
use treewarden_runtime::{HealthProblem, System};

use super::{plan::Wanted, replicas::Replicas};

/// How long an item may lack a replica before that is reported.
const TOLERATED: Duration = Duration::from_secs(10);

/// Each check visits all items, so it does not follow every change.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

const REASON: &str = "items have too few replicas";

/// Dropping this value removes its health check.
pub(super) struct Shortage {
    keeper: String,
    items: Vec<Watched>,
    check_at: Duration,
    reported: Arc<Mutex<Option<String>>>,
}

struct Watched {
    wanted: Wanted,
    short_since: Option<Duration>,
}

impl Shortage {
    /// Registers the health check. The first check is at `check_at`.
    pub(super) fn new(system: &System, keeper: &str, items: &[Wanted], check_at: Duration) -> Self {
        let reported = Arc::new(Mutex::new(None::<String>));
        let weak = Arc::downgrade(&reported);
        let component = format!("keeper/{keeper}");
        system.health().add(move || {
            let cause = weak.upgrade()?.locked().clone();
            let problem = |cause| HealthProblem::degraded(&component, REASON).with_detail(cause);
            Some(Vec::from_iter(cause.map(problem)))
        });

        let watch = |wanted: &Wanted| Watched {
            wanted: wanted.clone(),
            short_since: None,
        };
        Self {
            keeper: keeper.to_owned(),
            items: items.iter().map(watch).collect(),
            check_at,
            reported,
        }
    }

    /// Updates the health check if that is due.
    pub(super) fn check(&mut self, now: Duration, replicas: &Replicas) {
        if now < self.check_at {
            return;
        }
        self.check_at = now + CHECK_INTERVAL;

        for item in &mut self.items {
            let is_short = replicas.count(&item.wanted.name) < item.wanted.replicas;
            item.short_since = is_short.then(|| item.short_since.unwrap_or(now));
        }

        let cause = self.describe(now);
        let before = std::mem::replace(&mut *self.reported.locked(), cause.clone());
        if let (None, Some(cause)) = (before, cause) {
            tracing::warn!(keeper = self.keeper, cause, "{REASON}");
        }
    }

    /// Describes the items that have lacked a replica for too long, if there are any.
    fn describe(&self, now: Duration) -> Option<String> {
        let is_overdue = |item: &&Watched| {
            item.short_since
                .is_some_and(|since| now - since >= TOLERATED)
        };
        let mut overdue = self.items.iter().filter(is_overdue);
        let example = &overdue.next()?.wanted.name;
        Some(format!(
            "{} of {}, such as {example:?}; their starts fail or are slow, or too few hosts accept them",
            1 + overdue.count(),
            self.items.len(),
        ))
    }
}
