//! Skips the virtual time between the durable timers of a simulated [`TestCluster`].

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout_at};

use super::TestCluster;
use super::simulation::{Simulation, World};

/// How long the nodes run before a skip, so that the effects of a timer finish.
const SETTLE: Duration = Duration::from_secs(1);
/// How long a skip waits for activities and outbox calls, whose timeouts it would cause.
const CALLS_MAX: Duration = Duration::from_secs(120);
/// The ranges are at rest when none has moved for this long.
const REST: Duration = Duration::from_secs(3);
/// How long a skip waits for the ranges to come to rest.
const MOVES_MAX: Duration = Duration::from_secs(60);
/// Longer than any of the steps in which idempotency keys age.
const KEY_STEP: Duration = Duration::from_secs(601);

/// How time is skipped.
struct Pace {
    /// How long the nodes run after a skip, before the next timer is due.
    margin: Duration,
    /// The least number of skips, so that periodic upkeep also runs.
    skips: u32,
}

const SINGLE: Pace = Pace {
    margin: Duration::from_millis(250),
    skips: 32,
};
/// A skip ends the sessions of all nodes, and they need time to take their ranges again.
const CLUSTER: Pace = Pace {
    margin: Duration::from_secs(20),
    skips: 1,
};

impl<T: Send + 'static> TestCluster<T> {
    /// Moves virtual time forward by hours or months, at the cost of the timers that fire.
    ///
    /// Each durable timer fires at its time, and idle entities are passivated. The time between two
    /// timers is skipped, as if all machines were suspended. Use tokio's `sleep` instead while calls
    /// are in progress, or to run every heartbeat and retry.
    ///
    /// Running activities and outbox calls get two minutes to finish before time is skipped.
    /// Idempotency keys expire too. In a cluster, each skip causes a failover.
    ///
    /// # Panics
    ///
    /// Panics outside a [`Simulation`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_app::testkit::*;
    /// # fn main() {
    /// simulate(async || {
    ///     let cluster = TestCluster::start(1, Shop::new).await.unwrap();
    ///     let order = cluster.node(0).orders.of(7);
    ///     order.place().await.unwrap(); // sets a timer of 24 hours
    ///
    ///     cluster.advance(Duration::from_hours(23)).await;
    ///     assert!(!order.get().await.unwrap().is_expired);
    ///     cluster.advance(Duration::from_hours(2)).await;
    ///     assert!(order.get().await.unwrap().is_expired);
    /// });
    /// # }
    /// ```
    #[doc(alias = "time_skipping")]
    pub async fn advance(&self, duration: Duration) {
        // This panics outside a simulation.
        World::expect();
        Simulation::note(format_args!("advancing by {duration:?}"));
        let Pace { margin, skips } = if self.is_cluster() { CLUSTER } else { SINGLE };
        let end = Instant::now() + duration;
        let mut calling_since = None;

        while Instant::now() < end {
            sleep(SETTLE.min(end - Instant::now())).await;

            // A skip would make the running calls time out.
            let has_calls = self
                .nodes
                .iter()
                .flat_map(|slot| &slot.running)
                .any(|node| node.has_calls());
            calling_since = has_calls.then(|| calling_since.unwrap_or_else(Instant::now));
            if calling_since.is_some_and(|since| since.elapsed() < CALLS_MAX) {
                continue;
            }

            // If the ranges do not come to rest in time, the skip takes place anyway.
            if self.is_cluster() {
                let _ = timeout_at(end.min(Instant::now() + MOVES_MAX), self.ranges_rest()).await;
            }

            // A skip ends a margin before the next timer, so that the nodes are ready to fire it.
            let running = self.nodes.iter().flat_map(|slot| &slot.running);
            let timers = running.clone().filter_map(|running| running.next_timer());
            let idle = timers.fold(end - Instant::now(), Duration::min);
            // A short wait is simulated in full, because a skip would save little.
            if idle <= 4 * margin {
                continue;
            }

            let skip = (idle - margin).min(duration / skips).as_millis() as u64;
            let mut skip = Duration::from_millis(skip);
            if self.is_cluster() {
                // A skip ends the sessions, and a node without a session cannot save the ages of
                // its idempotency keys. The nodes therefore age their keys before the skip.
                // The newest keys start to age only when the current step ends.
                for part in [KEY_STEP, skip] {
                    running
                        .clone()
                        .for_each(|node| node.prepare_skip(part.min(skip)));
                    sleep(SETTLE).await;
                    skip -= SETTLE;
                }
            }
            tokio::time::advance(skip).await;
            sleep(margin).await;
        }
    }

    /// Waits until no range moves, because no node knows the timers and keys of a moving range.
    async fn ranges_rest(&self) {
        let running = || self.nodes.iter().flat_map(|slot| &slot.running);
        let served = || {
            running()
                .map(|node| node.served_ranges())
                .collect::<Vec<_>>()
        };
        loop {
            let before = served();
            sleep(REST).await;
            if served() == before {
                return;
            }
        }
    }
}
