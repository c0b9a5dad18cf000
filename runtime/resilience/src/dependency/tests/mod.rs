mod model;
mod upstream;

use std::cell::Cell;
use std::future::{pending, ready};
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::task::{LocalSet, spawn_local};
use tokio::time::{Instant, sleep};

use self::model::within;
use self::upstream::{Error, Mode, Upstream, offer};
use super::*;
use crate::breaker::{BreakerConfig, State};
use crate::budget::BudgetConfig;
use crate::bulkhead::BulkheadConfig;
use crate::rate::RateConfig;
use crate::retry::{Class, Idempotency, RetryConfig};
use crate::status::{MetricValue, Passage, Watch};
use crate::testing::{Xorshift, ms, secs};
use crate::throttle::ThrottleConfig;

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
    let reason = error.as_ref().map_or(Reason::TimedOut, |_| Reason::Failed);
    Err(NoAnswer {
        maybe_handled,
        error,
        reason,
        retry_after: None,
    })
}

fn now() -> std::time::Instant {
    Instant::now().into_std()
}

/// Makes an idempotent call to a service that answers after `latency`.
async fn take(dependency: &Dependency, latency: Duration) -> Result<(), NoAnswer<Class>> {
    let attempt = || async move {
        sleep(latency).await;
        Ok(())
    };
    dependency
        .call(Idempotency::Natural, |class| *class, attempt)
        .await
}

const FOREVER: Duration = Duration::from_secs(100_000);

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
    let rejected = NoAnswer {
        maybe_handled: false,
        error: None,
        reason: Reason::BreakerOpen,
        retry_after: Some(secs(5)),
    };
    assert_eq!(ask(&bank, Idempotency::No, &[]).await, (Err(rejected), 0));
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

#[tokio::test(start_paused = true)]
async fn attempt_is_not_made_if_the_breaker_opens_while_it_is_queued() {
    let config = DependencyConfig::new(secs(2)).bulkhead(BulkheadConfig::new(1).waiting_max(1));
    let bank = config.build().unwrap();
    let place = bank.bulkhead().unwrap().try_acquire(0).unwrap();
    let operator = async {
        sleep(secs(1)).await;
        bank.breaker().force_open(now());
        drop(place);
    };
    let ((answer, calls), ()) = tokio::join!(ask(&bank, Idempotency::No, &[]), operator);
    assert_eq!(
        (answer.unwrap_err().reason, calls),
        (Reason::BreakerOpen, 0)
    );
}

#[tokio::test(start_paused = true)]
async fn local_rejections_do_not_pass_as_probes_or_earn_retries() {
    let budget = Arc::new(BudgetConfig::default().build().unwrap());
    let bank = DependencyConfig::new(secs(2))
        .breaker(BreakerConfig::default().min_calls(1))
        .retry(RetryConfig::default().budget(budget.clone()))
        .bulkhead(BulkheadConfig::new(1))
        .build()
        .unwrap();
    let _ = ask(&bank, Idempotency::No, &[Class::MaybeHandled]).await;
    sleep(secs(20)).await;

    let _place = bank.bulkhead().unwrap().try_acquire(0).unwrap();
    let retries = budget.available(now());
    for _ in 0..50 {
        let rejected = take(&bank, ms(1)).await.unwrap_err();
        assert_eq!(rejected.reason, Reason::BulkheadFull);
    }
    assert_eq!(bank.breaker().state(), State::HalfOpen);
    assert_eq!(budget.available(now()), retries);
    assert_eq!(bank.counts().rejections, 50);
}

#[tokio::test(start_paused = true)]
async fn rate_limit_queues_attempts_and_then_names_its_delay() {
    let bank = DependencyConfig::new(secs(2))
        .breaker(
            BreakerConfig::default()
                .min_calls(1)
                .slow_calls(ms(500), 0.1),
        )
        .rate(RateConfig::new(1, secs(1)))
        .queue_timeout(secs(1))
        .build()
        .unwrap();
    let began = Instant::now();
    let call = || take(&bank, ms(10));
    let (first, second, third) = tokio::join!(call(), call(), call());
    assert_eq!((first, second, began.elapsed()), (Ok(()), Ok(()), ms(1010)));
    let third = third.unwrap_err();
    assert_eq!(
        (third.reason, third.retry_after),
        (Reason::RateLimited, Some(secs(1)))
    );
    assert_eq!(
        bank.breaker().state(),
        State::Closed,
        "a wait is not a slow call"
    );
}

#[tokio::test(start_paused = true)]
async fn default_queue_timeout_follows_a_shorter_attempt_timeout() {
    let bank = DependencyConfig::new(secs(10))
        .retry(
            RetryConfig::default()
                .attempts_max(1)
                .attempt_timeout(ms(100)),
        )
        .rate(RateConfig::new(1, secs(8)))
        .build()
        .unwrap();
    assert_eq!(take(&bank, ms(10)).await, Ok(()));
    let second = take(&bank, ms(10)).await;
    assert_eq!(second.unwrap_err().reason, Reason::RateLimited);
}

#[tokio::test(start_paused = true)]
async fn long_timeout_is_not_cut_short_by_a_default() {
    let plain = DependencyConfig::new(secs(120));
    for config in [plain.clone(), plain.retry(RetryConfig::default())] {
        let model = config.build().unwrap();
        assert_eq!(take(&model, secs(119)).await, Ok(()));
        assert_eq!(take(&model, FOREVER).await, no_answer(true, None));
        assert_eq!(model.counts().timeouts, 3);
    }
}

#[tokio::test(start_paused = true)]
async fn hung_service_opens_the_breaker_whichever_setting_ends_its_attempts() {
    let retry = RetryConfig::default;
    for retry in [
        retry(),
        retry().deadline(secs(5)),
        retry().attempt_timeout(secs(5)),
    ] {
        let model = DependencyConfig::new(secs(60))
            .retry(retry)
            .build()
            .unwrap();
        for _ in 0..20 {
            take(&model, FOREVER).await.unwrap_err();
        }
        assert_eq!(model.breaker().state(), State::Open);
    }
}

#[tokio::test(start_paused = true)]
async fn call_ends_at_the_deadline_of_its_request() {
    let bank = bank();
    let began = Instant::now();
    let deadline = Some(began + secs(3));
    let cut = within(deadline, take(&bank, FOREVER)).await.unwrap_err();
    assert_eq!(
        (cut.reason, cut.maybe_handled),
        (Reason::DeadlineOver, true)
    );
    assert_eq!(began.elapsed(), secs(3));

    let (late, calls) = within(deadline, ask(&bank, Idempotency::No, &[])).await;
    let late = late.unwrap_err();
    assert_eq!(
        (late.reason, late.maybe_handled, calls),
        (Reason::DeadlineOver, false, 0)
    );
}

#[tokio::test(start_paused = true)]
async fn deadline_counts_against_the_breaker_from_half_of_the_timeout() {
    for (time_left, expected) in [(ms(999), State::Closed), (secs(1), State::Open)] {
        let bank = bank();
        for _ in 0..4 {
            let deadline = Some(Instant::now() + time_left);
            within(deadline, take(&bank, FOREVER)).await.unwrap_err();
        }
        assert_eq!(bank.breaker().state(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn timeout_that_the_client_reports_itself_is_a_timeout() {
    let bank = bank();
    let attempt = |attempt: crate::retry::Attempt| async move {
        sleep(attempt.time_left).await;
        Err::<(), _>("no reply")
    };
    let failed = bank.run_once(|_| Class::MaybeHandled.into(), attempt).await;
    let failed = failed.unwrap_err();
    assert_eq!(
        (failed.reason, failed.error),
        (Reason::TimedOut, Some("no reply"))
    );
    assert_eq!(bank.counts().timeouts, 1);
}

#[tokio::test(start_paused = true)]
async fn rejected_retry_returns_the_error_of_the_attempt_before() {
    let config = DependencyConfig::new(secs(2)).breaker(BreakerConfig::default().min_calls(1));
    let bank = config.build().unwrap();
    let reset = || ready(Err::<(), _>("connection reset"));
    let failed = bank
        .call(Idempotency::Natural, |_| Class::MaybeHandled, reset)
        .await;
    assert_eq!(
        failed.unwrap_err().to_string(),
        "connection reset; it may have been handled nevertheless"
    );
}

#[tokio::test(start_paused = true)]
async fn permanent_error_does_not_claim_that_nothing_was_done() {
    let bank = bank();
    let charge = async || {
        let declined = || ready(Err::<(), _>("card declined"));
        let failed = bank.call(Idempotency::No, |_| Class::Permanent, declined);
        failed.await.unwrap_err().to_string()
    };
    assert_eq!(
        charge().await,
        "card declined; the request was rejected or not delivered"
    );

    bank.breaker().force_open(Instant::now().into_std());
    assert_eq!(
        charge().await,
        "not called, because the circuit breaker is open; nothing was done"
    );
}

#[tokio::test(start_paused = true)]
async fn quiet_client_is_not_throttled_and_waits_as_it_was_asked() {
    let bank = bank();
    for _ in 0..20 {
        let began = Instant::now();
        let attempt = |attempt: crate::retry::Attempt| match attempt.number {
            1 | 2 => ready(Err(Error::RetryLater(secs(3)))),
            _ => ready(Ok(())),
        };
        assert_eq!(
            bank.run(Idempotency::No, Error::classify, attempt).await,
            Ok(())
        );
        assert!(began.elapsed() >= secs(6));
    }
}

#[tokio::test(start_paused = true)]
async fn shed_calls_are_not_retried_until_the_overload_has_ended() {
    let bank = bank();
    let shed_first = |attempt: crate::retry::Attempt| match attempt.number {
        1 => ready(Err(Error::RetryLater(secs(1)))),
        _ => ready(Ok(())),
    };
    for _ in 0..50 {
        for outcome in [Ok(()), Err(Error::RetryLater(secs(1)))] {
            let _ = bank.run_once(Error::classify, |_| ready(outcome)).await;
        }
    }
    let call = || bank.run(Idempotency::No, Error::classify, shed_first);
    assert_eq!(call().await.unwrap_err().retry_after, Some(secs(1)));

    tokio::time::sleep(secs(11)).await;
    assert_eq!(call().await, Ok(()));
}

/// What a load of 30 seconds has achieved.
#[derive(Default)]
struct Totals {
    sent: Cell<u32>,
    served: Cell<u32>,
}

/// Offers `load` times its capacity of 100 requests a second to an upstream. Each request has a
/// deadline of one second.
async fn overload(dependency: Option<Dependency>, mode: Mode, load: f64) -> Rc<Totals> {
    let upstream = Rc::new(Upstream::new(4, ms(40)));
    upstream.mode.set(mode);
    let totals = Rc::<Totals>::default();

    let start = |_: &mut Xorshift| {
        let dependency = dependency.clone();
        let upstream = upstream.clone();
        let totals = totals.clone();
        spawn_local(within(Some(Instant::now() + secs(1)), async move {
            let send = || {
                totals.sent.update(|sent| sent + 1);
                upstream.receive().response()
            };
            let is_served = match dependency {
                Some(dependency) => {
                    let call = dependency.run(Idempotency::Natural, Error::classify, |_| send());
                    call.await.is_ok()
                }
                None => send().await.is_ok(),
            };
            totals.served.update(|served| served + u32::from(is_served));
        }));
    };
    let mut random = Xorshift::new(1);
    let offered = offer(100.0 * load, Instant::now() + secs(30), &mut random, start);
    LocalSet::new().run_until(offered).await;
    totals
}

#[tokio::test(start_paused = true)]
async fn shedding_upstream_keeps_nine_tenths_of_its_goodput() {
    for queue in [Duration::ZERO, ms(40)] {
        for load in [2.0, 10.0] {
            let mode = Mode::Shedding { queue };
            let direct = overload(None, mode, load).await;
            let dependency = DependencyConfig::new(ms(400)).build().unwrap();
            let guarded = overload(Some(dependency), mode, load).await;

            let share = f64::from(guarded.served.get()) / f64::from(direct.served.get());
            assert!(share >= 0.9, "{share} at {load}x with {mode:?}");
            assert!(guarded.sent.get() < 5 * guarded.served.get(), "{load}x");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn full_queues_leave_attempts_time_to_be_answered() {
    let config = DependencyConfig::new(secs(2));
    for config in [
        config.clone().rate(RateConfig::new(95, secs(1)).burst(4)),
        config.bulkhead(BulkheadConfig::new(4).waiting_max(10_000)),
    ] {
        let totals = overload(Some(config.build().unwrap()), Mode::Healthy, 3.0).await;
        assert!(totals.served.get() >= 2700, "{}", totals.served.get());
    }
}

#[tokio::test(start_paused = true)]
async fn dependency_and_its_parts_are_monitored_until_it_is_dropped() {
    let opened = Arc::new(Mutex::new(Vec::new()));
    let told = opened.clone();
    let breaker = BreakerConfig::default()
        .min_calls(2)
        .on_transition(move |transition| told.lock().unwrap().push(transition.to));
    let config = DependencyConfig::new(secs(2)).breaker(breaker);
    let bank = config.bulkhead(BulkheadConfig::new(4)).build().unwrap();
    let watched = bank.watch("bank");
    let parts = bank.watch_parts(watched.name());

    take(&bank, FOREVER).await.unwrap_err();
    let status = watched.status_now().unwrap();
    let counts = [
        ("calls", 1),
        ("failures", 1),
        ("retries", 1),
        ("timeouts", 2),
        ("rejections", 1),
    ];
    assert_eq!(
        status.figures,
        counts.map(|(name, count)| (name, MetricValue::Count(count)))
    );
    assert_eq!(
        (status.kind, status.passage),
        ("dependency", Passage::Blocked)
    );
    let kinds = parts.iter().map(|part| part.status_now().unwrap().kind);
    assert_eq!(Vec::from_iter(kinds), ["breaker", "throttle", "bulkhead"]);
    assert_eq!(*opened.lock().unwrap(), [State::Open]);

    drop(bank);
    assert!(
        parts
            .iter()
            .chain([&watched])
            .all(|gone| gone.status_now().is_none())
    );
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let good = || DependencyConfig::new(secs(2));
    let weighted = BulkheadConfig::new(1).weight_max(9);
    for (field, config) in [
        ("answer_time_max", DependencyConfig::new(Duration::MAX)),
        ("queue_timeout", good().queue_timeout(Duration::MAX)),
        ("bulkhead(weight_max)", good().bulkhead(weighted)),
        ("permits", good().rate(RateConfig::new(0, secs(1)))),
        ("k", good().throttle(ThrottleConfig::default().k(0.0))),
    ] {
        assert_eq!(config.build().unwrap_err().field, field);
    }
    let longest = DependencyConfig::new(secs(3600)).bulkhead(BulkheadConfig::new(1));
    assert!(longest.build().is_ok());
}

#[tokio::test(start_paused = true)]
async fn client_timeout_in_whole_milliseconds_does_not_open_the_breaker() {
    let bank = bank();
    for _ in 0..10 {
        let deadline = Instant::now() + Duration::from_micros(50_500);
        let call = bank.run(
            Idempotency::No,
            |class: &Class| (*class).into(),
            |attempt| async move {
                sleep(ms(attempt.time_left.as_millis() as u64)).await;
                Err::<(), _>(Class::MaybeHandled)
            },
        );
        let no_answer = within(Some(deadline), call).await.unwrap_err();
        assert_eq!(no_answer.reason, Reason::DeadlineOver);
    }
    assert_eq!(bank.breaker().state(), State::Closed);
}

#[tokio::test(start_paused = true)]
async fn delay_that_a_call_has_waited_out_is_not_reported() {
    let bank = bank();
    let call = bank.run(
        Idempotency::No,
        |(): &()| Class::NotHandled.after(secs(3)),
        |_| {
            bank.breaker().force_open(now());
            ready(Err::<(), ()>(()))
        },
    );
    let began = Instant::now();
    assert_eq!(call.await.unwrap_err().retry_after, None);
    assert!(began.elapsed() >= secs(3));
}
