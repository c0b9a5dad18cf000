use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::*;
use crate::IdempotencyKey;
use crate::backoff::{Backoff, BackoffConfig, Jitter};
use crate::breaker::{BreakerConfig, BreakerError};
use crate::budget::BudgetConfig;
use crate::testing::{for_seeds, ms, secs};

const KEY: IdempotencyKey = IdempotencyKey::new(0x5eed);

/// 100, 200, 400, ... ms, without jitter.
fn plain_backoff() -> Backoff {
    BackoffConfig::default()
        .jitter(Jitter::None)
        .build()
        .unwrap()
}

fn config() -> RetryConfig {
    RetryConfig::default().backoff(plain_backoff())
}

/// Fails the first attempt with `failed`, and checks the wait in milliseconds or the reason for
/// giving up.
#[track_caller]
fn check(
    config: RetryConfig,
    idempotency: Idempotency,
    failed: Failed,
    expected: Result<u64, GiveUp>,
) {
    let now = Instant::now();
    let mut operation = config.build().unwrap().begin(idempotency, now);
    operation.next_attempt(now).unwrap();
    let got = match operation.fail(failed, now, 0) {
        Decision::Retry { at } => Ok((at - now).as_millis() as u64),
        Decision::GiveUp(reason) => Err(reason),
    };
    assert_eq!(got, expected, "{idempotency:?}, {failed:?}");
}

#[test]
fn maybe_handled_failure_is_retried_only_if_idempotent() {
    use Class::*;
    use Idempotency::*;
    let table = [
        (Permanent, No, Err(GiveUp::Permanent)),
        (Permanent, Natural, Err(GiveUp::Permanent)),
        (Permanent, Key(KEY), Err(GiveUp::Permanent)),
        (NotHandled, No, Ok(100)),
        (NotHandled, Natural, Ok(100)),
        (NotHandled, Key(KEY), Ok(100)),
        (MaybeHandled, No, Err(GiveUp::NotIdempotent)),
        (MaybeHandled, Natural, Ok(100)),
        (MaybeHandled, Key(KEY), Ok(100)),
    ];
    for (class, idempotency, expected) in table {
        check(config(), idempotency, class.into(), expected);
    }
}

#[test]
fn retry_after_adds_to_the_backoff_up_to_the_deadline() {
    let refused = Class::NotHandled;
    check(config(), Idempotency::No, refused.after(secs(2)), Ok(2100));
    check(
        config(),
        Idempotency::No,
        refused.after(secs(29)),
        Ok(29_100),
    );
    let too_late = Err(GiveUp::Deadline);
    check(config(), Idempotency::No, refused.after(secs(30)), too_late);
    check(
        config(),
        Idempotency::No,
        refused.after(Duration::MAX - ms(1)),
        too_late,
    );
    let forbidden = Err(GiveUp::Forbidden);
    check(
        config(),
        Idempotency::No,
        refused.without_retry(),
        forbidden,
    );
}

#[test]
fn gives_up_if_the_retry_would_miss_the_deadline() {
    let refused = Class::NotHandled.into();
    check(
        config().deadline(ms(101)),
        Idempotency::No,
        refused,
        Ok(100),
    );
    check(
        config().deadline(ms(100)),
        Idempotency::No,
        refused,
        Err(GiveUp::Deadline),
    );
}

#[test]
fn attempts_max_includes_the_first_attempt() {
    let refused = Class::NotHandled.into();
    check(config().attempts_max(2), Idempotency::No, refused, Ok(100));
    let exhausted = Err(GiveUp::AttemptsExhausted);
    check(
        config().attempts_max(1),
        Idempotency::No,
        refused,
        exhausted,
    );
}

#[test]
fn every_attempt_carries_the_same_key_its_number_and_the_time_left() {
    let now = Instant::now();
    let retry = config()
        .deadline(secs(1))
        .attempt_timeout(ms(800))
        .build()
        .unwrap();
    let mut operation = retry.begin(Idempotency::Key(KEY), now);
    let attempt = |number, time_left| {
        Ok(Attempt {
            number,
            key: Some(KEY),
            time_left,
        })
    };
    assert_eq!(operation.next_attempt(now), attempt(1, ms(800)));
    assert_eq!(operation.next_attempt(now + ms(500)), attempt(2, ms(500)));
    assert_eq!(operation.next_attempt(now + secs(1)), Err(GiveUp::Deadline));
    assert_eq!(operation.attempts(), 2);
}

#[test]
fn not_after_can_only_shorten_the_deadline() {
    let now = Instant::now();
    let retry = config().deadline(secs(1)).build().unwrap();
    let time_left = |not_after| {
        let mut operation = retry.begin(Idempotency::No, now).not_after(not_after);
        operation.next_attempt(now).map(|attempt| attempt.time_left)
    };
    assert_eq!(time_left(now + ms(300)), Ok(ms(300)));
    assert_eq!(time_left(now + secs(9)), Ok(secs(1)));
    assert_eq!(time_left(now), Err(GiveUp::Deadline));
}

#[test]
fn a_token_is_spent_only_on_a_retry_that_will_be_made() {
    let now = Instant::now();
    let budget = BudgetConfig::default().ratio(1.0).reserve_per_second(0.0);
    let budget = Arc::new(budget.build().unwrap());
    let retry = config()
        .budget(budget.clone())
        .deadline(secs(1))
        .build()
        .unwrap();
    let fail = |failed: Failed| {
        let mut operation = retry.begin(Idempotency::No, now);
        operation.next_attempt(now).unwrap();
        operation.fail(failed, now, 0)
    };
    fail(Class::Permanent.into());
    fail(Class::MaybeHandled.into());
    fail(Class::NotHandled.after(secs(5)));
    assert_eq!(budget.available(now), 3, "earned by three operations");
    let mut operation = retry.begin(Idempotency::No, now);
    operation.next_attempt(now).unwrap();
    operation.fail(Class::NotHandled, now, 0);
    assert_eq!(budget.available(now), 3, "earned one, spent one");
    let copy = operation.clone();
    operation.next_attempt(now).unwrap();
    drop((operation, copy));
    assert_eq!(budget.available(now), 3, "it was made");
}

#[test]
fn a_retry_that_is_not_made_gives_its_token_back() {
    let now = Instant::now();
    let budget = BudgetConfig::default().ratio(0.0).reserve_per_second(0.1);
    let budget = Arc::new(budget.build().unwrap());
    let retry = config().budget(budget.clone()).build().unwrap();
    for _ in 0..10 {
        let mut operation = retry.begin(Idempotency::No, now);
        operation.next_attempt(now).unwrap();
        let decision = operation.fail(Class::NotHandled, now, 0);
        assert!(matches!(decision, Decision::Retry { .. }), "{decision:?}");
        assert_eq!(budget.available(now), 0);
        // The caller is cancelled during the wait.
        drop(operation);
        assert_eq!(budget.available(now), 1);
    }
}

#[test]
fn an_operation_without_an_attempt_earns_nothing() {
    let now = Instant::now();
    let budget = BudgetConfig::default().ratio(1.0).reserve_per_second(0.0);
    let budget = Arc::new(budget.build().unwrap());
    let retry = config().budget(budget.clone()).build().unwrap();
    let mut too_late = retry.begin(Idempotency::No, now).not_after(now);
    assert_eq!(too_late.next_attempt(now), Err(GiveUp::Deadline));
    assert_eq!(budget.available(now), 0);
}

#[test]
fn gives_up_if_the_wait_exceeds_wait_max() {
    let refused = Class::NotHandled;
    let config = config().wait_max(secs(1));
    check(
        config.clone(),
        Idempotency::No,
        refused.after(ms(900)),
        Ok(1000),
    );
    check(
        config,
        Idempotency::No,
        refused.after(ms(901)),
        Err(GiveUp::WaitTooLong),
    );
}

#[test]
fn without_a_token_there_is_no_retry() {
    let budget = BudgetConfig::default().ratio(0.0).reserve_per_second(0.0);
    let budget = Arc::new(budget.build().unwrap());
    let exhausted = Err(GiveUp::BudgetExhausted);
    check(
        config().budget(budget),
        Idempotency::No,
        Class::NotHandled.into(),
        exhausted,
    );
}

/// Three layers, each of three attempts, over a dependency that is down.
#[test]
fn layers_that_share_a_budget_do_not_multiply() {
    fn call(layers: &[Retry], now: Instant, reached: &Cell<u64>) -> Result<(), ()> {
        let Some((layer, below)) = layers.split_first() else {
            reached.set(reached.get() + 1);
            return Err(());
        };
        let mut operation = layer.begin(Idempotency::Natural, now);
        loop {
            operation.next_attempt(now).unwrap();
            if call(below, now, reached).is_ok() {
                return Ok(());
            }
            match operation.fail(Class::MaybeHandled, now, 0) {
                Decision::Retry { .. } => {}
                Decision::GiveUp(_) => return Err(()),
            }
        }
    }
    let load = |budget: Option<BudgetConfig>| {
        let budget = budget.map(|budget| Arc::new(budget.build().unwrap()));
        let layer = |outermost: bool| match (&budget, outermost) {
            (None, _) => config().build().unwrap(),
            (Some(budget), true) => config().budget(budget.clone()).build().unwrap(),
            (Some(budget), false) => config().shared_budget(budget.clone()).build().unwrap(),
        };
        let layers = [layer(true), layer(false), layer(false)];
        let reached = Cell::new(0);
        let now = Instant::now();
        for _ in 0..1000 {
            let _ = call(&layers, now, &reached);
        }
        reached.get()
    };
    assert_eq!(load(None), 27_000);
    assert_eq!(
        load(Some(BudgetConfig::default().reserve_per_second(0.0))),
        1200
    );
}

#[test]
fn no_operation_exceeds_its_attempts_or_begins_one_after_its_deadline() {
    for_seeds(2000, |random| {
        let attempts_max = 1 + random.below(20) as u32;
        let total = ms(1 + random.below(5000));
        let retry = RetryConfig::default()
            .attempts_max(attempts_max)
            .deadline(total);
        let begun = Instant::now();
        let mut now = begun;
        let mut operation = retry.build().unwrap().begin(Idempotency::Natural, now);
        while let Ok(attempt) = operation.next_attempt(now) {
            assert!(attempt.number <= attempts_max && now < begun + total);
            assert!(now + attempt.time_left <= begun + total);
            now += ms(random.below(400));
            let failed = Class::MaybeHandled.after(ms(random.below(50)));
            match operation.fail(failed, now, random.next()) {
                Decision::Retry { at } => now = at,
                Decision::GiveUp(reason) => {
                    let full = operation.attempts() == attempts_max;
                    assert_eq!(reason == GiveUp::AttemptsExhausted, full, "{reason:?}");
                    return;
                }
            }
        }
    });
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let bad = [
        ("attempts_max", config().attempts_max(0)),
        ("attempts_max", config().attempts_max(1001)),
        ("deadline", config().deadline(Duration::ZERO)),
        ("deadline", config().deadline(Duration::MAX)),
        ("attempt_timeout", config().attempt_timeout(Duration::ZERO)),
        ("wait_max", config().wait_max(Duration::ZERO)),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field);
    }
}

#[test]
fn error_message_has_the_reason_and_the_last_outcome() {
    let error = |attempts, last| RetryError {
        reason: GiveUp::Deadline,
        attempts,
        last,
        maybe_handled: attempts > 0,
    };
    let text = error(2, Some("refused")).to_string();
    assert!(
        text.ends_with("before the deadline; the last failed: refused"),
        "{text}"
    );
    assert!(
        error(2, None)
            .to_string()
            .ends_with("may have been handled")
    );
    assert!(error(0, None).to_string().ends_with("nothing was sent"));
}

/// Runs `Retry::run` over scripted responses. Returns the result, and the start time of each
/// attempt in milliseconds.
async fn run(
    config: RetryConfig,
    answers: &[Result<&'static str, Class>],
) -> (Result<&'static str, RetryError<Class>>, Vec<u64>) {
    let begun = tokio::time::Instant::now();
    let began_ms = RefCell::new(Vec::new());
    let outcome = config
        .build()
        .unwrap()
        .run(
            Idempotency::Natural,
            |class: &Class| (*class).into(),
            |attempt| {
                began_ms
                    .borrow_mut()
                    .push(begun.elapsed().as_millis() as u64);
                let answer = answers.get(attempt.number as usize - 1);
                async move {
                    match answer {
                        Some(answer) => *answer,
                        None => std::future::pending().await,
                    }
                }
            },
        )
        .await;
    (outcome, began_ms.into_inner())
}

#[tokio::test(start_paused = true)]
async fn run_backs_off_and_returns_the_first_success() {
    let answers = [Err(Class::NotHandled), Err(Class::MaybeHandled), Ok("done")];
    assert_eq!(
        run(config(), &answers).await,
        (Ok("done"), vec![0, 100, 300])
    );
}

#[tokio::test(start_paused = true)]
async fn an_open_breaker_ends_a_retry_at_once_unless_it_is_told_to_wait() {
    let breaker = BreakerConfig::default().min_calls(1).open_for(secs(5));
    let breaker = breaker.build().unwrap();
    let run = async |classify: fn(&BreakerError<()>) -> Failed| {
        let begun = tokio::time::Instant::now();
        let retry = config().build().unwrap();
        let outcome = retry.run(Idempotency::Natural, classify, |_| {
            breaker.call::<(), ()>(async { Err(()) })
        });
        (outcome.await.unwrap_err().attempts, begun.elapsed())
    };
    let fails_fast = |error: &BreakerError<()>| match error {
        BreakerError::Rejected(rejected) => (*rejected).into(),
        BreakerError::Failed(()) => Class::NotHandled.into(),
    };
    assert_eq!(
        run(fails_fast).await,
        (2, ms(100)),
        "one call, one rejection"
    );
    assert_eq!(run(fails_fast).await, (1, ms(0)));
    let waits = |error: &BreakerError<()>| match error {
        BreakerError::Rejected(rejected) => rejected.wait_for_probe(),
        BreakerError::Failed(()) => Class::Permanent.into(),
    };
    // 100 ms of the open time have passed, and the backoff adds another 100 ms.
    assert_eq!(run(waits).await, (2, secs(5)));
}

#[tokio::test(start_paused = true)]
async fn retries_that_get_no_probe_wait_until_the_probes_have_passed() {
    let breaker = Arc::new(BreakerConfig::default().min_calls(1).build().unwrap());
    let now = tokio::time::Instant::now().into_std();
    breaker.try_acquire(now).unwrap().failure(now);

    let waits = |error: &BreakerError<()>| match error {
        BreakerError::Rejected(rejected) => rejected.wait_for_probe(),
        BreakerError::Failed(()) => Class::Permanent.into(),
    };
    let mut jobs = tokio::task::JoinSet::new();
    for _ in 0..20 {
        let breaker = breaker.clone();
        jobs.spawn(async move {
            let call = |_| {
                breaker.call(async {
                    tokio::time::sleep(secs(1)).await;
                    Ok(())
                })
            };
            let retry = config().build().unwrap();
            retry.run(Idempotency::Natural, waits, call).await.is_ok()
        });
    }
    assert_eq!(jobs.join_all().await, [true; 20]);
}

#[tokio::test(start_paused = true)]
async fn cancellation_between_attempts_refunds_the_budget() {
    let budget = BudgetConfig::default().ratio(0.0).reserve_per_second(0.1);
    let budget = Arc::new(budget.build().unwrap());
    let retry = config().budget(budget.clone()).build().unwrap();
    let now = tokio::time::Instant::now().into_std();
    for _ in 0..10 {
        let failing = retry.run(
            Idempotency::Natural,
            |class: &Class| (*class).into(),
            |_| async { Err::<(), _>(Class::NotHandled) },
        );
        assert!(tokio::time::timeout(ms(50), failing).await.is_err());
        assert_eq!(budget.available(now), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn run_times_out_a_hanging_attempt_and_retries() {
    let hangs = config().attempt_timeout(ms(250)).attempts_max(2);
    let error = RetryError {
        reason: GiveUp::AttemptsExhausted,
        attempts: 2,
        last: None,
        maybe_handled: true,
    };
    assert_eq!(run(hangs, &[]).await, (Err(error), vec![0, 350]));
}

#[tokio::test(start_paused = true)]
async fn run_ends_at_the_deadline_if_an_attempt_hangs() {
    let begun = tokio::time::Instant::now();
    let (outcome, _) = run(config().deadline(ms(700)), &[Err(Class::NotHandled)]).await;
    let error = RetryError {
        reason: GiveUp::Deadline,
        attempts: 2,
        last: None,
        maybe_handled: true,
    };
    assert_eq!((outcome, begun.elapsed()), (Err(error), ms(700)));
}

#[tokio::test(start_paused = true)]
async fn run_makes_no_attempt_after_the_callers_deadline() {
    let retry = config().build().unwrap();
    let now = tokio::time::Instant::now().into_std();
    let operation = retry.begin(Idempotency::No, now).not_after(now);
    let outcome: Result<(), RetryError<Class>> = retry
        .run_operation(
            operation,
            |class: &Class| (*class).into(),
            |_| async { panic!("was sent") },
        )
        .await;
    let error = RetryError {
        reason: GiveUp::Deadline,
        attempts: 0,
        last: None,
        maybe_handled: false,
    };
    assert_eq!(outcome, Err(error));
}

#[tokio::test(start_paused = true)]
async fn seed_determines_the_delays() {
    let began = async |seed| {
        let failures = [Err(Class::NotHandled); 5];
        let config = RetryConfig::default().attempts_max(5).seed(seed);
        run(config, &failures).await.1
    };
    assert_eq!(began(3).await, began(3).await);
    assert_ne!(began(3).await, began(4).await);
}

#[tokio::test]
async fn run_can_be_spawned_and_can_borrow_state() {
    let retry = Arc::new(config().build().unwrap());
    let task = tokio::spawn(async move {
        let mut seen = Vec::new();
        let word = String::from("borrowed");
        let word = &word;
        let classify = |_: &Class| Class::Permanent.into();
        let outcome = retry
            .run(Idempotency::No, classify, |attempt| {
                seen.push(attempt.number);
                async move {
                    tokio::task::yield_now().await;
                    Ok(word.len())
                }
            })
            .await;
        (outcome, seen)
    });
    assert_eq!(task.await.unwrap(), (Ok(8), vec![1]));
}

#[test]
fn default_deadline_leaves_room_for_a_long_attempt_timeout() {
    let long = RetryConfig::default().attempt_timeout(secs(120));
    assert_eq!(long.clone().build().unwrap().deadline(), secs(480));
    assert_eq!(long.deadline(secs(9)).build().unwrap().deadline(), secs(9));
    let short = RetryConfig::default().attempt_timeout(secs(2));
    assert_eq!(short.build().unwrap().deadline(), secs(30));
}

#[tokio::test(start_paused = true)]
async fn error_releases_its_connection_before_the_next_attempt() {
    let pool = tokio::sync::Semaphore::new(1);
    let attempt = async |attempt: Attempt| {
        let connection = pool.acquire().await.unwrap();
        match attempt.number {
            1 => Err(connection),
            number => Ok(number),
        }
    };
    let retry = config().build().unwrap();
    let outcome = retry.run(Idempotency::No, |_| Class::NotHandled.into(), attempt);
    assert_eq!(outcome.await.map_err(|error| error.reason), Ok(2));
}
