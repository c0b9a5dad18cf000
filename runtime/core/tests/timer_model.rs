//! Random programs that set and cancel timers, compared with a sorted list.

use std::collections::BTreeSet;
use std::sync::mpsc;
use std::time::Duration;

use tokio::runtime::Builder;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::time::{Instant, sleep, sleep_until};
use treewarden_base::random::Random;
use treewarden_runtime::{Actor, Context, Failure, MissedTicks, Reply, System, Timer};
use treewarden_test_support::seeds::for_seeds;

const ACTORS: usize = 3;
const STEPS: u64 = 200;

/// A message of a timer that an actor has handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Fired {
    actor: usize,
    at: Instant,
    /// The number of the timer, in the order of creation.
    timer: usize,
}

enum Msg {
    Once(usize, Instant, Reply<Timer>),
    Every(usize, Duration, Reply<Timer>),
    Fire(usize),
}

struct Clock {
    actor: usize,
    fired: UnboundedSender<Fired>,
}

impl Actor for Clock {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Once(timer, at, reply) => reply.send(cx.send_at(at, Msg::Fire(timer))),
            Msg::Every(timer, period, reply) => {
                reply.send(cx.send_every(period, MissedTicks::Skip, move || Msg::Fire(timer)));
            }
            Msg::Fire(timer) => self.fired.send(Fired {
                actor: self.actor,
                at: Instant::now(),
                timer,
            })?,
        }
        Ok(())
    }
}

/// What the model knows of a timer.
struct Expected {
    actor: usize,
    handle: Timer,
    /// `None` once the timer has ended.
    due: Option<Instant>,
    period: Option<Duration>,
}

/// Runs a program and checks it. Returns the actors and timers in the order in which they fired.
async fn run(seed: u64) -> Vec<(usize, usize)> {
    let mut random = Random::new(seed);
    let mut below = move |limit: u64| random.next_u64() % limit;
    let system = System::new("test");
    let (fired, mut received) = unbounded_channel();
    let clocks: [_; ACTORS] = std::array::from_fn(|actor| {
        let fired = fired.clone();
        system.spawn(Clock { actor, fired })
    });

    // Timers are due at even milliseconds and the program acts at odd ones, so the two never race.
    let began = Instant::now();
    let mut timers = Vec::<Expected>::new();
    let mut expected = Vec::new();
    for step in 0..STEPS {
        let now = began + Duration::from_millis(2 * step);
        sleep_until(now).await;
        for _ in 0..below(4) {
            let actor = below(ACTORS as u64) as usize;
            let range = if below(4) == 0 { 100 } else { 4 };
            let delay = Duration::from_millis(2 + 2 * below(range));
            let period = (below(8) == 0).then_some(delay);
            let timer = timers.len();
            let set = clocks[actor].ask(|reply| match period {
                Some(period) => Msg::Every(timer, period, reply),
                None => Msg::Once(timer, now + delay, reply),
            });
            timers.push(Expected {
                actor,
                handle: set.await.unwrap(),
                due: Some(now + delay),
                period,
            });
        }

        sleep(Duration::from_millis(1)).await;
        for (timer, model) in timers.iter_mut().enumerate() {
            if model.due == Some(now) {
                let actor = model.actor;
                expected.push(Fired {
                    actor,
                    at: now,
                    timer,
                });
                model.due = model.period.map(|period| now + period);
            }
            assert_eq!(model.handle.is_active(), model.due.is_some());
            if below(12) == 0 {
                assert_eq!(model.handle.cancel(), model.due.take().is_some());
            }
        }
    }

    let mut fired: Vec<_> = std::iter::from_fn(|| received.try_recv().ok()).collect();
    let order = fired.iter().map(|it| (it.actor, it.timer)).collect();
    // The sort is stable, so it keeps the order in which each actor has handled its messages.
    fired.sort_by_key(|fired| fired.actor);
    expected.sort();
    assert_eq!(fired, expected);
    assert_eq!(system.dead_letters().total(), 0);
    order
}

#[test]
fn timers_fire_exactly_and_in_order_and_replay() {
    let run = |seed| {
        let mut runtime = Builder::new_current_thread();
        let runtime = runtime.enable_time().start_paused(true).build().unwrap();
        runtime.block_on(run(seed))
    };
    for_seeds(10, |seed| {
        let on_another_thread = std::thread::spawn(move || run(seed));
        assert_eq!(run(seed), on_another_thread.join().unwrap());
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn on_many_threads_each_timer_fires_once_or_is_cancelled() {
    const TIMERS: usize = 3000;
    let system = System::new("test");
    let (fired, mut received) = unbounded_channel();
    let clocks: [_; 200] = std::array::from_fn(|actor| {
        let fired = fired.clone();
        system.spawn(Clock { actor, fired })
    });

    // A thread cancels every third timer, at about the time when it fires.
    let (handles, to_cancel) = mpsc::channel::<(usize, Timer)>();
    let canceller = std::thread::spawn(move || {
        let cancelled = to_cancel.iter().filter(|(_, handle)| handle.cancel());
        cancelled.map(|(timer, _)| timer).collect::<Vec<_>>()
    });
    let mut dues = Vec::new();
    for timer in 0..TIMERS {
        let due = Instant::now() + Duration::from_micros(timer as u64 * 7919 % 3000);
        let clock = &clocks[timer / 4 % clocks.len()];
        let set = clock.ask(|reply| Msg::Once(timer, due, reply));
        let handle = set.await.unwrap();
        dues.push(due);
        if timer % 3 == 0 {
            handles.send((timer, handle)).unwrap();
        }
    }
    drop(handles);

    let cancelled = canceller.join().unwrap();
    let mut missing: BTreeSet<_> = (0..TIMERS).collect();
    missing.retain(|timer| !cancelled.contains(timer));
    while !missing.is_empty() {
        let next = tokio::time::timeout(Duration::from_secs(60), received.recv());
        let fired = next.await.expect("no timer is lost").unwrap();
        assert!(missing.remove(&fired.timer), "{fired:?} was not expected");
        assert!(fired.at >= dues[fired.timer]);
    }
}
