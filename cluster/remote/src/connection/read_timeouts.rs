//! The read timeouts of a link: one for silence, and one for completing a frame.
//!
//! Any byte resets the silence timeout. Without a frame timeout, a peer that sends an occasional
//! byte could hold a link and the memory of a partial frame forever.

use std::time::Duration;

use tokio::time::Instant;

use treewarden_base::duration::capped;

use crate::{config::LinkConfig, error::LinkError};

/// A sans-I/O state machine that computes the read deadline from the times of reads.
#[derive(Debug)]
pub(crate) struct ReadTimeouts {
    silence_max: Duration,
    frame_timeout: Duration,
    heard_at: Instant,
    /// When the first bytes of the current partial frame arrived.
    begun_at: Option<Instant>,
}

impl ReadTimeouts {
    pub(crate) fn new(config: &LinkConfig, now: Instant) -> Self {
        Self {
            silence_max: capped(config.silence_max),
            frame_timeout: capped(config.frame_timeout),
            heard_at: now,
            begun_at: None,
        }
    }

    /// Records a read. `has_whole` means that it completed a frame, and `has_part` that a partial
    /// frame remains.
    pub(crate) fn record_read(&mut self, now: Instant, has_whole: bool, has_part: bool) {
        self.heard_at = now;
        self.begun_at = match (has_part, self.begun_at) {
            (false, _) => None,
            (true, Some(begun_at)) if !has_whole => Some(begun_at),
            (true, _) => Some(now),
        };
    }

    /// Extends both timeouts by `length`, during which this node had paused reading.
    pub(crate) fn extend(&mut self, length: Duration) {
        self.heard_at += length;
        if let Some(begun_at) = &mut self.begun_at {
            *begun_at += length;
        }
    }

    /// Returns the deadline for the next read.
    pub(crate) fn ends_at(&self) -> Instant {
        let silent_at = self.heard_at + self.silence_max;
        match self.begun_at {
            Some(begun_at) => silent_at.min(begun_at + self.frame_timeout),
            None => silent_at,
        }
    }

    /// Returns the error for reaching the deadline.
    pub(crate) fn end(&self) -> LinkError {
        let silent_at = self.heard_at + self.silence_max;
        match self.begun_at {
            Some(begun_at) if begun_at + self.frame_timeout <= silent_at => LinkError::FrameTooSlow,
            _ => LinkError::Silent,
        }
    }

    /// Checks the deadline after a read. If the peer sends continuously, no read waits until
    /// [`ends_at`](Self::ends_at), so the timer alone would never fire.
    pub(crate) fn check(&self, now: Instant) -> Result<(), LinkError> {
        if now >= self.ends_at() {
            Err(self.end())
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn timeouts(now: Instant) -> ReadTimeouts {
        let config = LinkConfig {
            silence_max: 10 * SECOND,
            frame_timeout: 30 * SECOND,
            ..LinkConfig::default()
        };
        ReadTimeouts::new(&config, now)
    }

    /// Simulates one read per second, and returns when and why the link times out.
    fn ends_after(reads: impl Iterator<Item = (bool, bool)>) -> Option<(u32, LinkError)> {
        let began = Instant::now();
        let mut timeouts = timeouts(began);
        for (second, (has_whole, has_part)) in (1..).zip(reads) {
            let now = began + second * SECOND;
            timeouts.record_read(now, has_whole, has_part);
            if let Err(why) = timeouts.check(now) {
                return Some((second, why));
            }
        }
        None
    }

    #[test]
    fn trickled_frame_hits_the_frame_timeout() {
        let trickle = std::iter::repeat((false, true));
        let (second, why) = ends_after(trickle).unwrap();
        assert_eq!(second, 31, "30 s after its first byte");
        assert!(matches!(why, LinkError::FrameTooSlow), "{why}");
    }

    #[test]
    fn slow_message_survives_while_frames_complete_in_time() {
        // A fragment each 25 seconds, for an hour and more.
        let fragment = std::iter::repeat_n((false, true), 24).chain([(true, true)]);
        let message = std::iter::repeat_n(fragment, 200).flatten();
        assert!(ends_after(message).is_none());
        let whole_frames = std::iter::repeat_n((true, false), 5000);
        assert!(ends_after(whole_frames).is_none());
    }

    #[test]
    fn silence_timeout_applies_during_a_partial_frame() {
        let now = Instant::now();
        let mut timeouts = timeouts(now);
        assert_eq!(timeouts.ends_at(), now + 10 * SECOND);
        timeouts.record_read(now + SECOND, false, true);
        assert_eq!(timeouts.ends_at(), now + 11 * SECOND);
        let silent = timeouts.check(now + 11 * SECOND);
        assert!(matches!(silent, Err(LinkError::Silent)));
        for second in [10, 20, 29] {
            timeouts.record_read(now + second * SECOND, false, true);
        }
        assert_eq!(timeouts.ends_at(), now + 31 * SECOND);
        assert!(matches!(timeouts.end(), LinkError::FrameTooSlow));
    }

    #[test]
    fn pausing_the_reader_extends_the_timeouts() {
        let now = Instant::now();
        let mut timeouts = timeouts(now);
        timeouts.record_read(now, false, true);
        timeouts.extend(60 * SECOND);
        assert!(timeouts.check(now + 69 * SECOND).is_ok());
        assert!(timeouts.check(now + 70 * SECOND).is_err());
    }
}
