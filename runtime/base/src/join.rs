//! Waits for many futures, with one compiled copy of the algorithm.
//!
//! The functions of `futures` compile over a hundred functions for each type of future. These box
//! the futures and their outputs instead, and otherwise behave the same.

use std::any::Any;
use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::{self, BoxFuture};

use crate::task::downcast;

type Value = Box<dyn Any + Send>;

/// Like `futures::future::join_all`.
pub fn join_all<'a, F, T>(futures: impl IntoIterator<Item = F>) -> Joined<'a, Vec<T>>
where
    F: Future<Output = T> + Send + 'a,
    T: Send + 'static,
{
    let mut parts: Vec<Pin<Box<dyn Part + 'a>>> = Vec::new();
    for future in futures {
        parts.push(Box::pin(future));
    }
    Joined {
        all: join_parts(parts),
        finish: |outcome| match outcome {
            Ok(values) => downcast_all(values),
            Err(_) => unreachable!("only the parts of `try_join_all` fail"),
        },
    }
}

/// Like `futures::future::try_join_all`. The first error drops the remaining futures.
pub fn try_join_all<'a, F, T, E>(
    futures: impl IntoIterator<Item = F>,
) -> Joined<'a, Result<Vec<T>, E>>
where
    F: Future<Output = Result<T, E>> + Send + 'a,
    T: Send + 'static,
    E: Send + 'static,
{
    let mut parts: Vec<Pin<Box<dyn FalliblePart + 'a>>> = Vec::new();
    for future in futures {
        parts.push(Box::pin(future));
    }
    Joined {
        all: try_join_parts(parts),
        finish: |outcome| match outcome {
            Ok(values) => Ok(downcast_all(values)),
            Err(error) => Err(downcast(error)),
        },
    }
}

type Outcome = Result<Vec<Value>, Value>;

fn join_parts<'a>(parts: Vec<Pin<Box<dyn Part + 'a>>>) -> BoxFuture<'a, Outcome> {
    let parts = parts.into_iter();
    let parts = parts.map(|mut part| future::poll_fn(move |cx| part.as_mut().poll_part(cx)));
    Box::pin(future::FutureExt::map(future::join_all(parts), Ok))
}

fn try_join_parts<'a>(parts: Vec<Pin<Box<dyn FalliblePart + 'a>>>) -> BoxFuture<'a, Outcome> {
    let parts = parts.into_iter();
    let parts = parts.map(|mut part| future::poll_fn(move |cx| part.as_mut().poll_fallible(cx)));
    Box::pin(future::try_join_all(parts))
}

fn downcast_all<T: 'static>(values: Vec<Value>) -> Vec<T> {
    let mut outputs = Vec::new();
    for value in values {
        outputs.push(downcast(value));
    }
    outputs
}

trait Part: Send {
    fn poll_part(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Value>;
}

impl<F: Future<Output: Send + 'static> + Send> Part for F {
    fn poll_part(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Value> {
        match self.poll(cx) {
            Poll::Ready(output) => Poll::Ready(Box::new(output)),
            Poll::Pending => Poll::Pending,
        }
    }
}

trait FalliblePart: Send {
    fn poll_fallible(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<Value, Value>>;
}

impl<F, T, E> FalliblePart for F
where
    F: Future<Output = Result<T, E>> + Send,
    T: Send + 'static,
    E: Send + 'static,
{
    fn poll_fallible(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<Value, Value>> {
        match self.poll(cx) {
            Poll::Ready(Ok(output)) => Poll::Ready(Ok(Box::new(output))),
            Poll::Ready(Err(error)) => Poll::Ready(Err(Box::new(error))),
            Poll::Pending => Poll::Pending,
        }
    }
}

/// The future of [`join_all`] and [`try_join_all`].
#[must_use = "futures do nothing unless they are awaited"]
pub struct Joined<'a, T> {
    all: BoxFuture<'a, Outcome>,
    finish: fn(Outcome) -> T,
}

impl<T> Future for Joined<'_, T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<T> {
        match self.all.as_mut().poll(cx) {
            Poll::Ready(outcome) => Poll::Ready((self.finish)(outcome)),
            Poll::Pending => Poll::Pending,
        }
    }
}

impl<T> fmt::Debug for Joined<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Joined").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::{Instant, sleep};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn futures_run_together_and_keep_their_order() {
        for count in [0, 3, 100] {
            let began = Instant::now();
            let wait = async |number| {
                sleep(Duration::from_secs(count - number)).await;
                number
            };
            let numbers = join_all((0..count).map(wait)).await;
            assert!(numbers.into_iter().eq(0..count));
            assert_eq!(began.elapsed(), Duration::from_secs(count));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn first_error_ends_the_wait() {
        let wait = async |seconds| {
            sleep(Duration::from_secs(seconds)).await;
            if seconds == 2 {
                Err("two")
            } else {
                Ok(seconds)
            }
        };
        let began = Instant::now();
        assert_eq!(try_join_all([9, 2, 1].map(wait)).await, Err("two"));
        assert_eq!(began.elapsed(), Duration::from_secs(2));
        assert_eq!(try_join_all([3, 1].map(wait)).await, Ok(vec![3, 1]));
    }
}
