//! The budgets of subscriptions and indexed views. All nodes share this process and its two workers.

mod indexes;
mod subscriptions;

use std::path::Path;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use treewarden::app::{App, AppConfig, Context, Entities, Stored};
use treewarden::runtime::{Failure, System};
use treewarden::sharding::Sharding;
use treewarden::supervisor::{Supervisor, Tree};

use crate::app::{NAMES, node_config};
use crate::cluster::until_settled;

/// Three busy nodes on two workers would lose sessions of the default length.
const SESSION: Duration = Duration::from_secs(20);

/// The sizes of the measurements. One with the size 0 is left out.
#[derive(Clone, Copy)]
pub(crate) struct Sizes {
    pub(crate) nodes: usize,
    pub(crate) subscribers: usize,
    pub(crate) rows: u64,
}

#[derive(Serialize, Deserialize, Stored)]
#[stored(name = "bid", version = 1)]
struct Bid {
    bidder: u64,
}

#[derive(Default)]
struct Auction;

#[treewarden::entity(name = "auctions", key = u64, event = Bid)]
impl Auction {
    fn apply(&mut self, _: &Bid) {}

    pub(crate) fn bid(&self, cx: &mut Context<Self>, bidder: u64) {
        cx.persist(Bid { bidder });
    }
}

struct Node {
    auctions: Entities<Auction>,
    system: System,
    sharding: Option<Sharding>,
    tree: Tree,
}

async fn start(
    count: usize,
    data: &Path,
    mut build: impl FnMut(&mut App, &Entities<Auction>) -> Result<(), Failure>,
) -> Result<Vec<Node>, Failure> {
    let mut seed = None;
    let mut nodes = Vec::new();
    for &name in &NAMES[..count] {
        let system = System::new(name);
        let dir = data.join(name);
        let mut config = AppConfig::new("bench").subscriptions_max(usize::MAX);
        if count > 1 {
            config = config.node(node_config(name, seed, &dir)?).session(SESSION);
        }
        let mut app = App::open(&system, config.data_dir(dir)).await?;
        seed = app.node().map(|node| node.local_addr());
        let auctions = app.entities()?;
        let sharding = app.sharding().cloned();
        build(&mut app, &auctions)?;
        let tree = Supervisor::one_for_one("bench").child(app.child());
        nodes.push(Node {
            tree: tree.start(&system).await?,
            auctions,
            system,
            sharding,
        });
    }
    if let Some(sharding) = &nodes[0].sharding {
        until_settled(sharding, count).await?;
    }
    Ok(nodes)
}

async fn stop(nodes: &[Node]) {
    futures_util::future::join_all(nodes.iter().map(|node| node.tree.shutdown())).await;
}

/// Returns the median in microseconds.
fn median(mut times: Vec<Duration>) -> f64 {
    times.sort_unstable();
    times
        .get(times.len() / 2)
        .map_or(f64::NAN, |time| time.as_secs_f64() * 1e6)
}

/// Prints the results as they arrive.
#[derive(Default)]
struct Report {
    is_over_budget: bool,
}

impl Report {
    fn result(&self, name: &str, value: f64) {
        println!("{name:<62} {value:>10.1}");
    }

    fn budget(&mut self, name: &str, value: f64, most: f64) {
        let verdict = if value <= most { "met" } else { "EXCEEDED" };
        println!("{name:<62} {value:>10.1}   at most {most:.1}: {verdict}");
        self.is_over_budget |= value > most;
    }
}

/// Returns whether all budgets were met.
pub(crate) fn run(sizes: Sizes) -> Result<bool, Failure> {
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(2).enable_all().build()?;
    let measuring = runtime.spawn(async move {
        let mut report = Report::default();
        if sizes.subscribers > 0 {
            subscriptions::measure(sizes, &mut report).await?;
        }
        if sizes.rows > 0 {
            indexes::measure(sizes, &mut report).await?;
        }
        Ok(!report.is_over_budget)
    });
    runtime.block_on(measuring)?
}
