//! The activity of a bulk operation. It lists keys, and hands them to its entity at a limited rate.
//!
//! The entity commits the messages with the cursor, and counts their answers. An attempt keeps only
//! a page of keys, so it can be interrupted or overlap with another at any point.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::{Instant, sleep, sleep_until};
use treewarden_base::backoff::grown;
use treewarden_persistence::actor::cbor;
use treewarden_runtime::Failure;

use super::admin::inspect;
use super::read_models::keys_in_range;
use crate::base::{AppError, CallError};
use crate::client::ask_once;
use crate::entity::{ActivityContext, ActivityOptions, Calling, Functions, Reporter, encode};
use crate::node::Shared;
use crate::protocol::{
    BULK_WINDOW, Batch, Bulk, BulkCounts, BulkProgress, Origin, Outcome, Record, Report, Selected,
};

const PAGE: usize = 1000;
/// Small batches delay other calls least.
const BATCHES_PER_SECOND: u32 = 20;
/// The first and the longest pause while an operation makes no progress.
const POLL: (Duration, Duration) = (Duration::from_millis(5), Duration::from_secs(2));

pub(crate) fn add(functions: &mut Functions, name: &str, per_second: u32) -> Result<(), AppError> {
    if per_second == 0 {
        return Err(AppError::Invalid(format!(
            "the rate of the bulk operation {name:?} is 0; it must be positive"
        )));
    }
    let call = move |cx: ActivityContext, input: &[u8]| {
        let bulk = cbor::decode(input)?;
        Ok(Box::pin(async move {
            let counts = run(&cx.reporter, &bulk, per_second).await?;
            Ok(encode(&Outcome::Done(counts))?)
        }) as Calling)
    };
    let options = ActivityOptions::new()
        .retry_forever()
        .attempt_timeout(Duration::MAX);
    functions.insert(name, None, options, Box::new(call))
}

async fn run(reporter: &Reporter, bulk: &Bulk, per_second: u32) -> Result<BulkCounts, Failure> {
    let (mut listing, mut known, mut stalls) = (Listing::default(), BulkProgress::default(), 0);
    loop {
        let begun = Instant::now();
        let progress =
            cbor::decode::<Option<BulkProgress>>(&send(reporter, Batch::default()).await?);
        // Without a progress, the operation was cancelled, and its entity ignores the result.
        let Some(progress) = progress.map_err(Failure::boxed)? else {
            return Ok(known.counts);
        };
        if progress.sent != known.sent {
            listing.skip_past(&progress.last_key);
        }
        stalls = if progress == known { stalls + 1 } else { 0 };
        known = progress;
        listing.fill(&reporter.shared, bulk).await?;
        if listing.keys.is_empty() && known.unanswered.is_empty() {
            return Ok(known.counts);
        }
        let free = BULK_WINDOW.saturating_sub(known.unanswered.len());
        let count = per_second
            .div_ceil(BATCHES_PER_SECOND)
            .min(free.min(listing.keys.len()) as u32);
        if count > 0 {
            let batch = Batch {
                sent: known.sent,
                entity_type: bulk.entity_type.clone(),
                keys: listing.keys.iter().take(count as usize).cloned().collect(),
                command: bulk.command.clone(),
            };
            send(reporter, batch).await?;
        }
        sleep(grown(POLL.0, POLL.1, 2.0, stalls + 1)).await;
        sleep_until(begun + Duration::from_secs(count.into()) / per_second).await;
    }
}

async fn send(reporter: &Reporter, batch: Batch) -> Result<Bytes, CallError> {
    let (started, report) = (&reporter.started, Report::Batch(batch).encode().into());
    let origin = Origin::Report {
        timer: started.timer.clone(),
    };
    Ok(ask_once(&reporter.shared, &started.entity, report, &origin).await??)
}

/// The selected keys that have not been sent.
#[derive(Default)]
struct Listing {
    keys: VecDeque<String>,
    /// The key after which the next page starts.
    after: Option<String>,
    is_complete: bool,
}

impl Listing {
    fn skip_past(&mut self, last: &Option<String>) {
        match self.keys.iter().position(|it| Some(it) == last.as_ref()) {
            Some(at) => drop(self.keys.drain(..=at)),
            None => {
                *self = Self {
                    after: last.clone(),
                    ..Self::default()
                }
            }
        }
    }

    /// Reads pages until it has a key or has reached the end.
    async fn fill(&mut self, shared: &Arc<Shared>, bulk: &Bulk) -> Result<(), Failure> {
        while self.keys.is_empty() && !self.is_complete {
            let (keys, next) = match &bulk.selected {
                Selected::Index(range) => keys_in_range(shared, range, self.after.take()).await?,
                Selected::Prefix(prefix) => {
                    let after = self.after.take().or_else(|| just_below(prefix));
                    let mut page =
                        inspect::keys(shared, &bulk.entity_type, after.as_deref(), PAGE).await?;
                    page.keys.retain(|key| key.starts_with(prefix));
                    (
                        page.keys,
                        page.next
                            .filter(|key| key < prefix || key.starts_with(prefix)),
                    )
                }
            };
            (self.keys, self.is_complete) = (keys.into(), next.is_none());
            self.after = next;
        }
        Ok(())
    }
}

/// Returns a text that sorts shortly before `prefix`.
fn just_below(prefix: &str) -> Option<String> {
    let mut text = prefix.to_owned();
    if let Some(lower) = ('\0'..text.pop()?).next_back() {
        text.extend([lower, char::MAX]);
    }
    Some(text)
}
