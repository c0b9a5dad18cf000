//! A test suite that every [`Storage`] must pass. Run it on your own backend:
//!
//! ```
//! use treewarden_persistence::{conformance, storage::SimulatedDisk};
//!
//! // Each case gets its own disk. The inner closure reopens it, as a restarted process does.
//! conformance::run(|case| {
//!     let disk = SimulatedDisk::seeded(case);
//!     move || disk.storage()
//! });
//! ```
//!
//! The suite covers the storage operations, journals (order, ranges, group commit, deletion and
//! sizes), snapshots and states. The storage operations are tested through the blocking methods and
//! through the [asynchronous](crate::storage::AsyncStorage) ones, outside a tokio runtime.

mod asynchronous;
mod journals;
mod snapshots;
mod verbs;

use self::asynchronous::ThroughAsync;
use crate::storage::Storage;
use crate::{Event, Journal, NewEvent, Store, StoreOptions};

/// Runs all test cases.
///
/// `storages` is called with a different number for each case. It returns a function that opens the
/// same, initially empty storage each time.
///
/// # Panics
///
/// Panics with the name of the case that the storage fails.
pub fn run<S, F>(mut storages: impl FnMut(u64) -> F)
where
    S: Storage,
    F: FnMut() -> S,
{
    let mut number = 0;
    let mut case = |name: &str, test: &dyn Fn(Open<'_>)| {
        number += 1;
        let mut open = storages(number);
        let mut open = || -> Box<dyn Storage> { Box::new(open()) };
        let outcome = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| test(&mut open)));
        if let Err(panic) = outcome {
            eprintln!("the storage fails the case {number}, {name:?}");
            std::panic::resume_unwind(panic);
        }
    };
    for (name, test) in verbs::CASES {
        case(name, test);
    }
    for (name, test) in journals::CASES.iter().chain(snapshots::CASES) {
        case(name, &|open| test(&mut Reopened { open, store: None }));
    }
    for (name, test) in verbs::CASES {
        case(&format!("{name}, asynchronously"), &|open| {
            test(&mut || Box::new(ThroughAsync(open())));
        });
    }
}

/// A function that opens the storage of a test case, each time that it is called.
type Open<'o> = &'o mut dyn FnMut() -> Box<dyn Storage>;

/// A named test case for a whole store.
type Case = (&'static str, fn(&mut Reopened<'_>));

/// A store that can be closed and opened again.
struct Reopened<'o> {
    open: Open<'o>,
    store: Option<Store>,
}

impl Reopened<'_> {
    /// Opens the store, after closing it if it was open.
    fn reopen(&mut self) -> Store {
        if let Some(store) = self.store.take() {
            store.close_blocking().expect("it closes");
        }
        let storage = (self.open)();
        let store = StoreOptions::new().open_blocking(storage);
        let store = store.expect("it opens");
        self.store = Some(store.clone());
        store
    }
}

/// Returns the events of a journal, each as `sequence:payload`.
fn texts(journal: &Journal, sequences: impl std::ops::RangeBounds<u64>) -> Vec<String> {
    let mut replay = journal.replay(sequences);
    let mut texts = Vec::new();
    while let Some(events) = replay.next_blocking().expect("it reads") {
        let text = |event: Event<'_>| {
            let payload = String::from_utf8_lossy(event.payload);
            format!("{}:{payload}", event.sequence)
        };
        texts.extend(events.iter().map(text));
    }
    texts
}

fn event(payload: &str) -> NewEvent<'_> {
    NewEvent::new("said", 1, payload.as_bytes())
}
