use std::cell::RefCell;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::*;
use crate::budget::BudgetConfig;
use crate::retry::Idempotency;
use crate::testing::{for_seeds, ms, secs};
#[cfg(feature = "tokio")]
use crate::{
    dependency::{DependencyConfig, NoAnswer},
    retry::Class,
};

fn fixed(attempts_max: u32) -> HedgeConfig {
    let delay = HedgeDelay::Fixed(ms(10));
    HedgeConfig::default()
        .attempts_max(attempts_max)
        .delay(delay)
}

/// Returns the start times of the attempts in milliseconds, if none of them ever ends.
fn begin_ms(config: HedgeConfig, idempotency: Idempotency) -> Vec<u64> {
    let now = Instant::now();
    let mut race = config.build().unwrap().begin(idempotency, now);
    let mut begun = vec![0];
    while let Some(at) = race.hedge_at() {
        assert_eq!(race.hedge(at - ms(1)), None, "too early");
        if race.hedge(at).is_some() {
            begun.push((at - now).as_millis() as u64);
        }
    }
    begun
}

#[test]
fn attempts_start_one_delay_apart() {
    assert_eq!(begin_ms(fixed(1), Idempotency::Natural), [0]);
    assert_eq!(begin_ms(fixed(2), Idempotency::Natural), [0, 10]);
    assert_eq!(begin_ms(fixed(4), Idempotency::Natural), [0, 10, 20, 30]);
}

#[test]
fn non_idempotent_operation_is_not_hedged() {
    assert_eq!(begin_ms(fixed(4), Idempotency::No), [0]);
}

#[test]
fn hedges_are_paid_from_the_budget() {
    let budget = BudgetConfig::default().ratio(0.1).reserve_per_second(0.0);
    let hedge = fixed(2)
        .budget(Arc::new(budget.build().unwrap()))
        .build()
        .unwrap();
    let now = Instant::now();
    let hedged = (0..1000).filter(|_| {
        let mut race = hedge.begin(Idempotency::Natural, now);
        race.hedge(now + ms(10)).is_some()
    });
    assert_eq!(hedged.count(), 100);
}

#[test]
fn the_operation_fails_only_when_all_attempts_have_failed() {
    let now = Instant::now();
    let mut race = fixed(3).build().unwrap().begin(Idempotency::Natural, now);
    assert_eq!(race.hedge(now + ms(10)), Some(2));
    assert!(!race.failed(1));
    assert_eq!(race.hedge(now + ms(20)), Some(3));
    assert!(!race.failed(3));
    assert!(race.failed(2));
    assert_eq!(race.hedge_at(), None);
}

#[test]
fn delay_follows_the_percentile_of_recent_latencies() {
    for_seeds(50, |random| {
        let hedge = HedgeConfig::default().build().unwrap();
        let now = Instant::now();
        for known in 0..1000 {
            let race = hedge.begin(Idempotency::Natural, now);
            // Latencies are 1 to 100 ms, and ten times as long after 500 operations.
            let slower = if known < 500 { 1 } else { 10 };
            race.succeeded(now + ms(1 + random.below(100)) * slower);
            match known {
                0..31 => assert_eq!(hedge.delay(), ms(100)),
                499 => assert!(
                    (ms(85)..=ms(100)).contains(&hedge.delay()),
                    "{:?}",
                    hedge.delay()
                ),
                999 => assert!((ms(850)..=ms(1000)).contains(&hedge.delay())),
                _ => {}
            }
        }
    });
}

#[test]
fn losing_attempt_is_recorded_with_its_elapsed_time() {
    let first = HedgeDelay::Percentile {
        share: 0.999,
        at_first: ms(10),
    };
    let hedge = HedgeConfig::default().delay(first).build().unwrap();
    let now = Instant::now();
    for _ in 0..32 {
        let mut race = hedge.begin(Idempotency::Natural, now);
        race.hedge(now + ms(10));
        race.succeeded(now + ms(12));
    }
    assert_eq!(hedge.delay(), ms(12));
}

/// Runs attempts with the given latencies in milliseconds and outcomes. Returns the result, the
/// elapsed time, and the numbers of the attempts that started.
async fn run(
    config: HedgeConfig,
    idempotency: Idempotency,
    script: &[(u64, Result<&'static str, &'static str>)],
) -> (Result<&'static str, &'static str>, Duration, Vec<u32>) {
    let begun = tokio::time::Instant::now();
    let began = RefCell::new(Vec::new());
    let hedge = config.build().unwrap();
    let outcome = hedge.run(idempotency, |number| {
        began.borrow_mut().push(number);
        let (latency_ms, outcome) = script[number as usize - 1];
        async move {
            tokio::time::sleep(ms(latency_ms)).await;
            outcome
        }
    });
    (outcome.await, begun.elapsed(), began.into_inner())
}

#[tokio::test(start_paused = true)]
async fn run_returns_the_first_success_despite_earlier_failures() {
    let natural = Idempotency::Natural;
    let quick = run(fixed(2), natural, &[(9, Ok("first"))]).await;
    assert_eq!(quick, (Ok("first"), ms(9), vec![1]));
    let tail = run(fixed(2), natural, &[(900, Ok("first")), (5, Ok("second"))]).await;
    assert_eq!(tail, (Ok("second"), ms(15), vec![1, 2]));
    let first_wins = run(fixed(2), natural, &[(20, Ok("first")), (50, Ok("second"))]).await;
    assert_eq!(first_wins, (Ok("first"), ms(20), vec![1, 2]));
    let fails = run(fixed(2), natural, &[(20, Ok("first")), (5, Err("second"))]).await;
    assert_eq!(fails, (Ok("first"), ms(20), vec![1, 2]));
}

#[tokio::test(start_paused = true)]
async fn run_returns_the_last_error_without_retrying() {
    let natural = Idempotency::Natural;
    let alone = run(fixed(2), natural, &[(5, Err("first"))]).await;
    assert_eq!(alone, (Err("first"), ms(5), vec![1]));
    let both = run(fixed(2), natural, &[(30, Err("first")), (5, Err("second"))]).await;
    assert_eq!(both, (Err("first"), ms(30), vec![1, 2]));
    let unsafe_to_repeat = run(fixed(2), Idempotency::No, &[(30, Ok("first"))]).await;
    assert_eq!(unsafe_to_repeat, (Ok("first"), ms(30), vec![1]));
}

#[tokio::test(start_paused = true)]
async fn run_drops_losing_attempts_and_can_be_spawned() {
    let alive = Arc::new(());
    let held = alive.clone();
    let task = tokio::spawn(async move {
        let hedge = fixed(3).build().unwrap();
        hedge
            .run(Idempotency::Natural, |number| {
                let held = held.clone();
                async move {
                    let _held = held;
                    if number < 3 {
                        std::future::pending::<()>().await;
                    }
                    Ok::<_, ()>(number)
                }
            })
            .await
    });
    assert_eq!(task.await.unwrap(), Ok(3));
    assert_eq!(Arc::strong_count(&alive), 1);
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn attempt_that_uses_up_the_budget_of_its_task_is_hedged() {
    let hedge = fixed(2).build().unwrap();
    let attempt = async |number| {
        let polls = if number == 1 { 100_000 } else { 1 };
        for _ in 0..polls {
            tokio::task::coop::consume_budget().await;
        }
        Ok::<_, ()>(number)
    };

    // The paused clock does not advance while an attempt is busy.
    let clock = tokio::spawn(tokio::time::advance(ms(20)));
    assert_eq!(hedge.run(Idempotency::Natural, attempt).await, Ok(2));
    clock.await.unwrap();
}

/// Calls a dependency that fails with this class after this time.
#[cfg(feature = "tokio")]
async fn failing_call(class: Class, after_ms: u64) -> Result<(), NoAnswer<Class>> {
    let dependency = DependencyConfig::new(secs(1)).build().unwrap();
    let attempt = async |_| {
        tokio::time::sleep(ms(after_ms)).await;
        Err(class)
    };
    dependency.run_once(|class| (*class).into(), attempt).await
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn hedged_dependency_reports_a_possible_effect_of_any_attempt() {
    use Class::{MaybeHandled, NotHandled};

    let hedge = fixed(2).build().unwrap();
    for classes in [
        [MaybeHandled, NotHandled],
        [NotHandled, MaybeHandled],
        [NotHandled, NotHandled],
    ] {
        for times_ms in [[20, 50], [50, 20]] {
            let call = |number: u32| {
                let index = number as usize - 1;
                failing_call(classes[index], times_ms[index])
            };
            let nested = |number| hedge.run(Idempotency::No, move |_| call(number));

            let direct = hedge.run(Idempotency::Natural, call).await;
            let nested = hedge.run(Idempotency::Natural, nested).await;
            let reported = [direct, nested].map(|outcome| outcome.unwrap_err().maybe_handled);
            let expected = classes.contains(&MaybeHandled);
            assert_eq!(reported, [expected; 2], "{classes:?} {times_ms:?}");
        }
    }
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn possible_effect_is_reported_only_to_other_attempts() {
    let hedge = fixed(2).build().unwrap();
    let two_calls = async |_| {
        let _ = failing_call(Class::MaybeHandled, 1).await;
        failing_call(Class::NotHandled, 1).await
    };
    let second = hedge.run(Idempotency::Natural, two_calls).await;
    assert!(!second.unwrap_err().maybe_handled);

    // This call shares its task with the hedge, and ends between the two attempts.
    let hedged = hedge.run(Idempotency::Natural, |_| {
        failing_call(Class::MaybeHandled, 20)
    });
    let (_, unrelated) = tokio::join!(hedged, failing_call(Class::NotHandled, 25));
    assert!(!unrelated.unwrap_err().maybe_handled);
}

#[cfg(feature = "tokio")]
#[tokio::test(start_paused = true)]
async fn run_can_be_spawned_although_its_error_is_not_send() {
    let task = tokio::spawn(async {
        let hedge = fixed(2).build().unwrap();
        let attempt = |_| async { Err::<(), _>(std::rc::Rc::new(())) };
        hedge.run(Idempotency::Natural, attempt).await.is_err()
    });
    assert!(task.await.unwrap());
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let percentile =
        |share, at_first| HedgeConfig::default().delay(HedgeDelay::Percentile { share, at_first });
    let bad = [
        ("attempts_max", fixed(0)),
        ("attempts_max", fixed(9)),
        ("delay", fixed(2).delay(HedgeDelay::Fixed(Duration::ZERO))),
        ("delay(share)", percentile(0.4, ms(1))),
        ("delay(share)", percentile(f64::NAN, ms(1))),
        ("delay(at_first)", percentile(0.95, secs(3601))),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field);
    }
}
