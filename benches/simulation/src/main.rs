//! Measures how much faster than real time a simulated app runs. `TREEWARDEN_SEEDS` sets the number
//! of runs of each scenario.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::{Context, Entities, Stored};
use treewarden::testkit::{Simulation, TestCluster};

const MONTH: Duration = Duration::from_secs(30 * 24 * 3600);
const FAULTS: Duration = Duration::from_secs(120);
const CALL_EVERY: Duration = Duration::from_millis(100);

#[derive(Clone, Default, Serialize, Deserialize, Stored)]
#[stored(name = "counter", version = 1)]
struct Counter(u64);

#[treewarden::entity(name = "counters", key = u64)]
impl Counter {
    pub(crate) fn add(&mut self) {
        self.0 += 1;
    }

    pub(crate) fn add_in_a_month(&self, cx: &mut Context<Self>) {
        cx.timer("add", MONTH, cx.myself().add());
    }

    pub(crate) fn total(&self) -> u64 {
        self.0
    }
}

type Cluster = TestCluster<Entities<Counter>>;

async fn start(nodes: usize) -> Cluster {
    let starting = TestCluster::start(nodes, |app| Ok(app.entities()?));
    starting.await.expect("the app starts")
}

async fn timer() {
    let app = start(1).await;
    let counter = app.node(0).of(1);
    assert_eq!(counter.add_in_a_month().await, Ok(()));
    app.advance(MONTH + Duration::from_secs(1)).await;
    assert_eq!(counter.total().await, Ok(1));
}

/// Starts a fault once a minute, and repairs it after ten seconds.
async fn occasional_faults(cluster: &mut Cluster) {
    for _ in 0..FAULTS.as_secs() / 60 {
        let (node, _) = cluster.inject_random();
        sleep(Duration::from_secs(10)).await;
        cluster.repair(node).await.expect("the node starts");
        sleep(Duration::from_secs(50)).await;
    }
}

async fn constant_faults(cluster: &mut Cluster) {
    cluster.random_faults(FAULTS).await;
}

async fn under_load(nodes: usize, faults: impl AsyncFn(&mut Cluster)) {
    let mut cluster = start(nodes).await;
    let client = cluster.client();
    let load = async {
        loop {
            let counter = client.node().await.of(Simulation::random(0..100));
            tokio::spawn(counter.add().into_future());
            sleep(CALL_EVERY).await;
        }
    };
    tokio::select! {
        () = faults(&mut cluster) => {}
        () = load => {}
    }
}

fn measure(name: &str, ranges: usize, scenario: impl AsyncFn() + Sync) {
    let started = Instant::now();
    let runs = Simulation::new().seeds(3).ranges(&[ranges]).run(scenario);
    let mean = |total: Duration| total.as_secs_f64() / runs.len() as f64;
    let real = mean(started.elapsed());
    let simulated = mean(runs.iter().map(|run| run.elapsed).sum());
    let ratio = simulated / real;
    println!("{name:<32}{ranges:>7}{simulated:>11.0}{real:>9.3}{ratio:>12.0}");
}

fn main() {
    println!("{:<32} ranges  virtual s   real s       ratio", "scenario");
    measure("one node, 30-day timer", 256, timer);
    measure("one node, constant faults", 256, async || {
        under_load(1, constant_faults).await
    });
    for ranges in [256, 8] {
        measure("three nodes, a fault a minute", ranges, async || {
            under_load(3, occasional_faults).await
        });
        measure("three nodes, constant faults", ranges, async || {
            under_load(3, constant_faults).await
        });
    }
}
