//! One attempt to deliver a letter.

use std::future::Future;
use std::time::Duration;

use tokio::time::timeout;
use treewarden_resilience::IdempotencyKey;
use treewarden_resilience::breaker::{BreakerError, State};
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

/// Makes one attempt to deliver a letter, which is a stored message of an outbox. `bytes` is the
/// encoded letter, and `attempt` is the number of this attempt, which `deliver` receives.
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
    // A letter that cannot be decoded never reaches the receiver or its breaker.
    let delivery = match read(bytes, attempt) {
        Ok(delivery) => delivery,
        Err(error) => return Outcome::Failed(error),
    };

    // The timeout is inside the call, so the breaker counts it as a failure.
    let call = async {
        let answer = timeout(options.timeout, deliver(delivery)).await;
        let late = |_| NotDelivered::transient(format!("no response within {:?}", options.timeout));
        answer.unwrap_or_else(|elapsed| Err(late(elapsed)))
    };
    let Some(breaker) = &options.breaker else {
        return match call.await {
            Ok(()) => Outcome::Delivered,
            Err(error) => Outcome::Failed(error),
        };
    };

    // A permanent error is caused by the message, so it does not count against the receiver.
    let blames_receiver = |error: &NotDelivered| error.failed.class != Class::Permanent;
    let is_failure =
        |outcome: &Result<(), NotDelivered>| outcome.as_ref().is_err_and(blames_receiver);
    // An open breaker becomes half-open only at the first call after its wait. So a call that it
    // admits in either state is a probe. The state is read first, because the call's outcome
    // changes it.
    let is_probe = matches!(breaker.state(), State::Open | State::HalfOpen);
    match breaker.call_with(is_failure, call).await {
        Ok(()) => Outcome::Delivered,
        Err(BreakerError::Failed(error)) if is_probe && blames_receiver(&error) => {
            Outcome::ProbeFailed(error)
        }
        Err(BreakerError::Failed(error)) => Outcome::Failed(error),
        Err(BreakerError::Rejected(rejected)) => Outcome::HeldBack(rejected.retry_after),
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
