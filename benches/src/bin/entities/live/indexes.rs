//! The cost of an indexed query, in two apps of which one has ten times the rows.

use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use tempfile::TempDir;
use tokio::time::sleep;
use treewarden::app::{CallError, Entities, Index};
use treewarden::runtime::Failure;

use super::{Auction, Bid, Node, Report, Sizes, median, start, stop};
use crate::cluster::data_directory;

/// The rows of each bidder, which one query returns.
const PAGE: u64 = 20;
const QUERIES: u64 = 2000;
/// The apps take turns after this many queries.
const TURN: usize = 100;
const CALLERS: usize = 512;

/// Adds the rows of this many bidders. Those of one bidder are far apart, in the keys and in the
/// log.
async fn fill(auctions: &Entities<Auction>, bidders: u64) -> Result<(), CallError> {
    let bid = |key: u64| async move {
        let bid = || auctions.of(key).bid(key % bidders);
        for _ in 0..10 {
            match bid().await {
                Ok(()) => return Ok(()),
                Err(_) => sleep(Duration::from_secs(1)).await,
            }
        }
        bid().await
    };
    let bids = stream::iter(0..bidders * PAGE).map(bid);
    bids.buffer_unordered(CALLERS).try_collect().await
}

/// A running app whose view is complete.
struct Filled {
    nodes: Vec<Node>,
    index: Index<Auction, Bid, u64>,
    bidders: u64,
    _data: TempDir,
}

impl Filled {
    async fn start(nodes: usize, bidders: u64) -> Result<Self, Failure> {
        let data = data_directory()?;
        let mut built = Vec::new();
        let nodes = start(nodes, data.path(), |app, auctions| {
            let view = app.view(auctions, "best", |row, _, &Bid { bidder }| {
                *row = Some(Bid { bidder });
            })?;
            built.push((app.index(&view, "bidder", |bid| bid.bidder)?, view));
            Ok(())
        });
        let nodes = nodes.await?;
        let (index, view) = built.swap_remove(0);
        fill(&nodes[0].auctions, bidders).await?;
        while let Err(error) = view.caught_up().await {
            if !view.status().await.is_healthy() {
                return Err(error.into());
            }
        }
        Ok(Self {
            nodes,
            index,
            bidders,
            _data: data,
        })
    }

    /// Returns the time of a query. Successive numbers select bidders that are far apart.
    async fn query(&self, number: u64) -> Result<Duration, Failure> {
        let bidder = number * 2_654_435_761 % self.bidders;
        let begun = Instant::now();
        let page = self.index.find(&bidder).limit(PAGE as usize).await?;
        let time = begun.elapsed();
        if page.rows.len() as u64 != PAGE || page.rows.iter().any(|row| row.1.bidder != bidder) {
            return Err(Failure::msg(format!("bidder {bidder} has the wrong rows")));
        }
        Ok(time)
    }
}

pub(super) async fn measure(sizes: Sizes, report: &mut Report) -> Result<(), Failure> {
    let few = sizes.rows.div_ceil(10 * PAGE);
    let large = Filled::start(sizes.nodes, 10 * few).await?;
    let apps = [Filled::start(sizes.nodes, few).await?, large];
    let mut times = [Vec::new(), Vec::new()];
    for first in (0..QUERIES).step_by(TURN) {
        for (app, times) in apps.iter().zip(&mut times) {
            for number in (first..).take(TURN) {
                times.push(app.query(number).await?);
            }
        }
    }
    let times = times.map(median);
    for (app, time) in apps.iter().zip(times) {
        let rows = app.bidders * PAGE;
        report.result(&format!("query for {PAGE} of {rows} rows, µs"), time);
        stop(&app.nodes).await;
    }
    report.budget("ratio of the two", times[1] / times[0], 2.0);
    Ok(())
}
