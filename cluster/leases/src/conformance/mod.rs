//! The test suite that every lease provider must pass. Use it to test your own provider:
//!
//! ```
//! use std::sync::Arc;
//! use std::time::Duration;
//! use treewarden_base::lease::Lease;
//! use treewarden_leases::conformance::{self, Subject};
//! use treewarden_leases::memory::Memory;
//!
//! struct InMemory(Memory);
//!
//! impl Subject for InMemory {
//!     fn client(&self) -> Arc<dyn Lease> {
//!         Arc::new(self.0.clone())
//!     }
//!     fn ttl(&self) -> Duration {
//!         Duration::from_millis(100)
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")] async fn main() {
//! conformance::run(&InMemory(Memory::new())).await;
//! # }
//! ```
//!
//! The suite covers acquiring, renewing and releasing leases, expiry, server outages, and random
//! scripts whose results are compared with [`Memory`](crate::memory::Memory).
//!
//! No case depends on the speed of the machine. If a lease may have expired before a response
//! arrived, the case restarts with twice the TTL.

mod ending;
mod outages;
mod script;
mod subject;
mod taking;

use std::panic::AssertUnwindSafe;
use std::pin::Pin;

use futures_util::FutureExt as _;
use futures_util::future::join_all;

pub use subject::Subject;
use subject::{Bench, TooSlow};

/// The maximum number of runs of one case.
const TRIES: u32 = 6;

/// The future of a running case.
type Outcome<'b> = Pin<Box<dyn Future<Output = Result<(), TooSlow>> + Send + 'b>>;
/// A case, and its name.
type Case = (&'static str, for<'b> fn(&'b Bench<'b>) -> Outcome<'b>);

/// Builds a list of cases from their names and functions.
macro_rules! cases {
    ($($name:literal => $case:path,)*) => {
        &[$(($name, |bench| Box::pin($case(bench)))),*]
    };
}
use cases;

/// Runs all cases. They run concurrently unless [`Subject::is_clock_moved`] returns `true`.
///
/// The leases have unique names, so other clients can use the server at the same time.
///
/// # Panics
///
/// Panics if the provider fails a case, after printing the name of that case.
pub async fn run(subject: &dyn Subject) {
    let together = taking::CASES
        .iter()
        .chain(ending::CASES)
        .chain(script::CASES);
    if subject.is_clock_moved() {
        for case in together {
            run_case(subject, case).await;
        }
    } else {
        join_all(together.map(|case| run_case(subject, case))).await;
    }
    // These cases stop the server, so they run alone.
    for case in outages::CASES {
        run_case(subject, case).await;
    }
}

async fn run_case(subject: &dyn Subject, (name, case): &Case) {
    for tries in 0..TRIES {
        let bench = Bench::new(subject, subject.ttl() * 2_u32.pow(tries));
        match AssertUnwindSafe(case(&bench)).catch_unwind().await {
            Ok(Ok(())) => return,
            Ok(Err(TooSlow)) => {}
            Err(panic) => {
                eprintln!("the provider failed the case {name:?}");
                std::panic::resume_unwind(panic);
            }
        }
    }
    panic!("{name:?}: responses took longer than the TTL, {TRIES} times in a row");
}
