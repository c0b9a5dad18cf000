//! Sans-I/O credit-based flow control, which limits the data in flight to one remote mailbox.
//!
//! Both sides start with [`Window::INITIAL`], so the first message needs no round trip. If the
//! receiver's window is larger, it grants the difference. The sender spends credit, and the
//! receiver returns it as the mailbox accepts messages, in portions of a quarter of the window or
//! 256 messages. A message may be sent while at least one message *and* one byte of credit remain.
//! The byte credit may become negative, so that a message larger than the window can still be sent.
//!
//! At the receiver, the reader and the forwarder return credit through separate accounts, so they
//! need no lock per message. Together they hold back less than half a window, which cannot stall
//! the sender.
//!
//! The receiver records a grant before the sender can receive it, so its count is never behind the
//! sender's. A sender that respects its credit is therefore never rejected, and one that exceeds
//! the granted credit is always detected.

/// The flow control window: how much one node may have in flight to one mailbox of this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Window {
    /// The number of messages.
    pub messages: u32,
    /// The payload size in bytes. One message can exceed it.
    pub bytes: u64,
}

impl Window {
    /// The window that the protocol gives every new channel. No window is smaller.
    pub const INITIAL: Self = Self {
        messages: 64,
        bytes: 64 * 1024,
    };
}

/// The most messages in one portion of returned credit. Credit that is held back shrinks the
/// window, and a fast sender of small messages needs the whole window.
const PORTION_MESSAGES_MAX: u32 = 256;

/// A protocol violation: the sender has exceeded its credit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Overrun;

/// The sender's remaining credit.
#[derive(Clone, Debug)]
pub(crate) struct SendCredit {
    messages: u32,
    bytes: i64,
    /// The messages of all grants after the first, which may only have widened the window.
    returned: Option<u64>,
}

impl SendCredit {
    pub(crate) fn new() -> Self {
        Self {
            messages: Window::INITIAL.messages,
            bytes: Window::INITIAL.bytes as i64,
            returned: None,
        }
    }

    pub(crate) fn is_left(&self) -> bool {
        self.messages > 0 && self.bytes > 0
    }

    /// Spends credit for one message. Call this only if credit [is left](Self::is_left).
    pub(crate) fn spend(&mut self, bytes: usize) {
        self.messages = self.messages.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(bytes as i64);
    }

    /// Undoes [`spend`](Self::spend) for a message that was withdrawn before it was written.
    pub(crate) fn refund(&mut self, bytes: usize) {
        self.messages += 1;
        self.bytes += bytes as i64;
    }

    /// Returns a lower bound of the messages that the receiver has passed on.
    pub(crate) fn returned(&self) -> u64 {
        self.returned.unwrap_or(0)
    }

    pub(crate) fn add(&mut self, messages: u32, bytes: u64) {
        self.returned = Some(
            self.returned
                .map_or(0, |sum| sum.saturating_add(messages.into())),
        );
        self.messages = self.messages.saturating_add(messages);
        self.bytes = self
            .bytes
            .saturating_add(i64::try_from(bytes).unwrap_or(i64::MAX));
    }
}

/// The receiver's view of the sender's credit, including grants that are still in transit.
#[derive(Clone, Debug)]
pub(crate) struct ReceiveCredit(SendCredit);

impl ReceiveCredit {
    /// Returns the account, an accumulator for returned credit, and the initial extra grant.
    pub(crate) fn new(window: Window) -> (Self, Returns, Option<Window>) {
        let window = Window {
            messages: window.messages.max(Window::INITIAL.messages),
            bytes: window
                .bytes
                .clamp(Window::INITIAL.bytes, i64::MAX as u64 / 2),
        };
        let extra = Window {
            messages: window.messages - Window::INITIAL.messages,
            bytes: window.bytes - Window::INITIAL.bytes,
        };
        let mut granted = SendCredit::new();
        granted.add(extra.messages, extra.bytes);
        let is_any = extra.messages > 0 || extra.bytes > 0;
        let returns = Returns {
            portion: Window {
                messages: (window.messages / 4).min(PORTION_MESSAGES_MAX),
                bytes: window.bytes / 4,
            },
            taken: Window {
                messages: 0,
                bytes: 0,
            },
        };
        (Self(granted), returns, is_any.then_some(extra))
    }

    /// Charges a batch as if its messages had arrived one by one. `last` is the size of the last
    /// message in bytes, and `before_last` is the total size of the others. An overrun is spurious
    /// if some grants have not been [recorded](Self::granted) yet.
    pub(crate) fn receive(
        &mut self,
        messages: u32,
        before_last: usize,
        last: usize,
    ) -> Result<(), Overrun> {
        let Self(left) = self;
        if left.messages < messages || left.bytes <= before_last as i64 {
            return Err(Overrun);
        }
        left.messages -= messages;
        left.bytes -= (before_last + last) as i64;
        Ok(())
    }

    /// Records a grant.
    pub(crate) fn granted(&mut self, grant: Window) {
        self.0.add(grant.messages, grant.bytes);
    }
}

/// Accumulates credit to return until it is worth a frame.
#[derive(Clone, Debug)]
pub(crate) struct Returns {
    portion: Window,
    taken: Window,
}

impl Returns {
    /// Records that messages were delivered or rejected. Returns the credit to grant now, if any.
    pub(crate) fn take(&mut self, messages: u32, bytes: usize) -> Option<Window> {
        self.taken.messages += messages;
        self.taken.bytes += bytes as u64;
        if self.taken.messages < self.portion.messages && self.taken.bytes < self.portion.bytes {
            return None;
        }
        let nothing = Window {
            messages: 0,
            bytes: 0,
        };
        Some(std::mem::replace(&mut self.taken, nothing))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    /// Sends messages of `sizes`, and returns the peak messages and bytes held by the receiver. The
    /// receiver consumes a message whenever the sender stalls, alternating between the reader's and
    /// the forwarder's account.
    fn check(window: Window, sizes: impl IntoIterator<Item = usize>) -> (u32, u64) {
        let mut sender = SendCredit::new();
        let (mut receiver, returns, extra) = ReceiveCredit::new(window);
        let mut returns = [returns.clone(), returns];
        let mut takes = 0;
        if let Some(extra) = extra {
            sender.add(extra.messages, extra.bytes);
        }
        let mut held = VecDeque::new();
        let mut messages_max = 0;
        let mut bytes_max = 0;
        for size in sizes {
            while !sender.is_left() {
                let taken = held
                    .pop_front()
                    .expect("a stuck sender has messages at the receiver");
                takes += 1;
                if let Some(grant) = returns[takes / 3 % 2].take(1, taken) {
                    receiver.granted(grant);
                    sender.add(grant.messages, grant.bytes);
                }
            }
            sender.spend(size);
            receiver
                .receive(1, 0, size)
                .expect("the sender keeps the rule");
            held.push_back(size);
            messages_max = messages_max.max(held.len() as u32);
            bytes_max = bytes_max.max(held.iter().map(|&size| size as u64).sum());
        }
        (messages_max, bytes_max)
    }

    #[test]
    fn sender_never_deadlocks_or_exceeds_the_window() {
        let window = Window {
            messages: 100,
            bytes: 100_000,
        };
        assert_eq!(check(window, [1; 10_000]), (100, 100));
        let (_, bytes) = check(window, [30_000; 100]);
        assert!(bytes <= 100_000 + 30_000, "{bytes}");
        let (messages, bytes) = check(window, [1_000_000; 10]);
        assert_eq!((messages, bytes), (1, 1_000_000));
        let (messages, bytes) = check(window, (0..1000).map(|i| i * 7919 % 5000));
        assert!(messages <= 100 && bytes <= 105_000, "{messages} {bytes}");
    }

    #[test]
    fn credit_returns_per_quarter_window_or_256_messages() {
        for (messages, portion) in [(100, 25), (1024, 256), (4096, 256)] {
            let bytes = 1 << 20;
            let (_, mut returns, _) = ReceiveCredit::new(Window { messages, bytes });
            let grants = (0..1000).filter_map(|_| returns.take(1, 1));
            let grants: Vec<_> = grants.map(|grant| grant.messages).collect();
            assert_eq!(grants, vec![portion; 1000 / portion as usize]);
        }
    }

    #[test]
    fn small_window_is_raised_to_the_initial_window() {
        let (_, _, extra) = ReceiveCredit::new(Window {
            messages: 1,
            bytes: 1,
        });
        assert_eq!(extra, None);
    }

    #[test]
    fn credit_overrun_is_detected() {
        let (mut receiver, ..) = ReceiveCredit::new(Window::INITIAL);
        for _ in 0..Window::INITIAL.messages {
            receiver.receive(1, 0, 1).unwrap();
        }
        assert_eq!(receiver.receive(1, 0, 1), Err(Overrun));

        let (mut receiver, ..) = ReceiveCredit::new(Window::INITIAL);
        receiver
            .receive(1, 0, Window::INITIAL.bytes as usize)
            .unwrap();
        assert_eq!(receiver.receive(1, 0, 0), Err(Overrun));
    }
}
