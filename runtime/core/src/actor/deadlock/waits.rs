//! Keeps the graph up to date with the waits of handlers and tasks, and acts on its cycles.

use std::{
    collections::BTreeMap,
    fmt,
    ops::RangeInclusive,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll, Waker, ready},
    time::Duration,
};

use tokio::time::{Instant, Sleep, sleep};
use treewarden_base::sync::MutexExt;

use super::{
    DeadlockDetector, Target,
    cycle::{Cycle, Step},
    graph::{Awaited, WaitGraph, WaitId},
};
use crate::{
    actor::{cell::Cell, tasks::Tasks},
    mailbox::{Rejected, WaitKey},
    message::{
        envelope::Envelope,
        scope::{self, Probe, Waiter},
    },
    monitoring::snapshot::TreeSnapshot,
};

/// A wait passes on at most one probe in this time. Otherwise a probe would circle forever.
const PROBE_PAUSE: Duration = Duration::from_secs(1);
/// Known cycles are logged again at most once in this time, and so are refusals.
const LOG_PAUSE: Duration = Duration::from_secs(60);
/// How long an ask without a timeout stays in a reported cycle before it fails.
const CYCLE_TIMEOUT: Duration = Duration::from_secs(60);

/// What a handler or a task waits for.
#[derive(Clone)]
pub(crate) enum Wait {
    /// Capacity in a mailbox. The ticket is the sender's place in the wait list.
    Capacity {
        ticket: u64,
    },
    Reply(Question),
    /// The end of one of the `count` tasks that run and have a number from `first` on.
    Tasks {
        tasks: Arc<Tasks>,
        first: u64,
        count: usize,
    },
    /// Capacity in a work queue, which any of its workers can free.
    Workers(Arc<Workers>),
    /// An actor that the [external](super::external) waits of `origin` lead to. The wait ends when
    /// `origin` has taken more than `handled` messages.
    Indirect {
        origin: Arc<dyn Target>,
        handled: u64,
    },
}

impl Wait {
    /// Probes the actors or the tasks that can end this wait.
    fn probe(&self, targets: &[Arc<dyn Target>]) {
        match self {
            Self::Tasks { tasks, .. } => tasks.probe(),
            _ => targets.iter().for_each(|target| target.probe()),
        }
    }
}

/// The workers of a work queue. Its waiting producers share this list, instead of each copying it.
pub(crate) struct Workers {
    targets: Targets,
    addresses: Arc<[usize]>,
}

/// The actors that can end a wait. A wait for tasks has the actor that owns them.
type Targets = Arc<[Arc<dyn Target>]>;

impl Workers {
    pub(crate) fn new(targets: Vec<Arc<dyn Target>>) -> Self {
        Self {
            addresses: addresses_of(&targets),
            targets: targets.into(),
        }
    }

    pub(crate) fn targets(&self) -> Targets {
        self.targets.clone()
    }
}

fn addresses_of(targets: &[Arc<dyn Target>]) -> Arc<[usize]> {
    targets.iter().map(|target| target.address()).collect()
}

/// The names of an ask's types. They describe its message without any cost to the ask.
#[derive(Clone, Copy)]
pub(crate) struct Question {
    /// The type of the message.
    pub(crate) message: &'static str,
    /// The type of the function that has built the message, which is often an enum variant.
    pub(crate) constructor: &'static str,
}

impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.constructor.split_once("::{{closure}}") {
            Some((function, _)) => write!(f, "{} in {function}", self.message),
            None => f.write_str(self.constructor.trim_end_matches("::{{constructor}}")),
        }
    }
}

/// The registered waits of one system.
#[derive(Default)]
pub(super) struct Waits {
    graph: WaitGraph<Entry>,
    /// The paths of the actors that wait for capacity, for the warning about a long wait.
    senders: BTreeMap<Place, Arc<str>>,
    overdraft_log: Pause,
    refusal_log: Pause,
}

struct Entry {
    wait: Wait,
    targets: Targets,
    waker: Waker,
    /// The cycle that this wait was chosen to break. Its next poll does that.
    breaks: Option<Arc<Cycle>>,
    /// Whether the log has named this wait as part of an endless cycle.
    is_reported: bool,
    /// Whether this wait was part of a cycle that a sender was chosen to break.
    was_in_broken_cycle: bool,
}

/// The address of an actor, and the ticket of a sender in its wait list.
type Place = (usize, u64);

impl Entry {
    fn place(&self) -> Option<Place> {
        match self.wait {
            Wait::Capacity { ticket } => Some((self.targets[0].address(), ticket)),
            Wait::Reply(_) | Wait::Tasks { .. } | Wait::Workers(_) | Wait::Indirect { .. } => None,
        }
    }

    /// A sender stays registered until its next poll, although it may have been served.
    fn is_blocking(&self) -> bool {
        match self.wait {
            Wait::Capacity { ticket } => {
                self.breaks.is_none() && self.targets[0].is_sender_waiting(ticket)
            }
            Wait::Workers(_) | Wait::Reply(_) => self.breaks.is_none(),
            Wait::Indirect {
                ref origin,
                handled,
            } => origin.core().handled() == handled,
            Wait::Tasks { .. } => true,
        }
    }
}

/// Lets an action happen at most once in a period.
#[derive(Default)]
struct Pause(Option<Instant>);

impl Pause {
    fn admits(&mut self, period: Duration) -> bool {
        let now = Instant::now();
        let is_over = self.0.is_none_or(|last| now - last >= period);
        if is_over {
            self.0 = Some(now);
        }
        is_over
    }
}

/// What a search has found. It is acted on after the lock is released.
#[derive(Default)]
struct Findings {
    /// The senders that were chosen to break a cycle, and the waits of an endless one.
    chosen: Vec<Waker>,
    /// A broken cycle that is due to be logged.
    broken: Option<Arc<Cycle>>,
    endless: Option<Cycle>,
}

impl Waits {
    /// Breaks the cycles through a wait, as far as they have a wait for capacity.
    fn search(&mut self, wait: WaitId, probe: Probe) -> Findings {
        let mut findings = Findings::default();
        while let Some(mut waits) = self.graph.cycle_from(wait, &Entry::is_blocking) {
            let Some(position) = self.choose_sender(&waits) else {
                // Without a probe the actors may be running, and an ask may already have its reply.
                if probe == Probe::Chase && self.mark_reported(&waits, &mut findings.chosen) {
                    findings.endless = Some(self.describe(&waits));
                }
                break;
            };
            waits.rotate_left(position);
            let cycle = Arc::new(self.describe(&waits));

            // A wait for a work queue is for all its workers, although the cycle names only one. Each
            // worker that was not traced would hold up the queue again until its next probe.
            let mut is_new = false;
            for actor in waits
                .iter()
                .flat_map(|wait| &*self.graph.get(*wait).targets)
            {
                is_new |= !actor.core().is_traced();
                actor.core().trace();
            }
            if self.overdraft_log.admits(LOG_PAUSE) || is_new {
                findings.broken.get_or_insert_with(|| cycle.clone());
            }

            for wait in &waits {
                self.graph.get_mut(*wait).was_in_broken_cycle = true;
            }
            let sender = self.graph.get_mut(waits[0]);
            sender.breaks = Some(cycle);
            findings.chosen.push(sender.waker.clone());
        }
        findings
    }

    /// Returns the position of the wait that must break the cycle. It prefers a mailbox that has
    /// some overdraft left, then a work queue, and then a mailbox that will refuse its message.
    fn choose_sender(&self, cycle: &[WaitId]) -> Option<usize> {
        let ranked = cycle.iter().enumerate().filter_map(|(position, wait)| {
            let entry = self.graph.get(*wait);
            let rank = match entry.wait {
                Wait::Capacity { .. } if entry.targets[0].can_overdraw() => 0,
                Wait::Workers(_) => 1,
                Wait::Capacity { .. } => 2,
                Wait::Reply(_) | Wait::Tasks { .. } | Wait::Indirect { .. } => return None,
            };
            Some((rank, position))
        });
        ranked.min().map(|(_, position)| position)
    }

    /// Marks the waits of an endless cycle, and returns whether the cycle is new. One reported wait
    /// makes it a known one, because each task of a blocked actor has a cycle of its own.
    ///
    /// The newly marked waits are added to `to_wake`, so that the asks among them start their timers.
    fn mark_reported(&mut self, cycle: &[WaitId], to_wake: &mut Vec<Waker>) -> bool {
        let is_new = cycle.iter().all(|wait| !self.graph.get(*wait).is_reported);
        for wait in cycle {
            let entry = self.graph.get_mut(*wait);
            if !std::mem::replace(&mut entry.is_reported, true) {
                to_wake.push(entry.waker.clone());
            }
        }
        is_new
    }

    /// Chooses an ask to break its cycle, and returns that cycle if it still exists. The choice opens
    /// the cycle, so that its other asks keep waiting.
    fn break_at(&mut self, ask: WaitId) -> Option<Arc<Cycle>> {
        let waits = self.graph.cycle_from(ask, &Entry::is_blocking);
        let cycle = waits.map(|waits| Arc::new(self.describe(&waits)));
        let entry = self.graph.get_mut(ask);
        entry.is_reported = false;
        entry.breaks.clone_from(&cycle);
        cycle
    }

    fn describe(&self, cycle: &[WaitId]) -> Cycle {
        // A wait knows only its targets, so each waiter is found among those of the previous wait.
        let previous = cycle.last().into_iter().chain(cycle);
        let steps = previous.zip(cycle).map(|(previous, wait)| {
            let mut targets = self.graph.get(*previous).targets.iter();
            let actor = targets.find(|target| target.address() == wait.waiter.actor());
            Step {
                waiter: wait.waiter,
                actor: actor.expect("the previous wait is for this actor").clone(),
                wait: self.graph.get(*wait).wait.clone(),
            }
        });
        Cycle(steps.collect())
    }

    /// Returns the path of the actor that has waited longest for capacity in `target`.
    pub(super) fn first_sender(&self, target: usize) -> Option<Arc<str>> {
        let (_, path) = self
            .senders
            .range((target, 0)..=(target, u64::MAX))
            .next()?;
        Some(path.clone())
    }

    fn remove(&mut self, id: WaitId) -> Option<Entry> {
        let entry = self.graph.remove(id)?;
        if let Some(place) = entry.place() {
            self.senders.remove(&place);
        }
        Some(entry)
    }
}

impl DeadlockDetector {
    /// Probes an actor and everything that it is known to wait for, and returns those waiters.
    pub(super) fn probe_from(&self, actor: &dyn Target) -> Vec<RangeInclusive<Waiter>> {
        let start = vec![Waiter::handler_of(actor.address())];
        let mut awaited = Vec::new();
        let mut follows = |entry: &Entry| {
            let is_blocking = entry.is_blocking();
            if is_blocking {
                awaited.push((entry.wait.clone(), entry.targets.clone()));
            }
            is_blocking
        };
        let waits = self.waits.locked();
        let waiters = waits.graph.reach_of(start, &mut follows);
        drop(waits);

        // A wait passes on a probe only once a second, which is too slow for a handover.
        actor.probe();
        for (wait, targets) in awaited {
            wait.probe(&targets);
        }
        waiters
    }

    /// Returns the node that a snapshot shows below an actor, if that actor is part of a cycle.
    pub(crate) fn inspect(&self, actor: usize) -> Option<TreeSnapshot> {
        let cycle = {
            let mut waits = self.waits.locked();
            let mut own = Vec::from_iter(waits.graph.waits_of(Waiter::Actor(actor))).into_iter();
            let cycle = own.find_map(|wait| waits.graph.cycle_from(wait, &Entry::is_blocking))?;
            waits.describe(&cycle)
        };
        let path = format!("{}/deadlock", cycle.0[0].actor.core().path());
        Some(TreeSnapshot::new(path, "cycle of asks", cycle.to_string()))
    }
}

/// Keeps a wait in the graph until it is dropped.
pub(crate) struct Registration {
    detector: Arc<DeadlockDetector>,
    id: WaitId,
    probes: Pause,
    /// Runs while an ask without a timeout is in a reported cycle.
    cycle_timer: Option<Pin<Box<Sleep>>>,
}

impl Registration {
    /// Reports that the handler or task on this thread waits for one of `targets`. Registers the
    /// wait in `slot` if that is empty, and passes a probe on. Does nothing in other code.
    #[cold]
    pub(crate) fn report(
        slot: &mut Option<Box<Self>>,
        wait: Wait,
        targets: Targets,
        waker: &Waker,
    ) {
        let probe = scope::probe();
        let is_new = slot.is_none();
        if is_new {
            *slot = Self::new(wait.clone(), targets.clone(), waker);
        }
        let Some(registration) = slot else {
            return;
        };

        let is_chased = probe == Probe::Chase && registration.probes.admits(PROBE_PAUSE);
        if is_new || is_chased {
            registration.search(probe);
        }
        if is_chased {
            wait.probe(&targets);
        }
    }

    fn new(wait: Wait, targets: Targets, waker: &Waker) -> Option<Box<Self>> {
        let waiter = scope::waiter()?;
        let detector = targets.first()?.core().system.deadlock_detector().clone();
        Some(Box::new(Self::add(detector, waiter, wait, targets, waker)))
    }

    /// Registers a [`Wait::Indirect`], and breaks the cycles that it closes.
    pub(super) fn indirect(
        origin: Arc<dyn Target>,
        awaited: Arc<dyn Target>,
        handled: u64,
    ) -> Self {
        let detector = origin.core().system.deadlock_detector().clone();
        let waiter = Waiter::Actor(origin.address());
        let wait = Wait::Indirect { origin, handled };
        let registration = Self::add(detector, waiter, wait, Arc::new([awaited]), Waker::noop());
        registration.search(Probe::No);
        registration
    }

    fn add(
        detector: Arc<DeadlockDetector>,
        waiter: Waiter,
        wait: Wait,
        targets: Targets,
        waker: &Waker,
    ) -> Self {
        let awaited = match wait {
            Wait::Tasks { first, count, .. } => Awaited::Tasks {
                actor: waiter.actor(),
                first,
                count,
            },
            Wait::Workers(ref workers) => Awaited::Actors(workers.addresses.clone()),
            _ => Awaited::Actors(addresses_of(&targets)),
        };
        let entry = Entry {
            wait,
            targets,
            waker: waker.clone(),
            breaks: None,
            is_reported: false,
            was_in_broken_cycle: false,
        };
        let id = detector.waits.locked().graph.add(waiter, awaited, entry);
        Self {
            detector,
            id,
            probes: Pause::default(),
            cycle_timer: None,
        }
    }

    fn search(&self, probe: Probe) {
        let findings = self.detector.waits.locked().search(self.id, probe);
        if let Some(cycle) = findings.broken {
            cycle.warn_of_overdraft();
        }
        if let Some(cycle) = findings.endless {
            cycle.warn_of_endless_wait();
        }
        findings.chosen.into_iter().for_each(Waker::wake);
    }

    pub(super) fn was_in_broken_cycle(&self) -> bool {
        let waits = self.detector.waits.locked();
        waits.graph.get(self.id).was_in_broken_cycle
    }

    /// Ends the wait of a work queue's producer, if it must break a cycle. Returns whether the queue
    /// takes the item, which is the result of `can_overdraw`.
    pub(crate) fn poll_break(
        &self,
        waker: &Waker,
        can_overdraw: impl FnOnce() -> bool,
    ) -> Poll<bool> {
        let Some(cycle) = self.cycle_to_break(waker) else {
            return Poll::Pending;
        };
        let is_accepted = can_overdraw();
        if !is_accepted {
            self.note_refusal(&cycle);
        }
        Poll::Ready(is_accepted)
    }

    /// Resolves when this wait, which is that of an ask without a timeout, must fail to end a cycle.
    #[cold]
    pub(crate) fn poll_cycle_timeout(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        // This only updates the waker, because no search chooses an ask.
        self.cycle_to_break(cx.waker());
        if !self.detector.waits.locked().graph.get(self.id).is_reported {
            return Poll::Pending;
        }

        let timer = self
            .cycle_timer
            .get_or_insert_with(|| Box::pin(sleep(CYCLE_TIMEOUT)));
        ready!(timer.as_mut().poll(cx));
        self.cycle_timer = None;

        let Some(cycle) = self.detector.waits.locked().break_at(self.id) else {
            return Poll::Pending;
        };
        cycle.explain_failure();
        Poll::Ready(())
    }

    /// Returns the cycle that this wait must break. Otherwise `waker` is woken once there is one.
    fn cycle_to_break(&self, waker: &Waker) -> Option<Arc<Cycle>> {
        // The previous waker is dropped after the lock.
        let mut waker = waker.clone();
        let mut waits = self.detector.waits.locked();
        let entry = waits.graph.get_mut(self.id);
        std::mem::swap(&mut entry.waker, &mut waker);
        entry.breaks.clone()
    }

    /// Records the path of the waiting actor, which is known only at the end of its poll.
    fn note_path(&self) {
        let detector = self.detector.clone();
        let id = self.id;
        scope::defer(move |core| {
            let path = core.path();
            let mut waits = detector.waits.locked();
            if waits.graph.contains(id)
                && let Some(place) = waits.graph.get(id).place()
            {
                waits.senders.insert(place, path);
            }
        });
    }

    /// Makes a refusal known. Its error has no room for the cycle, so the log and the failure of the
    /// refused handler name it.
    fn note_refusal(&self, cycle: &Cycle) {
        cycle.explain_failure();
        let is_due = self.detector.waits.locked().refusal_log.admits(LOG_PAUSE);
        if is_due {
            cycle.warn_of_refusal();
        }
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        // The entry may have the last reference to an actor, so it is dropped after the lock.
        let _entry = self.detector.waits.locked().remove(self.id);
    }
}

/// Begins a wait for capacity. It registers at once only if a cycle is known to be near.
#[cold]
pub(crate) fn begin_capacity_wait<M: Send + 'static>(
    cell: &Arc<Cell<M>>,
    key: &WaitKey,
    waker: &Waker,
) -> Option<Box<Registration>> {
    let mut registration = None;
    if scope::probe() != Probe::No || cell.core.is_traced() {
        report_capacity_wait(cell.clone(), key, &mut registration, waker);
    }
    registration
}

/// Reports a sender that was polled again and still waits at `key`. If the sender must break a
/// cycle, this ends its wait: the message is queued as an overdraft, or is returned.
#[cold]
pub(crate) fn poll_capacity_wait<M: Send + 'static>(
    cell: &Arc<Cell<M>>,
    key: &WaitKey,
    registration: &mut Option<Box<Registration>>,
    waker: &Waker,
) -> Poll<Result<(), Rejected<Envelope<M>>>> {
    report_capacity_wait(cell.clone(), key, registration, waker);
    let Some(registration) = registration else {
        return Poll::Pending;
    };
    let Some(cycle) = registration.cycle_to_break(waker) else {
        return Poll::Pending;
    };

    let result = overdraw(cell, key);
    if let Err(Rejected::Full(_)) = result {
        registration.note_refusal(&cycle);
    }
    Poll::Ready(result)
}

/// Ends the wait at `key`: its message is queued as an overdraft, or is returned.
#[cold]
pub(crate) fn overdraw<M>(cell: &Cell<M>, key: &WaitKey) -> Result<(), Rejected<Envelope<M>>> {
    match cell.queue.cancel_wait(key) {
        Some(envelope) => cell.queue.overdraw(envelope),
        // The consumer has served the sender in the meantime.
        None => Ok(()),
    }
}

fn report_capacity_wait(
    target: Arc<dyn Target>,
    key: &WaitKey,
    slot: &mut Option<Box<Registration>>,
    waker: &Waker,
) {
    let is_new = slot.is_none();
    let ticket = key.ticket();
    Registration::report(slot, Wait::Capacity { ticket }, Arc::new([target]), waker);
    if is_new && let Some(registration) = slot {
        registration.note_path();
    }
}
