//! The scrubber, which verifies finished segments periodically at a limited rate. Without it, a
//! segment would not be read until a replay needs it, and damage would be discovered too late.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use treewarden_base::env::{self, PerProcess};
use treewarden_base::sync::MutexExt;

use super::survey::{OnDamage, Survey};
use super::verify::{VerifyError, verify};
use super::{Damage, Shared};
use crate::pool::{self, AbortOnDrop, Lane, Task};
use crate::storage::StorageErrorKind;

/// The pause between two passes.
pub(crate) const EVERY: Duration = Duration::from_hours(24);
/// The first pass is delayed by the time that scrubbing this many bytes takes, because a store that
/// was just opened is busy with recoveries.
const HEAD_START: u64 = 1 << 20;
/// The bytes per second that all stores of the process share, unless a store has a higher rate.
const SHARED_RATE: u64 = 16 << 20;
/// Starting a pass counts as this many bytes, which staggers stores that were opened together.
const START_COST: u64 = 128 << 10;

/// The instant until which the shared rate is used up by the bytes that all stores have scrubbed.
static SHARED_UNTIL: PerProcess<Mutex<Option<Instant>>> = PerProcess::new(Mutex::default);

/// The counters of a store's scrubber.
#[derive(Debug, Default)]
pub(crate) struct Scrubbed {
    /// Bytes that were read.
    pub(crate) bytes: AtomicU64,
}

/// Limits the rate at which a store is scrubbed.
pub(crate) struct Pacer {
    bytes_per_second: u64,
    scrubbed: Arc<Scrubbed>,
    /// The bytes that were read since the last pause.
    owed: u64,
}

impl Pacer {
    pub(crate) fn new(bytes_per_second: u64, scrubbed: Arc<Scrubbed>) -> Self {
        Self {
            bytes_per_second,
            scrubbed,
            owed: 0,
        }
    }

    pub(crate) fn time_for(&self, bytes: u64) -> Duration {
        time_for(bytes, self.bytes_per_second)
    }

    /// Waits for the turn to start a pass.
    pub(crate) async fn stagger(&self) {
        pool::sleep(self.reserve_shared(START_COST)).await;
    }

    pub(crate) fn count(&mut self, bytes: u64) {
        self.owed += bytes;
        self.scrubbed.bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    /// Waits until both the store's rate and the shared rate allow another read.
    pub(crate) async fn pause(&mut self) {
        let bytes = std::mem::take(&mut self.owed);
        let own = time_for(bytes, self.bytes_per_second);
        pool::sleep(own.max(self.reserve_shared(bytes))).await;
    }

    /// Returns how long `bytes` must wait for their share of the shared rate.
    fn reserve_shared(&self, bytes: u64) -> Duration {
        let shared = SHARED_UNTIL.get();
        let now = env::now();
        let mut until = shared.locked();
        let start = until.map_or(now, |until| until.max(now));
        *until = Some(start + time_for(bytes, self.bytes_per_second.max(SHARED_RATE)));
        start - now
    }
}

fn time_for(bytes: u64, bytes_per_second: u64) -> Duration {
    Duration::from_nanos(bytes.saturating_mul(1_000_000_000) / bytes_per_second)
}

/// Scrubs a log in the background until the result is dropped.
pub(crate) fn start(shared: Arc<Shared>, mut pacer: Pacer) -> AbortOnDrop {
    AbortOnDrop(Task::spawn(Lane::Background, async move {
        pool::sleep(pacer.time_for(HEAD_START)).await;
        loop {
            pacer.stagger().await;
            // Boxed, so that the task is small between passes.
            Box::pin(pass(&shared, &mut pacer)).await;
            if let Err(error) = Box::pin(shared.scrub_index(&mut pacer)).await {
                crate::log_limited!(warn, %error, "failed to verify the index of a store");
            }
            pool::sleep(EVERY).await;
        }
    }))
}

/// Reads all finished segments once.
async fn pass(shared: &Shared, pacer: &mut Pacer) {
    // Damage is logged in every pass until it is repaired.
    let report = |damage: &Damage| {
        shared.report(damage);
        shared.keep(damage);
    };
    let (survey, members) = loop {
        let files = shared.files();
        let mut survey = Survey::new(shared.reader.clone(), OnDamage::EndThere);
        match survey.members(&files).await {
            Ok(members) => break (survey, members),
            // A file was removed during the survey, so retry.
            Err(_)
                if shared.files().first().map(|first| &first.name)
                    != files.first().map(|first| &first.name) => {}
            Err(error) => {
                tracing::error!(%error, "the files of the store cannot be checked. {}", shared.remedy());
                return;
            }
        }
    };
    for damage in &survey.damages {
        shared.distrust_index();
        report(damage);
    }
    // The last segment is skipped. It is still being written, and later writes prove its frames.
    for pair in members.headers.windows(2) {
        let verified = verify(
            &shared.reader,
            &pair[0],
            Some(pair[1].position),
            Some(pacer),
        )
        .await;
        match verified {
            Ok(_) => shared.found_whole(pair[0].segment),
            Err(VerifyError::Storage(error)) if error.kind == StorageErrorKind::NotFound => {}
            Err(VerifyError::Storage(error)) => report(&Damage::new(
                pair[0].segment,
                0,
                &format!("it cannot be read: {error}"),
            )),
            Err(VerifyError::Damaged(damage)) => {
                shared.distrust_index();
                report(&damage);
            }
        }
    }
}
