//! Finds and records the work inside which the process aborts.
//!
//! Each thread publishes the work that it is polling. While an abort is delayed, all other threads
//! move on, so the poll that does not end is the cause.
#![cfg_attr(
    not(target_os = "linux"),
    allow(dead_code, reason = "only Linux delays an abort")
)]

use std::future::poll_fn;
use std::io::{self, Write};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use tokio::runtime::Handle;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_persistence::outbox::plumbing::now_ms;

use crate::protocol::{Subject, Suspect};
use crate::tables::Holds;

/// How long other threads get to end their polls.
const SETTLE_PAUSE: Duration = Duration::from_millis(100);
/// The most such pauses, if several polls remain.
const SETTLE_ROUNDS: u32 = 5;

static IS_WATCHING: AtomicBool = AtomicBool::new(false);
static SLOTS: Mutex<Vec<Weak<Slot>>> = Mutex::new(Vec::new());

thread_local! {
    static SLOT: Arc<Slot> = {
        let slot = Arc::default();
        let mut slots = SLOTS.locked();
        slots.retain(|slot| slot.strong_count() > 0);
        slots.push(Arc::downgrade(&slot));
        slot
    };
}

/// The work that a thread is polling, and a number that changes with each poll.
type Slot = Mutex<(Option<Arc<Work>>, u64)>;

pub(super) struct Work<S: ?Sized = dyn Fn() -> Subject + Send + Sync> {
    pub(super) holds: Arc<Holds>,
    pub(super) runtime: Handle,
    pub(super) subject: S,
}

/// Installs the handler of `SIGABRT`, unless the process has it.
pub(crate) fn record_aborts() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    if !IS_WATCHING.swap(true, Ordering::Relaxed) {
        super::signal::before_abort(record)?;
    }
    Ok(())
}

pub(crate) fn is_watching() -> bool {
    IS_WATCHING.load(Ordering::Relaxed)
}

/// Runs `future`, and records `subject` in `holds` if the process aborts inside it.
pub(crate) fn watched<F: Future + Unpin>(
    holds: &Arc<Holds>,
    subject: impl Fn() -> Subject + Send + Sync + 'static,
    mut future: F,
) -> impl Future<Output = F::Output> {
    let work = is_watching().then(|| -> Arc<Work> {
        let holds = holds.clone();
        let runtime = Handle::current();
        Arc::new(Work {
            holds,
            runtime,
            subject,
        })
    });
    poll_fn(move |cx| {
        let _polling = work.clone().map(|work| Polling(publish(Some(work))));
        Pin::new(&mut future).poll(cx)
    })
}

/// Replaces this thread's work, and returns the previous one.
fn publish(work: Option<Arc<Work>>) -> Option<Arc<Work>> {
    SLOT.with(|slot| {
        let mut slot = slot.locked();
        slot.1 += 1;
        std::mem::replace(&mut slot.0, work)
    })
}

/// Restores the previous work at the end of a poll, also after a panic.
struct Polling(Option<Arc<Work>>);

impl Drop for Polling {
    fn drop(&mut self) {
        publish(self.0.take());
    }
}

/// Returns the work that is being polled.
pub(super) fn polled_work() -> Vec<Arc<Work>> {
    let current = |slot: &Weak<Slot>| slot.upgrade()?.locked().0.clone();
    SLOTS.locked().iter().filter_map(current).collect()
}

/// Returns the work whose current poll does not end.
#[allow(clippy::disallowed_methods, reason = "only a real process aborts")]
fn stopped_work() -> Vec<Arc<Work>> {
    let current = |slot: &Weak<Slot>| {
        let slot = slot.upgrade()?;
        let (work, poll) = slot.locked().clone();
        Some((slot, poll, work?))
    };
    let mut polls: Vec<_> = SLOTS.locked().iter().filter_map(current).collect();
    for round in 0..SETTLE_ROUNDS {
        if polls.len() > usize::from(round > 0) {
            std::thread::sleep(SETTLE_PAUSE);
            polls.retain(|(slot, poll, _)| slot.locked().1 == *poll);
        }
    }
    polls.into_iter().map(|(_, _, work)| work).collect()
}

fn record() {
    let (recording, recorded) = std::sync::mpsc::channel::<()>();
    let mut lines = String::new();
    for work in stopped_work() {
        let holds = work.holds.clone();
        let subject = (work.subject)();
        let recording = recording.clone();
        lines += &format!("treewarden: the process is aborting inside the {subject}\n");
        task::spawn_on(&work.runtime, async move {
            store(&holds, &subject).await;
            drop(recording);
        });
    }
    // The log may be buffered, and nothing is left to do about an error.
    let _ = io::stderr().write_all(lines.as_bytes());
    drop(recording);
    let _ = recorded.recv();
}

/// The aborting thread can hold up a task that the store or a link needs, so both are used.
async fn store(holds: &Holds, subject: &Subject) {
    let suspect = holds.change(|state| {
        let mut suspect = match state.suspect(subject) {
            Some(counted) if state.on_trial.contains_key(subject) => counted.clone(),
            before => Suspect::after(subject, before, now_ms()),
        };
        suspect.has_aborted = true;
        suspect.crashes = suspect.crashes.max(1);
        suspect.clone().merge_into(&mut state.stored.suspects);
        // The end of a trial must not remove this record.
        state.on_trial.remove(subject);
        suspect
    });
    holds.quarantine.is_aborting.send_replace(true);
    let announcing = holds.quarantine.agreement.announce(holds.range, &suspect);
    let _ = tokio::join!(holds.save(), announcing, holds.quarantine.drain.recorded());
}
