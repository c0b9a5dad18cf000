//! A service that sets no option loses no data, and gives no wrong answer.

mod arguments;
mod entity_types;
mod fields;
mod indexes;
mod outages;
mod places;
mod replacement;

use std::any::Any;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::DurableEntity;
use treewarden::app::prelude::*;
use treewarden::testkit::{Simulation, TestCluster, TestClusterBuilder};

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_mins(1);
const HOUR: Duration = Duration::from_hours(1);
const DAY: Duration = Duration::from_hours(24);
const DATABASE: &str = "postgres://simulated";

/// The handles of a release. Their type differs between the releases of one test.
type Handles = Box<dyn Any + Send>;
type Cluster = TestCluster<Handles>;

fn simulation() -> Simulation {
    Simulation::new().ranges(&[8]).time_limit(100 * DAY)
}

#[track_caller]
fn simulate_days(test: impl AsyncFn() + Sync) {
    simulation().run(test);
}

/// A release with one entity type.
fn release<E: DurableEntity>(app: &mut App) -> Result<Handles, Failure> {
    Ok(Box::new(app.entities::<E>()?))
}

fn handles<T: Clone + 'static>(cluster: &Cluster) -> T {
    let handles = cluster.node(0).downcast_ref::<T>();
    handles.expect("the release has these handles").clone()
}

fn entities<E: DurableEntity>(cluster: &Cluster) -> Entities<E> {
    handles(cluster)
}

/// Replaces the release of the first node.
async fn deploy(
    cluster: &mut Cluster,
    next: impl Fn(&mut App) -> Result<Handles, Failure> + Send + Sync + 'static,
) -> Result<(), Failure> {
    if cluster.running().contains(&0) {
        cluster.stop(0).await;
    }
    cluster.restart_with(0, next).await
}

fn health(cluster: &Cluster) -> String {
    format!("{:?}", cluster.system(0).health().read())
}

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "account", version = 1)]
struct Account {
    cents: i64,
}

#[treewarden::entity(name = "accounts", key = u64)]
impl Account {
    pub fn add(&mut self, cents: i64) {
        self.cents += cents;
    }

    pub fn balance(&self) -> i64 {
        self.cents
    }
}
