//! Decides whether to retry the delivery of an alert.

use std::time::Duration;

use treewarden_base::backoff::grown;

const PAUSE_FIRST: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// How long an alert is retried before it gives way to newer ones.
const RETRY_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The outcome of a delivery attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// An HTTP status.
    Status(u16),
    /// The request failed or timed out.
    None,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    Done,
    /// Retry after this delay.
    Again(Duration),
    GiveUp,
}

/// Decides what follows an attempt. The first attempt has the number 1.
pub(super) fn next(answer: Answer, attempt: u32, tried_for: Duration) -> Next {
    match answer {
        Answer::Status(200..=299) => return Next::Done,
        // These statuses mean that a retry would also be rejected.
        Answer::Status(status) if status < 500 && !matches!(status, 408 | 429) => {
            return Next::GiveUp;
        }
        Answer::Status(_) | Answer::None => {}
    }
    let pause = grown(PAUSE_FIRST, PAUSE_MAX, 2.0, attempt);
    if tried_for + pause > RETRY_TIMEOUT {
        Next::GiveUp
    } else {
        Next::Again(pause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_transient_failures_are_retried_for_ten_minutes() {
        let s = Duration::from_secs;
        for (answer, attempt, tried_for, expected) in [
            (Answer::Status(204), 1, s(0), Next::Done),
            (Answer::Status(503), 1, s(0), Next::Again(s(1))),
            (Answer::Status(429), 3, s(3), Next::Again(s(4))),
            (Answer::None, 20, s(300), Next::Again(s(60))),
            (Answer::None, 20, s(541), Next::GiveUp),
            (Answer::Status(400), 1, s(0), Next::GiveUp),
            (Answer::Status(302), 1, s(0), Next::GiveUp),
        ] {
            assert_eq!(
                next(answer, attempt, tried_for),
                expected,
                "{answer:?} {attempt}"
            );
        }
    }
}
