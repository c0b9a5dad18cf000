//! One attempt to deliver a letter.

use std::future::Future;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_resilience::IdempotencyKey;
use treewarden_resilience::breaker::{CallError, State};
use treewarden_resilience::retry::Class;

use super::delivery::{Delivery, NotDelivered};
use super::options::SenderOptions;
use super::record::{Letter, time};
use crate::actor::Stored;

/// The result of an attempt.
pub enum Outcome {
    Delivered,
    Failed(NotDelivered),
    /// The attempt was a probe of the circuit breaker, and the receiver is still failing. This is
    /// not the fault of the message.
    ProbeFailed(NotDelivered),
    /// The breaker is open, so nothing was sent. The value is the remaining time, if it is known.
    HeldBack(Option<Duration>),
}

/// Makes one attempt to deliver a letter.
pub async fn attempt<T, F, Fut>(
    bytes: &[u8],
    attempt: u32,
    options: &SenderOptions,
    deliver: &F,
) -> Outcome
where
    T: Stored,
    F: Fn(Delivery<T>) -> Fut,
    Fut: Future<Output = Result<(), NotDelivered>>,
{
    let delivery = match read(bytes, attempt) {
        Ok(delivery) => delivery,
        Err(error) => return Outcome::Failed(error),
    };
    let call = async {
        let answer = timeout(options.timeout, deliver(delivery)).await;
        let late = |_| NotDelivered::transient(format!("no response within {:?}", options.timeout));
        answer.unwrap_or_else(|elapsed| Err(late(elapsed)))
    };
    let outcome = match &options.breaker {
        None => call.await,
        Some(breaker) => {
            // A permanent error is caused by the message, so it does not count against the
            // receiver.
            let is_failure = |outcome: &Result<(), NotDelivered>| matches!(outcome, Err(error) if error.failed.class != Class::Permanent);
            let is_probe = matches!(breaker.state(), State::Open | State::HalfOpen);
            match breaker.call_with(is_failure, call).await {
                Ok(()) => Ok(()),
                Err(CallError::Failed(error))
                    if is_probe && error.failed.class != Class::Permanent =>
                {
                    return Outcome::ProbeFailed(error);
                }
                Err(CallError::Failed(error)) => Err(error),
                Err(CallError::Rejected(rejected)) => {
                    return Outcome::HeldBack(rejected.retry_after);
                }
            }
        }
    };
    match outcome {
        Ok(()) => Outcome::Delivered,
        Err(error) => Outcome::Failed(error),
    }
}

fn read<T: Stored>(bytes: &[u8], attempt: u32) -> Result<Delivery<T>, NotDelivered> {
    let letter = Letter::take(bytes).ok_or_else(|| NotDelivered::permanent("it cannot be read"))?;
    let message = T::decode(letter.name, letter.version, letter.payload).map_err(|error| {
        let name = letter.name;
        let version = letter.version;
        let what = format!("{name:?} version {version} cannot be read by this program: {error}");
        NotDelivered::permanent(what)
    })?;
    Ok(Delivery {
        message,
        key: IdempotencyKey::new(letter.key),
        attempt,
        queued_at: time(letter.queued_ms),
        order: (!letter.order.is_empty()).then(|| letter.order.into()),
    })
}
