//! [`FaultPlan`]: the faults to inject, and a record of the injected ones.

use std::{
    fmt,
    future::Future,
    ops::{Bound, RangeBounds},
    sync::{Arc, Mutex},
    time::Duration,
};

use treewarden_base::{
    random::{mix, share},
    sync::MutexExt,
};
use treewarden_runtime::{Actor, Failure, Init};

use super::{faulty::Faulty, when::When};

/// How an injected crash ends the incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crash {
    /// With a panic.
    Panic,
    /// With an error from the handler.
    Error,
}

/// The kind of an injected fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// The message was delayed by this time, which also delayed the messages behind it.
    Delayed(Duration),
    /// The message was dropped, and never reached the actor. If it was an ask, the ask failed with
    /// `NoReply`.
    Dropped,
    /// The message was removed, and never reached the actor. If it was an ask, the asker was not
    /// notified.
    Lost,
    /// The message was handled twice.
    Duplicated,
    /// The incarnation crashed before the actor handled the message.
    Crashed(Crash),
    /// The incarnation crashed after the actor had handled the message.
    CrashedAfter(Crash),
    /// A start failed. No message was involved.
    StartFailed,
    /// The target of a [`FaultPlan::between`] relay did not accept the message.
    NotAccepted,
}

/// One fault that was injected.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Injected {
    /// The kind of fault.
    pub fault: Fault,
    /// The number of the affected message among all that passed through the plan, or of the
    /// affected start, counted from 1.
    pub nth: u64,
    /// The [`Actor::label`] of the message.
    pub label: &'static str,
    /// The address of the actor.
    pub path: Arc<str>,
    /// The incarnation of the actor.
    pub incarnation: u64,
}

/// The faults to inject into the messages of an actor, and a record of those that were injected.
///
/// Clones share the plan, and so do the incarnations of an actor. Messages are therefore counted
/// per plan, and a restarted actor does not crash on the same message number again.
/// [`injected`](Self::injected) lists every message that the plan removes.
///
/// ```
/// use std::time::Duration;
/// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
/// use treewarden_supervisor::{Child, Supervisor};
/// use treewarden_testkit::{Crash, Fault, FaultPlan, When};
///
/// struct Counter(u64);
///
/// #[derive(Clone)]
/// struct Add(u64);
///
/// impl Actor for Counter {
///     type Msg = Add;
///     type Error = Failure;
///
///     async fn handle(&mut self, Add(n): Add, _: &mut Context<Self>) -> Result<(), Failure> {
///         self.0 += n;
///         Ok(())
///     }
/// }
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Failure> {
/// let plan = FaultPlan::seeded(7)
///     .delay(When::every(10), Duration::from_millis(5))
///     .duplicate(When::chance(0.1))
///     .drop(When::nth(2).of(|Add(n)| *n > 1))
///     .crash(When::nth(3), Crash::Panic);
///
/// let tree = Supervisor::one_for_one("app")
///     .child(Child::actor("counter", plan.factory(|_| async { Ok(Counter(0)) })))
///     .start(&System::new("test"))
///     .await?;
/// let counter = tree.actor::<Add>("counter")?;
/// for n in 0..30 {
///     counter.tell(Add(n)).await?;
/// }
/// treewarden_testkit::settle().await;
/// tokio::time::sleep(Duration::from_secs(1)).await;
///
/// assert_eq!(counter.incarnation(), 2);
/// assert_eq!(plan.count(|fault| *fault == Fault::Crashed(Crash::Panic)), 1);
/// assert_eq!(plan.count(|fault| *fault == Fault::Dropped), 1);
/// # Ok(())
/// # }
/// ```
pub struct FaultPlan<M> {
    shared: Arc<Mutex<Shared<M>>>,
}

struct Shared<M> {
    seed: u64,
    rules: Vec<Rule<M>>,
    /// The inclusive ranges of start numbers that fail.
    failing_starts: Vec<(u64, u64)>,
    starts: u64,
    messages: u64,
    injected: Vec<Injected>,
    lost: Vec<M>,
}

struct Rule<M> {
    when: Arc<When<M>>,
    kind: FaultKind<M>,
    /// The number of messages that have matched the rule's filter.
    fitted: u64,
}

enum FaultKind<M> {
    Delay(Duration),
    Jitter(Duration),
    Drop,
    Lose,
    Duplicate(fn(&M) -> M),
    Crash(Crash),
    CrashAfter(Crash),
}

/// The faults for one message. `Faulty::handle` applies them, and determines their order.
pub(super) struct MessageFaults<M> {
    pub(super) nth: u64,
    pub(super) delay: Option<Duration>,
    pub(super) crash: Option<Crash>,
    pub(super) is_dropped: bool,
    pub(super) is_lost: bool,
    pub(super) duplicate: Option<M>,
    pub(super) crash_after: Option<Crash>,
}

impl<M> MessageFaults<M> {
    fn add_delay(&mut self, time: Duration) {
        self.delay = Some(time.saturating_add(self.delay.unwrap_or_default()));
    }
}

impl<M: Send + 'static> FaultPlan<M> {
    /// Creates a plan without faults. `seed` determines its [random choices](When::chance).
    pub fn seeded(seed: u64) -> Self {
        Self {
            shared: Arc::new(Mutex::new(Shared {
                seed,
                rules: Vec::new(),
                failing_starts: Vec::new(),
                starts: 0,
                messages: 0,
                injected: Vec::new(),
                lost: Vec::new(),
            })),
        }
    }

    /// Delays messages by `time`. Later messages wait too, so the order is preserved.
    ///
    /// During the delay, the actor counts as handling the message, so a stop waits and a kill does
    /// not.
    pub fn delay(self, when: When<M>, time: Duration) -> Self {
        self.rule(when, FaultKind::Delay(time))
    }

    /// Like [`delay`](Self::delay), for a seeded random time below `time_max`.
    pub fn jitter(self, when: When<M>, time_max: Duration) -> Self {
        self.rule(when, FaultKind::Jitter(time_max))
    }

    /// Drops messages. A dropped ask fails with `NoReply`.
    pub fn drop(self, when: When<M>) -> Self {
        self.rule(when, FaultKind::Drop)
    }

    /// Drops messages silently, as a network does, so asks among them wait for their deadline. The
    /// plan keeps the messages; see [`take_lost`](Self::take_lost).
    pub fn lose(self, when: When<M>) -> Self {
        self.rule(when, FaultKind::Lose)
    }

    /// Makes the actor handle the selected messages twice in a row. If the actor fails or is
    /// stopping after the first time, it handles the message only once, and no fault is recorded.
    pub fn duplicate(self, when: When<M>) -> Self
    where
        M: Clone,
    {
        self.rule(when, FaultKind::Duplicate(M::clone))
    }

    /// Crashes the incarnation before its actor handles the message.
    pub fn crash(self, when: When<M>, crash: Crash) -> Self {
        self.rule(when, FaultKind::Crash(crash))
    }

    /// Crashes the incarnation after its actor has handled a message. The effects remain, and the
    /// state is lost.
    pub fn crash_after(self, when: When<M>, crash: Crash) -> Self {
        self.rule(when, FaultKind::CrashAfter(crash))
    }

    /// Fails the starts with these numbers, counted from 1. For example, `2..=3` fails the first
    /// two restarts, and `2..` fails all restarts.
    pub fn fail_starts(self, starts: impl RangeBounds<u64>) -> Self {
        let first = match starts.start_bound() {
            Bound::Included(first) => *first,
            Bound::Excluded(before) => before.saturating_add(1),
            Bound::Unbounded => 1,
        };
        let last = match starts.end_bound() {
            Bound::Included(last) => *last,
            Bound::Excluded(after) => after.saturating_sub(1),
            Bound::Unbounded => u64::MAX,
        };
        self.shared.locked().failing_starts.push((first, last));
        self
    }

    /// Wraps `actor`, so that its messages pass through this plan.
    pub fn wrap<A: Actor<Msg = M>>(&self, actor: A) -> Faulty<A> {
        Faulty::new(actor, self.clone())
    }

    /// Wraps the factory of a child, so that the messages of each incarnation pass through this
    /// plan.
    pub fn factory<A, F, Fut>(
        &self,
        mut factory: F,
    ) -> impl FnMut(Init<M>) -> FaultyStart<A> + Send + 'static
    where
        A: Actor<Msg = M>,
        F: FnMut(Init<M>) -> Fut + Send + 'static,
        Fut: Future<Output = Result<A, A::Error>> + Send + 'static,
    {
        let plan = self.clone();
        move |init| {
            let plan = plan.clone();
            let making = factory(init);
            Box::pin(async move {
                let actor = making.await.map_err(Into::into)?;
                Ok(plan.wrap(actor))
            })
        }
    }

    /// Returns all injected faults, in order.
    pub fn injected(&self) -> Vec<Injected> {
        self.shared.locked().injected.clone()
    }

    /// Returns the number of injected faults for which `is_counted` returns `true`.
    pub fn count(&self, mut is_counted: impl FnMut(&Fault) -> bool) -> usize {
        // `is_counted` may read this plan, so it runs without the lock.
        let injected = self.injected();
        injected.iter().filter(|it| is_counted(&it.fault)).count()
    }

    /// Returns the number of messages that have passed through the plan, with or without a fault.
    pub fn messages(&self) -> u64 {
        self.shared.locked().messages
    }

    /// Takes the messages that were [lost](Self::lose) since the last call. A test can still
    /// deliver them late.
    pub fn take_lost(&self) -> Vec<M> {
        std::mem::take(&mut self.shared.locked().lost)
    }

    fn rule(self, when: When<M>, kind: FaultKind<M>) -> Self {
        self.shared.locked().rules.push(Rule {
            when: Arc::new(when),
            kind,
            fitted: 0,
        });
        self
    }

    /// Counts a message, and returns the faults of all rules that select it. Delays add up. For
    /// crashes, the last rule wins.
    pub(super) fn faults_for(&self, message: &M) -> MessageFaults<M> {
        let fitting = self.fitting_rules(message);
        let shared = &mut *self.shared.locked();
        shared.messages += 1;
        let mut faults = MessageFaults {
            nth: shared.messages,
            delay: None,
            crash: None,
            is_dropped: false,
            is_lost: false,
            duplicate: None,
            crash_after: None,
        };

        for ((number, rule), fits) in (1..).zip(&mut shared.rules).zip(fitting) {
            // `fits` is the rule's filter. `selects` then chooses among the matching messages, so
            // "the second message" means the second one that matches.
            if !fits {
                continue;
            }
            rule.fitted += 1;

            // Each rule has an independent random sequence.
            let seed = mix(shared.seed ^ mix(number));
            if !rule.when.selects(rule.fitted, seed) {
                continue;
            }

            match rule.kind {
                FaultKind::Delay(time) => faults.add_delay(time),
                FaultKind::Jitter(time_max) => {
                    // `selects` uses `seed`. Its complement makes the delay independent of that
                    // choice, which would otherwise favor short delays.
                    let random = mix(!seed ^ mix(rule.fitted));
                    faults.add_delay(time_max.mul_f64(share(random)));
                }
                FaultKind::Drop => faults.is_dropped = true,
                FaultKind::Lose => faults.is_lost = true,
                FaultKind::Duplicate(clone) => faults.duplicate = Some(clone(message)),
                FaultKind::Crash(crash) => faults.crash = Some(crash),
                FaultKind::CrashAfter(crash) => faults.crash_after = Some(crash),
            }
        }

        faults
    }

    /// Returns for each rule whether `message` matches its filter. A filter may read this plan, so
    /// it runs without the lock.
    fn fitting_rules(&self, message: &M) -> Vec<bool> {
        let shared = self.shared.locked();
        let filters: Vec<_> = shared.rules.iter().map(|rule| rule.when.clone()).collect();
        drop(shared);
        filters.iter().map(|when| when.fits(message)).collect()
    }

    /// Counts a start, and returns its number if it must fail.
    pub(super) fn failing_start(&self) -> Option<u64> {
        let mut shared = self.shared.locked();
        shared.starts += 1;
        let start = shared.starts;
        let mut failing = shared.failing_starts.iter();
        failing
            .any(|(first, last)| (*first..=*last).contains(&start))
            .then_some(start)
    }

    pub(super) fn record(&self, injected: Injected) {
        self.shared.locked().injected.push(injected);
    }

    pub(super) fn keep_lost(&self, message: M) {
        self.shared.locked().lost.push(message);
    }
}

/// The future of a factory that [`FaultPlan::factory`] made.
pub type FaultyStart<A> =
    std::pin::Pin<Box<dyn Future<Output = Result<Faulty<A>, Failure>> + Send>>;

impl<M> Clone for FaultPlan<M> {
    fn clone(&self) -> Self {
        Self {
            shared: self.shared.clone(),
        }
    }
}

impl<M> fmt::Debug for FaultPlan<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shared = self.shared.locked();
        f.debug_struct("FaultPlan")
            .field("seed", &shared.seed)
            .field("messages", &shared.messages)
            .field("injected", &shared.injected)
            .finish_non_exhaustive()
    }
}
