//! The configuration of links.

use std::time::Duration;

use treewarden_base::{backoff, duration::capped};

use super::credit::Window;

/// The maximum length of the name under which an actor is exposed, in bytes.
pub const TARGET_BYTES_MAX: usize = 255;

/// The configuration of a node's links. The defaults suit a single data center.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct LinkConfig {
    /// The largest encoded message or reply that this node accepts, in bytes. The default is 64
    /// MiB.
    ///
    /// A message must fit the limits of both nodes, and its sender learns the receiver's limit when
    /// the first link opens. A tell that was accepted before that, and is too large for the link,
    /// is logged and counted as [`MessagesUnsent`](crate::LinkCount::MessagesUnsent). If such a
    /// message has at most 128 KiB, it is sent, and the receiver refuses it as a mailbox would.
    pub message_bytes_max: usize,
    /// How much one other node may have in flight to one mailbox of this node. The default is 4096
    /// messages and 1 MiB.
    ///
    /// A value below [`Window::INITIAL`], which is 64 messages and 64 KiB, acts as that minimum. The
    /// protocol lets a sender use that much before it has a response from the receiver.
    pub window: Window,
    /// The size of a link's send queue in bytes, above which senders wait. One message can exceed
    /// it. The default is 1 MiB.
    ///
    /// Replies cannot wait. Instead, a node reads no further messages of a link while its queued
    /// replies exceed this size. Replies above 128 KiB may take `message_bytes_max` more. A reply
    /// fails with [`AnswerTooLarge`](crate::RemoteAskError::AnswerTooLarge) if the queue would
    /// exceed 16 times the larger of the two settings.
    pub queue_bytes_max: usize,
    /// The maximum number of pending asks to one node. Further asks are rejected. An ask that waits
    /// for credit counts from the time when it is sent. The default is 65,536.
    pub asks_max: usize,
    /// The maximum number of channels on one link, in either direction, and of monitors that one
    /// other node may open here. The default is 1,000,000.
    ///
    /// Each remote actor that has received a message and still has a reference takes one channel.
    /// Messages to further actors fail as if their mailboxes were full, and further monitors report
    /// a failure. Use the same value on all nodes: a tell that only the receiver's limit refuses is
    /// logged and counted, but not returned.
    pub channels_max: usize,
    /// The timeout for connecting, and separately for the handshake. The default is 5 seconds.
    pub connect_timeout: Duration,
    /// The maximum number of concurrent incoming handshakes. The default is 64.
    ///
    /// Further connections wait. If no handshake ends for a fifth of the `connect_timeout`, they are
    /// refused, and their queued messages are lost as after any failed connection attempt.
    pub handshakes_max: usize,
    /// The interval between pings on an idle link. The default is 2 seconds.
    ///
    /// It must be below the `silence_max` of every other node. Otherwise that node closes idle
    /// links, and monitors report it as unreachable.
    pub ping_interval: Duration,
    /// A link is closed if nothing is received for this long. It must be above the `ping_interval`
    /// of every node. The default is 10 seconds.
    ///
    /// The time that a node takes to decode its backlog is not silence. However, it decodes up to
    /// about 640 messages without yielding. If those take this long, the link is closed as after a pause.
    ///
    /// While a node reads nothing because its replies exceed `queue_bytes_max`, this timeout does not
    /// run. The node then closes the link if the socket accepts nothing for 32 times the
    /// `frame_timeout`, in which the slowest link drains a send buffer of 4 MiB. It closes the link
    /// earlier if the peer is declared down or opens a new link.
    pub silence_max: Duration,
    /// A link is closed if a frame is still incomplete this long after its first byte. A frame has
    /// at most 129 KiB, because larger messages are fragmented. The default is 30 seconds, which
    /// requires 4.4 KB per second.
    pub frame_timeout: Duration,
    /// The delay before the second connection attempt. It doubles with each failure. The default is
    /// 50 milliseconds.
    pub backoff_min: Duration,
    /// The maximum delay between two connection attempts. The default is 2 seconds.
    pub backoff_max: Duration,
    /// The timeout for closing a link gracefully. The default is 2 seconds. Before that, a node
    /// that leaves waits up to five times as long for its tells to reach their mailboxes.
    pub close_timeout: Duration,
}

impl Default for LinkConfig {
    fn default() -> Self {
        Self {
            message_bytes_max: 64 * 1024 * 1024,
            window: Window {
                messages: 4096,
                bytes: 1024 * 1024,
            },
            queue_bytes_max: 1024 * 1024,
            asks_max: 65_536,
            channels_max: 1_000_000,
            connect_timeout: Duration::from_secs(5),
            handshakes_max: 64,
            ping_interval: Duration::from_secs(2),
            silence_max: Duration::from_secs(10),
            frame_timeout: Duration::from_secs(30),
            backoff_min: Duration::from_millis(50),
            backoff_max: Duration::from_secs(2),
            close_timeout: Duration::from_secs(2),
        }
    }
}

/// The longest cluster name that fits into a handshake frame beside the longest node names.
pub(crate) const CLUSTER_BYTES_MAX: usize = 768;

/// Smallest and largest [`LinkConfig::message_bytes_max`].
const MESSAGE_BYTES: std::ops::RangeInclusive<usize> = 4096..=1 << 30;

impl LinkConfig {
    /// Checks that the configuration is valid.
    ///
    /// # Errors
    ///
    /// Returns an error for the first invalid value.
    pub fn validate(&self) -> Result<(), LinkConfigError> {
        if !MESSAGE_BYTES.contains(&self.message_bytes_max) {
            return Err(LinkConfigError::MessageBytes {
                bytes: self.message_bytes_max,
            });
        }

        let counts = [
            (self.queue_bytes_max, "queue_bytes_max"),
            (self.asks_max, "asks_max"),
            (self.channels_max, "channels_max"),
            (self.handshakes_max, "handshakes_max"),
        ];
        if let Some((_, field)) = counts.iter().find(|(count, _)| *count == 0) {
            return Err(LinkConfigError::Zero { field });
        }

        let times = [
            (self.connect_timeout, "connect_timeout"),
            (self.ping_interval, "ping_interval"),
            (self.silence_max, "silence_max"),
            (self.frame_timeout, "frame_timeout"),
            (self.backoff_min, "backoff_min"),
            (self.close_timeout, "close_timeout"),
        ];
        if let Some((_, field)) = times.iter().find(|(time, _)| time.is_zero()) {
            return Err(LinkConfigError::Zero { field });
        }

        // Otherwise, an idle link would be closed between two pings.
        if self.silence_max <= self.ping_interval {
            return Err(LinkConfigError::SilenceNotAbovePing);
        }
        if self.backoff_max < self.backoff_min {
            return Err(LinkConfigError::BackoffMaxBelowMin);
        }
        Ok(())
    }

    /// Returns the delay after this many consecutive failures.
    pub(crate) fn backoff(&self, failures: u32) -> Duration {
        match failures {
            0 => Duration::ZERO,
            n => capped(backoff::grown(self.backoff_min, self.backoff_max, 2.0, n)),
        }
    }
}

/// An invalid link configuration. Nothing was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LinkConfigError {
    /// `message_bytes_max` is outside the range of 4096 bytes to 1 GiB.
    #[error("message_bytes_max is {bytes}; it must be between {} and {}", MESSAGE_BYTES.start(), MESSAGE_BYTES.end())]
    MessageBytes {
        /// The configured value.
        bytes: usize,
    },
    /// A value that must be positive is zero.
    #[error("{field} must be above zero")]
    Zero {
        /// The name of the field.
        field: &'static str,
    },
    /// `silence_max` is not above `ping_interval`, so every idle link would be closed.
    #[error("silence_max has to be above ping_interval, or idle links are closed")]
    SilenceNotAbovePing,
    /// `backoff_max` is below `backoff_min`.
    #[error("backoff_max is below backoff_min")]
    BackoffMaxBelowMin,
    /// The name of the cluster is longer than 768 bytes.
    #[error("the cluster name has {bytes} bytes; the limit is {CLUSTER_BYTES_MAX}")]
    ClusterName {
        /// The length of the name in bytes.
        bytes: usize,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_is_valid_and_invalid_values_are_reported() {
        let check = |change: fn(&mut LinkConfig), expected| {
            let mut config = LinkConfig::default();
            change(&mut config);
            assert_eq!(config.validate(), expected);
        };
        check(|_| {}, Ok(()));
        check(
            |c| c.message_bytes_max = 1,
            Err(LinkConfigError::MessageBytes { bytes: 1 }),
        );
        check(
            |c| c.asks_max = 0,
            Err(LinkConfigError::Zero { field: "asks_max" }),
        );
        check(
            |c| c.frame_timeout = Duration::ZERO,
            Err(LinkConfigError::Zero {
                field: "frame_timeout",
            }),
        );
        check(
            |c| c.silence_max = c.ping_interval,
            Err(LinkConfigError::SilenceNotAbovePing),
        );
        check(
            |c| c.backoff_max = Duration::from_millis(1),
            Err(LinkConfigError::BackoffMaxBelowMin),
        );
    }

    #[test]
    fn backoff_doubles_up_to_its_bound() {
        let config = LinkConfig::default();
        let ms = [0, 1, 2, 3, 6, 7, 100].map(|n| config.backoff(n).as_millis());
        assert_eq!(ms, [0, 50, 100, 200, 1600, 2000, 2000]);
    }
}
