//! Subscriptions to entities, and transient state.

mod events;
mod failures;
mod http;
mod states;
mod transient;

use std::ops::RangeInclusive;
use std::time::Duration;

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use treewarden::app::{
    App, Context, Entities, EntityOptions, Position, Presence, Snapshots, Stored, Subscription,
};
use treewarden::runtime::{Failure, System};
use treewarden::testkit::TestCluster;

const SECOND: Duration = Duration::from_secs(1);
const IDLE: Duration = Duration::from_secs(10);
/// An auction deletes its older events after twice this many.
const SNAPSHOT_EVERY: u64 = 1000;

/// The amount, and a comment.
#[derive(Debug, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "bid", version = 1)]
struct Bid(u64, String);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "auction", version = 1)]
struct Auction {
    bids: u64,
}

#[treewarden::entity(
    name = "auctions",
    key = String,
    event = Bid,
    snapshots = Snapshots::every(SNAPSHOT_EVERY).delete_events()
)]
impl Auction {
    fn apply(&mut self, _: &Bid) {
        self.bids += 1;
    }

    /// The amount of each bid is its number.
    pub fn bid(&self, cx: &mut Context<Self>, count: u64, comment_bytes: usize) {
        for amount in self.bids + 1..=self.bids + count {
            cx.persist(Bid(amount, "x".repeat(comment_bytes)));
        }
    }

    pub fn bid_and_delete(&self, cx: &mut Context<Self>) {
        self.bid(cx, 1, 0);
        cx.delete();
    }

    pub fn bid_and_fail(&self, cx: &mut Context<Self>) {
        self.bid(cx, 1, 0);
        std::panic::resume_unwind(Box::new("a bug"));
    }

    pub fn visit_and_fail(&self, cx: &mut Context<Self>) {
        self.visit(cx);
        self.bid_and_fail(cx);
    }

    pub fn here(&self, cx: &mut Context<Self>, user: &str) -> Vec<String> {
        let presence = cx.transient::<Presence>();
        presence.touch(user.into(), 3 * SECOND);
        presence.members().cloned().collect()
    }

    pub fn visit(&self, cx: &mut Context<Self>) -> u32 {
        *cx.transient::<u32>() += 1;
        *cx.transient()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Stored)]
#[stored(name = "job", version = 1)]
struct Job(u8);

#[treewarden::entity(name = "jobs", key = u64)]
impl Job {
    pub fn set(&mut self, cx: &mut Context<Self>, percent: u8) {
        self.0 = percent;
        if percent == 100 {
            cx.delete();
        }
    }
}

#[derive(Clone)]
struct Market {
    auctions: Entities<Auction>,
    jobs: Entities<Job>,
}

fn market(app: &mut App) -> Result<Market, Failure> {
    Ok(Market {
        auctions: app.entities_with(EntityOptions::new().idle_after(IDLE))?,
        jobs: app.entities()?,
    })
}

async fn start(nodes: usize) -> TestCluster<Market> {
    TestCluster::start(nodes, market).await.unwrap()
}

fn lot(app: &TestCluster<Market>, node: usize) -> AuctionClient {
    app.node(node).auctions.of("lot")
}

/// Receives exactly these bids, and returns the position after them.
async fn receive(bids: &mut Subscription<Bid>, amounts: RangeInclusive<u64>) -> Position {
    let mut position = Position::default();
    for amount in amounts {
        let update = timeout(60 * SECOND, bids.recv()).await.unwrap().unwrap();
        position = update.position;
        assert_eq!((position.sequence(), update.value.0), (amount, amount));
    }
    position
}

/// Starts subscriptions, and checks that they have no update.
async fn assert_quiet<'a, T: std::fmt::Debug + 'a>(
    subscriptions: impl IntoIterator<Item = &'a mut Subscription<T>>,
) {
    let waits = subscriptions
        .into_iter()
        .map(|subscription| timeout(SECOND, subscription.recv()));
    for waited in join_all(waits).await {
        waited.unwrap_err();
    }
}

fn metric(system: &System, name: &str, label: &str) -> usize {
    let families = system.metrics().read().into_iter();
    let samples = families
        .filter(|family| family.name == name)
        .flat_map(|family| family.samples);
    let samples = samples.filter(|sample| sample.labels.iter().any(|pair| pair.1 == label));
    let sum = samples
        .map(|sample| sample.value as usize)
        .reduce(|a, b| a + b);
    sum.expect(name)
}
