//! The source location of an expectation, for failure messages.

use std::{fmt::Debug, panic::Location, time::Duration};

use tokio::time::Instant;

use treewarden_base::duration::capped;

/// A line in a test. An async function cannot track its caller, so expectations are plain functions
/// that record the location and return a future.
#[derive(Clone, Copy)]
pub(crate) struct CallSite(&'static Location<'static>);

impl CallSite {
    #[track_caller]
    pub(crate) fn here() -> Self {
        Self(Location::caller())
    }

    /// Panics with the unmet expectation and the values that were received instead.
    pub(crate) fn fail(self, what: &str, instead: &[String]) -> ! {
        let mut text = format!("{}: {what}", self.0);
        match instead {
            [] => text.push_str("\n  nothing came instead"),
            seen => {
                text.push_str("\n  instead came:");
                for one in seen {
                    text.push_str("\n    ");
                    text.push_str(one);
                }
            }
        }
        panic!("{text}")
    }
}

pub(crate) fn shown<T: Debug>(value: &T) -> String {
    format!("{value:?}")
}

/// Returns the instant `within` from now, capped at a century to avoid overflow.
pub(crate) fn deadline(within: Duration) -> Instant {
    Instant::now() + capped(within)
}

/// Returns the output of `future`, or `None` if `within` elapses first on tokio's clock.
pub(crate) async fn in_time<T>(within: Duration, future: impl Future<Output = T>) -> Option<T> {
    tokio::time::timeout(within, future).await.ok()
}
