use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::queue::Progress;
use super::*;
use crate::testing::{Xorshift, for_seeds, ms, secs};

/// Ten permits per second, with a burst of three.
fn rate() -> Rate {
    RateConfig::new(10, secs(1)).burst(3).build().unwrap()
}

#[test]
fn changed_rate_admits_a_request_after_its_retry_after() {
    let epoch = Instant::now();
    for tenths in 1..100 {
        for weight in 1..100 {
            let rate = RateConfig::new(10, secs(1)).burst(weight).build().unwrap();
            let per_second = f64::from(tenths) / 10.0;
            rate.set_per_second(per_second, epoch).unwrap();
            rate.try_acquire(weight, epoch).unwrap();

            let Err(Limited::NotYet { retry_after }) = rate.try_acquire(weight, epoch) else {
                panic!("the burst is used up");
            };
            let retried = rate.try_acquire(weight, epoch + retry_after);
            assert_eq!(
                retried,
                Ok(()),
                "{weight} permits at {per_second} per second"
            );
        }
    }
}

/// Checks requests of the form (time, weight, expected wait), with times in milliseconds. A wait of
/// 0 means admitted.
#[track_caller]
fn check(requests: &[(u64, u32, u64)]) {
    let rate = rate();
    let epoch = Instant::now();
    for (at_ms, weight, expected_ms) in requests {
        let got_ms = match rate.try_acquire(*weight, epoch + ms(*at_ms)) {
            Ok(()) => 0,
            Err(Limited::NotYet { retry_after }) => retry_after.as_millis() as u64,
            Err(error) => panic!("{error}"),
        };
        assert_eq!(
            got_ms, *expected_ms,
            "weight {weight} at {at_ms} ms of {requests:?}"
        );
    }
}

#[test]
fn burst_is_followed_by_one_permit_per_interval() {
    check(&[
        (0, 1, 0),
        (0, 1, 0),
        (0, 1, 0),
        (0, 1, 100),
        (99, 1, 1),
        (100, 1, 0),
        (100, 1, 100),
    ]);
}

#[test]
fn a_pause_fills_the_burst_and_no_more() {
    check(&[(0, 3, 0), (3_600_000, 3, 0), (3_600_000, 1, 100)]);
}

#[test]
fn a_refused_request_takes_nothing() {
    check(&[(0, 2, 0), (0, 2, 100), (0, 3, 200), (0, 1, 0), (0, 1, 100)]);
}

#[test]
fn zero_weight_is_admitted_and_excess_weight_is_rejected() {
    check(&[(0, 3, 0), (0, 0, 0)]);
    let too_heavy = Limited::TooHeavy {
        weight: 4,
        burst: 3,
    };
    assert_eq!(rate().try_acquire(4, Instant::now()), Err(too_heavy));
}

#[test]
fn zero_weight_is_admitted_while_permits_are_reserved() {
    let rate = rate();
    let now = Instant::now();
    assert_eq!(rate.try_acquire(3, now), Ok(()));
    assert_eq!(rate.reserve(1, secs(1), now), Ok(ms(100)));
    assert_eq!(rate.try_acquire(0, now), Ok(()));
    assert_eq!(rate.reserve(0, secs(1), now), Ok(Duration::ZERO));
    assert_eq!(rate.reserve(1, secs(1), now), Ok(ms(200)));
}

#[test]
fn reservation_queues_in_order_up_to_wait_max() {
    let rate = rate();
    let now = Instant::now();
    let reserve = |weight, wait_max_ms| rate.reserve(weight, ms(wait_max_ms), now);
    assert_eq!(reserve(3, 0), Ok(ms(0)));
    assert_eq!(reserve(2, 1000), Ok(ms(200)));
    assert_eq!(reserve(1, 299), Err(Limited::NotYet { retry_after: ms(1) }));
    assert_eq!(reserve(1, 300), Ok(ms(300)));
}

#[test]
fn admissions_match_a_token_bucket() {
    for_seeds(500, |random| {
        let permits = 1 + random.below(1000) as u32;
        let period = Duration::from_nanos(u64::from(permits) * (1000 + random.below(50_000_000)));
        let burst = 1 + random.below(20) as u32;
        let rate = RateConfig::new(permits, period)
            .burst(burst)
            .build()
            .unwrap();
        let permit_ns = period.as_nanos().div_ceil(u128::from(permits)) as u64;
        let full_ns = permit_ns * u64::from(burst);
        let epoch = Instant::now();
        let mut now_ns = 0;
        let mut tokens_ns = full_ns;
        for _ in 0..500 {
            let step_ns = random.below(permit_ns * 3);
            now_ns += step_ns;
            tokens_ns = (tokens_ns + step_ns).min(full_ns);
            let weight = random.below(u64::from(burst) + 1);
            let enough = tokens_ns >= weight * permit_ns;
            let admitted = rate.try_acquire(weight as u32, epoch + Duration::from_nanos(now_ns));
            assert_eq!(
                admitted.is_ok(),
                enough,
                "{tokens_ns} ns of tokens for {weight}"
            );
            match admitted {
                Ok(()) => tokens_ns -= weight * permit_ns,
                Err(Limited::NotYet { retry_after }) => {
                    assert_eq!(
                        retry_after.as_nanos() as u64,
                        weight * permit_ns - tokens_ns
                    );
                }
                Err(error) => panic!("{error}"),
            }
        }
    });
}

#[test]
fn threads_share_one_burst_exactly() {
    for _ in 0..50 {
        let rate = RateConfig::new(1, secs(1)).burst(1000).build().unwrap();
        let now = Instant::now();
        let admitted = AtomicU64::new(0);
        thread::scope(|scope| {
            for weight in [1, 1, 2, 5] {
                let rate = &rate;
                let admitted = &admitted;
                scope.spawn(move || {
                    while rate.try_acquire(weight, now).is_ok() {
                        admitted.fetch_add(u64::from(weight), Ordering::Relaxed);
                    }
                });
            }
        });
        assert_eq!(
            admitted.into_inner(),
            1000,
            "the thread of weight 1 leaves none"
        );
    }
}

#[test]
fn rounding_lowers_the_fastest_rate_by_a_thousandth() {
    let rate = RateConfig::new(999_983, secs(1)).burst(1).build().unwrap();
    let epoch = Instant::now();
    let mut admitted = 0;
    for tick in 0..1_000_000 {
        admitted += u32::from(
            rate.try_acquire(1, epoch + Duration::from_micros(tick))
                .is_ok(),
        );
    }
    assert!((499_990..=999_983).contains(&admitted), "{admitted}");
    let mut exact = Duration::ZERO;
    while let Err(Limited::NotYet { retry_after }) = rate.try_acquire(1, epoch + secs(2) + exact) {
        exact += retry_after;
    }
    let next = rate.try_acquire(1, epoch + secs(2) + exact).unwrap_err();
    let Limited::NotYet { retry_after } = next else {
        panic!("{next}")
    };
    assert_eq!(retry_after, Duration::from_nanos(1001));
}

#[test]
fn out_of_range_config_is_rejected_by_field_name() {
    let bad = [
        ("permits", RateConfig::new(0, secs(1))),
        ("permits", RateConfig::new(1_000_001, secs(1))),
        ("period", RateConfig::new(1_000_000, ms(999))),
        ("period", RateConfig::new(2, secs(7201))),
        ("burst", RateConfig::new(1, secs(1)).burst(0)),
        ("burst", RateConfig::new(1, secs(1)).burst(1_000_001)),
    ];
    for (field, config) in bad {
        assert_eq!(config.build().unwrap_err().field, field, "{config:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn acquire_waits_or_fails_immediately_beyond_wait_max() {
    let rate = rate();
    let begun = tokio::time::Instant::now();
    let mut admitted_ms = Vec::new();
    for _ in 0..6 {
        rate.acquire(1, secs(1)).await.unwrap();
        admitted_ms.push(begun.elapsed().as_millis());
    }
    assert_eq!(admitted_ms, [0, 0, 0, 100, 200, 300]);
    let refused = rate.acquire(3, ms(299)).await;
    let before = begun.elapsed();
    assert_eq!(refused, Err(Limited::NotYet { retry_after: ms(1) }));
    assert_eq!(before, ms(300));
}

/// Starts concurrent callers with these timeouts. Returns when each was admitted in milliseconds,
/// or `None` if it timed out.
async fn crowd(rate: &Arc<Rate>, patiences: &[u64]) -> Vec<Option<u64>> {
    let begun = tokio::time::Instant::now();
    let callers: Vec<_> = patiences
        .iter()
        .map(|patience_ms| {
            let rate = rate.clone();
            let patience = ms(*patience_ms);
            tokio::spawn(async move {
                let turn = tokio::time::timeout(patience, rate.acquire(1, secs(60)));
                let is_in = turn.await.is_ok_and(|turn| turn.is_ok());
                is_in.then(|| begun.elapsed().as_millis() as u64)
            })
        })
        .collect();
    let mut let_in = Vec::new();
    for caller in callers {
        let_in.push(caller.await.unwrap());
    }
    let_in
}

#[tokio::test(start_paused = true)]
async fn cancelled_waiter_returns_its_permits() {
    let rate = Arc::new(rate());
    for _ in 0..10 {
        let let_in = crowd(&rate, &[50; 500]).await;
        assert!(let_in.iter().flatten().count() <= 3);
        // The cancelled turns were returned, so the next permit is available within 100 ms.
        assert_eq!(rate.acquire(1, ms(100)).await, Ok(()));
    }
    tokio::time::sleep(ms(300)).await;
    assert_eq!(
        rate.acquire(3, Duration::ZERO).await,
        Ok(()),
        "all are back"
    );
}

#[tokio::test(start_paused = true)]
async fn waiters_move_up_when_an_earlier_one_cancels() {
    let rate = Arc::new(rate());
    rate.try_acquire(3, tokio::time::Instant::now().into_std())
        .unwrap();
    let let_in = crowd(&rate, &[50, 1000, 150, 120, 1000, 1000]).await;
    let expected = [None, Some(100), None, None, Some(200), Some(300)];
    assert_eq!(let_in, expected);
}

/// A plain token bucket, as the reference model.
struct Bucket {
    full_at_ns: u64,
    full_ns: u64,
}

impl Bucket {
    fn has(&self, weight_ns: u64, now_ns: u64) -> bool {
        self.full_at_ns.max(now_ns) + weight_ns <= now_ns + self.full_ns
    }

    fn take(&mut self, weight_ns: u64, now_ns: u64) {
        assert!(self.has(weight_ns, now_ns), "more than the rate allows");
        self.full_at_ns = self.full_at_ns.max(now_ns) + weight_ns;
    }
}

/// Callers arrive, wait and cancel at random. Each is polled exactly when its turn is due.
#[test]
fn waiters_match_a_token_bucket_despite_cancellations() {
    for_seeds(500, |random| {
        let burst = 1 + random.below(6) as u32;
        let rate = RateConfig::new(1, ms(1)).burst(burst).build().unwrap();
        let epoch = Instant::now();
        let permit_ns = 1_000_000;
        let mut bucket = Bucket {
            full_at_ns: 0,
            full_ns: permit_ns * u64::from(burst),
        };
        let mut queue: Vec<(Caller, u64)> = Vec::new();
        let mut now_ns = 0;
        rate.try_acquire(0, epoch).unwrap();
        for _ in 0..200 {
            let now = epoch + Duration::from_nanos(now_ns);
            let weight = 1 + random.below(u64::from(burst)) as u32;
            let weight_ns = permit_ns * u64::from(weight);
            match random.below(5) {
                0 if !queue.is_empty() => {
                    let (caller, _) = queue.remove(random.below(queue.len() as u64) as usize);
                    rate.leave(caller.ticket, now);
                }
                1 => {
                    let is_in = rate.try_acquire(weight, now).is_ok();
                    assert_eq!(is_in, queue.is_empty() && bucket.has(weight_ns, now_ns));
                    if is_in {
                        bucket.take(weight_ns, now_ns);
                    }
                }
                _ => match rate.enter(weight, secs(1), now).unwrap() {
                    Some(ticket) => queue.push((Caller::new(ticket), weight_ns)),
                    None => bucket.take(weight_ns, now_ns),
                },
            }
            // Serve the due callers until the next event.
            let until_ns = now_ns + random.below(3 * permit_ns);
            while let Some((first, weight_ns)) = queue.first_mut() {
                match first.poll(&rate, now_ns) {
                    Progress::Served => {
                        bucket.take(*weight_ns, now_ns);
                        queue.remove(0);
                    }
                    Progress::Waits { until_ns: due_ns } => {
                        assert!(!bucket.has(*weight_ns, due_ns - 1), "it waits too long");
                        if due_ns > until_ns {
                            break;
                        }
                        now_ns = due_ns;
                    }
                }
            }
            now_ns = now_ns.max(until_ns);
        }
    });
}

/// A caller in the queue, without a task.
struct Caller {
    ticket: u64,
    last_ns: u64,
}

impl Caller {
    fn new(ticket: u64) -> Self {
        let last_ns = u64::MAX;
        Self { ticket, last_ns }
    }

    fn poll(&mut self, rate: &Rate, now_ns: u64) -> Progress {
        let progress = rate.change(now_ns, |queue| queue.poll(self.ticket, now_ns, &mut None));
        if let Progress::Waits { until_ns } = progress {
            assert!(until_ns <= self.last_ns, "later than was said");
            self.last_ns = until_ns;
        }
        progress
    }
}

/// Some callers are not polled when their turn is due, and cancel later. All events happen on whole
/// milliseconds, at which the other callers are polled.
#[test]
fn late_cancellation_does_not_exceed_the_rate() {
    for_seeds(500, |random| {
        let burst = 1 + random.below(3) as u32;
        let rate = RateConfig::new(1, ms(1)).burst(burst).build().unwrap();
        let epoch = Instant::now();
        let permit_ns = 1_000_000;
        let mut bucket = Bucket {
            full_at_ns: 0,
            full_ns: permit_ns * u64::from(burst),
        };
        let mut awake = Vec::<Caller>::new();
        let mut asleep = Vec::<Caller>::new();
        rate.try_acquire(0, epoch).unwrap();
        for now_ms in 0..200 {
            let now = epoch + ms(now_ms);
            let now_ns = now_ms * permit_ns;
            let busy = now_ms % 50 < 25;
            for _ in 0..random.below(if busy { 4 } else { 2 }) {
                if random.chance(0.5) && !asleep.is_empty() {
                    let caller = asleep.remove(random.below(asleep.len() as u64) as usize);
                    rate.leave(caller.ticket, now);
                } else if busy {
                    match rate.enter(1, ms(20), now) {
                        Ok(Some(ticket)) if random.chance(0.4) => asleep.push(Caller::new(ticket)),
                        Ok(Some(ticket)) => awake.push(Caller::new(ticket)),
                        Ok(None) => bucket.take(permit_ns, now_ns),
                        Err(_) => {}
                    }
                }
            }
            awake.retain_mut(|caller| {
                let is_served = caller.poll(&rate, now_ns) == Progress::Served;
                if is_served {
                    bucket.take(permit_ns, now_ns);
                }
                !is_served
            });
        }
    });
}

/// Includes callers that reserve, that poll late, or that cancel after their turn was due.
#[test]
fn late_polls_neither_postpone_turns_nor_exceed_the_rate() {
    for_seeds(500, |random| {
        let burst = 1 + random.below(4) as u32;
        let rate = RateConfig::new(1, ms(1)).burst(burst).build().unwrap();
        let epoch = Instant::now();
        let permit_ns = 1_000_000;
        rate.try_acquire(0, epoch).unwrap();
        let mut queue: Vec<Caller> = Vec::new();
        let mut now_ns = 0;
        let mut served = 0;
        let mut offered = 0;
        for _ in 0..200 {
            let now = epoch + Duration::from_nanos(now_ns);
            offered += 1;
            match random.below(8) {
                0..3 => match rate.enter(1, ms(20), now) {
                    Ok(Some(ticket)) => queue.push(Caller::new(ticket)),
                    Ok(None) => served += 1,
                    Err(_) => {}
                },
                3 => served += u64::from(rate.reserve(1, ms(20), now).is_ok()),
                4 if !queue.is_empty() => {
                    let caller = queue.remove(random.below(queue.len() as u64) as usize);
                    rate.leave(caller.ticket, now);
                }
                5..7 if !queue.is_empty() => {
                    let index = random.below(queue.len() as u64) as usize;
                    let was_due = queue[index].last_ns <= now_ns;
                    let is_served = queue[index].poll(&rate, now_ns) == Progress::Served;
                    assert!(is_served || !was_due, "later than was said");
                    if is_served {
                        queue.remove(index);
                        served += 1;
                    }
                }
                _ => now_ns += random.below(2 * permit_ns),
            }
        }
        // Reservations can be up to 20 ms in the future.
        let most = u64::from(burst) + now_ns / permit_ns + 20;
        assert!(served <= most, "{served} of {offered} in {now_ns} ns");
        queue.drain(..).for_each(|caller| {
            rate.leave(caller.ticket, epoch + Duration::from_nanos(now_ns));
        });
        let all_back = epoch + Duration::from_nanos(now_ns) + ms(20) + ms(u64::from(burst));
        assert!(rate.try_acquire(burst, all_back).is_ok(), "a turn was kept");
    });
}

/// Uses real time, because paused time needs a single thread. It takes tens of milliseconds.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn concurrent_callers_are_all_served_or_removed() {
    let rate = RateConfig::new(20_000, secs(1)).burst(2).build().unwrap();
    let rate = Arc::new(rate);
    let callers: Vec<_> = (1..=20)
        .map(|seed| {
            let rate = rate.clone();
            tokio::spawn(async move {
                let mut random = Xorshift::new(seed);
                for _ in 0..20 {
                    let turn = rate.acquire(1, secs(3600));
                    if random.chance(0.5) {
                        // Gives up after one poll.
                        let _ = tokio::time::timeout(Duration::ZERO, turn).await;
                    } else {
                        turn.await.unwrap();
                    }
                }
            })
        })
        .collect();
    for caller in callers {
        caller.await.unwrap();
    }
    assert_eq!(rate.waiting(), 0);
}

#[tokio::test(start_paused = true)]
async fn raising_the_rate_admits_waiters_sooner_and_in_order() {
    let rate = Arc::new(RateConfig::new(1, secs(1)).build().unwrap());
    let now = || tokio::time::Instant::now().into_std();
    let begun = now();
    rate.try_acquire(1, begun).unwrap();
    let callers: Vec<_> = (1..=3)
        .map(|number| {
            let rate = rate.clone();
            tokio::spawn(async move {
                rate.acquire(1, secs(60)).await.unwrap();
                (number, now() - begun)
            })
        })
        .collect();
    tokio::time::sleep(ms(500)).await;
    // Half a permit has accrued. The rest accrues ten times as fast.
    rate.set_per_second(10.0, now()).unwrap();
    for (number, caller) in (1..).zip(callers) {
        let (came, after) = caller.await.unwrap();
        // Timers have a resolution of one millisecond.
        let expected = ms(450 + 100 * number);
        assert!(came == number && after >= expected && after <= expected + ms(2));
    }
    rate.set_per_second(0.5, now()).unwrap();
    let refused = rate.try_acquire(1, now()).unwrap_err();
    let Limited::NotYet { retry_after } = refused else {
        panic!("{refused}");
    };
    assert!(
        retry_after > ms(1900) && retry_after <= secs(2),
        "{retry_after:?}"
    );
    for beyond in [0.009, 101.0, f64::NAN] {
        assert_eq!(
            rate.set_per_second(beyond, now()).unwrap_err().field,
            "per_second"
        );
    }
    assert_eq!(rate.per_second(), 0.5);
}

#[tokio::test(start_paused = true)]
async fn lowering_the_rate_keeps_no_caller_beyond_its_wait_max() {
    let rate = RateConfig::new(1, secs(1)).build().unwrap();
    let now = || tokio::time::Instant::now().into_std();
    let begun = now();
    rate.try_acquire(1, begun).unwrap();
    let wait = async |wait_max| {
        let acquired = rate.acquire(1, wait_max).await;
        (acquired.is_ok(), now() - begun)
    };
    let lower = async { rate.set_per_second(0.125, now()).unwrap() };

    // The second caller takes the turn of the first one, which is just within its own limit.
    let (first, second, ()) = tokio::join!(biased; wait(secs(2)), wait(secs(8)), lower);
    assert_eq!(first, (false, secs(2)));
    assert_eq!(second, (true, secs(8)));
    assert_eq!((rate.refused(), rate.waiting()), (1, 0));
}

/// A thread can read the clock before another one, and reach the rate limit after it.
#[test]
fn earlier_now_counts_as_no_time_having_passed() {
    check(&[(0, 0, 0), (900, 1, 0), (899, 2, 0), (898, 1, 100)]);

    let rate = rate();
    let epoch = Instant::now();
    rate.try_acquire(0, epoch).unwrap();
    let later = epoch + secs(9);
    rate.set_per_second(1.0, later).unwrap();
    rate.try_acquire(3, later).unwrap();
    rate.set_per_second(2.0, epoch).unwrap();
    assert!(rate.try_acquire(1, later).is_err());
}

/// With a cost that grows with the length of the queue, this test would take many minutes.
#[test]
fn long_queue_is_cancelled_quickly_while_a_waiter_is_due() {
    const WAITERS: usize = 400_000;
    for is_reversed in [false, true] {
        let rate = RateConfig::new(1, ms(1)).build().unwrap();
        let epoch = Instant::now();
        let enter = |_| rate.enter(1, Duration::MAX, epoch).unwrap();
        let mut tickets: Vec<_> = (0..=WAITERS).filter_map(enter).collect();
        if is_reversed {
            tickets.reverse();
        }

        let now = epoch + ms(5);
        for ticket in tickets {
            rate.leave(ticket, now);
        }
        assert_eq!(rate.try_acquire(1, now), Ok(()));
    }
}

/// This takes minutes if the first cancellation makes each later one search the queue up to it.
#[test]
fn long_queue_is_cancelled_quickly_after_a_waiter_near_its_end() {
    let (done, is_done) = std::sync::mpsc::channel();
    thread::spawn(move || {
        let rate = RateConfig::new(1, ms(1)).build().unwrap();
        let epoch = Instant::now();
        let enter = |_| rate.enter(1, Duration::MAX, epoch).unwrap();
        let mut tickets: Vec<_> = (0..100_000).filter_map(enter).collect();

        let late = epoch + ms(5);
        rate.leave(tickets.remove(tickets.len() - 2), late);
        for ticket in tickets {
            rate.leave(ticket, late);
        }
        done.send(rate.try_acquire(1, late)).unwrap();
    });
    assert_eq!(is_done.recv_timeout(secs(15)), Ok(Ok(())));
}

/// This takes minutes if each call searches the turns that were served before it.
#[test]
fn long_queue_is_served_behind_a_waiter_that_is_not_polled() {
    let mut queue = queue::WaitQueue::new(10);
    queue.enter(10, 20);
    for due_ns in (2..200_000).map(|turn| turn * 10) {
        let cancelled = queue.enter(10, due_ns + 10);
        assert_eq!(queue.leave(cancelled, due_ns - 10, &mut None), 10);

        let ticket = queue.enter(10, due_ns + 10);
        assert_eq!(queue.poll(ticket, due_ns, &mut None), Progress::Served);
        queue.early(due_ns);
    }
    assert_eq!(queue.waiting(), 0);
}

/// This takes minutes if each poll searches the waiters that are due.
#[test]
fn long_queue_is_served_when_all_waiters_are_due() {
    for is_reversed in [false, true] {
        let mut queue = queue::WaitQueue::new(10);
        let turns = 2..200_000;
        let mut tickets: Vec<_> = turns.map(|turn| queue.enter(10, turn * 10)).collect();
        if is_reversed {
            tickets.reverse();
        }

        let now_ns = 2_000_000;
        for ticket in tickets {
            assert_eq!(queue.poll(ticket, now_ns, &mut None), Progress::Served);
            queue.early(now_ns);
        }
        assert_eq!(queue.waiting(), 0);
    }
}

/// Otherwise each cancellation would recompute their times, and served turns would stay behind them.
#[test]
fn overdue_waiters_leave_the_queue_and_keep_their_permits() {
    let rate = RateConfig::new(1, ms(1)).build().unwrap();
    let epoch = Instant::now();
    let enter = |_| rate.enter(1, Duration::MAX, epoch).unwrap();
    let tickets: Vec<_> = (0..=100).filter_map(enter).collect();

    rate.leave(tickets[0], epoch + secs(1));
    assert_eq!(rate.waiting(), 0);
    for &ticket in &tickets[1..] {
        let progress = Caller::new(ticket).poll(&rate, 1_000_000_000);
        assert_eq!(progress, Progress::Served);
    }
}
