//! [`Actors`], which starts, restarts and removes the actors of one bucket.
//!
//! One rule covers all exits: **an actor starts again if its mailbox or a kept stash has messages, and
//! is removed otherwise.** The mailbox outlives the exit, so a call that races with a stop is not lost.
//!
//! An actor is not removed during a [delivery](deliveries).

mod deliveries;
mod moves;
mod progress;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, Weak, atomic::Ordering},
    time::Duration,
};

use tokio::{
    sync::{
        Notify,
        oneshot::{self, error::TryRecvError},
    },
    time::{Instant, sleep, timeout},
};
use treewarden_base::escape::escaped;
use treewarden_base::{backoff, sync::MutexExt, task};
use treewarden_cluster::{
    internal::{Moving, OpenReplies, shortened},
    membership::NodeId,
    remote::RemoteMessage,
    singleton::Term,
};
use treewarden_runtime::{
    ActorRef, AddressState, DeadLetterReason, ExitReason, NodeReading, Slice, SpawnError,
    StopCause, Totals, TreeSnapshot,
    host::{Finishing, HostHandle, HostSpec, Life, Observer, TaskWait},
    plumbing::waits::Inspected,
};

use self::{
    deliveries::Backlog,
    moves::Leaving,
    progress::{Counts, Outcome, Progress},
};
use super::Settings;
use crate::{
    handover::{Inheritance, Slot},
    log_limit::log_limited,
};

/// After this many failed starts in a row, the queued messages become dead letters. An exit without
/// [`Progress`] counts as a failed start.
const START_ATTEMPTS_MAX: u32 = 5;

/// The delay after the first failed start. It doubles with each further one.
const START_BACKOFF: Duration = Duration::from_millis(50);

/// Creates the address of a key.
pub(super) type Spawner<M> =
    Arc<dyn Fn(HostSpec, Slot, Arc<dyn Observer>) -> Result<Address<M>, SpawnError> + Send + Sync>;

type Address<M> = (ActorRef<M>, HostHandle);

pub(super) struct Actors<M> {
    settings: Arc<Settings>,
    spawner: Spawner<M>,
    pub(super) inheritance: Arc<Inheritance>,
    term: Term,
    state: Mutex<State<M>>,
    /// Is notified of each change that a handover may wait for.
    changed: Notify,
}

struct State<M> {
    entries: BTreeMap<Arc<str>, Entry<M>>,
    backlogs: BTreeMap<Arc<str>, Backlog<M>>,
    /// The asks that their callers have dropped, and whose replies still count as awaited.
    dropped_asks: BTreeSet<u64>,
    /// Whether the bucket is closed, and does not know yet whether it gets an heir.
    is_seeking: bool,
    leaving: Option<Leaving>,
    /// Whether no actor may start any more.
    is_interrupted: bool,
    /// The counters of the removed actors, and the exits and restarts of all.
    totals: Totals,
}

struct Entry<M> {
    actor: ActorRef<M>,
    host: HostHandle,
    phase: Phase,
    open_replies: Vec<Weak<OpenReplies>>,
    /// Whether a task waits for one of those.
    awaits_reply: bool,
    called_at: Instant,
    /// The request to stop once the actor has finished its work. A call withdraws it.
    finishing: Option<Finishing>,
    moving: Option<Moving>,
    is_receiving: bool,
    /// Whether it starts without a call, because its state has arrived.
    has_moved_here: bool,
    /// Whether the tells of a predecessor are being queued, so that it must not start yet.
    is_inheriting: bool,
    /// Present during a start or a cleanup. Dropping it cancels the time limit.
    timer: Option<oneshot::Sender<()>>,
    /// Whether that limit has killed the current incarnation.
    has_timed_out: bool,
    exits: u64,
    /// Is dropped at the next exit, which wakes a delivery that has found the mailbox closed.
    exit_signal: Option<oneshot::Sender<()>>,
    failed_starts: u32,
    /// Whether the last attempt to start has failed, and no start has succeeded since.
    is_failing: bool,
    progress: Progress,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// A predecessor may still run the key.
    Waiting,
    /// No incarnation runs or is due.
    Exited,
    Backoff,
    Starting,
    Running,
}

/// The steps of an actor's life that have a time limit.
#[derive(Clone, Copy)]
enum Step {
    Start,
    Cleanup,
}

impl<M: RemoteMessage> Actors<M> {
    pub(super) fn new(
        settings: &Arc<Settings>,
        spawner: &Spawner<M>,
        inheritance: &Arc<Inheritance>,
        term: Term,
    ) -> Arc<Self> {
        Arc::new(Self {
            settings: settings.clone(),
            spawner: spawner.clone(),
            inheritance: inheritance.clone(),
            term,
            state: Mutex::new(State {
                entries: BTreeMap::new(),
                backlogs: BTreeMap::new(),
                dropped_asks: BTreeSet::new(),
                is_seeking: false,
                leaving: None,
                is_interrupted: false,
                totals: Totals::default(),
            }),
            changed: Notify::new(),
        })
    }

    /// Returns the number of keys that have an actor, or calls that wait for one.
    pub(super) fn count(&self) -> usize {
        let state = self.state.locked();
        let has_no_entry = |key: &&Arc<str>| !state.entries.contains_key(*key);
        state.entries.len() + state.backlogs.keys().filter(has_no_entry).count()
    }

    /// Returns whether the calling code runs in the actor of this key.
    pub(super) fn is_current(&self, key: &str) -> bool {
        let is_current = |entry: &Entry<M>| entry.actor.is_current();
        self.state.locked().entries.get(key).is_some_and(is_current)
    }

    pub(super) fn inspected(&self, key: &str) -> Option<Inspected> {
        Some(Inspected::of(&self.state.locked().entries.get(key)?.actor))
    }

    /// Returns the counters of all actors that the bucket has had.
    pub(super) fn totals(&self) -> Totals {
        let mut slice = Slice::of("".into());
        self.read(&mut slice);
        slice.totals()
    }

    /// Adds the metrics of the actors to a slice.
    pub(super) fn read(&self, slice: &mut Slice) {
        let state = self.state.locked();
        slice.left += state.totals;
        slice
            .nodes
            .extend(state.entries.values().map(Entry::reading));
    }

    pub(super) fn snapshots(&self) -> Vec<TreeSnapshot> {
        let state = self.state.locked();
        let hosts = Vec::from_iter(state.entries.values().map(|entry| entry.host.clone()));
        drop(state);
        hosts.iter().map(HostHandle::inspect).collect()
    }

    fn path_of(&self, key: &str) -> Arc<str> {
        format!("/{}/{}", self.settings.name, escaped(shortened(key))).into()
    }

    /// Adds the entry of a key, unless it has one. The predecessor `confirmed` is done with that key.
    fn add_entry<'s>(
        self: &Arc<Self>,
        state: &'s mut State<M>,
        key: &Arc<str>,
        confirmed: Option<&NodeId>,
    ) -> Option<&'s mut Entry<M>> {
        if !state.entries.contains_key(key) {
            let mut entry = Entry::new(self.new_address(key)?);
            let mut predecessors = self.inheritance.pending().into_iter();
            if state.is_seeking || predecessors.any(|one| Some(&one.node) != confirmed) {
                entry.phase = Phase::Waiting;
                task::detach(self.clone().await_turn(key.clone(), confirmed.cloned()));
            }
            self.settings.active_keys.fetch_add(1, Ordering::Relaxed);
            state.entries.insert(key.clone(), entry);
        }
        state.entries.get_mut(key)
    }

    fn new_address(self: &Arc<Self>, key: &Arc<str>) -> Option<Address<M>> {
        let spec = HostSpec::new(self.path_of(key)).mailbox(self.settings.mailbox.clone());
        let watcher = Arc::new(Watcher {
            actors: Arc::downgrade(self),
            key: key.clone(),
        });
        let slot = Slot {
            states: self.inheritance.states.clone(),
            key: key.clone(),
            term: self.term,
        };

        let address = (self.spawner)(spec, slot, watcher);
        let log = |error: &SpawnError| {
            let path = &*self.path_of(key);
            log_limited!(self.settings.provider, error, "failed to create an actor", path, %error);
        };
        address.inspect_err(log).ok()
    }

    /// Takes the next step for a key after any change.
    fn settle(self: &Arc<Self>, state: &mut State<M>, key: &Arc<str>) {
        let has_exited = false;
        self.settle_entry(state, key, has_exited);
    }

    /// Starts or removes an actor that does not run. If it `has_exited`, its monitors learn which.
    fn settle_entry(self: &Arc<Self>, state: &mut State<M>, key: &Arc<str>, has_exited: bool) {
        let may_start = state.may_start();
        let entry = state.entries.get_mut(key);
        let is_between =
            |entry: &&mut Entry<M>| matches!(entry.phase, Phase::Exited | Phase::Backoff);
        if let Some(entry) = entry
            .filter(is_between)
            .filter(|entry| !entry.is_inheriting)
        {
            let has_messages = entry.actor.queue_depth() > 0 || entry.actor.has_stashed();
            let is_needed = (has_messages || entry.has_moved_here) && !entry.actor.is_gone();
            let is_due = entry.phase == Phase::Exited;

            if !may_start || (is_due && !is_needed && !entry.is_receiving) {
                self.remove_entry(state, key);
            } else {
                if has_exited {
                    // This reopens a mailbox that a drain has closed.
                    entry.host.mark(AddressState::Restarting);
                }
                if is_due && is_needed {
                    entry.phase = Phase::Starting;
                    self.clone().limit(key.clone(), entry, Step::Start);
                    entry.host.start();
                }
            }
        }
        self.see_off(state, key);
    }

    fn remove_entry(&self, state: &mut State<M>, key: &str) {
        let Some(entry) = state.entries.remove(key) else {
            return;
        };
        self.settings.active_keys.fetch_sub(1, Ordering::Relaxed);
        state.totals += entry.reading().totals;

        if let Some(leaving) = &state.leaving {
            leaving.bequeath(key, &entry.actor);
        }
        entry.host.mark(AddressState::Stopped);
        entry.host.retire();
    }

    // Starts and exits.

    fn on_life(self: &Arc<Self>, key: &Arc<str>, event: Life) {
        let (has_started, reason) = match event {
            Life::Started { .. } => return self.on_started(key),
            Life::Exited { reason, .. } => (true, reason),
            Life::StartFailed { reason, .. } => (false, reason),
            Life::Ignored { .. } | Life::Overran { .. } => return,
        };
        self.log_exit(key, has_started, &reason);

        let mut state = self.state.locked();
        state.totals.exits.note(&reason);

        // The next call restarts a key that has none queued.
        state.totals.restarts += u64::from(!reason.is_orderly());
        let Some(entry) = state.entries.get_mut(key) else {
            return;
        };
        entry.timer = None;
        entry.finishing = None;
        let has_timed_out = std::mem::take(&mut entry.has_timed_out);
        entry.exits += 1;
        entry.exit_signal = None;
        entry.phase = Phase::Exited;

        let counts = entry.counts();
        match entry.progress.note_exit(counts) {
            _ if !has_started => self.back_off(key, entry, has_timed_out),
            Outcome::Progressed => entry.failed_starts = 0,
            // The pause keeps an actor that refills its own mailbox from spinning.
            Outcome::Unclear => {
                entry.failed_starts = 0;
                self.delay_start(key, entry, START_BACKOFF);
            }
            Outcome::Stalled => {
                log_limited!(
                    self.settings.provider,
                    warn,
                    "an actor exited without handling a call, which counts as a failed start",
                    path = &*self.path_of(key)
                );
                let is_last_attempt = false;
                self.back_off(key, entry, is_last_attempt);
            }
        }

        let has_exited = true;
        self.settle_entry(&mut state, key, has_exited);
    }

    fn log_exit(&self, key: &str, has_started: bool, reason: &ExitReason) {
        // The cause of a kill by this host has its own line.
        let state = self.state.locked();
        let has_timed_out = |entry: &Entry<M>| entry.has_timed_out;
        let has_killed = state.is_interrupted || state.entries.get(key).is_some_and(has_timed_out);
        drop(state);
        if reason.is_orderly() || (has_killed && matches!(reason, ExitReason::Killed)) {
            return;
        }

        let path = &*self.path_of(key);
        if has_started {
            log_limited!(self.settings.provider, error, "an actor failed", path, %reason);
        } else {
            log_limited!(self.settings.provider, error, "an actor failed to start", path, %reason);
        }
    }

    fn on_started(self: &Arc<Self>, key: &Arc<str>) {
        let mut state = self.state.locked();
        let Some(entry) = state.entries.get_mut(key) else {
            return;
        };
        entry.timer = None;
        entry.phase = Phase::Running;
        entry.is_failing = false;
        entry.has_moved_here = false;
        self.settle(&mut state, key);
    }

    /// Kills the current incarnation of a key unless it finishes this step in time.
    fn limit(self: Arc<Self>, key: Arc<str>, entry: &mut Entry<M>, step: Step) {
        let (timer, mut cancelled) = oneshot::channel();
        entry.timer = Some(timer);
        let time = match step {
            Step::Start => self.settings.start_timeout,
            Step::Cleanup => self.settings.shutdown_timeout,
        };

        task::detach(async move {
            if timeout(time, &mut cancelled).await.is_ok() {
                return;
            }

            // The timer is dropped under this lock, so the kill cannot hit a later incarnation.
            let mut state = self.state.locked();
            let is_due = cancelled.try_recv() == Err(TryRecvError::Empty);
            let Some(entry) = state.entries.get_mut(&key).filter(|_| is_due) else {
                return;
            };
            entry.has_timed_out = true;
            entry.host.kill();
            drop(state);

            let path = &*self.path_of(&key);
            match step {
                Step::Start => log_limited!(
                    self.settings.provider,
                    error,
                    "an actor did not start within the `start_timeout`, and is killed",
                    path
                ),
                Step::Cleanup => log_limited!(
                    self.settings.provider,
                    warn,
                    "an actor did not stop within the `shutdown_timeout`, and is killed",
                    path
                ),
            }
        });
    }

    /// Delays the next start. After the last attempt, it discards the messages that wait for it.
    fn back_off(self: &Arc<Self>, key: &Arc<str>, entry: &mut Entry<M>, is_last_attempt: bool) {
        entry.failed_starts += 1;
        let mut delay = backoff::grown(START_BACKOFF, Duration::MAX, 2.0, entry.failed_starts);
        if entry.failed_starts == START_ATTEMPTS_MAX || is_last_attempt {
            entry.host.discard_queue(DeadLetterReason::Stopped);
            entry.is_failing = true;
            entry.has_moved_here = false;
            entry.failed_starts = 1;
            delay = START_BACKOFF;
        }
        self.delay_start(key, entry, delay);
    }

    fn delay_start(self: &Arc<Self>, key: &Arc<str>, entry: &mut Entry<M>, delay: Duration) {
        entry.phase = Phase::Backoff;
        let actors = self.clone();
        let key = key.clone();
        task::detach(async move {
            sleep(delay).await;
            let mut state = actors.state.locked();
            let entry = state.entries.get_mut(&key);
            if let Some(entry) = entry.filter(|entry| entry.phase == Phase::Backoff) {
                let counts = entry.counts();
                entry.progress.note_backoff_end(counts);
                entry.phase = Phase::Exited;
                actors.settle(&mut state, &key);
            }
        });
    }

    // Stops.

    /// Stops the actors that have had no call for `idle_time`, once they have no work and the tasks
    /// that ran at that point have ended.
    pub(super) fn stop_idle(&self, idle_time: Duration) {
        let mut state = self.state.locked();
        state.abandon_dropped_asks();
        if state.is_seeking || state.leaving.is_some() {
            return;
        }

        let now = Instant::now();
        let State {
            entries, backlogs, ..
        } = &mut *state;
        for (key, entry) in entries {
            let is_due = entry.is_undisturbed() && now.duration_since(entry.called_at) >= idle_time;
            if is_due && !backlogs.contains_key(key) && entry.awaited_replies(now).is_none() {
                entry.actor.set_stop_cause(Some(StopCause::Idle));
                entry.finishing = Some(entry.actor.stop_when_finished(TaskWait::RunningThen));
            }
        }
    }

    /// Kills the actors that an [interruption](Self::interrupt) has not stopped.
    pub(super) fn kill_running(&self) {
        let state = self.state.locked();
        state.entries.values().for_each(|entry| entry.host.kill());
    }

    /// Kills and removes all actors, without waiting for their exits.
    pub(super) fn kill(&self) {
        let mut state = self.state.locked();
        state.is_interrupted = true;
        while let Some((key, entry)) = state.entries.first_key_value() {
            let key = key.clone();
            entry.host.kill();
            self.remove_entry(&mut state, &key);
        }
        self.changed.notify_waiters();
    }
}

impl<M: Send + 'static> Entry<M> {
    fn new((actor, host): Address<M>) -> Self {
        actor.count_own_messages();
        Self {
            actor,
            host,
            phase: Phase::Exited,
            open_replies: Vec::new(),
            awaits_reply: false,
            called_at: Instant::now(),
            finishing: None,
            moving: None,
            is_receiving: false,
            has_moved_here: false,
            is_inheriting: false,
            timer: None,
            has_timed_out: false,
            exits: 0,
            exit_signal: None,
            failed_starts: 0,
            is_failing: false,
            progress: Progress::default(),
        }
    }

    fn counts(&self) -> Counts {
        let load = self.host.mailbox_load();
        Counts {
            handled: self.host.handled(),
            consumed: self.actor.consumed(),
            sent_to_itself: self.actor.sent_to_itself(),
            in_mailbox: self.host.queue_depth(),
            in_stash: self.actor.stash_depth(),
            is_full: load.len >= load.capacity || load.senders_waiting > 0,
        }
    }

    fn reading(&self) -> NodeReading {
        let mut reading = NodeReading::new(self.host.path(), "actor", self.host.state().kind());
        reading.totals.handled = self.host.handled();
        reading.set_mailbox(&self.host.mailbox_load());
        reading
    }

    /// Returns whether it runs, gets no call, and has not been asked to finish.
    fn is_undisturbed(&self) -> bool {
        self.phase == Phase::Running && !self.is_receiving && self.finishing.is_none()
    }

    /// Returns the replies of a call whose caller still waits.
    fn awaited_replies(&self, now: Instant) -> Option<Arc<OpenReplies>> {
        let mut open_replies = self.open_replies.iter().rev().filter_map(Weak::upgrade);
        open_replies.find(|replies| replies.are_awaited(now))
    }
}

/// Connects the address of a key with its entry.
struct Watcher<M> {
    actors: Weak<Actors<M>>,
    key: Arc<str>,
}

impl<M: RemoteMessage> Observer for Watcher<M> {
    fn on_life(&self, event: Life) {
        if let Some(actors) = self.actors.upgrade() {
            actors.on_life(&self.key, event);
        }
    }

    fn on_stopping(&self) {
        if let Some(actors) = self.actors.upgrade()
            && let Some(entry) = actors.state.locked().entries.get_mut(&self.key)
        {
            actors.clone().limit(self.key.clone(), entry, Step::Cleanup);
        }
    }

    fn on_dead_letter(&self, reason: DeadLetterReason) {
        if let Some(actors) = self.actors.upgrade() {
            actors.settings.count_dead_letter(reason);
        }
    }
}
