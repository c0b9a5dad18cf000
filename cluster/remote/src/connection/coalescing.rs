//! Write coalescing: decides whether a link's writer yields, so that more messages share a write.
//!
//! tokio runs a newly woken task before all others. With many sending tasks, the writer would run
//! after each of them and make one system call per message. Yielding fixes that, but slows down a
//! single request-reply exchange. The writer therefore yields as long as yielding produces more
//! data, and backs off exponentially otherwise.

/// The maximum number of writes between two yields. Yields are then too rare to affect the 99th
/// percentile latency of a single request-reply exchange.
const PAUSE_MAX: u16 = 255;

#[derive(Debug, Default)]
pub(crate) struct Coalescing {
    /// The length of the current backoff, in writes.
    pause: u16,
    /// The number of writes until the next yield.
    left: u16,
}

impl Coalescing {
    /// Called when the writer wakes. After `true`, the caller must call [`yielded`](Self::yielded).
    pub(crate) fn should_yield(&mut self) -> bool {
        let is_due = self.left == 0;
        self.left = self.left.saturating_sub(1);
        is_due
    }

    pub(crate) fn yielded(&mut self, more_came: bool) {
        self.pause = if more_came {
            0
        } else {
            (2 * self.pause + 1).min(PAUSE_MAX)
        };
        self.left = self.pause;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn yields_in(writes: usize, writer: &mut Coalescing, more_comes: bool) -> usize {
        let mut yields = 0;
        for _ in 0..writes {
            if writer.should_yield() {
                writer.yielded(more_comes);
                yields += 1;
            }
        }
        yields
    }

    #[test]
    fn writer_yields_rarely_until_yielding_batches_writes() {
        let mut writer = Coalescing::default();
        assert!(yields_in(10_000, &mut writer, false) < 50);
        assert!(yields_in(usize::from(PAUSE_MAX) + 1, &mut writer, true) > 0);
        assert_eq!(yields_in(100, &mut writer, true), 100);
    }
}
