//! [`Terms`], the sans-I/O logic by which a host rejects requests from outdated controllers.
//!
//! Epochs come from [singletons](treewarden_cluster::singleton). An epoch exceeds all that its
//! holder knows, but is not guaranteed to increase. A successor that missed the last epoch and
//! whose clock is behind has a smaller one, and must not have to wait until its clock catches up.
//! An earlier term is therefore rejected only for as long as its requests can still be in flight.
//!
//! The fencing tokens of leases never decrease. A controller that uses them marks its name, and its
//! earlier terms are rejected for as long as the host runs.

use std::{collections::HashMap, time::Duration};

use tokio::time::Instant;
use treewarden_cluster::singleton::Term;

/// The timeout of a controller's request.
pub(super) const ORDER_TIME_MAX: Duration = Duration::from_secs(10);

/// The name suffix of a controller whose epochs are fencing tokens.
const BY_TOKEN: &str = "#token";

/// Returns the controller name and epoch that a request carries.
pub(super) fn coordinator_term(keeper: &str, term: Term, is_exclusive: bool) -> (String, u64) {
    let mark = if is_exclusive { BY_TOKEN } else { "" };
    (format!("{keeper}{mark}"), term.epoch)
}

/// Returns whether two requests name the same controller. It may have become exclusive between them,
/// or ceased to be.
pub(super) fn is_same_controller(one: &str, other: &str) -> bool {
    one.trim_end_matches(BY_TOKEN) == other.trim_end_matches(BY_TOKEN)
}

/// The latest term of each controller.
#[derive(Debug, Default)]
pub(super) struct Terms(HashMap<String, Latest>);

#[derive(Debug)]
struct Latest {
    epoch: u64,
    ordered_at: Instant,
}

impl Terms {
    /// Returns whether to execute a request from this term, and records the term if so.
    pub(super) fn admit(&mut self, who: String, epoch: u64, now: Instant) -> bool {
        let latest = self.0.get(&who);
        let is_outdated = latest.is_some_and(|latest| {
            let may_fall = !who.ends_with(BY_TOKEN);
            let has_expired = now.duration_since(latest.ordered_at) >= ORDER_TIME_MAX;
            epoch < latest.epoch && !(may_fall && has_expired)
        });
        if !is_outdated {
            let ordered_at = now;
            self.0.insert(who, Latest { epoch, ordered_at });
        }
        !is_outdated
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_term_is_rejected_until_its_requests_expire() {
        let began = Instant::now();
        let mut terms = Terms::default();
        let mut admits = |who: &str, epoch, at_s| {
            let now = began + Duration::from_secs(at_s);
            terms.admit(who.to_owned(), epoch, now)
        };
        assert!(admits("keeper", 100, 0));
        assert!(admits("keeper", 100, 1), "the same term");
        assert!(!admits("keeper", 99, 2));
        assert!(admits("another", 1, 2));
        assert!(admits("keeper", 101, 3), "a later one");
        assert!(!admits("keeper", 100, 12));
        // All earlier requests have expired by now, so this is a successor with a slow clock.
        assert!(admits("keeper", 50, 13));
        assert!(admits("keeper", 50, 14));
    }

    #[test]
    fn stale_fencing_token_is_rejected_permanently() {
        let began = Instant::now();
        let mut terms = Terms::default();
        let mut admits = |epoch, at_s| {
            let (who, epoch) = coordinator_term("keeper", Term { epoch }, true);
            terms.admit(who, epoch, began + Duration::from_secs(at_s))
        };
        assert!(admits(7, 0));
        assert!(admits(8, 1));
        assert!(!admits(7, 1_000_000));
        assert!(admits(8, 1_000_001));
    }
}
