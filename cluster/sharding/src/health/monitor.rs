//! Finds the problems that show only over time, and logs each problem once.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use tokio::time::{Instant, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::LinkCount;

use super::{Cause, problems};
use crate::shared::Shared;
use crate::table::Range;

const INTERVAL: Duration = Duration::from_secs(1);
/// A node may wait this long for its first session before that is logged as a problem.
const FIRST_SESSION_WITHIN: Duration = Duration::from_secs(15);

/// The results of the latest check.
#[derive(Clone, Debug, Default)]
pub(crate) struct Findings {
    /// The ranges that have been moving or without an owner for too long.
    pub(crate) stuck: Vec<Range>,
    pub(super) is_misdirected: bool,
}

/// Updates the findings every second. It never returns.
pub(crate) async fn monitor(shared: &Shared) {
    let state = &shared.state;
    let count = |what| state.node.counters().count(what);
    let misdirected =
        || count(LinkCount::MessagesMisdirected) + count(LinkCount::MessagesUndecodable);
    let mut stream = Stream::new(misdirected());
    let mut unsettled_since = BTreeMap::new();
    let mut logged = BTreeSet::new();
    let mut starting_until = Instant::now() + FIRST_SESSION_WITHIN;
    loop {
        sleep(INTERVAL).await;
        let now = Instant::now();
        *shared.findings.locked() = Findings {
            stuck: find_stuck(shared, now, &mut unsettled_since),
            is_misdirected: stream.sample(misdirected()),
        };
        if state.session().is_some() {
            starting_until = now;
        }
        log_changes(shared, &mut logged, now < starting_until);
    }
}

fn find_stuck(shared: &Shared, now: Instant, since: &mut BTreeMap<Range, Instant>) -> Vec<Range> {
    let table = shared.state.table();
    let kinds = shared.kinds();
    // This is the time for the first two attempts at a move.
    let limit = 3 * shared.state.config.limits().step_max;
    let mut stuck = Vec::new();
    for (range, place) in table.places() {
        let is_unsettled = place.owner.is_none()
            || !place.from.is_empty()
            || kinds.iter().any(|kind| kind.is_changing(range));
        if !is_unsettled {
            since.remove(&range);
        } else if now - *since.entry(range).or_insert(now) >= limit {
            stuck.push(range);
        }
    }
    stuck
}

fn log_changes(shared: &Shared, logged: &mut BTreeSet<(String, Cause)>, is_starting: bool) {
    let mut current = BTreeSet::new();
    for (cause, problem) in problems(shared) {
        // Refusals are logged where they are found.
        let key = (problem.component.clone(), cause);
        if cause == Cause::Refusals || (cause == Cause::NoSession && is_starting) {
            continue;
        }
        if !logged.contains(&key) {
            tracing::warn!(?cause, "{problem}");
        }
        current.insert(key);
    }
    for (component, cause) in logged.difference(&current) {
        tracing::info!(?cause, "{component}: the problem has cleared");
    }
    *logged = current;
}

/// Tells a sustained increase of a counter from a burst or a trickle. Sans-I/O.
///
/// Bursts are normal when a node starts or stops. A trickle comes from the coordinators of
/// shardings that this node does not run.
struct Stream {
    total: u64,
    /// The increases in the latest samples.
    increases: VecDeque<u64>,
    is_active: bool,
}

impl Stream {
    const SAMPLES: usize = 10;
    /// A stream starts when the counter has increased in this many samples, and by `EVENTS_MIN`.
    const BUSY_SAMPLES_MIN: usize = 5;
    const EVENTS_MIN: u64 = 20;

    fn new(total: u64) -> Self {
        Self {
            total,
            increases: VecDeque::new(),
            is_active: false,
        }
    }

    /// Takes the counter's current value, and returns whether there is a stream.
    fn sample(&mut self, total: u64) -> bool {
        let before = std::mem::replace(&mut self.total, total);
        self.increases.push_front(total - before);
        self.increases.truncate(Self::SAMPLES);
        let events: u64 = self.increases.iter().sum();
        let busy = self.increases.iter().filter(|more| **more > 0).count();
        // It ends at half the rate, so that the report does not flap.
        self.is_active = if self.is_active {
            2 * busy >= Self::BUSY_SAMPLES_MIN && 2 * events >= Self::EVENTS_MIN
        } else {
            busy >= Self::BUSY_SAMPLES_MIN && events >= Self::EVENTS_MIN
        };
        self.is_active
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn active(increases: impl IntoIterator<Item = u64>) -> Vec<usize> {
        let mut stream = Stream::new(7);
        let mut total = 7;
        let samples = increases.into_iter().enumerate().filter(|(_, more)| {
            total += more;
            stream.sample(total)
        });
        samples.map(|(index, _)| index).collect()
    }

    #[test]
    fn a_burst_or_a_trickle_is_not_a_stream() {
        assert_eq!(active([0, 5000, 5000, 0, 0, 0, 0]), [0; 0]);
        assert_eq!(active([1; 30]), [0; 0]);
    }

    #[test]
    fn a_stream_is_reported_until_it_has_stopped() {
        let increases = [[10; 10], [0; 10]];
        assert_eq!(active(increases.concat()), (4..17).collect::<Vec<_>>());
    }
}
