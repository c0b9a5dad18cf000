//! Whether the writer of a link lets other tasks go first, so that what they send shares a write.
//!
//! tokio runs a task that was just woken before all others. Where many tasks ask or answer, the writer would thus run after each of them, and make a
//! system call for each message. Yielding mends that, but a single conversation would only be slower for it. So the writer yields for as long as that
//! brings more to write, and tries ever more rarely while it does not.

/// The most writes between two tries. Rare enough not to show in the 99th percentile of a single conversation.
const PAUSE_MAX: u16 = 255;

#[derive(Debug, Default)]
pub(crate) struct Coalescing {
    /// How many writes the last pause was long.
    pause: u16,
    /// How many of them are left.
    left: u16,
}

impl Coalescing {
    /// The writer was woken. If true, [`yielded`](Self::yielded) follows.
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
    fn a_single_conversation_rarely_waits_and_many_share_writes_soon_after_they_begin() {
        let mut writer = Coalescing::default();
        assert!(yields_in(10_000, &mut writer, false) < 50);
        assert!(yields_in(usize::from(PAUSE_MAX) + 1, &mut writer, true) > 0);
        assert_eq!(yields_in(100, &mut writer, true), 100);
    }
}
