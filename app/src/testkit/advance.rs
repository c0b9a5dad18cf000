//! Skips the virtual time between the durable timers of a simulated [`TestCluster`].

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::TestCluster;
use super::simulation::{Simulation, World};

/// How long the nodes run before a skip, so that the effects of a timer finish.
const SETTLE: Duration = Duration::from_secs(1);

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
    /// Idempotency keys expire too. In a cluster, each skip causes a failover.
    ///
    /// # Panics
    ///
    /// Panics outside a [`Simulation`].
    pub async fn advance(&self, duration: Duration) {
        World::expect();
        Simulation::note(format_args!("advancing by {duration:?}"));
        let Pace { margin, skips } = if self.nodes.len() == 1 {
            SINGLE
        } else {
            CLUSTER
        };
        let end = Instant::now() + duration;
        while Instant::now() < end {
            sleep(SETTLE.min(end - Instant::now())).await;
            let running = self.nodes.iter().flat_map(|slot| &slot.running);
            let timers = running.clone().filter_map(|running| running.next_timer());
            let idle = timers.fold(end - Instant::now(), Duration::min);
            if idle > 4 * margin {
                let skip = (idle - margin).min(duration / skips).as_millis() as u64;
                let mut skip = Duration::from_millis(skip);
                if self.nodes.len() > 1 {
                    running.for_each(|running| running.prepare_skip(skip));
                    sleep(SETTLE).await;
                    skip -= SETTLE;
                }
                tokio::time::advance(skip).await;
                sleep(margin).await;
            }
        }
    }
}
