//! Tests protection policies in a running system.

use std::sync::Arc;
use std::time::Duration;

use treewarden::prelude::*;
use treewarden::protection::{need, register, register_adjustable};
use treewarden::resilience::breaker::{Breaker, BreakerConfig};
use treewarden::resilience::budget::BudgetConfig;
use treewarden::resilience::bulkhead::BulkheadConfig;
use treewarden::resilience::dependency::{DependencyConfig, Reason};
use treewarden::resilience::limiter::{Algorithm, LimiterConfig};
use treewarden::resilience::rate::RateConfig;
use treewarden::resilience::retry::{Class, Idempotency};
use treewarden::resilience::throttle::ThrottleConfig;
use treewarden::runtime::ActionOrder;

async fn fail(breaker: &Breaker) {
    let _ = breaker.call(async { Err::<(), _>("down") }).await;
}

#[tokio::test(start_paused = true)]
async fn an_open_breaker_and_a_limit_that_is_reached_are_in_the_snapshot() {
    let system = System::new("shop");
    let breaker = BreakerConfig::default().min_calls(2).build().unwrap();
    let breaker = Arc::new(breaker);
    let limiter = LimiterConfig::default().algorithm(Algorithm::aimd());
    let limiter = limiter.limits(1, 9).begin(1).build().unwrap();
    let budget = Arc::new(BudgetConfig::default().build().unwrap());
    register(&system, "card provider", &breaker);
    register(&system, "requests", &limiter);
    register(&system, "retries", &budget);
    assert_eq!(system.snapshot().to_string(), "shop (0 dead letters)\n");

    fail(&breaker).await;
    fail(&breaker).await;
    let call = limiter.try_acquire(tokio::time::Instant::now().into_std());
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(
        system.snapshot().to_string(),
        "shop (0 dead letters)\n\
         └─ protections [group] 2 of 3 degraded\n\
         \u{20}  ├─ card provider [breaker] open for 3 s, calls 2, failed 2, slow 0, opened 1\n\
         \u{20}  └─ requests [limiter] at its limit, in flight 1, limit 1, refused 0\n"
    );
    let seen = system.protections().snapshot();
    let names: Vec<_> = seen.iter().map(|seen| &*seen.name).collect();
    assert_eq!(names, ["card provider", "requests", "retries"]);

    drop((call, breaker));
    assert_eq!(system.snapshot().to_string(), "shop (0 dead letters)\n");
    assert_eq!(system.protections().snapshot().len(), 2);
}

#[tokio::test]
async fn every_limit_can_be_changed_while_it_is_in_use_and_keeps_its_bounds() {
    let system = System::new("shop");
    let breaker = Arc::new(BreakerConfig::default().build().unwrap());
    let bulkhead = BulkheadConfig::new(9).build().unwrap();
    let limiter = LimiterConfig::default().build().unwrap();
    let rate = RateConfig::new(50, Duration::from_secs(1)).build().unwrap();
    let rate = Arc::new(rate);
    let throttle = ThrottleConfig::default().build().unwrap();
    let throttle = Arc::new(throttle);
    register_adjustable(&system, "x", &breaker);
    register_adjustable(&system, "x", &bulkhead);
    register_adjustable(&system, "x", &limiter);
    register_adjustable(&system, "x", &rate);
    register_adjustable(&system, "x", &throttle);
    let change = async |path: &str, value: &str| {
        let mut offered = system.actions_at(path).into_iter();
        let action = offered.find(|action| action.input.is_some());
        let action = action.unwrap_or_else(|| panic!("{path} has no limit to change"));
        action.act(ActionOrder::by("eve").value(value)).await
    };
    for (path, good, wrong) in [
        ("breaker/x", "0.25", "0"),
        ("bulkhead/x", "7", "0"),
        ("limiter/x", "70", "1.5"),
        ("rate/x", "10.5", "nan"),
        ("throttle/x", "3", "101"),
    ] {
        change(path, good).await.expect("it is in its bounds");
        for wrong in [wrong, "", "many", "-1"] {
            assert!(change(path, wrong).await.is_err(), "{path}: {wrong:?}");
        }
    }
    assert_eq!((breaker.failure_ratio(), bulkhead.permits()), (0.25, 7));
    assert_eq!((limiter.highest(), throttle.k()), (70, 3.0));
    assert_eq!(rate.per_second(), 10.5);
    drop((breaker, bulkhead, limiter, rate, throttle));
    assert!(system.actions().all().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_child_is_not_restarted_while_the_breaker_that_it_needs_is_open() {
    let breaker = BreakerConfig::default().min_calls(1).build().unwrap();
    let breaker = Arc::new(breaker);
    let charges = {
        let breaker = breaker.clone();
        Child::task("charges", move |cx| {
            let breaker = breaker.clone();
            async move {
                cx.ready();
                if cx.incarnation() == 1 {
                    fail(&breaker).await;
                } else {
                    cx.cancelled().await;
                }
                Err::<(), _>(Failure::msg("the provider is down"))
            }
        })
    };
    let tree = Supervisor::one_for_one("shop")
        .intensity(0, Duration::from_secs(1))
        .child(charges.waits_for(need("card provider", &breaker)))
        .start(&System::new("shop"))
        .await
        .unwrap();
    tokio::time::sleep(Duration::from_secs(4)).await;
    let state = || tree.inspect().children[0].state.to_string();
    assert_eq!(state(), "waiting for card provider");
    // The breaker stays open for 5 s. The child then restarts, because only a call can close it.
    tokio::time::sleep(Duration::from_secs(3)).await;
    assert_eq!(state(), "running");
}

#[tokio::test(start_paused = true)]
async fn dependency_is_registered_with_its_counters_parts_and_actions() {
    let system = System::new("shop");
    let bank = DependencyConfig::new(Duration::from_secs(1))
        .breaker(BreakerConfig::default().min_calls(2))
        .bulkhead(BulkheadConfig::new(4));
    let bank = bank.build().unwrap();
    register_adjustable(&system, "bank", &bank);

    let logs = treewarden::testkit::LogCapture::start(tracing::Level::WARN);
    let hang = std::future::pending::<Result<(), ()>>;
    let failed = bank.call(Idempotency::Natural, |()| Class::MaybeHandled, hang);
    assert_eq!(failed.await.unwrap_err().reason, Reason::TimedOut);
    let log = format!("{:?}", logs.take());
    assert!(
        log.contains("breaker opened") && log.contains("bank"),
        "{log}"
    );

    let text = system.snapshot().to_string();
    let counters = "calls 1, failures 1, retries 1, timeouts 2, rejections 1";
    assert!(text.contains(counters), "{text}");
    let seen = system.protections().snapshot();
    let kinds: Vec<_> = seen.iter().map(|seen| seen.kind).collect();
    assert_eq!(kinds, ["dependency", "breaker", "throttle", "bulkhead"]);
    let actions = system.actions().all();
    let is_offered = |path: &str| actions.iter().any(|action| *action.path == *path);
    assert!(is_offered("breaker/bank") && is_offered("bulkhead/bank"));

    drop(bank);
    assert!(system.protections().snapshot().is_empty());
    assert!(system.actions().all().is_empty());
}

#[tokio::test(start_paused = true)]
async fn changes_of_an_operator_use_the_clock_of_the_policies() {
    let system = System::new("shop");
    let rate = RateConfig::new(1, Duration::from_secs(1));
    let bank = DependencyConfig::new(Duration::from_secs(1)).rate(rate);
    let bank = bank.build().unwrap();
    register_adjustable(&system, "bank", &bank);
    let act = async |path: &str, verb: &str, value: &str| {
        let mut offered = system.actions_at(path).into_iter();
        let action = offered.find(|action| *action.verb == *verb).unwrap();
        let order = ActionOrder::by("eve").value(value);
        action.act(order).await.unwrap();
    };

    let rate = bank.rate().unwrap();
    rate.acquire(1, Duration::ZERO).await.unwrap();
    tokio::time::sleep(Duration::from_secs(3600)).await;
    rate.acquire(1, Duration::ZERO).await.unwrap();
    act("rate/bank", "limit", "0.5").await;
    assert_eq!(rate.acquire(1, Duration::from_secs(3)).await, Ok(()));

    act("breaker/bank", "open", "").await;
    let text = system.snapshot().to_string();
    assert!(text.contains("forced open for 0 s"), "{text}");
}
