//! One call to a dependency: the order in which the policies admit an attempt, and what each of
//! them learns from its end.
//!
//! Nothing here is generic, so a program compiles it once. [`Call`] is given the time, and only
//! [`Call::admit`] waits.

use std::pin::{Pin, pin};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use tokio::time::Sleep;

use super::monitoring::{Counters, count};
use super::timer::before;
use super::{NoAnswer, Reason};
use crate::breaker::{self, Breaker, Outcome};
use crate::bulkhead::{self, Bulkhead};
use crate::hedge;
use crate::rate::{Limited, Rate};
use crate::retry::{Attempt, Class, Decision, Failed, Idempotency, Operation, Retry};
use crate::throttle::Throttle;

/// The state that all calls to one dependency share.
#[derive(Debug)]
pub(super) struct Policies {
    /// The name in the log. The breaker's listener shares it.
    pub(super) name: Arc<OnceLock<Arc<str>>>,
    pub(super) timeout: Duration,
    pub(super) queue_timeout: Duration,
    pub(super) retry: Retry,
    pub(super) breaker: Arc<Breaker>,
    pub(super) throttle: Arc<Throttle>,
    pub(super) bulkhead: Option<Bulkhead>,
    pub(super) rate: Option<Arc<Rate>>,
    pub(super) counters: Counters,
}

/// A call, from its first attempt to its last.
pub(super) struct Call<'a> {
    policies: &'a Policies,
    operation: Operation<&'a Retry>,
    /// How the last attempt ended.
    last: Option<Failure>,
}

/// An attempt that every policy has admitted. Dropping it releases its permits, and counts nothing.
pub(super) struct Admitted<'a> {
    pub(super) attempt: Attempt,
    /// When the attempt is dropped, at its timeout or at the deadline.
    pub(super) until: Instant,
    permit: breaker::Permit<'a>,
    _place: Option<bulkhead::Permit>,
}

/// How an attempt failed, or why it was not made.
#[derive(Clone, Copy)]
pub(super) struct Failure {
    reason: Reason,
    retry_after: Option<Duration>,
}

impl From<Reason> for Failure {
    fn from(reason: Reason) -> Self {
        Self {
            reason,
            retry_after: None,
        }
    }
}

impl From<breaker::Rejected> for Failure {
    fn from(rejected: breaker::Rejected) -> Self {
        Self {
            reason: Reason::BreakerOpen,
            retry_after: rejected.retry_after,
        }
    }
}

impl From<Limited> for Failure {
    fn from(limited: Limited) -> Self {
        Self {
            reason: Reason::RateLimited,
            retry_after: Failed::from(limited).retry_after,
        }
    }
}

pub(super) fn now() -> Instant {
    tokio::time::Instant::now().into_std()
}

impl<'a> Call<'a> {
    /// Starts a call for the request that is being polled.
    #[inline]
    pub(super) fn begin(policies: &'a Policies, idempotency: Idempotency, now: Instant) -> Self {
        count(&policies.counters.calls);
        let operation = Operation::begin(&policies.retry, idempotency, now);
        Self {
            policies,
            operation: match treewarden_base::deadline::current() {
                Some(deadline) => operation.not_after(deadline),
                None => operation,
            },
            last: None,
        }
    }

    /// Passes the next attempt, which has arrived just now, through all policies.
    pub(super) async fn admit(
        &mut self,
        arrived: Instant,
        timer: Pin<&mut Sleep>,
    ) -> Result<Admitted<'a>, Failure> {
        let policies = self.policies;
        if self.operation.is_over(arrived) {
            return Err(Reason::DeadlineOver.into());
        }

        // The breaker is first, so that an open one uses up nothing of the other policies.
        let mut permit = policies.breaker.try_acquire(arrived)?;
        if policies.throttle.check(arrived).is_err() {
            return Err(Reason::Throttled.into());
        }

        let bulkhead = policies.bulkhead.as_ref();
        let mut place = bulkhead.and_then(|bulkhead| bulkhead.take_if_free(0));
        let is_free = place.is_some() == bulkhead.is_some()
            && policies
                .rate
                .as_ref()
                .is_none_or(|rate| rate.take_if_free(arrived));

        let mut began = arrived;
        if !is_free {
            // The breaker can open during the wait, and the wait must not count as a slow call. So
            // the breaker is asked again afterwards.
            drop(permit);
            // In an overload the queues are always full. If attempts could wait until their
            // deadline, every one of them would start too late to be answered.
            let time_left = self.operation.time_left(arrived);
            let until = arrived + policies.queue_timeout.min(time_left / 2);
            place = policies.queue(place, arrived, until, timer).await?;
            began = now();
            permit = policies.breaker.try_acquire(began)?;
        }

        // This is last, because it deposits into the retry budget or spends from it.
        let next = self.operation.next_attempt(began);
        let mut attempt = next.map_err(|_| Reason::DeadlineOver)?;
        attempt.time_left = attempt.time_left.min(policies.timeout);
        if attempt.number > 1 {
            count(&policies.counters.retries);
        }
        Ok(Admitted {
            attempt,
            until: began + attempt.time_left,
            permit,
            _place: place,
        })
    }

    /// Records that an attempt succeeded.
    pub(super) fn succeed(&self, admitted: Admitted<'_>, now: Instant) {
        admitted.permit.success(now);
        self.policies.throttle.answered(false, now);
    }

    /// Records that an attempt failed. `returned` is its classified error, or `None` if the attempt
    /// was dropped because its time was up. Returns the classification for the retry policy.
    pub(super) fn fail(
        &mut self,
        admitted: Admitted<'_>,
        returned: Option<Failed>,
        now: Instant,
    ) -> Failed {
        let policies = self.policies;
        let failed = returned.unwrap_or(Class::MaybeHandled.into());
        self.operation.record_failure(failed.class);

        // A client that was given the attempt's time can report the timeout itself. It may have
        // rounded that time down to whole milliseconds.
        let may_be_timeout = failed.class != Class::Permanent && failed.retry_after.is_none();
        let is_late = now + Duration::from_millis(1) > admitted.until;
        let is_out_of_time = returned.is_none() || (may_be_timeout && is_late);
        let time_given = admitted.attempt.time_left;
        let reason = match (is_out_of_time, time_given < policies.timeout) {
            (false, _) if failed.forbids_retry() => Reason::RetryForbidden,
            (false, _) => Reason::Failed,
            (true, false) => Reason::TimedOut,
            (true, true) => Reason::DeadlineOver,
        };
        self.last = Some(Failure {
            reason,
            retry_after: failed.retry_after.filter(|_| !failed.forbids_retry()),
        });

        let outcome = if is_out_of_time {
            count(&policies.counters.timeouts);
            // A short deadline says more about the caller than about the dependency.
            if time_given >= policies.timeout / 2 {
                Outcome::Failure
            } else {
                Outcome::NotCounted
            }
        } else if failed.retry_after.is_some() {
            policies.throttle.answered(true, now);
            Outcome::NotCounted
        } else if failed.class == Class::Permanent {
            policies.throttle.answered(false, now);
            Outcome::Success
        } else {
            Outcome::Failure
        };
        admitted.permit.report(outcome, now);
        failed
    }

    /// Returns when to make the next attempt, or `None` if the retry policy gives up.
    pub(super) fn retry_at(&mut self, failed: Failed, now: Instant) -> Option<Instant> {
        // In a lasting overload, a retry could only displace a new request, whose caller has not
        // yet waited and is less likely to leave before the response.
        if failed.retry_after.is_some() && self.policies.throttle.sees_overload(now) {
            return None;
        }
        match self.operation.fail(failed, now, self.policies.retry.roll()) {
            Decision::Retry { at } => Some(at),
            Decision::GiveUp(_) => None,
        }
    }

    /// Ends the call because its next attempt was not admitted.
    pub(super) fn reject(mut self, failure: Failure) -> NoAnswer<()> {
        if failure.reason != Reason::DeadlineOver {
            count(&self.policies.counters.rejections);
        }
        // The caller needs to know what happened to a request that was sent, more than why it was
        // not sent again. The delay that its response has named has already passed.
        let last = self.last.unwrap_or(failure);
        self.last = Some(Failure {
            reason: last.reason,
            retry_after: failure.retry_after,
        });
        self.give_up()
    }

    /// Ends the call after a failed attempt.
    pub(super) fn give_up(self) -> NoAnswer<()> {
        count(&self.policies.counters.failures);
        let last = self.last.expect("a call gives up only after a failure");
        let attempts = hedge::doubt::exchange(self.operation.record());
        NoAnswer::new(attempts, last.reason, last.retry_after)
    }
}

impl Policies {
    /// Waits for the bulkhead, unless the attempt has its `place` already, and for the rate limit.
    async fn queue(
        &self,
        mut place: Option<bulkhead::Permit>,
        arrived: Instant,
        until: Instant,
        timer: Pin<&mut Sleep>,
    ) -> Result<Option<bulkhead::Permit>, Failure> {
        if let (None, Some(bulkhead)) = (&place, &self.bulkhead) {
            let acquired = if until == arrived {
                Some(bulkhead.try_acquire(0))
            } else {
                before(timer, until, pin!(bulkhead.acquire(0))).await
            };
            place = Some(acquired.and_then(Result::ok).ok_or(Reason::BulkheadFull)?);
        }

        // The rate limit is second. Otherwise attempts that it has spaced out could wait for the
        // bulkhead, and then all start at once.
        if let Some(rate) = &self.rate {
            let wait_left = until.saturating_duration_since(now());
            rate.acquire(1, wait_left).await?;
        }
        Ok(place)
    }
}
