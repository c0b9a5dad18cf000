//! Shows the progress of a command in a terminal.

use std::io::{self, IsTerminal, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use treewarden_persistence::backup::Progress;

use super::text;

/// A progress line on the standard error. It is only shown in a terminal.
pub(super) struct Shown {
    what: &'static str,
    is_used: Arc<AtomicBool>,
}

const EVERY: Duration = Duration::from_millis(200);

impl Shown {
    /// Creates a progress line. `what` describes what has been done with the counted bytes.
    pub(super) fn new(what: &'static str) -> Self {
        Self {
            what,
            is_used: Arc::default(),
        }
    }

    /// Returns the callback that updates the line.
    pub(super) fn teller(&self) -> impl FnMut(Progress) + Send + 'static {
        let what = self.what;
        let is_used = self.is_used.clone();
        let is_seen = io::stderr().is_terminal();
        let mut last = Instant::now();
        move |progress| {
            if !is_seen || last.elapsed() < EVERY {
                return;
            }
            last = Instant::now();
            is_used.store(true, Ordering::Relaxed);
            let bytes = text::size(progress.bytes);
            // A failed write only loses the progress line.
            let _ = write!(
                io::stderr(),
                "\r\x1b[K{what} {bytes}, up to {}",
                progress.file
            );
        }
    }

    /// Removes the line.
    pub(super) fn end(&self) {
        if self.is_used.load(Ordering::Relaxed) {
            let _ = write!(io::stderr(), "\r\x1b[K");
        }
    }
}
