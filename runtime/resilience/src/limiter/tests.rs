use std::collections::VecDeque;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::*;
use crate::testing::{Xorshift, for_seeds, ms, secs};

fn aimd() -> LimiterConfig {
    let config = LimiterConfig::default().algorithm(Algorithm::aimd());
    config.begin(10).window(ms(10)).window_calls_min(1)
}

/// Fills the limit, ends the calls as `letters` specifies (`.` success, `x` overloaded, `-`
/// dropped), and returns the resulting limit.
fn window(limiter: &Limiter, letters: &str, now: &mut Instant) -> u32 {
    let full: Vec<_> = std::iter::from_fn(|| limiter.try_acquire(*now).ok()).collect();
    *now += ms(10);
    for (call, letter) in full
        .into_iter()
        .zip(letters.chars().chain(std::iter::repeat('-')))
    {
        match letter {
            '.' => call.success(*now),
            'x' => call.overloaded(*now),
            _ => drop(call),
        }
    }
    limiter.limit()
}

#[test]
fn calls_are_limited_and_every_outcome_frees_a_slot() {
    let limiter = aimd().build().unwrap();
    let now = Instant::now();
    let mut calls: Vec<_> = std::iter::from_fn(|| limiter.try_acquire(now).ok()).collect();
    assert_eq!((calls.len(), limiter.in_flight()), (10, 10));
    let refused = limiter.try_acquire(now).map(drop).unwrap_err();
    assert_eq!(
        refused,
        Saturated {
            in_flight: 10,
            limit: 10
        }
    );
    drop(calls.pop());
    calls.pop().unwrap().success(now);
    calls.pop().unwrap().overloaded(now);
    assert_eq!(limiter.in_flight(), 7);
}

#[test]
fn aimd_adds_after_a_good_window_and_multiplies_after_an_overloaded_one() {
    let limiter = aimd().build().unwrap();
    let mut now = Instant::now();
    let limits: Vec<_> = [".", ".", "x", ".", "x", "-"]
        .map(|letters| window(&limiter, letters, &mut now))
        .into();
    // The exact limits are 11, 12, 10.8, 11.8 and 10.62. A dropped call changes nothing.
    assert_eq!(limits, [11, 12, 10, 11, 10, 10]);
}

#[test]
fn a_limit_that_is_not_used_does_not_grow() {
    for algorithm in [Algorithm::aimd(), Algorithm::gradient()] {
        let config = aimd().algorithm(algorithm).limits(1, 100);
        let limiter = config.build().unwrap();
        let mut now = Instant::now();
        for _ in 0..20 {
            let call = limiter.try_acquire(now).unwrap();
            now += ms(10);
            call.success(now);
        }
        assert_eq!(limiter.limit(), 10, "{algorithm:?}");
    }
}

/// Makes a single call with this latency in milliseconds, and returns the resulting limit.
fn one_call(limiter: &Limiter, latency_ms: u64, now: &mut Instant) -> u32 {
    let call = limiter.try_acquire(*now).unwrap();
    *now += ms(latency_ms);
    call.success(*now);
    limiter.limit()
}

#[test]
fn gradient_replaces_its_baseline_when_it_refuses_slow_calls() {
    let config = aimd().algorithm(Algorithm::gradient()).limits(1, 100);
    let limiter = config.build().unwrap();
    let mut now = Instant::now();
    assert_eq!(limiter.limit(), 1, "it begins by measuring");
    assert_eq!(one_call(&limiter, 100, &mut now), 10);
    assert_eq!(
        one_call(&limiter, 100, &mut now),
        10,
        "as quick as the baseline"
    );
    now += secs(30);
    assert_eq!(one_call(&limiter, 10, &mut now), 10, "nothing is refused");
    let mut full: Vec<_> = std::iter::from_fn(|| limiter.try_acquire(now).ok()).collect();
    now += ms(200);
    full.remove(0).success(now);
    drop(full);
    assert_eq!(limiter.limit(), 1, "it measures again");
    assert_eq!(one_call(&limiter, 10, &mut now), 10);
    // 50 ms is five times the new baseline, but below the old one. The limit moves a fifth of the
    // way toward 10 / 2 + sqrt(10).
    let mut half: Vec<_> = (0..5).map(|_| limiter.try_acquire(now).unwrap()).collect();
    half.remove(0).success(now + ms(50));
    assert_eq!(limiter.limit(), 9);
}

#[test]
fn latency_does_not_lower_a_limit_that_is_not_used() {
    let limiter = LimiterConfig::default().build().unwrap();
    let mut now = Instant::now();
    for latency_ms in [5, 15] {
        for _ in 0..2000 {
            one_call(&limiter, latency_ms, &mut now);
        }
        assert_eq!(limiter.limit(), 20, "at {latency_ms} ms");
    }
}

#[test]
fn overload_rejections_do_not_set_the_baseline() {
    let config = aimd().algorithm(Algorithm::gradient()).limits(1, 100);
    let limiter = config.build().unwrap();
    let mut now = Instant::now();
    // Rejections take 10 ms. After the service has recovered, a call takes 100 ms.
    for _ in 0..5 {
        assert_eq!(window(&limiter, "x", &mut now), 1, "it goes on measuring");
    }
    assert_eq!(one_call(&limiter, 100, &mut now), 10);
    assert_eq!(one_call(&limiter, 100, &mut now), 10);
}

#[test]
fn measurement_is_abandoned_if_all_calls_are_cancelled() {
    let config = aimd().algorithm(Algorithm::gradient()).limits(1, 100);
    let limiter = config.build().unwrap();
    let mut now = Instant::now();
    let begun = now;
    while limiter.limit() == 1 {
        let stream = limiter.try_acquire(now).unwrap();
        assert!(limiter.try_acquire(now).is_err());
        now += secs(1);
        assert!(now <= begun + secs(31), "still measuring");
        drop(stream);
    }
    assert_eq!((limiter.limit(), now - begun), (10, secs(31)));
    assert_eq!(one_call(&limiter, 10, &mut now), 10);
}

#[test]
fn aimd_can_treat_a_slow_success_as_overload() {
    let slow = Algorithm::Aimd {
        increase: 1.0,
        decrease: 0.5,
        overloaded_after: Some(ms(9)),
    };
    let limiter = aimd().algorithm(slow).build().unwrap();
    let mut now = Instant::now();
    assert_eq!(window(&limiter, ".", &mut now), 5);
}

#[test]
fn the_limit_never_leaves_its_bounds() {
    for_seeds(100, |random| {
        let lowest = 1 + random.below(10) as u32;
        let highest = lowest + random.below(30) as u32;
        let algorithm = [Algorithm::aimd(), Algorithm::gradient()][random.below(2) as usize];
        let config = aimd()
            .algorithm(algorithm)
            .limits(lowest, highest)
            .begin(lowest);
        let limiter = config.build().unwrap();
        let mut now = Instant::now();
        for _ in 0..300 {
            let letters: String = (0..5)
                .map(|_| ['.', '.', 'x', '-'][random.below(4) as usize])
                .collect();
            now += ms(random.below(2000));
            let limit = window(&limiter, &letters, &mut now);
            assert!((lowest..=highest).contains(&limit), "{limit}");
        }
    });
}

#[test]
fn class_with_a_smaller_share_is_rejected_first() {
    let limiter = aimd().build().unwrap();
    let now = Instant::now();
    let held: Vec<_> = (0..6)
        .map(|_| limiter.try_acquire_within(0.6, now).unwrap())
        .collect();
    let sheddable = limiter.try_acquire_within(0.6, now).map(drop).unwrap_err();
    assert_eq!(
        sheddable,
        Saturated {
            in_flight: 6,
            limit: 6
        }
    );
    let default: Vec<_> = (0..3)
        .map(|_| limiter.try_acquire_within(0.9, now).unwrap())
        .collect();
    assert!(limiter.try_acquire_within(0.9, now).is_err());
    let critical = limiter.try_acquire(now).unwrap();
    drop((held, default, critical));
    for share in [0.0, -3.0, f64::NAN] {
        assert!(
            limiter.try_acquire_within(share, now).is_ok(),
            "one call always"
        );
    }
}

#[test]
fn overload_that_outlasts_its_window_lowers_the_limit() {
    let limiter = aimd().build().unwrap();
    let mut now = Instant::now();
    let timed_out = limiter.try_acquire(now).unwrap();
    assert_eq!(window(&limiter, ".", &mut now), 11);
    now += ms(50);
    timed_out.overloaded(now);
    assert_eq!(limiter.limit(), 9);
}

#[test]
fn call_from_before_the_last_decrease_is_ignored() {
    let limiter = aimd().build().unwrap();
    let mut now = Instant::now();
    let old = limiter.try_acquire(now).unwrap();
    window(&limiter, "x", &mut now);
    let limit = limiter.limit();
    now += ms(50);
    old.overloaded(now);
    assert_eq!((limiter.limit(), limiter.in_flight()), (limit, 0));
}

#[test]
fn threads_never_pass_the_limit_and_leave_nothing_in_flight() {
    let limiter = aimd().limits(1, 10).build().unwrap();
    let now = Instant::now();
    let under_way = AtomicU32::new(0);
    let most = AtomicU32::new(0);
    thread::scope(|scope| {
        for seed in 1..=4 {
            let limiter = &limiter;
            let under_way = &under_way;
            let most = &most;
            scope.spawn(move || {
                let mut random = Xorshift::new(seed);
                for _ in 0..20_000 {
                    let calls: Vec<_> = (0..random.below(5))
                        .flat_map(|_| limiter.try_acquire(now))
                        .collect();
                    let ours = calls.len() as u32;
                    most.fetch_max(
                        under_way.fetch_add(ours, Ordering::SeqCst) + ours,
                        Ordering::SeqCst,
                    );
                    under_way.fetch_sub(ours, Ordering::SeqCst);
                    drop(calls);
                }
            });
        }
    });
    assert!(most.into_inner() <= 10);
    assert_eq!(limiter.in_flight(), 0);
}

/// A simulated service with a queue in front of its workers.
struct Service {
    workers: usize,
    call_takes: Duration,
    busy_until: Vec<Instant>,
    running: VecDeque<(Instant, InFlight)>,
}

impl Service {
    fn new(workers: usize, call_takes: Duration) -> Self {
        Self {
            workers,
            call_takes,
            busy_until: Vec::new(),
            running: VecDeque::new(),
        }
    }
}

/// Offers `rate` calls a second for `length`, evenly; returns the latencies of the second half.
fn offer(
    service: &mut Service,
    limiter: &Limiter,
    now: &mut Instant,
    rate: u64,
    length: Duration,
) -> Vec<Duration> {
    let begun = *now;
    let step = Duration::from_nanos(1_000_000_000 / rate);
    let mut latencies = Vec::new();
    while *now < begun + length {
        // FIFO with equal service times: calls end in the order in which they began.
        while service
            .running
            .front()
            .is_some_and(|(ends, _)| *ends <= *now)
        {
            let (ends, call) = service.running.pop_front().unwrap();
            call.success(ends);
        }
        if let Ok(call) = limiter.try_acquire(*now) {
            service.busy_until.resize(service.workers, *now);
            let free = (0..service.workers)
                .min_by_key(|worker| service.busy_until[*worker])
                .unwrap();
            let ends = service.busy_until[free].max(*now) + service.call_takes;
            service.busy_until[free] = ends;
            service.running.push_back((ends, call));
            if *now > begun + length / 2 {
                latencies.push(ends - *now);
            }
        }
        *now += step;
    }
    latencies.sort();
    latencies
}

/// Capacity is 100 calls a second for each worker.
#[track_caller]
fn check_gradient(workers: usize, load: u64, random: &mut Xorshift) {
    let limiter = LimiterConfig::default()
        .begin(4 + random.below(900) as u32)
        .build()
        .unwrap();
    let mut service = Service::new(workers, ms(10));
    let capacity = 100 * workers as u64;
    let mut now = Instant::now();
    let latencies = offer(&mut service, &limiter, &mut now, capacity * load, secs(40));
    let served = latencies.len() as f64 / (capacity as f64 * 20.0);
    let p99 = latencies[latencies.len() * 99 / 100];
    assert!(
        served >= 0.95,
        "{workers} workers at {load}x: {served} of capacity"
    );
    assert!(p99 <= ms(40), "{workers} workers at {load}x: p99 {p99:?}");
}

/// Without a limit the latency at 10x would grow by 9 s for each 10 s.
#[test]
fn gradient_keeps_throughput_and_latency_at_10x_load() {
    for_seeds(2, |random| {
        check_gradient(10, 2, random);
        check_gradient(10, 10, random);
        check_gradient(50, 10, random);
    });
}

#[test]
fn the_gradient_follows_a_service_that_loses_and_regains_workers() {
    let limiter = LimiterConfig::default().build().unwrap();
    let mut service = Service::new(40, ms(10));
    let mut now = Instant::now();
    for (workers, capacity) in [(40, 4000), (10, 1000), (40, 4000)] {
        service.workers = workers;
        service.busy_until.truncate(workers);
        let latencies = offer(&mut service, &limiter, &mut now, 5000, secs(60));
        let served = latencies.len() as f64 / (f64::from(capacity) * 30.0);
        let p99 = latencies[latencies.len() * 99 / 100];
        assert!(
            served >= 0.95 && p99 <= ms(50),
            "{workers} workers: {served}, {p99:?}"
        );
    }
}

#[test]
fn gradient_keeps_throughput_and_latency_of_long_calls() {
    for call_takes_s in [10, 25, 45, 90] {
        let call_takes = secs(call_takes_s);
        let limiter = LimiterConfig::default().build().unwrap();

        // The capacity is one call per second.
        let mut service = Service::new(call_takes_s as usize, call_takes);
        let length = call_takes * 400;
        let latencies = offer(&mut service, &limiter, &mut Instant::now(), 3, length);
        let served = latencies.len() as f64 / (length / 2).as_secs_f64();
        let p99 = latencies[latencies.len() * 99 / 100];
        assert!(
            served >= 0.8 && p99 <= call_takes * 3,
            "{call_takes:?}: {served}, {p99:?}"
        );
    }
}

#[test]
fn baseline_of_a_slow_start_is_replaced_in_an_overload() {
    // At the highest limit, a call takes 100 ms.
    for at_first in [ms(30), ms(100), ms(300)] {
        let limiter = LimiterConfig::default().limits(4, 100).build().unwrap();
        let mut service = Service::new(10, at_first);
        let mut now = Instant::now();
        offer(&mut service, &limiter, &mut now, 100, secs(2));

        service.call_takes = ms(10);
        let latencies = offer(&mut service, &limiter, &mut now, 2000, secs(70));
        let p99 = latencies[latencies.len() * 99 / 100];
        assert!(p99 <= ms(40), "{at_first:?} at first: {p99:?}");
    }
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let good = LimiterConfig::default();
    let gradient = |tolerance, baseline_every| {
        good.algorithm(Algorithm::Gradient {
            tolerance,
            baseline_every,
        })
    };
    let aimd = |increase, decrease| {
        good.algorithm(Algorithm::Aimd {
            increase,
            decrease,
            overloaded_after: None,
        })
    };
    let bad = [
        ("limits(lowest)", good.limits(0, 9)),
        ("limits(highest)", good.limits(9, 8)),
        ("begin", good.limits(30, 40)),
        ("begin", good.begin(1001)),
        ("window", good.window(Duration::ZERO)),
        ("window_calls_min", good.window_calls_min(0)),
        ("algorithm(increase)", aimd(0.0, 0.9)),
        ("algorithm(decrease)", aimd(1.0, 1.0)),
        ("algorithm(tolerance)", gradient(0.9, secs(30))),
        ("algorithm(tolerance)", gradient(f64::NAN, secs(30))),
        ("algorithm(baseline_every)", gradient(1.25, ms(999))),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field, "{config:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn call_adapts_the_limit_only_on_success_or_overload() {
    let limiter = aimd().limits(1, 100).begin(1).build().unwrap();
    let call = async |outcome: Result<(), &'static str>| {
        let limited = limiter.call(|error| *error == "busy", async {
            tokio::time::sleep(ms(10)).await;
            outcome
        });
        (limited.await, limiter.limit())
    };
    assert_eq!(call(Ok(())).await, (Ok(()), 2));
    assert_eq!(
        call(Err("bad request")).await,
        (Err(LimitedError::Failed("bad request")), 2)
    );
    assert_eq!(
        call(Err("busy")).await,
        (Err(LimitedError::Failed("busy")), 1)
    );
    let hang = tokio::time::timeout(
        ms(50),
        limiter.call(|_: &()| true, std::future::pending::<Result<(), ()>>()),
    );
    assert!(hang.await.is_err());
    assert_eq!((limiter.in_flight(), limiter.limit()), (0, 1));
    let _held = limiter.try_acquire(Instant::now()).unwrap();
    assert!(matches!(
        call(Ok(())).await.0,
        Err(LimitedError::Saturated(_))
    ));
}

#[test]
fn set_highest_caps_the_limit_and_keeps_calls_in_flight() {
    let limiter = aimd().limits(2, 100).build().unwrap();
    let now = Instant::now();
    let calls: Vec<_> = std::iter::from_fn(|| limiter.try_acquire(now).ok()).collect();
    assert_eq!(calls.len(), 10);
    limiter.set_highest(3).unwrap();
    assert_eq!((limiter.limit(), limiter.in_flight()), (3, 10));
    drop(calls);
    let mut now = now + ms(10);
    for _ in 0..20 {
        assert!(window(&limiter, "...", &mut now) <= 3);
    }
    limiter.set_highest(5).unwrap();
    for _ in 0..20 {
        window(&limiter, ".....", &mut now);
    }
    assert_eq!(limiter.limit(), 5);
    assert!(limiter.set_highest(1).is_err(), "below the lowest");
    assert_eq!(limiter.highest(), 5);
}

/// Offers calls to a service that never queues, so that `concurrency` of them are in flight.
/// Returns the share that was refused after a warm-up of a minute or 30 latencies, if that is longer.
fn refused_share(latency: Duration, concurrency: u32, mut cost: impl FnMut() -> Duration) -> f64 {
    let limiter = LimiterConfig::default().build().unwrap();
    let began = Instant::now();
    let warm_up = secs(60).max(latency * 30);
    let mut running = std::collections::BTreeMap::<_, InFlight>::new();
    let mut offered = 0;
    let mut refused = 0;
    for number in 0.. {
        let now = began + latency * number / concurrency;
        if now > began + warm_up * 6 {
            break;
        }
        while let Some(first) = running.first_entry() {
            let (ends, _) = *first.key();
            if ends > now {
                break;
            }
            first.remove().success(ends);
        }

        let counts = u32::from(now > began + warm_up);
        offered += counts;
        match limiter.try_acquire(now) {
            Ok(call) => drop(running.insert((now + cost(), number), call)),
            Err(_) => refused += counts,
        }
    }
    f64::from(refused) / f64::from(offered)
}

#[test]
fn healthy_service_is_not_limited_whatever_its_latency() {
    let short = [(ms(100), 20), (ms(500), 20), (secs(2), 20), (secs(2), 100)];
    let long = [
        (secs(20), 50),
        (secs(45), 23),
        (secs(90), 45),
        (secs(600), 99),
    ];
    for (latency, concurrency) in short.into_iter().chain(long) {
        let share = refused_share(latency, concurrency, || latency);
        assert!(share <= 0.01, "{concurrency} of {latency:?}: {share}");
    }
}

#[test]
fn healthy_service_with_varying_latency_is_not_limited() {
    for_seeds(10, |random| {
        for mean_ms in [2000, 60_000] {
            let cost = || ms(mean_ms / 2 + random.below(mean_ms));
            let share = refused_share(ms(mean_ms), 20, cost);
            assert!(share <= 0.02, "{mean_ms} ms: {share}");
        }
    });
}

#[test]
fn limit_recovers_while_all_calls_have_a_smaller_share() {
    let algorithms = [Algorithm::aimd(), Algorithm::gradient()];
    for (algorithm, share) in algorithms.into_iter().flat_map(|a| [(a, 0.6), (a, 0.9)]) {
        for overloaded_windows in 0..40 {
            let limiter = aimd().algorithm(algorithm).limits(1, 100).build().unwrap();
            let mut now = Instant::now();
            window(&limiter, ".", &mut now);
            for _ in 0..overloaded_windows {
                window(&limiter, "x", &mut now);
            }

            for _ in 0..200 {
                let admit = || limiter.try_acquire_within(share, now).ok();
                let calls: Vec<_> = std::iter::from_fn(admit).collect();
                now += ms(10);
                calls.into_iter().for_each(|call| call.success(now));
            }
            let case = format!("{algorithm:?} at {share} after {overloaded_windows} windows");
            assert_eq!(limiter.limit(), 100, "{case}");
        }
    }
}

/// Offers two calls per millisecond for 25 s to the default limiter. A call takes `latency`, unless
/// `times_out` holds for its number and the number of calls in service: then it fails after 1 s.
/// Returns the shares of the calls that timed out and that were refused in the last 15 s.
fn with_timeouts(latency: Duration, times_out: fn(u32, usize) -> bool) -> Shares {
    let limiter = LimiterConfig::default().build().unwrap();
    let mut now = Instant::now();
    let mut served: VecDeque<(Instant, InFlight)> = VecDeque::new();
    let mut lost: VecDeque<(Instant, InFlight)> = VecDeque::new();
    let mut shares = Shares::default();
    for number in 0..50_000 {
        now += Duration::from_micros(500);
        while served.front().is_some_and(|(end, _)| *end <= now) {
            served.pop_front().unwrap().1.success(now);
        }
        while lost.front().is_some_and(|(end, _)| *end <= now) {
            lost.pop_front().unwrap().1.overloaded(now);
        }

        let share = if number < 20_000 { 0.0 } else { 1.0 / 30_000.0 };
        match limiter.try_acquire(now) {
            Ok(call) if times_out(number, served.len()) => {
                shares.timed_out += share;
                lost.push_back((now + secs(1), call));
            }
            Ok(call) => served.push_back((now + latency, call)),
            Err(_) => shares.refused += share,
        }
    }
    shares
}

#[derive(Debug, Default)]
struct Shares {
    timed_out: f64,
    refused: f64,
}

#[test]
fn gradient_limits_timeouts_that_outlast_a_window() {
    // The service can take a quarter of the calls.
    let shares = with_timeouts(ms(10), |_, in_service| in_service >= 5);
    assert!(shares.timed_out < 0.15, "{shares:?}");
    assert!(shares.timed_out + shares.refused < 0.8, "{shares:?}");
}

#[test]
fn gradient_tolerates_rare_timeouts() {
    for latency in [ms(10), ms(150)] {
        let shares = with_timeouts(latency, |number, _| number % 100 == 99);
        assert!(shares.refused < 0.01, "{latency:?}: {shares:?}");
    }
}

/// Fills the limit with calls that succeed after `latency`, and returns their number.
fn round(limiter: &Limiter, latency: Duration, now: &mut Instant) -> usize {
    let calls: Vec<_> = std::iter::from_fn(|| limiter.try_acquire(*now).ok()).collect();
    *now += latency;
    let admitted = calls.len();
    calls.into_iter().for_each(|call| call.success(*now));
    admitted
}

#[test]
fn hung_calls_do_not_prolong_a_repeated_measurement() {
    let limiter = LimiterConfig::default().limits(4, 50).build().unwrap();
    let mut now = Instant::now();
    for _ in 0..3100 {
        round(&limiter, ms(10), &mut now);
    }

    let _hung = [(); 4].map(|()| limiter.try_acquire(now).unwrap());
    while limiter.limit() > 4 {
        round(&limiter, ms(20), &mut now);
    }
    let measuring_since = now;
    while round(&limiter, ms(10), &mut now) == 0 {}
    let refused_for = now - measuring_since;
    assert!(refused_for < ms(300), "{refused_for:?}");
}

#[test]
fn gradient_falls_to_its_lowest_limit_while_all_calls_are_overloaded() {
    let config = aimd().algorithm(Algorithm::gradient()).limits(1, 100);
    let limiter = config.begin(1).build().unwrap();
    let mut now = Instant::now();
    assert_eq!(one_call(&limiter, 10, &mut now), 1);
    for _ in 0..50 {
        assert_eq!(window(&limiter, "x", &mut now), 1);
    }
}

/// Runs 100 clients for 10 s against a service whose successes take 10 ms at any load, and returns
/// the resulting limit. `failing` of ten calls fail after `fails_after`, until `failing_for` is over.
fn limit_after_failures(failing: u32, fails_after: Duration, failing_for: Duration) -> u32 {
    let limiter = LimiterConfig::default().build().unwrap();
    let began = Instant::now();
    let mut served: VecDeque<(Instant, InFlight)> = VecDeque::new();
    let mut failed: VecDeque<(Instant, InFlight)> = VecDeque::new();
    let mut number = 0;
    for now in (0..10_000).map(|elapsed_ms| began + ms(elapsed_ms)) {
        while served.front().is_some_and(|(end, _)| *end <= now) {
            served.pop_front().unwrap().1.success(now);
        }
        while failed.front().is_some_and(|(end, _)| *end <= now) {
            failed.pop_front().unwrap().1.overloaded(now);
        }

        while limiter.in_flight() < 100
            && let Ok(call) = limiter.try_acquire(now)
        {
            number += 1;
            if now < began + failing_for && number % 10 < failing {
                failed.push_back((now + fails_after, call));
            } else {
                served.push_back((now + ms(10), call));
            }
        }
    }
    limiter.limit()
}

#[test]
fn some_fast_rejections_do_not_lower_the_baseline() {
    for rejected in 0..10 {
        let limit = limit_after_failures(rejected, ms(1), ms(100));
        assert!(limit >= 100, "{rejected} of 10 rejected: {limit}");
    }
}

#[test]
fn slow_failures_at_any_load_are_part_of_the_baseline() {
    let limit = limit_after_failures(3, ms(40), secs(10));
    assert!(limit >= 50, "{limit}");
}
