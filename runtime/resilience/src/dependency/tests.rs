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

/// Fails with these, one after the other, and works then. Says how often it was called, too.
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
async fn only_what_may_be_repeated_is_and_the_caller_learns_whether_it_may_have_been_handled() {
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
async fn a_dependency_that_hangs_is_not_called_any_more_and_nobody_waits() {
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
async fn what_is_the_fault_of_callers_is_not_held_against_the_dependency() {
    let bank = bank();
    for _ in 0..100 {
        ask(&bank, Idempotency::No, &[Class::Permanent])
            .await
            .0
            .unwrap_err();
    }
    assert_eq!(ask(&bank, Idempotency::No, &[]).await, (Ok(()), 1));
}
