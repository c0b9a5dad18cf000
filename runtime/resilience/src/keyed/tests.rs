use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Instant;

use super::*;
use crate::breaker::{Breaker, BreakerConfig, State};
use crate::bulkhead::{Bulkhead, BulkheadConfig};
use crate::dependency::{Dependency, DependencyConfig};
use crate::limiter::{Limiter, LimiterConfig};
use crate::rate::{Rate, RateConfig};
use crate::status::{Describe, MetricValue};
use crate::testing::{for_seeds, ms, secs};

fn config(keys_max: usize) -> PerKeyConfig {
    PerKeyConfig::default()
        .keys_max(keys_max)
        .idle_timeout(secs(60))
}

fn bulkheads(keys_max: usize) -> PerKey<u64, Bulkhead> {
    config(keys_max).build(BulkheadConfig::new(1)).unwrap()
}

fn evicted<K, P>(keyed: &PerKey<K, P>) -> MetricValue {
    keyed.status(Instant::now()).figures[2].1
}

#[test]
fn idle_keys_expire_and_used_keys_stay() {
    let keyed = bulkheads(10);
    let now = Instant::now();
    let idle = Arc::downgrade(&keyed.get(&1, now));
    let used = Arc::downgrade(&keyed.get(&2, now));
    keyed.get(&2, now + secs(59));
    assert!(idle.upgrade().is_some());
    keyed.get(&3, now + secs(60));
    assert!(idle.upgrade().is_none() && used.upgrade().is_some());
    assert_eq!((keyed.keys(), evicted(&keyed)), (2, MetricValue::Count(0)));
}

#[test]
fn expiry_never_lifts_a_limit() {
    let now = Instant::now();
    let later = now + secs(600);

    let bulkheads = bulkheads(10);
    let _permit = bulkheads.get(&1, now).try_acquire(0).unwrap();
    assert!(bulkheads.get(&1, later).try_acquire(0).is_err());

    let rates: PerKey<u8, Rate> = config(10).build(RateConfig::new(1, secs(3600))).unwrap();
    rates.get(&1, now).try_acquire(1, now).unwrap();
    assert!(rates.get(&1, later).try_acquire(1, later).is_err());

    let breakers: PerKey<u8, Breaker> = config(10).build(BreakerConfig::default()).unwrap();
    breakers.get(&1, now).force_open(now);
    assert_eq!(breakers.get(&1, later).state(), State::ForcedOpen);
}

#[test]
fn key_does_not_expire_while_a_caller_holds_a_clone() {
    fn check<P: Policy + Clone>(template: impl Template<P>) {
        let keyed: PerKey<u8, P> = config(10).build(template).unwrap();
        let now = Instant::now();
        let policy = Arc::downgrade(&keyed.get(&1, now));
        let held = P::clone(&keyed.get(&1, now));
        keyed.get(&1, now + secs(600));
        assert!(policy.upgrade().is_some());

        drop(held);
        keyed.get(&1, now + secs(1200));
        assert!(policy.upgrade().is_none());
    }
    check::<Bulkhead>(BulkheadConfig::new(1));
    check::<Limiter>(LimiterConfig::default());
    check::<Dependency>(DependencyConfig::new(secs(1)));
}

#[test]
fn keys_that_share_one_policy_expire() {
    let shared = BulkheadConfig::new(1).build().unwrap();
    let keyed = config(10).build_with(move |_: &u8| shared.clone()).unwrap();
    let now = Instant::now();
    keyed.get(&1, now);
    keyed.get(&2, now + secs(60));
    assert_eq!(keyed.keys(), 1);
}

#[test]
fn only_a_closed_breaker_expires() {
    let breaker = BreakerConfig::default().min_calls(1);
    let breakers: PerKey<u8, Breaker> = config(10).build(breaker).unwrap();
    let now = Instant::now();
    let later = now + secs(600);
    breakers.get(&1, now).try_acquire(now).unwrap().failure(now);
    breakers.get(&2, now).force_closed(now);
    let closed = Arc::downgrade(&breakers.get(&3, now));

    assert_eq!(breakers.get(&1, later).state(), State::Open);
    assert_eq!(breakers.get(&2, later).state(), State::ForcedClosed);
    assert!(closed.upgrade().is_none());

    drop(breakers.get(&1, later).try_acquire(later).unwrap());
    assert_eq!(breakers.get(&1, later + secs(600)).state(), State::HalfOpen);
}

#[test]
fn expired_key_behind_many_others_gets_a_new_policy() {
    let keyed = bulkheads(100);
    let now = Instant::now();
    let policies: Vec<_> = (0..99)
        .map(|key| Arc::downgrade(&keyed.get(&key, now)))
        .collect();
    let _permit = keyed.get(&99, now).try_acquire(0).unwrap();

    let later = now + secs(60);
    keyed.get(&98, later);
    assert!(policies[98].upgrade().is_none());
    assert!(keyed.get(&99, later).try_acquire(0).is_err());
}

#[test]
fn new_key_evicts_the_oldest_key_that_is_not_busy() {
    let keyed = bulkheads(3);
    let now = Instant::now();
    let _permit = keyed.get(&1, now).try_acquire(0).unwrap();
    let [second, third] = [2, 3].map(|key| Arc::downgrade(&keyed.get(&key, now)));
    keyed.get(&4, now);
    assert!(second.upgrade().is_none() && third.upgrade().is_some());
    assert!(keyed.get(&1, now).try_acquire(0).is_err());
    assert_eq!((keyed.keys(), evicted(&keyed)), (3, MetricValue::Count(1)));
}

#[test]
fn busy_keys_do_not_exceed_the_maximum() {
    let keyed = bulkheads(20);
    let now = Instant::now();
    let permits = (0..100).map(|key| keyed.get(&key, now).try_acquire(0).unwrap());
    let _permits: Vec<_> = permits.collect();
    assert_eq!(
        (keyed.keys(), evicted(&keyed)),
        (20, MetricValue::Count(80))
    );
}

#[test]
fn keys_can_have_different_limits() {
    let create = |permits: &u32| BulkheadConfig::new(*permits).build().unwrap();
    let keyed = config(10).build_with(create).unwrap();
    let permits = [3, 7].map(|key| keyed.get(&key, Instant::now()).permits());
    assert_eq!(permits, [3, 7]);
}

#[test]
fn invalid_template_or_bound_is_rejected_at_the_start() {
    let field = |config: PerKeyConfig, permits| {
        let built: Result<PerKey<u8, _>, _> = config.build(BulkheadConfig::new(permits));
        built.unwrap_err().field
    };
    assert_eq!(field(config(10), 0), "permits");
    assert_eq!(field(config(0), 1), "keys_max");
    assert_eq!(field(config(1).idle_timeout(ms(0)), 1), "idle_timeout");
}

#[test]
fn threads_get_the_same_policy_for_a_new_key() {
    let keyed = bulkheads(1000);
    let now = Instant::now();
    let admit = || Vec::from_iter((0..1000).flat_map(|key| keyed.get(&key, now).try_acquire(0)));
    let permits = std::thread::scope(|scope| {
        let threads = [(); 4].map(|()| scope.spawn(admit));
        threads.map(|thread| thread.join().unwrap())
    });
    assert_eq!(permits.iter().map(Vec::len).sum::<usize>(), 1000);
}

#[test]
fn random_lookups_keep_the_bound_and_every_busy_key() {
    for_seeds(100, |random| {
        let keys_max = 9 + random.below(20) as usize;
        let keyed = bulkheads(keys_max);
        let mut now = Instant::now();
        let mut permits = HashMap::new();
        let mut policies = Vec::<Weak<Bulkhead>>::new();
        for _ in 0..300 {
            now += secs([0, 0, 1, 40][random.below(4) as usize]);
            let key = random.below(40);
            let policy = keyed.get(&key, now);
            let admitted = policy.try_acquire(0);
            assert_eq!(admitted.is_err(), permits.contains_key(&key));

            // Only the first eight keys keep their permits, so one key is always free to evict.
            match admitted {
                Ok(permit) if key < 8 => drop(permits.insert(key, permit)),
                _ => drop(permits.remove(&key)),
            }

            policies.retain(|old| old.upgrade().is_some_and(|old| !Arc::ptr_eq(&old, &policy)));
            policies.push(Arc::downgrade(&policy));
            assert!(policies.len() == keyed.keys() && keyed.keys() <= keys_max);
        }
    });
}
