use std::time::Instant;

use super::*;
use crate::testing::{Xorshift, for_seeds, ms, secs};

/// A random value for which a request is always sent.
const SENT: u64 = u64::MAX;

#[track_caller]
fn check(k: f64, requests: u64, accepted: u64, expected_probability: f64) {
    let throttle = ThrottleConfig::default()
        .k(k)
        .probability_max(1.0)
        .build()
        .unwrap();
    let now = Instant::now();
    (0..requests).for_each(|_| throttle.admit(now, SENT).unwrap());
    (0..accepted).for_each(|_| throttle.accepted(now));
    let got = throttle.rejection_probability(now);
    assert!((got - expected_probability).abs() < 1e-9, "{got}");
}

#[test]
fn the_probability_is_that_of_the_sre_book() {
    check(2.0, 0, 0, 0.0);
    check(2.0, 100, 100, 0.0);
    check(2.0, 100, 50, 0.0);
    check(2.0, 99, 25, 0.49);
    check(2.0, 99, 0, 0.99);
    check(1.0, 99, 49, 0.5);
    check(100.0, 100, 1, 0.0);
}

#[test]
fn low_random_value_is_throttled_and_high_one_is_sent() {
    let throttle = ThrottleConfig::default().build().unwrap();
    let now = Instant::now();
    (0..99).for_each(|_| throttle.admit(now, SENT).unwrap());
    assert_eq!(throttle.admit(now, 0), Err(Throttled { probability: 0.9 }));
    assert_eq!(throttle.admit(now, SENT), Ok(()));
}

#[test]
fn requests_expire_after_the_window() {
    let throttle = ThrottleConfig::default().window(secs(10)).build().unwrap();
    let now = Instant::now();
    (0..99).for_each(|_| throttle.admit(now, SENT).unwrap());
    assert!(throttle.rejection_probability(now + ms(8999)) > 0.8);
    assert_eq!(throttle.rejection_probability(now + secs(10)), 0.0);
}

/// Offers 1000 requests per second for a minute to a destination that accepts `capacity` per
/// second. Returns how many were sent and accepted in the last ten seconds.
fn offer(
    throttle: &Throttle,
    now: &mut Instant,
    capacity: u64,
    random: &mut Xorshift,
) -> (u64, u64) {
    let mut sent = 0;
    let mut accepted = 0;
    for second in 0..60 {
        let mut sent_now = 0;
        let mut accepted_now = 0;
        for _ in 0..1000 {
            *now += ms(1);
            if throttle.admit(*now, random.next()).is_ok() {
                sent_now += 1;
                if accepted_now < capacity {
                    accepted_now += 1;
                    throttle.accepted(*now);
                }
            }
        }
        if second >= 50 {
            sent += sent_now;
            accepted += accepted_now;
        }
    }
    (sent, accepted)
}

#[test]
fn overloaded_destination_gets_k_times_its_capacity() {
    for_seeds(5, |random| {
        let throttle = ThrottleConfig::default().window(secs(10)).build().unwrap();
        let (sent, accepted) = offer(&throttle, &mut Instant::now(), 100, random);
        assert_eq!(accepted, 1000, "all that it can");
        assert!((1800..=2300).contains(&sent), "{sent} sent of 10000");
    });
}

#[test]
fn dead_destination_gets_a_tenth_until_it_recovers() {
    for_seeds(5, |random| {
        let throttle = ThrottleConfig::default().window(secs(10)).build().unwrap();
        let mut now = Instant::now();
        let (sent, _) = offer(&throttle, &mut now, 0, random);
        assert!(
            (900..=1100).contains(&sent),
            "{sent} of 10000 sent to the dead"
        );
        let (sent, _) = offer(&throttle, &mut now, 1000, random);
        assert_eq!(sent, 10_000);
    });
}

#[test]
fn uncapped_throttle_sends_almost_nothing_in_an_outage() {
    for_seeds(5, |random| {
        let config = ThrottleConfig::default()
            .window(secs(10))
            .probability_max(1.0);
        let (sent, _) = offer(&config.build().unwrap(), &mut Instant::now(), 0, random);
        assert!(sent < 50, "{sent} of 10000");
    });
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let good = ThrottleConfig::default();
    let bad = [
        ("k", good.k(0.9)),
        ("k", good.k(f64::NAN)),
        ("probability_max", good.probability_max(1.1)),
        ("window", good.window(ms(999))),
        ("window", good.window(secs(3601))),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field, "{config:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn call_throttles_only_after_overload_errors() {
    let refusals = async |error: &'static str| {
        let throttle = ThrottleConfig::default().seed(7).build().unwrap();
        let mut held_back = 0;
        for _ in 0..200 {
            let request = async { Err::<(), _>(error) };
            match throttle.call(|error| *error == "overloaded", request).await {
                Err(ThrottleError::Throttled(_)) => held_back += 1,
                outcome => assert_eq!(outcome, Err(ThrottleError::Failed(error))),
            }
        }
        held_back
    };
    assert_eq!(refusals("not found").await, 0);
    assert!(refusals("overloaded").await > 150);
}

#[tokio::test(start_paused = true)]
async fn cancelled_requests_do_not_cause_throttling() {
    let throttle = ThrottleConfig::default().seed(7).build().unwrap();
    let request = || {
        throttle.call(|_: &()| true, async {
            tokio::time::sleep(ms(20)).await;
            Ok(())
        })
    };
    for _ in 0..500 {
        // Nine of ten callers cancel before the response.
        for _ in 0..9 {
            assert!(tokio::time::timeout(ms(10), request()).await.is_err());
        }
        assert_eq!(request().await, Ok(()));
    }
}

#[test]
fn k_can_be_changed() {
    let throttle = ThrottleConfig::default().build().unwrap();
    let now = Instant::now();
    for _ in 0..100 {
        let _ = throttle.admit(now, u64::MAX);
    }
    (0..40).for_each(|_| throttle.accepted(now));
    assert!(throttle.rejection_probability(now) > 0.0);
    throttle.set_k(3.0).unwrap();
    assert_eq!(throttle.rejection_probability(now), 0.0);
    assert!(throttle.set_k(0.5).is_err());
    assert_eq!(throttle.k(), 3.0);
}

#[tokio::test(start_paused = true)]
async fn requests_in_flight_do_not_cause_throttling() {
    let throttle = std::sync::Arc::new(ThrottleConfig::default().seed(7).build().unwrap());
    let mut burst = tokio::task::JoinSet::new();
    for _ in 0..100 {
        let throttle = throttle.clone();
        let request = async {
            tokio::time::sleep(secs(1)).await;
            Ok(())
        };
        burst.spawn(async move { throttle.call(|_: &()| true, request).await });
    }
    assert_eq!(burst.join_all().await, vec![Ok(()); 100]);
}
