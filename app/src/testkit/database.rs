//! [`TestDatabase`].

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_persistence::rows::MemoryRows;

use super::TestCluster;
use super::simulation::{Contents, Simulation, World};

/// The shared storage that stands in for PostgreSQL in a [`Simulation`].
///
/// A simulated node uses it if it has any [`database_url`](crate::AppConfig::database_url). It holds
/// the stores of the app, and runs no SQL.
pub struct TestDatabase {
    world: Arc<World>,
    standby: Option<Contents>,
}

impl<T: Send + 'static> TestCluster<T> {
    /// Returns the simulated database, or `None` if no node has used one.
    pub fn database(&self) -> Option<TestDatabase> {
        let world = World::current().filter(|world| world.database.locked().is_used())?;
        Some(TestDatabase {
            world,
            standby: None,
        })
    }
}

impl TestDatabase {
    /// Starts an outage, during which no request succeeds. It loses no commit. As on PostgreSQL, the
    /// stores retry their reads and commits for two minutes.
    pub fn stop(&self) {
        Simulation::note("database: stopped");
        self.world.database.locked().is_down = true;
    }

    /// Ends the outage.
    pub fn resume(&self) {
        Simulation::note("database: resumed");
        self.world.database.locked().is_down = false;
    }

    /// Makes each request of each node take this much longer. Zero ends the fault.
    pub fn set_latency(&self, latency: Duration) {
        Simulation::note(format_args!("database: latency of {latency:?}"));
        self.world.database.locked().latency = latency;
    }

    /// Steps the server's clock by this many seconds. The leases of replicas expire by that clock.
    pub fn step_clock(&self, seconds: i64) {
        Simulation::note(format_args!("database: the clock steps by {seconds} s"));
        self.world.database.locked().clock_offset += seconds;
    }

    /// Makes this handle's next [failover](Self::fail_over) lose all commits from now on.
    pub fn stop_replication(&mut self) {
        Simulation::note("database: the standby falls behind");
        self.standby = Some(self.world.database.locked().contents.clone());
    }

    /// Returns the number of requests that the database has executed.
    #[must_use]
    pub fn requests(&self) -> u64 {
        self.world.database.locked().requests
    }

    /// Lets `change` damage the rows of each store. Not part of the public API.
    #[doc(hidden)]
    pub fn damage(&self, change: impl FnMut(&mut MemoryRows)) {
        self.world.database.locked().rows().for_each(change);
    }

    /// Replaces the server with its standby. Each running node reports a rollback.
    pub fn fail_over(&mut self) {
        Simulation::note("database: failing over");
        let mut database = self.world.database.locked();
        let standby = self
            .standby
            .take()
            .unwrap_or_else(|| database.contents.clone());
        database.fail_over_to(standby);
    }
}

impl fmt::Debug for TestDatabase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestDatabase").finish_non_exhaustive()
    }
}
