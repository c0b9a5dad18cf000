//! Timers, in paused time.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::Instant;
use treewarden_runtime::host::{HostSpec, Life, Observer};
use treewarden_runtime::{
    Actor, ActorRef, AddressState, Context, DeadLetterReason, Failure, Init, Mailbox, MissedTicks,
    Shedding, SpawnOptions, System, Timer,
};

const SECOND: Duration = Duration::from_secs(1);

type Set = Box<dyn FnOnce(&mut Context<Clock>) -> Option<Timer> + Send>;

enum Msg {
    /// Sets a timer, and keeps its handle.
    Set(Set),
    /// Cancels the most recent timer, and reports the result.
    Cancel,
    Tick(&'static str),
    Busy(Duration),
    Fail,
    Boom(PanicsInDrop),
}

struct PanicsInDrop;

impl Drop for PanicsInDrop {
    fn drop(&mut self) {
        panic!("in the drop of a message");
    }
}

/// Reports each tick with its time, in seconds since the start of the test.
struct Clock {
    began: Instant,
    told: mpsc::UnboundedSender<String>,
    timer: Option<Timer>,
}

impl Clock {
    fn tell(&self, what: &str) {
        let seconds = self.began.elapsed().as_secs_f64();
        let _ = self.told.send(format!("{what}@{seconds:.1}")); // the test may have ended
    }
}

impl Actor for Clock {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(&mut self, msg: Msg, cx: &mut Context<Self>) -> Result<(), Failure> {
        match msg {
            Msg::Set(set) => self.timer = set(cx),
            Msg::Cancel => {
                let cancelled = self.timer.as_ref().is_some_and(Timer::cancel);
                self.tell(if cancelled { "cancelled" } else { "too late" });
            }
            Msg::Tick(name) => self.tell(name),
            Msg::Busy(time) => tokio::time::sleep(time).await,
            Msg::Fail => return Err(Failure::msg("told to")),
            Msg::Boom(boom) => std::mem::forget(boom),
        }
        Ok(())
    }
}

struct Told(mpsc::UnboundedReceiver<String>);

impl Told {
    /// Waits for `time`, and returns the reports since the last call.
    async fn within(&mut self, time: Duration) -> String {
        tokio::time::sleep(time).await;
        let mut all = Vec::new();
        while let Ok(one) = self.0.try_recv() {
            all.push(one);
        }
        all.join(" ")
    }
}

fn clock(system: &System) -> (ActorRef<Msg>, Told) {
    let (told, receiver) = mpsc::unbounded_channel();
    let clock = Clock {
        began: Instant::now(),
        told,
        timer: None,
    };
    // The smallest capacity is enough, because a timer's message is queued even in a full mailbox.
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    let clock = system.spawn_with(options, clock).expect("no name to clash");
    (clock, Told(receiver))
}

fn set(set: impl FnOnce(&mut Context<Clock>) -> Timer + Send + 'static) -> Msg {
    Msg::Set(Box::new(|cx| Some(set(cx))))
}

#[tokio::test(start_paused = true)]
async fn send_after_fires_after_its_delay_unless_cancelled() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    let once = || set(|cx| cx.send_after(2 * SECOND, Msg::Tick("tick")));
    clock.tell(once()).await.unwrap();
    assert_eq!(told.within(3 * SECOND).await, "tick@2.0");
    clock.tell(Msg::Cancel).await.unwrap();
    assert_eq!(told.within(SECOND).await, "too late@3.0");
    clock.tell(once()).await.unwrap();
    assert_eq!(told.within(SECOND).await, "");
    clock.tell(Msg::Cancel).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "cancelled@5.0");
    assert_eq!(system.dead_letters().total(), 0);
    clock
        .tell(set(|cx| {
            cx.send_at(Instant::now() - SECOND, Msg::Tick("past"))
        }))
        .await
        .unwrap();
    assert_eq!(told.within(SECOND).await, "past@15.0");
}

#[tokio::test(start_paused = true)]
async fn cancelling_a_timer_discards_its_queued_message() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    let (hand, handle) = std::sync::mpsc::channel();
    clock
        .tell(set(move |cx| {
            let timer = cx.send_after(SECOND, Msg::Tick("tick"));
            hand.send(timer.clone()).expect("the test waits");
            timer
        }))
        .await
        .unwrap();
    clock.tell(Msg::Busy(3 * SECOND)).await.unwrap();
    tokio::time::sleep(2 * SECOND).await;
    let timer = handle.recv().expect("it was set");
    assert!(timer.is_active() && timer.cancel() && !timer.cancel());
    assert_eq!(told.within(10 * SECOND).await, "");
    assert_eq!(system.dead_letters().count(DeadLetterReason::Stale), 1);
}

#[tokio::test(start_paused = true)]
async fn missed_ticks_are_skipped_burst_or_delayed() {
    let table = [
        // Busy from 1.5 to 4.7.
        (MissedTicks::Skip, "t@1.0 t@4.7 t@5.0 t@6.0"),
        (MissedTicks::Burst, "t@1.0 t@4.7 t@4.7 t@4.7 t@5.0 t@6.0"),
        (MissedTicks::Delay, "t@1.0 t@4.7 t@5.7 t@6.7"),
    ];
    for (missed, expected) in table {
        let system = System::new("test");
        let (clock, mut told) = clock(&system);
        clock
            .tell(set(move |cx| {
                cx.send_every(SECOND, missed, || Msg::Tick("t"))
            }))
            .await
            .unwrap();
        tokio::time::sleep(Duration::from_millis(1500)).await;
        clock
            .tell(Msg::Busy(Duration::from_millis(3200)))
            .await
            .unwrap();
        assert_eq!(
            told.within(Duration::from_millis(5250)).await,
            expected,
            "{missed:?}"
        );
        clock.tell(Msg::Cancel).await.unwrap();
        assert!(told.within(SECOND).await.starts_with("cancelled"));
        assert_eq!(told.within(10 * SECOND).await, "", "{missed:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn missed_ticks_follow_their_policy_after_a_runtime_stall() {
    let table = [
        (MissedTicks::Skip, "t@4.7 t@5.0 t@6.0"),
        (MissedTicks::Burst, "t@4.7 t@4.7 t@4.7 t@4.7 t@5.0 t@6.0"),
        (MissedTicks::Delay, "t@4.7 t@5.7 t@6.7"),
    ];
    for (missed, expected) in table {
        let system = System::new("test");
        let (clock, mut told) = clock(&system);
        let every = set(move |cx| cx.send_every(SECOND, missed, || Msg::Tick("t")));
        clock.tell(every).await.unwrap();
        assert_eq!(told.within(SECOND / 2).await, "");

        // No task runs from 0.5 to 4.7, not even the one that fires timers.
        tokio::time::advance(Duration::from_millis(4200)).await;
        let ticks = told.within(Duration::from_millis(2050)).await;
        assert_eq!(ticks, expected, "{missed:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_interval_keeps_its_phase_while_its_actor_is_busy() {
    // Timers have a resolution of a millisecond, so most ticks of this period are late.
    let period = Duration::from_micros(1250);
    for missed in [MissedTicks::Skip, MissedTicks::Burst] {
        let system = System::new("test");
        let (clock, _told) = clock(&system);
        let began = Instant::now();
        let (made, times) = std::sync::mpsc::channel();
        let tick = move || {
            let _ = made.send(began.elapsed().as_millis()); // the test may have ended
            Msg::Tick("t")
        };
        let every = set(move |cx| cx.send_every(period, missed, tick));
        clock.tell(every).await.unwrap();
        let busy = Msg::Busy(Duration::from_millis(21));
        clock.tell(busy).await.unwrap();
        tokio::time::sleep(Duration::from_millis(31)).await;

        let times: Vec<u128> = times.try_iter().collect();
        let after_busy: Vec<u128> = times.iter().copied().filter(|ms| *ms > 21).collect();
        assert_eq!(after_busy, [22, 23, 24, 25, 27, 28, 29, 30], "{missed:?}");
        if missed == MissedTicks::Burst {
            assert_eq!(times.len(), 24, "one tick for each period in 30 ms");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_timeout_counts_from_the_last_handler_and_comes_again() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    clock
        .tell(set(|cx| cx.idle_timeout(3 * SECOND, || Msg::Tick("idle"))))
        .await
        .unwrap();
    tokio::time::sleep(SECOND).await;
    clock.tell(Msg::Busy(4 * SECOND)).await.unwrap(); // until 5
    assert_eq!(told.within(6 * SECOND).await, ""); // 7
    clock.tell(Msg::Tick("message")).await.unwrap();
    assert_eq!(
        told.within(8 * SECOND).await, // 15
        "message@7.0 idle@10.0 idle@13.0"
    );
    clock.tell(Msg::Cancel).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "cancelled@15.0");
}

#[tokio::test(start_paused = true)]
async fn receive_timeout_fires_unless_a_message_arrives() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    let timeout = || set(|cx| cx.receive_timeout(3 * SECOND, Msg::Tick("timeout")));
    clock.tell(timeout()).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "timeout@3.0");
    clock.tell(timeout()).await.unwrap();
    tokio::time::sleep(2 * SECOND).await;
    clock.tell(Msg::Tick("message")).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "message@12.0");
}

#[tokio::test(start_paused = true)]
async fn receive_timeout_is_void_if_a_message_was_queued_before_it() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    let timeout = set(|cx| cx.receive_timeout(3 * SECOND, Msg::Tick("timeout")));
    clock.tell(timeout).await.unwrap();

    // This future runs before the timer, and the timer before the actor.
    tokio::time::sleep(3 * SECOND).await;
    clock.tell(Msg::Tick("message")).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "message@3.0");
}

#[tokio::test(start_paused = true)]
async fn idle_timeout_is_void_if_a_message_was_queued_before_it() {
    let (clock, mut told) = clock(&System::new("test"));
    let timeout = set(|cx| cx.idle_timeout(3 * SECOND, || Msg::Tick("idle")));
    clock.tell(timeout).await.unwrap();

    // This future runs before the timer, and the timer before the actor.
    tokio::time::sleep(3 * SECOND).await;
    clock.tell(Msg::Tick("message")).await.unwrap();
    assert_eq!(told.within(4 * SECOND).await, "message@3.0 idle@6.0");
}

#[tokio::test(start_paused = true)]
async fn receive_timeout_is_inactive_after_another_message() {
    let (clock, mut told) = clock(&System::new("test"));
    let (hand, handle) = tokio::sync::oneshot::channel();
    let timeout = move |cx: &mut Context<Clock>| {
        let timer = cx.receive_timeout(60 * SECOND, Msg::Tick("timeout"));
        hand.send(timer).expect("the test waits");
        None
    };
    clock.tell(Msg::Set(Box::new(timeout))).await.unwrap();
    let timer = handle.await.unwrap();
    assert!(timer.is_active());

    clock.tell(Msg::Tick("message")).await.unwrap();
    assert_eq!(told.within(SECOND).await, "message@0.0");
    assert!(!timer.is_active());
}

#[tokio::test(start_paused = true)]
async fn receive_timeouts_of_a_busy_actor_do_not_accumulate() {
    let (clock, mut told) = clock(&System::new("test"));
    let messages = std::sync::Arc::new(());
    for _ in 0..100 {
        let counted = messages.clone();
        let message = Msg::Set(Box::new(move |_| {
            drop(counted);
            None
        }));
        let timeout = set(|cx| cx.receive_timeout(3600 * SECOND, message));
        clock.tell(timeout).await.unwrap();
    }
    told.within(SECOND).await;
    assert_eq!(std::sync::Arc::strong_count(&messages) - 1, 1);
}

#[tokio::test(start_paused = true)]
async fn zero_timeouts_do_not_starve_other_work() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    for timeout in [
        set(|cx| cx.receive_timeout(Duration::ZERO, Msg::Tick("late"))),
        set(|cx| cx.idle_timeout(Duration::ZERO, || Msg::Tick("idle"))),
        set(|cx| {
            cx.send_every(Duration::from_nanos(1), MissedTicks::Burst, || {
                Msg::Tick("t")
            })
        }),
    ] {
        clock.tell(timeout).await.unwrap();
        clock.tell(Msg::Busy(SECOND)).await.unwrap();
        tokio::time::sleep(2 * SECOND).await;
        clock.tell(Msg::Cancel).await.unwrap();
        tokio::time::sleep(SECOND).await;
    }
    let told = told.within(SECOND).await;
    assert!(
        told.contains("idle@") && told.ends_with("cancelled@8.0"),
        "{told}"
    );
}

/// Forwards the lifecycle events of a hosted address to a channel.
struct Lives(mpsc::UnboundedSender<Life>);

impl Observer for Lives {
    fn on_life(&self, life: Life) {
        let _ = self.0.send(life);
    }
}

#[tokio::test(start_paused = true)]
async fn restart_cancels_timers_and_their_queued_messages() {
    let system = System::new("test");
    let (told, receiver) = mpsc::unbounded_channel();
    let mut told_by = Told(receiver);
    let (lives, mut life) = mpsc::unbounded_channel();
    let began = Instant::now();
    let make = move |_: Init<Msg>| {
        let clock = Clock {
            began,
            told: told.clone(),
            timer: None,
        };
        async move { Ok(Some(clock)) }
    };
    let (clock, host) = system
        .host::<Clock, _, _>(
            HostSpec::new("/clock"),
            make,
            std::sync::Arc::new(Lives(lives)),
        )
        .expect("a thread is not needed");
    host.start();
    life.recv().await.expect("it starts");
    for delay in [1, 2, 5] {
        let timer = set(move |cx| cx.send_after(delay * SECOND, Msg::Tick("old")));
        clock.tell(timer).await.unwrap();
    }
    clock
        .tell(set(|cx| {
            cx.send_every(SECOND, MissedTicks::Burst, || Msg::Tick("old"))
        }))
        .await
        .unwrap();
    // Timer messages that fall due in the meantime are queued behind `Fail`.
    clock
        .tell(Msg::Busy(Duration::from_millis(2500)))
        .await
        .unwrap();
    clock.tell(Msg::Fail).await.unwrap();
    life.recv().await.expect("it ends");
    host.mark(AddressState::Restarting);
    host.start();
    life.recv().await.expect("it starts again");
    assert_eq!(told_by.within(20 * SECOND).await, "");
    assert_eq!(system.dead_letters().count(DeadLetterReason::Stale), 3);
    // The next incarnation has timers of its own.
    clock
        .tell(set(|cx| cx.send_after(SECOND, Msg::Tick("new"))))
        .await
        .unwrap();
    assert_eq!(told_by.within(2 * SECOND).await, "new@23.5");
}

#[tokio::test(start_paused = true)]
async fn panic_in_a_timer_callback_fails_its_actor() {
    let system = System::new("test");
    let (clock, mut told) = clock(&system);
    let mut left = 2;
    let make = move || {
        left -= 1;
        assert!(left >= 0, "enough");
        Msg::Tick("t")
    };
    clock
        .tell(set(move |cx| {
            cx.send_every(SECOND, MissedTicks::Skip, make)
        }))
        .await
        .unwrap();
    assert_eq!(told.within(10 * SECOND).await, "t@1.0 t@2.0");
    let exit = tokio::time::timeout(SECOND, clock.closed()).await.unwrap();
    assert!(exit.to_string().contains("enough"), "{exit}");
}

#[tokio::test(start_paused = true)]
async fn a_hundred_thousand_timers_fire_each_in_its_time() {
    const TIMERS: u64 = 100_000;
    struct Many {
        began: Instant,
        fired: u64,
        done: Option<tokio::sync::oneshot::Sender<u64>>,
    }
    impl Actor for Many {
        type Msg = u64;
        type Error = Failure;
        async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
            for number in 0..TIMERS {
                // Schedule the timers out of order.
                let due_ms = (number * 7919) % TIMERS;
                cx.send_after(Duration::from_millis(due_ms), due_ms);
            }
            Ok(())
        }
        async fn handle(&mut self, due_ms: u64, _: &mut Context<Self>) -> Result<(), Failure> {
            let now_ms = self.began.elapsed().as_millis() as u64;
            assert!(
                (due_ms..=due_ms + 1).contains(&now_ms),
                "{due_ms} at {now_ms}"
            );
            self.fired += 1;
            if self.fired == TIMERS
                && let Some(done) = self.done.take()
            {
                let _ = done.send(self.fired);
            }
            Ok(())
        }
    }
    let (done, fired) = tokio::sync::oneshot::channel();
    System::new("test").spawn(Many {
        began: Instant::now(),
        fired: 0,
        done: Some(done),
    });
    assert_eq!(fired.await, Ok(TIMERS));
}

#[tokio::test(start_paused = true)]
async fn the_function_of_a_timer_may_cancel_it() {
    let (clock, mut told) = clock(&System::new("test"));
    let timer = std::sync::Arc::new(std::sync::OnceLock::<Timer>::new());
    clock
        .tell(set(move |cx| {
            let myself = timer.clone();
            let mut ticks = 0;
            let every = cx.send_every(SECOND, MissedTicks::Burst, move || {
                ticks += 1;
                if ticks == 3 {
                    let timer = myself.get().expect("it was set");
                    assert!(timer.is_active() && timer.cancel());
                }
                Msg::Tick("tick")
            });
            let _ = timer.set(every.clone());
            every
        }))
        .await
        .unwrap();
    assert_eq!(told.within(10 * SECOND).await, "tick@1.0 tick@2.0");
}

#[tokio::test(start_paused = true)]
async fn timer_with_an_overflowing_deadline_never_fires() {
    let (clock, mut told) = clock(&System::new("test"));
    let never = Duration::MAX;
    let timers = [
        set(move |cx| cx.send_after(never, Msg::Tick("after"))),
        set(move |cx| cx.send_every(never, MissedTicks::Burst, || Msg::Tick("every"))),
        set(move |cx| cx.idle_timeout(never, || Msg::Tick("idle"))),
        set(move |cx| cx.receive_timeout(never, Msg::Tick("receive"))),
        set(|cx| cx.send_after(2 * SECOND, Msg::Tick("soon"))),
    ];
    for timer in timers {
        clock.tell(timer).await.unwrap();
    }
    assert_eq!(told.within(1000 * SECOND).await, "soon@2.0");
}

#[tokio::test(start_paused = true)]
async fn panicking_drop_of_a_timer_message_spares_other_timers() {
    let (clock, mut told) = clock(&System::new("test"));
    let boom = |cx: &mut Context<Clock>| {
        cx.receive_timeout(SECOND, Msg::Boom(PanicsInDrop));
        None
    };
    clock.tell(Msg::Set(Box::new(boom))).await.unwrap();
    let later = set(|cx| cx.send_after(2 * SECOND, Msg::Tick("later")));
    clock.tell(later).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "later@2.0");
}

#[tokio::test(start_paused = true)]
async fn many_simultaneous_timers_yield_to_other_tasks() {
    let (clock, _told) = clock(&System::new("test"));
    let fired = std::sync::Arc::new(std::sync::atomic::AtomicUsize::new(0));
    let counts = fired.clone();
    let set = move |cx: &mut Context<Clock>| {
        for _ in 0..10_000 {
            let fired = counts.clone();
            cx.send_every(SECOND, MissedTicks::Delay, move || {
                fired.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
                Msg::Tick("tick")
            });
        }
        None
    };
    clock.tell(Msg::Set(Box::new(set))).await.unwrap();
    tokio::time::sleep(SECOND / 2).await;
    tokio::time::advance(SECOND).await;
    let mut before = 0;
    let mut most_at_once = 0;
    while before < 10_000 {
        tokio::task::yield_now().await;
        let now = fired.load(std::sync::atomic::Ordering::Relaxed);
        most_at_once = most_at_once.max(now - before);
        before = now;
    }
    assert!(most_at_once < 1000, "{most_at_once}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn handler_that_sets_a_timer_and_blocks_delays_no_other_timer() {
    let system = System::new("test");
    let (blocker, _) = clock(&system);
    let (other, mut told) = clock(&system);
    let (is_blocking, blocked) = tokio::sync::oneshot::channel();
    let (release, released) = std::sync::mpsc::channel::<()>();
    let block = set(move |cx| {
        let timer = cx.send_after(3600 * SECOND, Msg::Tick("later"));
        is_blocking.send(()).unwrap();
        let _ = released.recv();
        timer
    });
    blocker.tell(block).await.unwrap();
    blocked.await.unwrap();

    let soon = set(|cx| cx.send_after(Duration::from_millis(1), Msg::Tick("tick")));
    other.tell(soon).await.unwrap();
    let tick = tokio::time::timeout(20 * SECOND, told.0.recv()).await;
    drop(release);
    assert!(tick.unwrap().unwrap().starts_with("tick@"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn blocking_handler_delays_no_timer_among_many_that_are_due() {
    let system = System::new("test");
    let (blocker, _) = clock(&system);
    let (other, _) = clock(&system);
    let due = Instant::now() + SECOND / 4;

    // The timer of `other` comes after all timers of `blocker`, but within the same wake-up.
    let (fire, fired) = std::sync::mpsc::channel();
    let report = Msg::Set(Box::new(move |_| {
        let _ = fire.send(()); // the test may have ended
        None
    }));
    let last = set(move |cx| cx.send_at(due + Duration::from_nanos(1), report));
    other.tell(last).await.unwrap();

    let (release, released) = std::sync::mpsc::channel::<()>();
    let block = Msg::Set(Box::new(move |_| {
        let _ = released.recv();
        None
    }));
    let many = set(move |cx| {
        let first = cx.send_at(due, block);
        for _ in 0..1000 {
            cx.send_at(due, Msg::Tick("tick"));
        }
        first
    });
    blocker.tell(many).await.unwrap();

    let has_fired = fired.recv_timeout(20 * SECOND);
    drop(release);
    assert_eq!(has_fired, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn slow_ticks_do_not_starve_a_fair_or_adaptive_mailbox() {
    for mailbox in [
        Mailbox::default().shed(Shedding::adaptive().target(10 * SECOND)),
        Mailbox::default().fair_by(|_: &Msg| ()),
    ] {
        let (sender, receiver) = mpsc::unbounded_channel();
        let clock = Clock {
            began: Instant::now(),
            told: sender,
            timer: None,
        };
        let options = SpawnOptions::new().mailbox(mailbox.clone());
        let clock = System::new("test").spawn_with(options, clock).unwrap();
        let mut told = Told(receiver);

        let slow_ticks =
            set(|cx| cx.send_every(SECOND, MissedTicks::Skip, || Msg::Busy(2 * SECOND)));
        clock.tell(slow_ticks).await.unwrap();
        assert_eq!(told.within(2 * SECOND).await, "");
        clock.tell(Msg::Tick("other")).await.unwrap();
        assert_eq!(told.within(9 * SECOND).await, "other@3.0", "{mailbox:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn ticks_that_fill_a_mailbox_do_not_block_its_senders() {
    let (sender, receiver) = mpsc::unbounded_channel();
    let clock = Clock {
        began: Instant::now(),
        told: sender,
        timer: None,
    };
    let options = SpawnOptions::new().mailbox(Mailbox::bounded(2));
    let clock = System::new("test").spawn_with(options, clock).unwrap();
    let mut told = Told(receiver);

    let slow_ticks = set(|cx| {
        let mut start = || cx.send_every(SECOND, MissedTicks::Burst, || Msg::Busy(2 * SECOND));
        start();
        start();
        start()
    });
    clock.tell(slow_ticks).await.unwrap();
    assert_eq!(told.within(10 * SECOND).await, "");

    let telling = tokio::time::timeout(60 * SECOND, clock.tell(Msg::Tick("other")));
    assert!(matches!(telling.await, Ok(Ok(()))));
    assert!(told.within(10 * SECOND).await.starts_with("other@"));
}
