use std::time::Instant;

use super::*;
use crate::breaker::BreakerConfig;
use crate::budget::BudgetConfig;
use crate::bulkhead::BulkheadConfig;
use crate::degradation::DegradationConfig;
use crate::idempotency::{Begin, IdempotencyConfig, IdempotencyKey};
use crate::limiter::{Algorithm, LimiterConfig};
use crate::rate::RateConfig;
use crate::testing::secs;
use crate::throttle::ThrottleConfig;

/// Checks the state, passage and metrics of a policy at `now`.
#[track_caller]
fn check(watched: &Watched, now: Instant, state: &str, passage: Passage, figures: &str) {
    let status = watched.status(now).expect("it is still there");
    let figure = |(name, figure): &(&str, MetricValue)| match figure {
        MetricValue::Gauge(value) => format!("{name} {value}"),
        MetricValue::Count(count) => format!("{name} {count}"),
    };
    let told: Vec<_> = status.figures.iter().map(figure).collect();
    assert_eq!(
        (status.state, status.passage, &*told.join(", ")),
        (state, passage, figures)
    );
}

#[test]
fn breaker_reports_its_state_duration_and_counts() {
    let breaker = BreakerConfig::default().min_calls(2).probes(1);
    let breaker = Arc::new(breaker.build().unwrap());
    let watched = breaker.watch("payments");
    let now = Instant::now();
    check(
        &watched,
        now,
        "closed",
        Passage::Free,
        "calls 0, failed 0, slow 0, opened 0",
    );
    assert_eq!(watched.status(now).unwrap().since, None);
    for _ in 0..2 {
        breaker.try_acquire(now).unwrap().failure(now);
    }
    let open = "calls 2, failed 2, slow 0, opened 1";
    check(&watched, now + secs(3), "open", Passage::Blocked, open);
    assert_eq!(watched.status(now + secs(3)).unwrap().since, Some(secs(3)));
    let later = now + secs(5);
    check(
        &watched,
        later,
        "open until the next call",
        Passage::Limited,
        open,
    );
    assert_eq!(watched.status(later).unwrap().since, None);
    let probe = breaker.try_acquire(later).unwrap();
    check(&watched, later, "half-open", Passage::Limited, open);
    probe.success(later);
    check(
        &watched,
        later,
        "closed",
        Passage::Free,
        "calls 0, failed 0, slow 0, opened 1",
    );
    breaker.force_open(later);
    check(
        &watched,
        later,
        "forced open",
        Passage::Blocked,
        "calls 0, failed 0, slow 0, opened 1",
    );
}

#[test]
fn limiter_and_rate_report_saturation_and_rejections() {
    let now = Instant::now();
    let config = LimiterConfig::default().algorithm(Algorithm::aimd());
    let limiter = config.limits(1, 9).begin(1).build().unwrap();
    let watched = limiter.watch("entrance");
    check(
        &watched,
        now,
        "below its limit",
        Passage::Free,
        "in_flight 0, limit 1, refused 0",
    );
    let call = limiter.try_acquire(now).unwrap();
    assert!(limiter.try_acquire(now).is_err());
    check(
        &watched,
        now,
        "at its limit",
        Passage::Limited,
        "in_flight 1, limit 1, refused 1",
    );
    drop(call);

    let rate = Arc::new(RateConfig::new(2, secs(1)).build().unwrap());
    let watched = rate.watch("mails");
    rate.try_acquire(1, now).unwrap();
    check(
        &watched,
        now,
        "below its limit",
        Passage::Free,
        "permits_left 1, waiting 0, refused 0",
    );
    rate.try_acquire(1, now).unwrap();
    assert!(rate.try_acquire(1, now).is_err());
    check(
        &watched,
        now,
        "at its limit",
        Passage::Limited,
        "permits_left 0, waiting 0, refused 1",
    );
}

#[test]
fn bulkhead_reports_occupancy_and_cancellations() {
    let pool = BulkheadConfig::new(1).waiting_max(1).weight_max(9);
    let pool = pool.build().unwrap();
    let watched = pool.watch("database");
    let now = Instant::now();
    let permit = pool.try_acquire(4).unwrap();
    assert!(pool.try_acquire(4).is_err());
    let mut waits = Box::pin(pool.acquire(4));
    let context = &mut std::task::Context::from_waker(std::task::Waker::noop());
    assert!(waits.as_mut().poll(context).is_pending());
    let full = "in_flight 1, limit 1, waiting 1, weight_left 5, refused 1, gave_up 0";
    check(&watched, now, "at its limit", Passage::Limited, full);
    drop((waits, permit));
    let left = "in_flight 0, limit 1, waiting 0, weight_left 9, refused 1, gave_up 1";
    check(&watched, now, "below its limit", Passage::Free, left);
}

#[test]
fn budget_and_idempotency_store_report_exhaustion() {
    let now = Instant::now();
    let budget = BudgetConfig::default().ratio(0.0).reserve_per_second(0.1);
    let budget = Arc::new(budget.build().unwrap());
    let watched = budget.watch("retries");
    check(
        &watched,
        now,
        "available",
        Passage::Free,
        "available 1, refused 0",
    );
    budget.withdraw(now).unwrap();
    budget.withdraw(now).unwrap_err();
    check(
        &watched,
        now,
        "exhausted",
        Passage::Blocked,
        "available 0, refused 1",
    );

    let store = IdempotencyConfig::default().keys_max(1).keep(secs(10));
    let store = store.build::<u32>().unwrap();
    let watched = store.watch("orders");
    check(&watched, now, "has room", Passage::Free, "keys 0, limit 1");
    let Begin::New(operation) = store.begin(IdempotencyKey::new(1), 0, now) else {
        panic!("it is new");
    };
    operation.finish(7, now);
    check(&watched, now, "full", Passage::Blocked, "keys 1, limit 1");
    check(
        &watched,
        now + secs(10),
        "has room",
        Passage::Free,
        "keys 0, limit 1",
    );
}

#[test]
fn throttle_and_degradation_report_their_degree() {
    let now = Instant::now();
    let throttle = Arc::new(ThrottleConfig::default().build().unwrap());
    let watched = throttle.watch("search");
    check(
        &watched,
        now,
        "sending all",
        Passage::Free,
        "held_back_ratio 0, refused 0",
    );
    for _ in 0..99 {
        throttle.admit(now, u64::MAX).unwrap();
    }
    throttle.admit(now, 0).unwrap_err();
    check(
        &watched,
        now,
        "holding back",
        Passage::Limited,
        "held_back_ratio 0.9, refused 1",
    );

    let degradation = DegradationConfig::default().build().unwrap();
    let watched = degradation.watch("shop");
    check(&watched, now, "everything on", Passage::Free, "level 0");
    degradation.fix(2);
    check(&watched, now, "features off", Passage::Limited, "level 2");
}

#[test]
fn dropped_policy_has_no_status() {
    let now = Instant::now();
    let limiter = LimiterConfig::default().build().unwrap();
    let watched = limiter.watch("entrance");
    let clone = limiter.clone();
    drop(limiter);
    assert!(watched.status(now).is_some(), "a clone is the same");
    drop(clone);
    assert!(watched.status(now).is_none());
}
