//! Drives many asks or tells in one task, and polls only a slice of them at a time.

use std::{
    mem,
    ops::{ControlFlow, Range},
    pin::Pin,
    task::{Context, Poll},
};

use super::woken::Woken;
use crate::message::scope::{self, Probe};

/// The number of futures after which [`FanOut::poll`] yields. Tokio polls a task that wakes itself
/// up to 61 times before it serves timers and sockets, so their tasks wait for that many slices.
pub(super) const POLLS_MAX: usize = 56;

/// A pass over at most this many workers does not yield. It takes about a millisecond.
pub(super) const WHOLE_MAX: usize = 4096;

/// Returns whether a pass over `total` workers yields after it has visited `visited` of them.
pub(super) fn ends_slice(visited: usize, total: usize) -> bool {
    total > WHOLE_MAX && visited.is_multiple_of(POLLS_MAX)
}

/// The futures `A` that have been started, each with a label `W`.
pub(crate) struct FanOut<W, A> {
    /// `None` for a future that has completed.
    started: Vec<Option<(W, Pin<Box<A>>)>>,
    completed: usize,
    woken: Woken,
    /// The numbers of the futures that the deadlock detector's current probe has yet to reach.
    unprobed: Range<usize>,
    /// Whether another probe follows the current one.
    is_probe_due: bool,
}

impl<W, A> Default for FanOut<W, A> {
    fn default() -> Self {
        Self {
            started: Vec::new(),
            completed: 0,
            woken: Woken::default(),
            unprobed: 0..0,
            is_probe_due: false,
        }
    }
}

impl<W, A> FanOut<W, A> {
    pub(crate) fn pending(&self) -> usize {
        self.started.len() - self.completed
    }

    /// Drops up to `count` of the started futures, and returns whether any remain. The others must
    /// not be polled again.
    pub(crate) fn drop_slice(&mut self, count: usize) -> bool {
        let remaining = self.started.len().saturating_sub(count);
        self.started.truncate(remaining);
        self.woken.truncate(remaining);
        remaining > 0
    }
}

impl<W, A: Future> FanOut<W, A> {
    /// Starts futures of `unstarted`, polls those that were woken, and passes each output to
    /// `settle`. It is ready when all futures have completed, or when `settle` breaks.
    pub(crate) fn poll(
        &mut self,
        cx: &Context<'_>,
        mut unstarted: impl ExactSizeIterator<Item = (W, A)>,
        mut settle: impl FnMut(W, A::Output) -> ControlFlow<()>,
    ) -> Poll<()> {
        let total = self.started.len() + unstarted.len();
        self.started.reserve(unstarted.len());
        let probe = self.continue_probe(total);

        // A future that wakes itself wants to yield, so later wake-ups are left to the next poll.
        let due = self.due(unstarted.len(), cx);
        let slice = scope::with_probe(probe, || {
            for _ in 0..due.min(POLLS_MAX) {
                if let Some((who, output)) = self.poll_next(&mut unstarted) {
                    settle(who, output)?;
                }
            }
            ControlFlow::Continue(())
        });
        if slice.is_break() || self.completed == total {
            return Poll::Ready(());
        }

        if self.due(unstarted.len(), cx) > 0 || self.is_probe_due {
            cx.waker().wake_by_ref();
        }
        Poll::Pending
    }

    /// Returns the probe for this slice. The deadlock detector learns of a wait only if that wait is
    /// polled under a probe, so a probe lasts for as many slices as it needs to reach all futures.
    fn continue_probe(&mut self, total: usize) -> Probe {
        self.is_probe_due |= scope::probe() == Probe::Chase;
        if self.unprobed.is_empty() && mem::take(&mut self.is_probe_due) {
            self.unprobed = 0..total;
        }
        if self.unprobed.is_empty() {
            scope::probe()
        } else {
            Probe::Chase
        }
    }

    /// Returns the number of polls that are due. If no future was woken, the next one wakes the task.
    fn due(&self, unstarted: usize, cx: &Context<'_>) -> usize {
        // A probe starts the remaining futures when it reaches their numbers.
        self.unprobed.len().max(unstarted) + self.woken.count_or_register(cx.waker())
    }

    /// Polls the next future that is due, and returns its output if it has completed.
    fn poll_next(
        &mut self,
        unstarted: &mut impl Iterator<Item = (W, A)>,
    ) -> Option<(W, A::Output)> {
        let probed = self.unprobed.next();
        let number = if let Some(number) = probed.filter(|number| *number < self.started.len()) {
            number
        } else if let Some((who, future)) = unstarted.next() {
            self.started.push(Some((who, Box::pin(future))));
            self.woken.add()
        } else {
            self.woken.next()?
        };

        let waker = self.woken.waker(number)?;
        let (_, future) = self.started[number].as_mut()?;
        let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(&waker)) else {
            return None;
        };

        self.completed += 1;
        self.woken.remove(number);
        let (who, _) = self.started[number].take()?;
        Some((who, output))
    }
}
