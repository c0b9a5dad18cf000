//! [`NetworkPath`]: finds out whether the statements of this process get through to a working
//! server.
//!
//! A small check proves little. With a wrong MTU, for example, it passes while every commit is lost.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use super::failure::Failure;

/// It fills several packets, even jumbo frames.
const ECHO_BYTES: usize = 32 << 10;

#[derive(Default)]
pub(super) struct NetworkPath {
    /// The number of requests whose last attempt got no response.
    unanswered: AtomicUsize,
    /// Whether a statement was lost since the last successful echo.
    needs_echo: AtomicBool,
}

/// Counts a request as unanswered until it is dropped.
pub(super) struct Unanswered<'p>(&'p NetworkPath);

impl NetworkPath {
    pub(super) fn count_unanswered(&self) -> Unanswered<'_> {
        self.needs_echo.store(true, Relaxed);
        self.unanswered.fetch_add(1, Relaxed);
        Unanswered(self)
    }

    pub(super) fn has_unanswered_requests(&self) -> bool {
        self.unanswered.load(Relaxed) > 0
    }

    /// Sends a large value there and back if a statement was lost. A node that has given up its
    /// ranges has no more commits, so only this shows whether the fault is still there.
    pub(super) async fn check(&self, client: &Client) -> Result<(), Failure> {
        if self.needs_echo.load(Relaxed) {
            let value = vec![0_u8; ECHO_BYTES];
            client
                .query_typed("SELECT $1", &[(&value, Type::BYTEA)])
                .await?;
            self.needs_echo.store(false, Relaxed);
        }
        Ok(())
    }
}

impl Drop for Unanswered<'_> {
    fn drop(&mut self) {
        self.0.unanswered.fetch_sub(1, Relaxed);
    }
}
