//! The cost of an indexed query, before and after its view grows tenfold.

use std::ops::Range;
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use tokio::time::sleep;
use treewarden::app::{CallError, Entities, Index};
use treewarden::runtime::Failure;

use super::{Auction, Bid, Report, Sizes, median, start, stop};
use crate::cluster::data_directory;

/// The rows of each bidder, which one query returns.
const PAGE: u64 = 20;
const QUERIES: u64 = 500;
const CALLERS: usize = 512;

/// Adds the rows of these bidders. Those of one bidder are far apart, in the keys and in the log.
async fn fill(auctions: &Entities<Auction>, bidders: Range<u64>) -> Result<(), CallError> {
    let Range { start, end } = bidders;
    let bid = |key: u64| async move {
        let bid = || auctions.of(key).bid(start + key % (end - start));
        for _ in 0..10 {
            match bid().await {
                Ok(()) => return Ok(()),
                Err(_) => sleep(Duration::from_secs(1)).await,
            }
        }
        bid().await
    };
    let bids = stream::iter(start * PAGE..end * PAGE).map(bid);
    bids.buffer_unordered(CALLERS).try_collect().await
}

/// Returns the median time of a query for a bidder, who is chosen from all of them.
async fn query(index: &Index<Auction, Bid, u64>, bidders: u64) -> Result<f64, Failure> {
    let mut times = Vec::new();
    for number in 0..QUERIES {
        let (bidder, begun) = (number * 2_654_435_761 % bidders, Instant::now());
        let page = index.find(&bidder).limit(PAGE as usize).await?;
        times.push(begun.elapsed());
        if page.rows.len() as u64 != PAGE || page.rows.iter().any(|it| it.1.bidder != bidder) {
            return Err(Failure::msg(format!("bidder {bidder} has the wrong rows")));
        }
    }
    Ok(median(times))
}

pub(super) async fn measure(sizes: Sizes, report: &mut Report) -> Result<(), Failure> {
    let (data, mut built) = (data_directory()?, Vec::new());
    let nodes = start(sizes.nodes, data.path(), |app, auctions| {
        let view = app.view(auctions, "best", |row, _, &Bid { bidder }| {
            *row = Some(Bid { bidder });
        })?;
        built.push((app.index(&view, "bidder", |bid| bid.bidder)?, view));
        Ok(())
    });
    let nodes = nodes.await?;
    let ((index, view), mut times) = (&built[0], Vec::new());
    let few = sizes.rows.div_ceil(10 * PAGE);
    for (first, bidders) in [(0, few), (few, 10 * few)] {
        fill(&nodes[0].auctions, first..bidders).await?;
        while let Err(error) = view.caught_up().await {
            if !view.status().await.is_healthy() {
                return Err(error.into());
            }
        }
        let (time, rows) = (query(index, bidders).await?, bidders * PAGE);
        report.result(&format!("query for {PAGE} of {rows} rows, µs"), time);
        times.push(time);
    }
    report.gate("ratio of the two", times[1] / times[0], 2.0);
    stop(&nodes).await;
    Ok(())
}
