//! Decides which connections to close because their clients make no progress. Sans-I/O.
//!
//! An HTTP/2 connection waits for its client only if all of its streams do.

use std::time::Duration;

use tokio::time::Instant;

/// At the limit, a connection is closed only if it has waited this long for its client.
const EVICT_AFTER: Duration = Duration::from_secs(1);
/// The same for a connection with a stalled upload or download.
const EVICT_TRANSFER_AFTER: Duration = Duration::from_secs(10);
/// In HTTP/2, a write of up to this size may only acknowledge pings or settings.
const CONTROL_BYTES_MAX: usize = 64;

#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    pub(super) header_timeout: Duration,
    pub(super) idle_timeout: Duration,
    pub(super) connections_max: Option<usize>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            header_timeout: Duration::from_secs(30),
            idle_timeout: Duration::from_secs(75),
            connections_max: None,
        }
    }
}

/// Why the server has closed a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reason {
    HeaderTimeout,
    IdleTimeout,
    Limit,
    Shutdown,
}

impl Reason {
    pub(super) const ALL: [Self; 4] = [
        Self::HeaderTimeout,
        Self::IdleTimeout,
        Self::Limit,
        Self::Shutdown,
    ];

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::HeaderTimeout => "header_timeout",
            Self::IdleTimeout => "idle_timeout",
            Self::Limit => "limit",
            Self::Shutdown => "shutdown",
        }
    }
}

/// What an HTTP/2 stream is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wait {
    Handler,
    /// The next part of the request body.
    Upload,
    /// The client's flow control window.
    Download,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    Received,
    /// This many bytes were written.
    Sent(usize),
    /// The client does not read fast enough.
    SendBlocked,
    RequestStarted {
        is_http_1: bool,
    },
    /// A handler has started or stopped waiting for the next part of a request body.
    AwaitsBody(bool),
    /// Enough of a request body has arrived to count as progress.
    BodyAdvanced,
    /// An HTTP/2 stream waits for something else. It starts and ends with [`Wait::Handler`].
    StreamWaits {
        before: Wait,
        now: Wait,
    },
    /// The connection now carries another protocol, such as WebSocket.
    Upgraded,
    /// An event stream has started or ended. Its end counts only in HTTP/2, because it is the last
    /// response in HTTP/1.
    Streaming(bool),
    ResponseEnded,
}

/// What one connection is waiting for.
#[derive(Debug)]
pub(super) struct Activity {
    requests: usize,
    /// `None` until the first request.
    is_http_1: Option<bool>,
    /// The HTTP/2 streams that wait for an upload, and for a download.
    uploads: usize,
    downloads: usize,
    event_streams: usize,
    /// The last time that the server has sent a part of a response.
    idle_since: Instant,
    header_since: Option<Instant>,
    body_since: Option<Instant>,
    body_advanced_at: Instant,
    blocked_since: Option<Instant>,
}

impl Activity {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            requests: 0,
            is_http_1: None,
            uploads: 0,
            downloads: 0,
            event_streams: 0,
            idle_since: now,
            header_since: None,
            body_since: None,
            body_advanced_at: now,
            blocked_since: None,
        }
    }

    /// Updates the times since which the connection has waited for its client.
    pub(super) fn record(&mut self, event: Event, now: Instant) {
        match event {
            // The first byte of a request starts the header timeout. Later bytes are no progress,
            // because a slow client can send them forever. In HTTP/2, bytes between requests may be
            // control frames such as pings, so they start no timeout.
            Event::Received if self.requests == 0 && self.is_http_1 != Some(false) => {
                self.header_since.get_or_insert(now);
            }
            Event::Received => {}
            // In HTTP/2, a small write might be just the reply to a ping. It does not reset the
            // idle time, so that a client cannot keep its connection open with pings.
            Event::Sent(..=CONTROL_BYTES_MAX) if self.is_http_1 != Some(true) => {
                self.header_since = None;
                self.blocked_since = None;
            }
            Event::Sent(_) => {
                self.idle_since = now;
                self.header_since = None;
                self.blocked_since = None;
            }
            Event::SendBlocked => {
                self.blocked_since.get_or_insert(now);
            }

            Event::RequestStarted { is_http_1 } => {
                self.requests += 1;
                self.body_advanced_at = now;
                self.is_http_1 = Some(is_http_1);
                self.header_since = None;
            }
            Event::AwaitsBody(is_waiting) => {
                self.body_since = is_waiting.then(|| self.body_since.unwrap_or(now));
            }
            // In HTTP/2, each upload has its own timeout. In HTTP/1, `AwaitsBody` drives the
            // timeout, and progress only delays an eviction.
            Event::BodyAdvanced if self.is_http_1 == Some(false) => self.idle_since = now,
            Event::BodyAdvanced => self.body_advanced_at = now,

            Event::StreamWaits { before, now: next } => {
                let moved =
                    |count, wait| count + usize::from(next == wait) - usize::from(before == wait);
                self.uploads = moved(self.uploads, Wait::Upload);
                self.downloads = moved(self.downloads, Wait::Download);
                // The stream has just produced a frame, so its wait for the client starts here.
                if next == Wait::Download {
                    self.idle_since = now;
                }
            }

            // The new protocol counts as a request that never ends, so the connection is never
            // idle.
            Event::Upgraded => self.requests += 1,
            Event::Streaming(true) => self.event_streams += 1,
            // In HTTP/1, an event stream is the last response, so it counts until the connection
            // closes.
            Event::Streaming(false) => {
                self.event_streams -= usize::from(self.is_http_1 == Some(false))
            }
            Event::ResponseEnded => {
                self.requests -= 1;
                self.idle_since = now;
            }
        }
    }

    /// Returns since when the server has waited for the client, or `None` if it is the server's
    /// turn.
    fn waiting_since(&self) -> Option<Instant> {
        // A response that streams in the meantime shows that the client is still there.
        let body_since = self.body_since.map(|since| since.max(self.idle_since));
        let idle_since = (self.requests == self.downloads).then_some(self.idle_since);
        self.header_since
            .or(self.blocked_since)
            .or(body_since)
            .or(idle_since)
    }

    /// Returns when the connection may be closed to make room for another one.
    pub(super) fn evictable_at(&self) -> Option<Instant> {
        // An HTTP/2 upload has its own timeout, so it only counts here.
        let all_wait = self.requests == self.uploads + self.downloads;
        let since = self
            .waiting_since()
            .or(all_wait.then_some(self.idle_since))?;
        Some(match (self.requests, self.blocked_since) {
            (0, None) => since + EVICT_AFTER,
            (_, None) => self.body_advanced_at.max(self.idle_since) + EVICT_TRANSFER_AFTER,
            (_, Some(_)) => since + EVICT_TRANSFER_AFTER,
        })
    }

    /// Returns whether it has only event streams, and its client has stopped reading them.
    pub(super) fn has_stalled_events(&self, now: Instant) -> bool {
        self.event_streams >= self.requests.max(1)
            && self
                .waiting_since()
                .is_some_and(|since| now - since >= EVICT_AFTER)
    }

    pub(super) fn timed_out(&self, limits: &Limits, now: Instant) -> Option<Reason> {
        let (timeout, reason) = match self.header_since {
            Some(_) => (limits.header_timeout, Reason::HeaderTimeout),
            None => (limits.idle_timeout, Reason::IdleTimeout),
        };
        (now - self.waiting_since()? >= timeout).then_some(reason)
    }
}

#[cfg(test)]
mod tests {
    use super::Event::*;
    use super::Reason::*;
    use super::*;

    const STARTED: Event = RequestStarted { is_http_1: true };
    const STREAM: Event = RequestStarted { is_http_1: false };
    const PING: [Event; 2] = [Received, Sent(17)];

    fn waits(now: Wait) -> Event {
        let before = Wait::Handler;
        StreamWaits { before, now }
    }

    /// Records one event every 10 seconds, and returns the second in which the connection times
    /// out.
    fn timeout_after(events: &[Event]) -> Option<(u64, Reason)> {
        let start = Instant::now();
        let mut activity = Activity::new(start);
        let mut events = events.iter();
        (0..1000).find_map(|second| {
            let now = start + Duration::from_secs(second);
            if second % 10 == 0
                && let Some(event) = events.next()
            {
                activity.record(*event, now);
            }
            Some((second, activity.timed_out(&Limits::default(), now)?))
        })
    }

    #[test]
    fn client_that_makes_no_progress_times_out() {
        assert_eq!(timeout_after(&[]), Some((75, IdleTimeout)));
        assert_eq!(timeout_after(&[Received; 9]), Some((30, HeaderTimeout)));
        for last in [ResponseEnded, AwaitsBody(true), SendBlocked] {
            assert_eq!(
                timeout_after(&[Received, STARTED, last]),
                Some((95, IdleTimeout))
            );
        }
    }

    #[test]
    fn http2_pings_are_no_progress_but_response_data_is() {
        let pings = PING.repeat(50);
        assert_eq!(timeout_after(&[Sent(17); 100]), Some((75, IdleTimeout)));
        for start in [[STREAM, ResponseEnded], [STREAM, waits(Wait::Download)]] {
            assert_eq!(
                timeout_after(&[&start[..], &pings].concat()),
                Some((85, IdleTimeout))
            );
            assert_eq!(
                timeout_after(&[&start[..], &[Sent(1000); 100]].concat()),
                None
            );
        }
    }

    #[test]
    fn http2_connection_is_evicted_only_if_all_streams_stall() {
        let now = Instant::now();
        let mut activity = Activity::new(now);
        for event in [STREAM, STREAM, waits(Wait::Upload)] {
            activity.record(event, now);
        }
        assert_eq!(activity.evictable_at(), None);
        activity.record(waits(Wait::Download), now);
        assert_eq!(activity.evictable_at(), Some(now + EVICT_TRANSFER_AFTER));
    }

    #[test]
    fn trickling_upload_can_be_evicted() {
        let start = Instant::now();
        let mut activity = Activity::new(start);
        let later = start + Duration::from_secs(9);
        activity.record(STARTED, start);
        activity.record(AwaitsBody(false), later);
        assert_eq!(activity.evictable_at(), None);
        activity.record(AwaitsBody(true), later);
        assert_eq!(activity.evictable_at(), Some(start + EVICT_TRANSFER_AFTER));
        activity.record(BodyAdvanced, later);
        assert_eq!(activity.evictable_at(), Some(later + EVICT_TRANSFER_AFTER));
    }

    #[test]
    fn slow_handlers_streams_and_upgrades_do_not_time_out() {
        assert_eq!(timeout_after(&[Received, STARTED]), None);
        assert_eq!(
            timeout_after(&[STARTED, AwaitsBody(true), AwaitsBody(false)]),
            None
        );
        assert_eq!(timeout_after(&[STARTED, SendBlocked, Sent(1)]), None);
        assert_eq!(
            timeout_after(&[STARTED, Upgraded, ResponseEnded, Received]),
            None
        );
    }
}
