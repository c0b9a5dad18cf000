//! Credit: how much may be on its way to one remote mailbox. Pure.
//!
//! Both sides begin with [`Window::INITIAL`], so that nothing has to be asked before the first message. The receiver adds
//! to it what its window is larger. The sender spends; the receiver gives back what the mailbox has taken, in portions of
//! a quarter of a window or 256 messages. A message may be sent while at least one message *and* at least one byte of credit is left: the last
//! one may bring the bytes below zero, so that a message longer than the window is not stuck.
//!
//! Two give back at the receiver, the reader and the forwarder, each with an account of its own, so that they need no lock for
//! each message. What lies in both and was not given back is less than half a window, so that a sender is never stuck for it.
//!
//! The receiver's count is never behind the sender's: it has granted before the sender can have heard of it. So a sender
//! that keeps the rule is never accused, and one that breaks it is always found.

/// The flow control window: how much one node may have in flight to one mailbox of this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

/// Credit that is held back is missing from the window, and a fast sender of short messages uses all of that.
const PORTION_MESSAGES_MAX: u32 = 256;

/// More arrived than was granted: the other side does not keep the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Overrun;

/// What may still be sent.
#[derive(Debug)]
pub(crate) struct SendCredit {
    messages: u32,
    bytes: i64,
}

impl SendCredit {
    pub(crate) fn new() -> Self {
        Self {
            messages: Window::INITIAL.messages,
            bytes: Window::INITIAL.bytes as i64,
        }
    }

    pub(crate) fn is_left(&self) -> bool {
        self.messages > 0 && self.bytes > 0
    }

    /// To be called if some [is left](Self::is_left).
    pub(crate) fn spend(&mut self, bytes: usize) {
        self.messages = self.messages.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(bytes as i64);
    }

    pub(crate) fn add(&mut self, messages: u32, bytes: u64) {
        self.messages = self.messages.saturating_add(messages);
        self.bytes = self
            .bytes
            .saturating_add(i64::try_from(bytes).unwrap_or(i64::MAX));
    }
}

/// The receiver's side of the account: what the sender may still send, if it has heard of everything.
#[derive(Debug)]
pub(crate) struct ReceiveCredit(SendCredit);

impl ReceiveCredit {
    /// The account, what becomes of what is taken, and what to grant at once.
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

    /// Messages came, `last` bytes the last and `before_last` the others: the same as one after the other. An overrun is none if there are
    /// grants that this has not [heard](Self::granted) of.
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

    /// More was granted.
    pub(crate) fn granted(&mut self, grant: Window) {
        self.0.add(grant.messages, grant.bytes);
    }
}

/// What has left the receiver's hands, until it is enough to be worth a frame.
#[derive(Clone, Debug)]
pub(crate) struct Returns {
    portion: Window,
    taken: Window,
}

impl Returns {
    /// Messages that came have left this side's hands. Returns what to grant now.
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

    /// Sends `sizes` through an account whose receiver takes a message whenever the sender is stuck, reader and forwarder in turns, and
    /// returns the most that was held by the receiver.
    fn check(window: Window, sizes: impl IntoIterator<Item = usize>) -> (u32, u64) {
        let mut sender = SendCredit::new();
        let (mut receiver, returns, extra) = ReceiveCredit::new(window);
        let mut returns = [returns.clone(), returns];
        let mut takes = 0;
        if let Some(extra) = extra {
            sender.add(extra.messages, extra.bytes);
        }
        let mut held = VecDeque::new();
        let (mut messages_max, mut bytes_max) = (0, 0);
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
    fn a_sender_is_never_stuck_for_ever_and_never_above_the_window() {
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
    fn credit_comes_back_by_quarters_and_no_later_than_after_256_messages() {
        for (messages, portion) in [(100, 25), (1024, 256), (4096, 256)] {
            let bytes = 1 << 20;
            let (_, mut returns, _) = ReceiveCredit::new(Window { messages, bytes });
            let grants = (0..1000).filter_map(|_| returns.take(1, 1));
            let grants: Vec<_> = grants.map(|grant| grant.messages).collect();
            assert_eq!(grants, vec![portion; 1000 / portion as usize]);
        }
    }

    #[test]
    fn a_window_below_the_initial_one_is_the_initial_one() {
        let (_, _, extra) = ReceiveCredit::new(Window {
            messages: 1,
            bytes: 1,
        });
        assert_eq!(extra, None);
    }

    #[test]
    fn a_sender_that_breaks_the_rule_is_found() {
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
