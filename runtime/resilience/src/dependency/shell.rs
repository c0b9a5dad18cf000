//! The async driver that makes the attempts of a call, and sleeps between them.

use std::pin::pin;
use std::sync::Arc;

use tokio::time::sleep_until;

use super::NoAnswer;
use super::call::{Call, Policies, now};
use super::timer::before;
use crate::breaker::Breaker;
use crate::bulkhead::Bulkhead;
use crate::rate::Rate;
use crate::retry::{Attempt, Class, Failed, Idempotency};
use crate::throttle::Throttle;

/// A dependency with the policies that protect its calls; see [the module](crate::dependency).
/// Clones share their state.
#[derive(Clone, Debug)]
pub struct Dependency(pub(super) Arc<Policies>);

impl Dependency {
    /// Calls the dependency, and retries as the policy allows.
    ///
    /// `attempt` sends the request. It is invoked once for each attempt that the policies admit.
    /// `classify` decides whether an error can be retried, and whether it means "retry later".
    /// `treewarden::classify` has classifiers for asks, HTTP and gRPC.
    ///
    /// Cancel safety: dropping this future drops the attempt under way, and nothing is tried again.
    ///
    /// # Errors
    ///
    /// Fails if no attempt has succeeded and no retry is allowed.
    pub async fn run<T, E, F>(
        &self,
        idempotency: Idempotency,
        classify: impl Fn(&E) -> Failed,
        mut attempt: impl FnMut(Attempt) -> F,
    ) -> Result<T, NoAnswer<E>>
    where
        F: IntoFuture<Output = Result<T, E>>,
    {
        let mut arrived = now();
        let mut call = Call::begin(&self.0, idempotency, arrived);
        let mut timer = pin!(sleep_until(arrived.into()));
        let mut last_error = None;
        loop {
            let admitted = match call.admit(arrived, timer.as_mut()).await {
                Ok(admitted) => admitted,
                Err(failure) => return Err(call.reject(failure).with_error(last_error)),
            };

            // The error can hold a resource, such as the connection of a response.
            drop(last_error);

            // The block keeps the answer out of the backoff's state, so it need not be `Send`.
            last_error = {
                let ended = {
                    let response = pin!(attempt(admitted.attempt).into_future());
                    before(timer.as_mut(), admitted.until, response).await
                };
                match ended {
                    Some(Ok(answer)) => {
                        call.succeed(admitted, now());
                        return Ok(answer);
                    }
                    Some(Err(error)) => Some(error),
                    None => None,
                }
            };

            let failed = call.fail(admitted, last_error.as_ref().map(&classify), now());
            match call.retry_at(failed, now()) {
                Some(at) => sleep_until(at.into()).await,
                None => return Err(call.give_up().with_error(last_error)),
            }
            arrived = now();
        }
    }

    /// Like [`run`](Self::run), but makes at most one attempt. Use it for a request that cannot be
    /// sent again, such as one with a streaming body.
    ///
    /// # Errors
    ///
    /// Fails if the attempt is rejected or fails.
    pub async fn run_once<T, E, F>(
        &self,
        classify: impl FnOnce(&E) -> Failed,
        attempt: impl FnOnce(Attempt) -> F,
    ) -> Result<T, NoAnswer<E>>
    where
        F: IntoFuture<Output = Result<T, E>>,
    {
        let arrived = now();
        let mut call = Call::begin(&self.0, Idempotency::No, arrived);
        let mut timer = pin!(sleep_until(arrived.into()));
        let admitted = match call.admit(arrived, timer.as_mut()).await {
            Ok(admitted) => admitted,
            Err(failure) => return Err(call.reject(failure).with_error(None)),
        };

        let ended = {
            let response = pin!(attempt(admitted.attempt).into_future());
            before(timer, admitted.until, response).await
        };
        let error = match ended {
            Some(Ok(answer)) => {
                call.succeed(admitted, now());
                return Ok(answer);
            }
            Some(Err(error)) => Some(error),
            None => None,
        };

        call.fail(admitted, error.as_ref().map(classify), now());
        Err(call.give_up().with_error(error))
    }

    /// Like [`run`](Self::run), for a dependency that never asks for a later retry. A [`Class`]
    /// cannot express that request, so a dependency that sheds load would open the breaker.
    ///
    /// # Errors
    ///
    /// Fails if no attempt has succeeded and no retry is allowed.
    pub async fn call<T, E, F>(
        &self,
        idempotency: Idempotency,
        classify: impl Fn(&E) -> Class,
        mut call: impl FnMut() -> F,
    ) -> Result<T, NoAnswer<E>>
    where
        F: Future<Output = Result<T, E>>,
    {
        let classify = move |error: &E| classify(error).into();
        self.run(idempotency, classify, move |_| call()).await
    }

    /// Returns the circuit breaker, for example to force it open.
    #[must_use]
    pub fn breaker(&self) -> &Arc<Breaker> {
        &self.0.breaker
    }

    /// Returns the throttle.
    #[must_use]
    pub fn throttle(&self) -> &Arc<Throttle> {
        &self.0.throttle
    }

    /// Returns the bulkhead, if the dependency has one.
    #[must_use]
    pub fn bulkhead(&self) -> Option<&Bulkhead> {
        self.0.bulkhead.as_ref()
    }

    /// Returns the rate limit, if the dependency has one.
    #[must_use]
    pub fn rate(&self) -> Option<&Arc<Rate>> {
        self.0.rate.as_ref()
    }

    pub(crate) fn has_clones(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }
}
