//! Reads finished segments slowly, again and again. Nobody else reads them before a replay needs them, and then it is late to learn that a disk has lost
//! something.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::Duration;

use super::survey::{OnDamage, Survey};
use super::verify::{VerifyError, verify};
use super::{Damage, Shared};
use crate::storage::StorageErrorKind;

/// A pass begins at most so often.
const EVERY: Duration = Duration::from_hours(24);
/// The first one waits for the time of so many bytes: a store that was just opened has recoveries to serve.
const HEAD_START: usize = 1 << 20;

/// What was found so far.
#[derive(Debug, Default)]
pub(crate) struct Scrubbed {
    /// Bytes that were read.
    pub(crate) bytes: AtomicU64,
}

/// Starts a thread that reads so many bytes in a second. It ends with the sender.
pub(crate) fn start(
    shared: Arc<Shared>,
    scrubbed: Arc<Scrubbed>,
    bytes_per_second: u64,
) -> io::Result<SyncSender<()>> {
    let (end, ended) = sync_channel(0);
    let thread = thread::Builder::new().name("store-scrubber".into());
    thread.spawn(move || {
        let mut pace = |bytes: usize| {
            let nanos = (bytes as u64).saturating_mul(1_000_000_000) / bytes_per_second;
            // After the end the rest of a file is read without a rest.
            let _ = is_over(&ended, Duration::from_nanos(nanos));
        };
        pace(HEAD_START);
        let mut pause = Duration::ZERO;
        while !is_over(&ended, pause) {
            pass(&shared, &scrubbed, &mut pace, &ended);
            pause = EVERY;
        }
    })?;
    Ok(end)
}

fn is_over(ended: &Receiver<()>, wait: Duration) -> bool {
    !matches!(ended.recv_timeout(wait), Err(RecvTimeoutError::Timeout))
}

/// Reads all finished segments once.
fn pass(shared: &Shared, scrubbed: &Scrubbed, pace: &mut dyn FnMut(usize), ended: &Receiver<()>) {
    // In each pass again, as long as nobody mends it.
    let report = |damage: &Damage| {
        shared.report(damage);
        shared.keep(damage);
    };
    let (survey, members) = loop {
        let files = shared.files();
        let mut survey = Survey::new(shared.reader.clone(), OnDamage::EndThere);
        match survey.members(&files) {
            Ok(members) => break (survey, members),
            // A file went while it was looked at.
            Err(_)
                if shared.files().first().map(|first| &first.name)
                    != files.first().map(|first| &first.name) => {}
            Err(error) => {
                tracing::error!(%error, "the files of the store cannot be checked. {}", shared.remedy());
                return;
            }
        }
    };
    survey.damages.iter().for_each(report);
    // The last one is being written, and proven by what is written next.
    for pair in members.headers.windows(2) {
        if is_over(ended, Duration::ZERO) {
            return;
        }
        let mut read = 0;
        let verified = verify(
            &shared.reader,
            &pair[0],
            Some(pair[1].position),
            &mut |bytes| {
                read += bytes as u64;
                pace(bytes);
            },
        );
        scrubbed.bytes.fetch_add(read, Ordering::Relaxed);
        match verified {
            Ok(_) => shared.found_whole(pair[0].segment),
            Err(VerifyError::Storage(error)) if error.kind == StorageErrorKind::NotFound => {}
            Err(VerifyError::Storage(error)) => report(&Damage::new(
                pair[0].segment,
                0,
                &format!("it cannot be read: {error}"),
            )),
            Err(VerifyError::Damaged(damage)) => report(&damage),
        }
    }
}
