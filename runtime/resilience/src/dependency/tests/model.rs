//! A seeded model of a dependency, through its public API.
//!
//! The seed draws the settings, a load of 0.5 to 10 times the capacity, and the trouble of the
//! upstream. The model observes each attempt at the upstream, and compares the errors and counters
//! of the dependency with what it has seen.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{LocalSet, spawn_local};
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::deadline;

use super::upstream::{Error, Fate, Mode, Upstream, offer};
use crate::breaker::{BreakerConfig, State};
use crate::budget::BudgetConfig;
use crate::bulkhead::BulkheadConfig;
use crate::dependency::{Dependency, DependencyConfig, NoAnswer, Reason};
use crate::rate::RateConfig;
use crate::retry::{Idempotency, RetryConfig};
use crate::testing::{Xorshift, for_seeds, ms, secs};
use crate::throttle::ThrottleConfig;

/// Tokio rounds its timers up to a millisecond.
const TICK: Duration = Duration::from_millis(1);
const BUDGET_WINDOW: Duration = Duration::from_secs(10);
const THROTTLE_WINDOW: Duration = Duration::from_secs(5);

fn pick<T: Copy>(random: &mut Xorshift, values: &[T]) -> T {
    values[random.below(values.len() as u64) as usize]
}

/// What the seed has drawn.
#[derive(Clone, Copy, Debug)]
struct Scenario {
    timeout: Duration,
    latency: Duration,
    threads: u32,
    /// The load during the trouble, as a multiple of the capacity.
    load: f64,
    trouble: Mode,

    attempts_max: u32,
    budget_ratio: f64,
    breaker_calls: u32,
    probes: u32,
    open_for: Duration,
    throttle_k: f64,
    permits: Option<u32>,
    waiting_max: u32,
    /// The rate limit, as a multiple of the capacity.
    rate: Option<f64>,
    queue_timeout: Option<Duration>,
    seed: u64,
}

impl Scenario {
    fn draw(random: &mut Xorshift) -> Self {
        let timeout = pick(random, &[ms(400), secs(2), secs(45), secs(120)]);
        let latency = timeout / pick(random, &[3, 5]);
        let threads = pick(random, &[2, 4]);
        let troubles = [
            Mode::Healthy,
            Mode::Slow,
            Mode::Hung,
            Mode::Dead,
            Mode::Flapping {
                period: 2 * timeout,
            },
            Mode::Shedding { queue: latency },
        ];
        Self {
            timeout,
            latency,
            threads,
            load: pick(random, &[0.5, 1.0, 2.0, 5.0, 10.0]),
            trouble: pick(random, &troubles),

            attempts_max: pick(random, &[1, 2, 3, 5]),
            budget_ratio: pick(random, &[0.0, 0.2, 0.5]),
            breaker_calls: pick(random, &[10, 30]),
            probes: pick(random, &[1, 5]),
            open_for: pick(random, &[timeout / 2, 2 * timeout]),
            throttle_k: pick(random, &[2.0, 4.0]),
            permits: pick(random, &[None, Some(2 * threads), Some(4 * threads)]),
            waiting_max: pick(random, &[0, 4, 50]),
            rate: pick(random, &[None, None, Some(1.5), Some(4.0)]),
            queue_timeout: pick(random, &[None, Some(Duration::ZERO), Some(timeout / 2)]),
            seed: random.next(),
        }
    }

    /// Returns the number of requests that the upstream can serve in a second.
    fn capacity(&self) -> f64 {
        f64::from(self.threads) / self.latency.as_secs_f64()
    }

    fn rate_period(&self) -> Option<Duration> {
        self.rate
            .map(|rate| Duration::from_secs_f64(1.0 / (rate * self.capacity())))
    }

    fn burst(&self) -> u32 {
        2 * self.threads
    }

    fn build(&self) -> Dependency {
        let budget = BudgetConfig::default()
            .ratio(self.budget_ratio)
            .window(BUDGET_WINDOW)
            .reserve_per_second(0.1);
        let retry = RetryConfig::default()
            .attempts_max(self.attempts_max)
            .budget(Arc::new(budget.build().unwrap()))
            .seed(self.seed);
        let breaker = BreakerConfig::default()
            .last_calls(self.breaker_calls)
            .min_calls(self.breaker_calls)
            .probes(self.probes)
            .open_for(self.open_for)
            .open_for_max(2 * self.open_for);
        let throttle = ThrottleConfig::default()
            .k(self.throttle_k)
            .window(THROTTLE_WINDOW)
            .seed(self.seed);

        let mut config = DependencyConfig::new(self.timeout)
            .retry(retry)
            .breaker(breaker)
            .throttle(throttle);
        if let Some(permits) = self.permits {
            config = config.bulkhead(BulkheadConfig::new(permits).waiting_max(self.waiting_max));
        }
        if let Some(period) = self.rate_period() {
            config = config.rate(RateConfig::new(1, period).burst(self.burst()));
        }
        if let Some(queue_timeout) = self.queue_timeout {
            config = config.queue_timeout(queue_timeout);
        }
        config.build().unwrap()
    }
}

/// One call, as the seed has drawn it.
#[derive(Clone, Copy, Debug)]
struct Request {
    idempotency: Idempotency,
    is_invalid: bool,
    may_retry: bool,
    deadline: Option<Instant>,
    cancel_after: Option<Duration>,
}

impl Request {
    const PLAIN: Self = Self {
        idempotency: Idempotency::Natural,
        is_invalid: false,
        may_retry: true,
        deadline: None,
        cancel_after: None,
    };

    fn draw(random: &mut Xorshift, timeout: Duration) -> Self {
        // The times are no multiples of the latency, so that no two events fall on one tick.
        let deadline = Instant::now() + timeout.mul_f64(pick(random, &[0.0, 0.11, 0.83, 2.57]));
        let cancel_after = timeout.mul_f64(pick(random, &[0.07, 0.71, 1.31]));
        Self {
            idempotency: pick(random, &[Idempotency::No, Idempotency::Natural]),
            is_invalid: random.chance(0.02),
            may_retry: !random.chance(0.1),
            deadline: random.chance(0.2).then_some(deadline),
            cancel_after: random.chance(0.05).then_some(cancel_after),
        }
    }
}

/// One attempt, as the upstream has seen it.
#[derive(Clone, Copy, Debug)]
struct Seen {
    fate: Fate,
    began: Instant,
    /// When the dependency dropped the attempt without its response.
    dropped_at: Option<Instant>,
}

/// What the model has observed.
#[derive(Debug, Default)]
struct Ledger {
    calls: u64,
    running: u64,
    successes: u64,
    failures: u64,
    first_attempts: u64,
    retries: u64,
    timeouts: u64,
    rejected_calls: u64,
    /// The failed and cancelled calls with an attempt. A policy may have rejected their retry.
    ended_after_an_attempt: u64,
    in_flight: u32,
    /// When the rate limit would have its whole burst again.
    rate_full_at: Option<Instant>,
    /// The attempts that a closed breaker must have counted as failures since the last response.
    failures_in_a_row: u32,
    /// The first example of each rule that was broken.
    broken: BTreeMap<&'static str, String>,
}

struct Model {
    scenario: Scenario,
    dependency: Dependency,
    upstream: Upstream,
    ledger: RefCell<Ledger>,
}

/// An attempt in flight. It records how the attempt ends.
struct InFlight<'a> {
    model: &'a Model,
    attempts: &'a RefCell<Vec<Seen>>,
    has_response: bool,
}

impl InFlight<'_> {
    async fn response(mut self, fate: Fate) -> Result<(), Error> {
        let response = fate.response().await;
        self.has_response = true;
        response
    }
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        let mut attempts = self.attempts.borrow_mut();
        let seen = attempts.last_mut().unwrap();
        seen.dropped_at = (!self.has_response).then(Instant::now);

        let mut ledger = self.model.ledger.borrow_mut();
        ledger.in_flight -= 1;
        let has_timed_out = seen.began.elapsed() >= self.model.scenario.timeout;
        match seen.fate {
            Fate::Failed(Error::Refused | Error::Reset) => ledger.failures_in_a_row += 1,
            _ if self.has_response => ledger.failures_in_a_row = 0,
            _ if has_timed_out => ledger.failures_in_a_row += 1,
            _ => {}
        }
    }
}

impl Model {
    fn check(&self, rule: &'static str, holds: bool, seen: impl FnOnce() -> String) {
        if !holds {
            let seen = seen();
            self.ledger.borrow_mut().broken.entry(rule).or_insert(seen);
        }
    }

    /// Sends one attempt. Like a call of `spawn_blocking`, it takes effect before it is polled.
    fn attempt<'a>(
        &'a self,
        request: Request,
        attempts: &'a RefCell<Vec<Seen>>,
    ) -> impl Future<Output = Result<(), Error>> + 'a {
        self.check_admission(request);

        let is_forbidden = |seen: &Seen| matches!(seen.fate, Fate::Failed(Error::HalfDone));
        self.check(
            "no attempt follows a response that forbids a retry",
            !attempts
                .borrow()
                .iter()
                .any(|seen| is_forbidden(seen) && seen.dropped_at.is_none()),
            String::new,
        );

        // Invalid requests fail in two ways by turns.
        let is_odd = self.ledger.borrow().first_attempts % 2 == 1;
        let fate = match self.upstream.mode.get() {
            Mode::Healthy if request.is_invalid && is_odd => Fate::Failed(Error::HalfDone),
            Mode::Healthy if request.is_invalid => Fate::Failed(Error::Invalid),
            _ => self.upstream.receive(),
        };
        let mut ledger = self.ledger.borrow_mut();
        ledger.in_flight += 1;
        match attempts.borrow().len() {
            0 => ledger.first_attempts += 1,
            _ => ledger.retries += 1,
        }
        attempts.borrow_mut().push(Seen {
            fate,
            began: Instant::now(),
            dropped_at: None,
        });

        let in_flight = InFlight {
            model: self,
            attempts,
            has_response: false,
        };
        in_flight.response(fate)
    }

    /// Checks that every policy allows the attempt that starts now.
    fn check_admission(&self, request: Request) {
        let now = Instant::now();
        let Scenario {
            permits,
            breaker_calls,
            ..
        } = self.scenario;
        let state = self.dependency.breaker().state();
        self.check(
            "no attempt starts behind an open breaker",
            state != State::Open,
            String::new,
        );
        self.check(
            "no attempt starts after the deadline",
            request.deadline.is_none_or(|deadline| now < deadline),
            String::new,
        );

        let in_flight = self.ledger.borrow().in_flight;
        self.check(
            "the bulkhead bounds the attempts in flight",
            permits.is_none_or(|permits| in_flight < permits),
            || in_flight.to_string(),
        );

        let failures = self.ledger.borrow().failures_in_a_row;
        let is_down = matches!(self.upstream.mode.get(), Mode::Hung | Mode::Dead);
        self.check(
            "an upstream that never answers keeps the breaker from being closed",
            !is_down || failures < breaker_calls || state != State::Closed,
            || format!("closed after {failures} failures in a row"),
        );

        let is_shedding = matches!(self.upstream.mode.get(), Mode::Shedding { .. });
        self.check(
            "a shedding upstream leaves the breaker closed",
            !is_shedding || state == State::Closed,
            || state.to_string(),
        );

        if let Some(period) = self.scenario.rate_period() {
            let full_at = self.ledger.borrow().rate_full_at;
            let full_at = full_at.map_or(now, |full_at| full_at.max(now)) + period;
            self.ledger.borrow_mut().rate_full_at = Some(full_at);
            self.check(
                "attempts keep to the rate",
                full_at <= now + period * self.scenario.burst() + 2 * TICK,
                || format!("{:?} ahead", full_at - now),
            );
        }
    }

    async fn call(self: Rc<Self>, request: Request) {
        self.ledger.borrow_mut().calls += 1;
        let attempts = RefCell::new(Vec::new());
        let call = async {
            let attempt = |_| self.attempt(request, &attempts);
            let dependency = &self.dependency;
            if request.may_retry {
                let idempotency = request.idempotency;
                dependency.run(idempotency, Error::classify, attempt).await
            } else {
                dependency.run_once(Error::classify, attempt).await
            }
        };
        let cancel_after = request.cancel_after.unwrap_or(1000 * self.scenario.timeout);
        let outcome = timeout(cancel_after, within(request.deadline, call)).await;

        let attempts = attempts.take();
        self.check(
            "every call ends",
            outcome.is_ok() || request.cancel_after.is_some(),
            String::new,
        );
        self.check_call(request, &attempts, outcome.as_ref().ok());
        self.count_call(&attempts, outcome.as_ref().ok());
    }

    /// Compares the outcome of a call with its attempts. A cancelled call has no outcome.
    fn check_call(
        &self,
        request: Request,
        attempts: &[Seen],
        outcome: Option<&Result<(), NoAnswer<Error>>>,
    ) {
        let now = Instant::now();
        let seen = || format!("{request:?} {attempts:?} {outcome:?}");
        let effects = attempts.iter().filter(|seen| seen.fate.has_effect());
        let effects = effects.count();
        let attempts_max = if request.may_retry {
            self.scenario.attempts_max
        } else {
            1
        };
        self.check(
            "a call makes no more attempts than allowed",
            attempts.len() <= attempts_max as usize,
            seen,
        );
        self.check(
            "a call that is not idempotent takes effect at most once",
            request.idempotency != Idempotency::No || effects <= 1,
            seen,
        );
        self.check(
            "a call ends by its deadline",
            request.deadline.is_none_or(|at| now <= at + TICK),
            seen,
        );

        let Some(Err(failure)) = outcome else {
            return;
        };
        self.check(
            "maybe_handled is true if and only if an attempt may have taken effect",
            failure.maybe_handled == (effects > 0),
            seen,
        );

        let last = attempts.last();
        let last_error = last.and_then(|last| match last.fate {
            Fate::Failed(error) => Some(error),
            Fate::Served { .. } | Fate::Ignored => None,
        });
        let waited = last.and_then(|last| Some(last.dropped_at? - last.began));
        let is_past_deadline = request.deadline.is_some_and(|deadline| now >= deadline);
        let is_true = match failure.reason {
            Reason::Failed => last_error.is_some_and(|error| error != Error::HalfDone),
            Reason::RetryForbidden => last_error == Some(Error::HalfDone),
            Reason::TimedOut => waited.is_some(),
            // The deadline of the retry policy leaves room for three whole attempts.
            Reason::DeadlineOver => is_past_deadline || attempts.len() > 3,
            Reason::BreakerOpen | Reason::Throttled => last.is_none(),
            Reason::BulkheadFull => last.is_none() && self.scenario.permits.is_some(),
            Reason::RateLimited => last.is_none() && self.scenario.rate.is_some(),
        };
        self.check(
            "the error describes the last attempt",
            is_true && failure.error == last_error,
            seen,
        );
        self.check(
            "an attempt may take its whole timeout",
            failure.reason != Reason::TimedOut
                || waited.is_none_or(|waited| waited >= self.scenario.timeout),
            seen,
        );
    }

    fn count_call(&self, attempts: &[Seen], outcome: Option<&Result<(), NoAnswer<Error>>>) {
        let mut ledger = self.ledger.borrow_mut();
        ledger.running -= 1;

        // The attempt that a cancellation drops has not timed out.
        let is_timeout = |at: &Instant| outcome.is_some() || *at < Instant::now();
        let dropped = attempts.iter().filter_map(|seen| seen.dropped_at);
        ledger.timeouts += dropped.filter(is_timeout).count() as u64;

        match outcome {
            Some(Ok(())) => ledger.successes += 1,
            Some(Err(failure)) => {
                ledger.failures += 1;
                let is_rejected = attempts.is_empty() && failure.reason != Reason::DeadlineOver;
                ledger.rejected_calls += u64::from(is_rejected);
                ledger.ended_after_an_attempt += u64::from(!attempts.is_empty());
            }
            None => ledger.ended_after_an_attempt += u64::from(!attempts.is_empty()),
        }
    }

    /// Offers `load` times the capacity for `length`, and returns the number of successful calls.
    async fn run(self: &Rc<Self>, load: f64, length: Duration, random: &mut Xorshift) -> u64 {
        let before = self.ledger.borrow().successes;
        let per_second = load * self.scenario.capacity();
        offer(per_second, Instant::now() + length, random, |random| {
            self.ledger.borrow_mut().running += 1;
            let request = Request::draw(random, self.scenario.timeout);
            spawn_local(self.clone().call(request));
        })
        .await;
        self.ledger.borrow().successes - before
    }

    async fn drain(&self) {
        while self.ledger.borrow().running > 0 {
            sleep(self.scenario.timeout).await;
        }
    }

    /// Ends the trouble, and checks that service returns while the calls continue.
    async fn check_recovery(self: &Rc<Self>, random: &mut Xorshift) {
        let Scenario {
            timeout, open_for, ..
        } = self.scenario;
        self.upstream.mode.set(Mode::Healthy);

        // The upstream first works off the requests that it has accepted.
        while self.upstream.idle_at() > Instant::now() + self.scenario.latency {
            self.run(0.3, timeout, random).await;
        }
        let settling = 4 * open_for + 4 * THROTTLE_WINDOW + 10 * timeout;
        self.run(0.3, settling, random).await;
        self.drain().await;

        let before = self.ledger.borrow().successes;
        for _ in 0..10 {
            sleep(self.scenario.latency).await;
            self.ledger.borrow_mut().running += 1;
            self.clone().call(Request::PLAIN).await;
        }
        let served = self.ledger.borrow().successes - before;
        self.check("service returns once the cause ends", served == 10, || {
            format!("{served} of 10 calls succeeded")
        });
    }

    /// Checks the permits, the counters and the budget after all calls have ended.
    fn check_totals(&self, elapsed: Duration) {
        let bulkhead = self.dependency.bulkhead();
        self.check(
            "no permit leaks",
            bulkhead
                .is_none_or(|pool| pool.permits_left() == pool.permits() && pool.waiting() == 0),
            || format!("{bulkhead:?}"),
        );

        let counts = self.dependency.counts();
        let ledger = self.ledger.borrow();
        let rejections_max = ledger.rejected_calls + ledger.ended_after_an_attempt;
        let are_true = counts.calls == ledger.calls
            && counts.failures == ledger.failures
            && counts.retries == ledger.retries
            && counts.timeouts == ledger.timeouts
            && (ledger.rejected_calls..=rejections_max).contains(&counts.rejections);

        // A request earns retries for one window, which overlaps two of the fixed windows here.
        let reserve = 0.1 * (elapsed + BUDGET_WINDOW).as_secs_f64() / 0.9;
        let earned = 2.0 * self.scenario.budget_ratio * ledger.first_attempts as f64;
        let is_within_budget = ledger.retries as f64 <= reserve + earned;

        let seen = format!("{counts:?} {ledger:?}");
        drop(ledger);
        self.check("the counters are true", are_true, || seen.clone());
        self.check("retries stay within the budget", is_within_budget, || seen);
    }
}

/// Runs `call` as a part of a request with this deadline.
pub(super) async fn within<T>(deadline: Option<Instant>, call: impl Future<Output = T>) -> T {
    let mut call = pin!(call);
    poll_fn(|context| {
        deadline::set(deadline.map(Instant::into_std));
        let polled = call.as_mut().poll(context);
        deadline::set(None);
        polled
    })
    .await
}

/// Runs one scenario, and returns the rules that it broke.
async fn simulate(scenario: Scenario, random: &mut Xorshift) -> BTreeMap<&'static str, String> {
    let began = Instant::now();
    let model = Rc::new(Model {
        scenario,
        dependency: scenario.build(),
        upstream: Upstream::new(scenario.threads, scenario.latency),
        ledger: RefCell::default(),
    });
    model.run(0.3, 3 * scenario.timeout, random).await;

    model.upstream.mode.set(scenario.trouble);
    let length = 15 * scenario.timeout;
    let served = model.run(scenario.load, length, random).await;
    if matches!(scenario.trouble, Mode::Shedding { .. }) && scenario.load >= 2.0 {
        // Some callers leave before their response, which wastes a part of the capacity.
        let share = served as f64 / (scenario.capacity() * length.as_secs_f64());
        model.check("a shedding upstream keeps serving", share >= 0.6, || {
            format!("{share:.2} of its capacity")
        });
    }

    model.check_recovery(random).await;
    model.check_totals(began.elapsed());
    model.ledger.take().broken
}

#[test]
fn policies_keep_their_rules_under_any_load_and_trouble() {
    for_seeds(24, |random| {
        let scenario = Scenario::draw(random);
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build()
            .unwrap();
        let broken = LocalSet::new().block_on(&runtime, simulate(scenario, random));
        assert!(broken.is_empty(), "{scenario:?}\n{broken:#?}");
    });
}
