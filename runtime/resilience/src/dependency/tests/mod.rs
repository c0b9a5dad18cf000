use std::cell::Cell;
use std::future::{pending, ready};

use tokio::time::Instant;

use super::*;
use crate::breaker::{BreakerConfig, State};
use crate::retry::{Class, Idempotency};
use crate::testing::secs;

fn bank() -> Dependency {
    let breaker = BreakerConfig::default().min_calls(4);
    DependencyConfig::new(secs(2))
        .breaker(breaker)
        .build()
        .unwrap()
}

/// Calls a dependency that returns `failures` in order and then succeeds. Also returns the number
/// of calls.
async fn ask(
    bank: &Dependency,
    idempotency: Idempotency,
    failures: &[Class],
) -> (Result<(), NoAnswer<Class>>, usize) {
    let calls = Cell::new(0);
    let call = || {
        ready(
            failures
                .get(calls.replace(calls.get() + 1))
                .map_or(Ok(()), |class| Err(*class)),
        )
    };
    let answer = bank.call(idempotency, |class| *class, call).await;
    (answer, calls.get())
}

fn no_answer<E>(maybe_handled: bool, error: Option<E>) -> Result<(), NoAnswer<E>> {
    Err(NoAnswer {
        maybe_handled,
        error,
    })
}

#[tokio::test(start_paused = true)]
async fn retries_only_safe_failures_and_reports_maybe_handled() {
    use Class::{MaybeHandled, NotHandled, Permanent};
    let no = Idempotency::No;
    let natural = Idempotency::Natural;
    for (idempotency, failures, expected) in [
        (no, &[][..], (Ok(()), 1)),
        (no, &[NotHandled], (Ok(()), 2)),
        (
            no,
            &[MaybeHandled],
            (no_answer(true, Some(MaybeHandled)), 1),
        ),
        (no, &[Permanent], (no_answer(false, Some(Permanent)), 1)),
        (
            no,
            &[NotHandled; 3],
            (no_answer(false, Some(NotHandled)), 3),
        ),
        (natural, &[MaybeHandled], (Ok(()), 2)),
        // The first one may have been handled.
        (
            natural,
            &[MaybeHandled, NotHandled, NotHandled],
            (no_answer(true, Some(NotHandled)), 3),
        ),
    ] {
        let got = ask(&bank(), idempotency, failures).await;
        assert_eq!(got, expected, "{idempotency:?} {failures:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn hanging_dependency_opens_the_breaker_and_fails_fast() {
    let bank = bank();
    let classify = |class: &Class| *class;
    for _ in 0..4 {
        let began = Instant::now();
        let hangs = bank.call(Idempotency::No, classify, pending::<Result<(), Class>>);
        assert_eq!(hangs.await, no_answer(true, None));
        assert_eq!(began.elapsed(), secs(2));
    }
    assert_eq!(bank.breaker().state(), State::Open);
    let began = Instant::now();
    assert_eq!(
        ask(&bank, Idempotency::No, &[]).await,
        (no_answer(false, None), 1)
    );
    assert_eq!(began.elapsed(), secs(0));
}

#[tokio::test(start_paused = true)]
async fn permanent_errors_do_not_open_the_breaker() {
    let bank = bank();
    for _ in 0..100 {
        ask(&bank, Idempotency::No, &[Class::Permanent])
            .await
            .0
            .unwrap_err();
    }
    assert_eq!(ask(&bank, Idempotency::No, &[]).await, (Ok(()), 1));
}
