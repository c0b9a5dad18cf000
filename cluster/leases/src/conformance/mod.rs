//! What every provider of leases must do. Run it on one of your own:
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
//! | file | subject |
//! |---|---|
//! | `subject` | what the suite has to know of a provider |
//! | `taking` | who gets a lease, keeps it, and gives it back |
//! | `ending` | leases that run out |
//! | `outages` | a server that is away, restarts, or forgets |
//! | `script` | random requests, answered as [`Memory`](crate::memory::Memory) answers them |
//!
//! Each case panics with its name when the provider fails it. None depends on how fast the machine is: when a lease may have run out before an answer
//! came, the case begins again with a ttl twice as long.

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

/// How often a case begins again.
const TRIES: u32 = 6;

/// What a case comes to.
type Outcome<'b> = Pin<Box<dyn Future<Output = Result<(), TooSlow>> + Send + 'b>>;
/// A case, and its name.
type Case = (&'static str, for<'b> fn(&'b Bench<'b>) -> Outcome<'b>);

/// Names a case after its function.
macro_rules! cases {
    ($($name:literal => $case:path,)*) => {
        &[$(($name, |bench| Box::pin($case(bench)))),*]
    };
}
use cases;

/// Runs all cases, one after the other where a test moves the clock, and else together.
///
/// The leases have names that nobody else uses, so the server may be in use.
///
/// # Panics
///
/// If the provider fails a case; the message names it.
pub async fn run(subject: &dyn Subject) {
    let together = taking::CASES
        .iter()
        .chain(ending::CASES)
        .chain(script::CASES);
    match subject.is_clock_moved() {
        true => {
            for case in together {
                run_case(subject, case).await;
            }
        }
        false => {
            join_all(together.map(|case| run_case(subject, case))).await;
        }
    }
    // These take the server away from all others.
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
                eprintln!("the provider fails the case {name:?}");
                std::panic::resume_unwind(panic);
            }
        }
    }
    panic!("{name:?}: answers came later than after the ttl, {TRIES} times in a row");
}
