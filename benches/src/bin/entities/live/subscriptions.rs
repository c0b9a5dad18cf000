//! The streams, the memory and the delay of subscriptions.
//!
//! The bidder runs on the entity's owner, so the time of its reply stands for that of the commit.

use std::time::{Duration, Instant};

use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use treewarden::app::{Subscribe, SubscriptionError};
use treewarden::runtime::Failure;
use treewarden_bench_support::memory::bytes_in;

use super::{AuctionClient, Node, Report, Sizes, median, start, stop};
use crate::cluster::data_directory;

/// The numbers of bids with one subscriber, and with all.
const BIDS: (usize, usize) = (300, 20);
const IDLE_BYTES_MAX: f64 = 2000.0;
const TIMEOUT: Duration = Duration::from_secs(60);

/// Returns the resident memory without the program's code, which the kernel can drop at any time.
fn resident_bytes() -> u64 {
    bytes_in("/proc/self/status", "RssAnon:")
}

/// Each subscriber has a task, as it would in a server.
struct Audience {
    tasks: JoinSet<Result<(), SubscriptionError>>,
    sender: mpsc::UnboundedSender<Instant>,
    arrivals: mpsc::UnboundedReceiver<Instant>,
}

impl Audience {
    /// Adds a subscriber, and waits until it is running.
    async fn add(&mut self, auction: AuctionClient) -> Result<(), Failure> {
        let mut bids = auction.subscribe(auction.current_position().await?);
        let arrivals = self.sender.clone();
        let (started, running) = oneshot::channel();
        self.tasks.spawn(async move {
            let _ = started.send(());
            loop {
                bids.recv().await?;
                let _ = arrivals.send(Instant::now());
            }
        });
        Ok(running.await?)
    }

    /// Adds a subscriber for each key, on the nodes in turn. Returns the bytes that each takes.
    async fn grow(&mut self, nodes: &[Node], keys: &[u64]) -> Result<f64, Failure> {
        let before = resident_bytes();
        for (index, key) in keys.iter().enumerate() {
            self.add(nodes[index % nodes.len()].auctions.of(key))
                .await?;
        }
        sleep(Duration::from_secs(1)).await;
        Ok(resident_bytes().saturating_sub(before) as f64 / keys.len() as f64)
    }

    /// Returns the median latency of a bid, and the median delay from its reply to a subscriber.
    async fn bid(
        &mut self,
        auction: &AuctionClient,
        bids: usize,
        subscribers: usize,
    ) -> Result<(f64, f64), Failure> {
        let mut latencies = Vec::new();
        let mut delays = Vec::new();
        for _ in 0..bids {
            let begun = Instant::now();
            auction.bid(0).await?;
            let replied = Instant::now();
            latencies.push(replied - begun);
            for _ in 0..subscribers {
                let arrived = timeout(TIMEOUT, self.arrivals.recv()).await?;
                delays.extend(arrived.map(|at| at.saturating_duration_since(replied)));
            }
        }
        Ok((median(latencies), median(delays)))
    }
}

/// Returns the average of a metric over the nodes.
fn per_node(nodes: &[Node], name: &str) -> f64 {
    let families = nodes.iter().flat_map(|node| node.system.metrics().read());
    let samples = families
        .filter(|family| family.name == name)
        .flat_map(|family| family.samples);
    samples.map(|sample| sample.value).sum::<f64>() / nodes.len() as f64
}

/// Returns a key that a node owns.
fn key_on(node: &Node) -> Result<u64, Failure> {
    let Some(sharding) = &node.sharding else {
        return Ok(0);
    };
    let own = Some(sharding.report().node);
    let is_own = |key: &u64| {
        sharding
            .locate(&key.to_string())
            .owner
            .map(|owner| owner.to_string())
            == own
    };
    let key = (0..1000).find(is_own);
    key.ok_or_else(|| Failure::msg("the first node owns no key"))
}

pub(super) async fn measure(sizes: Sizes, report: &mut Report) -> Result<(), Failure> {
    let data = data_directory()?;
    let nodes = start(sizes.nodes, data.path(), |_, _| Ok(())).await?;
    // This opens all stores, whose memory must not count as that of the subscriptions.
    nodes[0].auctions.keys(None, 1).await?;
    let key = key_on(&nodes[0])?;
    let count = sizes.subscribers;
    let auction = nodes[0].auctions.of(key);
    let (sender, arrivals) = mpsc::unbounded_channel();
    let mut audience = Audience {
        tasks: JoinSet::new(),
        sender,
        arrivals,
    };
    let (command, _) = audience.bid(&auction, BIDS.0, 0).await?;
    audience
        .add(nodes[sizes.nodes - 1].auctions.of(key))
        .await?;
    let (watched, delay) = audience.bid(&auction, BIDS.0, 1).await?;
    report.result("command without a subscriber, µs", command);
    report.result("command with one subscriber, µs", watched);
    report.budget("delay to that subscriber, µs", delay, command);

    let bytes = audience.grow(&nodes, &vec![key; count]).await?;
    let name = "idle subscription with its task, bytes";
    report.budget(name, bytes, IDLE_BYTES_MAX);
    let streams = per_node(&nodes, "app_subscription_streams");
    let name = format!("streams per node for {count} subscribers");
    report.budget(&name, streams, 1.0);
    let others: Vec<_> = (key + 1..).take(count).collect();
    let bytes = audience.grow(&nodes, &others).await?;
    report.result(
        "only subscription of an entity, with the owner's part, bytes",
        bytes,
    );

    let sent = || per_node(&nodes, "app_subscription_events_sent_total");
    let before = sent();
    let (command, delay) = audience.bid(&auction, BIDS.1, count + 1).await?;
    let copies = (sent() - before).round() / BIDS.1 as f64;
    report.budget("copies of an event sent to each node", copies, 1.0);
    report.result(&format!("command with {count} subscribers, µs"), command);
    report.result("delay to those subscribers, µs", delay);
    audience.tasks.shutdown().await;
    stop(&nodes).await;
    Ok(())
}
