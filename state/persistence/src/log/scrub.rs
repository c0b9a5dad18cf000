//! The scrubber, which verifies finished segments periodically at a limited rate. Without it, a
//! segment would not be read until a replay needs it, and damage would be discovered too late.

use std::sync::Arc;
use std::time::Duration;

use super::Shared;
use super::survey::{OnDamage, Survey};
use super::verify::{VerifyError, verify};
use crate::common::error::Damage;
use crate::common::pacer::Pacer;
use crate::pool::{self, AbortOnDrop, Lane, Task};
use crate::storage::StorageErrorKind;

/// The pause between two passes.
pub(crate) const EVERY: Duration = Duration::from_hours(24);
/// The first pass is delayed by the time that scrubbing this many bytes takes, because a store that
/// was just opened is busy with recoveries.
const HEAD_START: u64 = 1 << 20;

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

/// Verifies all finished segments once. It logs and records the damage that it finds, and clears
/// the record of each intact segment. It repairs nothing.
async fn pass(shared: &Shared, pacer: &mut Pacer) {
    // Damage is logged in every pass until it is repaired.
    let report = |damage: &Damage| {
        shared.report(damage);
        shared.keep(damage);
    };

    let (survey, members) = loop {
        let files = shared.files();
        // In this mode, the survey collects damage instead of failing.
        let mut survey = Survey::new(shared.reader.clone(), OnDamage::EndThere);
        match survey.members(&files).await {
            Ok(members) => break (survey, members),
            // Compaction retires the oldest segment first. If the first file has changed, the error
            // may come from a removal during the survey, so retry.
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
        // This makes the next open read the tables of all segments.
        shared.distrust_index();
        report(damage);
    }

    // The last segment is skipped. It is still being written, and later writes prove its frames.
    for pair in members.headers.windows(2) {
        let header = &pair[0];
        let bound = Some(pair[1].position);
        let verified = verify(&shared.reader, header, bound, Some(pacer)).await;
        match verified {
            Ok(_) => shared.found_whole(header.segment),
            // Compaction may have retired the segment since the survey.
            Err(VerifyError::Storage(error)) if error.kind == StorageErrorKind::NotFound => {}
            // The offset of the failed read is unknown, so the damage is placed at the start.
            Err(VerifyError::Storage(error)) => report(&Damage::new(
                header.segment,
                0,
                &format!("it cannot be read: {error}"),
            )),
            Err(VerifyError::Damaged(damage)) => {
                // The damage may be in the segment's table. An open from a checkpoint would not
                // read that table, and so would not rewrite it.
                shared.distrust_index();
                report(&damage);
            }
        }
    }
}
