//! Adds the problems that health checks report to a readiness report.

use std::{collections::HashMap, time::Instant};

use treewarden_runtime::HealthProblem;

use super::{HealthReason, HealthReport, HealthStatus};

/// Remembers when each current problem was first seen.
///
/// The key is the component and whether it blocks readiness. It omits the reason, which may
/// contain a count that changes while the problem lasts.
#[derive(Debug, Default)]
pub(crate) struct Problems {
    first_seen: HashMap<(String, bool), Instant>,
}

impl Problems {
    /// Adds `problems` to `report`, and forgets earlier problems that are not among them.
    pub(crate) fn add_to(
        &mut self,
        report: &mut HealthReport,
        problems: Vec<HealthProblem>,
        now: Instant,
    ) {
        let before = std::mem::take(&mut self.first_seen);
        for problem in problems {
            let key = (problem.component.clone(), problem.blocks_readiness);
            let since = before.get(&key).copied().unwrap_or(now);
            self.first_seen.insert(key, since);
            report.status = if problem.blocks_readiness || !report.is_ready() {
                HealthStatus::Down
            } else {
                HealthStatus::Degraded
            };
            let since = now.saturating_duration_since(since);
            report.why.push(HealthReason::of_problem(problem, since));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn age_of_a_problem_survives_a_new_reason_but_not_a_recovery() {
        let mut problems = Problems::default();
        let start = Instant::now();
        let mut age_at = |second, reason: Option<&str>| {
            let mut report = HealthReport::ok();
            let found = reason.map(|reason| HealthProblem::degraded("volumes", reason));
            let now = start + Duration::from_secs(second);
            problems.add_to(&mut report, found.into_iter().collect::<Vec<_>>(), now);
            Some(report.why.first()?.since?.as_secs())
        };
        assert_eq!(age_at(0, Some("2 replicas are missing")), Some(0));
        assert_eq!(age_at(7, Some("1 replica is missing")), Some(7));
        assert_eq!(age_at(8, None), None);
        assert_eq!(age_at(9, Some("1 replica is missing")), Some(0));
    }

    #[test]
    fn degraded_problem_does_not_make_an_unready_node_ready() {
        let mut report =
            HealthReport::down(vec![HealthReason::new("node", None, "it is about to end")]);
        let found = vec![HealthProblem::degraded("mail", "slow")];
        Problems::default().add_to(&mut report, found, Instant::now());
        assert_eq!((report.status, report.why.len()), (HealthStatus::Down, 2));
    }
}
