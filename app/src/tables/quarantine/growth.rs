//! Warns the other nodes of work that may be about to exhaust the memory of this process.
//!
//! The OOM killer leaves no time for a record. A thread therefore samples the work that is being
//! polled, and announces work during which the process grows quickly. A peer uses that notice only
//! if it gets the work's range soon afterwards, so a false alarm causes no write.

use std::io;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::abort::{Work, is_watching, polled_work};
use crate::base::memory::resident;
use crate::protocol::Suspect;

const SAMPLE_EVERY: Duration = Duration::from_millis(25);
/// Work is announced when the process has grown by this much since it was first sampled, and again
/// whenever that growth has doubled.
const GROWTH_MIN: u64 = 32 << 20;

struct Sampled {
    work: Weak<Work>,
    resident: u64,
    announce_at: u64,
}

/// Starts the thread if the process records aborts, unless it already has one.
#[allow(clippy::disallowed_methods, reason = "watches the real process")]
pub(crate) fn start_warning_peers() -> io::Result<()> {
    if !is_watching() {
        return Ok(());
    }
    if tokio::runtime::Handle::current().metrics().num_workers() < 2 {
        tracing::warn!(
            target: "treewarden::app",
            "with one worker thread, a stack overflow cannot be recorded and may also kill the \
             next node; set TOKIO_WORKER_THREADS=2"
        );
    }
    static IS_STARTED: Mutex<bool> = Mutex::new(false);
    let mut is_started = IS_STARTED.locked();
    if !*is_started {
        std::thread::Builder::new()
            .name("memory-watch".into())
            .spawn(keep_sampling)?;
        *is_started = true;
    }
    Ok(())
}

#[allow(clippy::disallowed_methods, reason = "runs on a real thread")]
fn keep_sampling() {
    let mut sampled: Vec<Sampled> = Vec::new();
    loop {
        std::thread::sleep(SAMPLE_EVERY);
        sampled.retain(|sample| sample.work.strong_count() > 0);
        let polled = polled_work();
        let Some(resident) = polled.first().and_then(|_| resident()) else {
            continue;
        };
        for work in polled {
            let weak = Arc::downgrade(&work);
            match sampled.iter_mut().find(|sample| sample.work.ptr_eq(&weak)) {
                None => sampled.push(Sampled {
                    work: weak,
                    resident,
                    announce_at: resident + GROWTH_MIN,
                }),
                Some(known) if resident >= known.announce_at => {
                    known.announce_at = resident + (resident - known.resident);
                    announce(&work);
                }
                Some(_) => {}
            }
        }
    }
}

fn announce(work: &Work) {
    let agreement = work.holds.quarantine.agreement.clone();
    let range = work.holds.range;
    let suspect = Suspect::after(&(work.subject)(), None, now_ms());
    task::spawn_on(&work.runtime, async move {
        agreement.announce(range, &suspect).await
    });
}
