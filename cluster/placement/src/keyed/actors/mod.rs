//! [`Actors`], which starts, restarts and removes the actors of one bucket.
//!
//! One rule covers all exits: **an actor starts again if its mailbox or a kept stash has messages, and
//! is removed otherwise.** The mailbox outlives the exit, so a call that races with a stop is not lost.
//!
//! An actor is not removed during a [delivery](deliveries).

mod deliveries;
mod progress;

use std::{
    collections::{BTreeMap, BTreeSet},
    pin::Pin,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::{
    sync::oneshot::{self, error::TryRecvError},
    time::{Instant, sleep, timeout},
};
use treewarden_base::escape::escaped;
use treewarden_base::{backoff, sync::MutexExt, task};
use treewarden_cluster::internal::{OpenReplies, shortened};
use treewarden_runtime::{
    ActorRef, AddressState, DeadLetterReason, ExitReason, SpawnError,
    host::{Finishing, HostHandle, HostSpec, Life, Observer, TaskWait},
    plumbing::{guest, waits::Inspected},
};

use self::{
    deliveries::Backlog,
    progress::{Counts, Outcome, Progress},
};
use super::{Settings, predecessors::Predecessors};
use crate::{HANDOVER_TASK_TIME, log_limit::log_limited};

/// After this many failed starts in a row, the queued messages become dead letters. An exit without
/// [`Progress`] counts as a failed start.
const START_ATTEMPTS_MAX: u32 = 5;

/// The delay after the first failed start. It doubles with each further one.
const START_BACKOFF: Duration = Duration::from_millis(50);

/// Creates the address of a key, whose factory first awaits the future of the `BeforeStart`.
pub(super) type Spawner<M> = Arc<
    dyn Fn(HostSpec, BeforeStart, Arc<dyn Observer>) -> Result<Address<M>, SpawnError>
        + Send
        + Sync,
>;

/// Returns a future that resolves to the key when its actor may start.
pub(super) type BeforeStart = Box<dyn Fn() -> Pin<Box<dyn Future<Output = String> + Send>> + Send>;

type Address<M> = (ActorRef<M>, HostHandle);

pub(super) struct Actors<M> {
    settings: Arc<Settings>,
    spawner: Spawner<M>,
    predecessors: Arc<Predecessors>,
    state: Mutex<State<M>>,
}

struct State<M> {
    entries: BTreeMap<Arc<str>, Entry<M>>,
    backlogs: BTreeMap<Arc<str>, Backlog<M>>,
    /// The asks that their callers have dropped, and whose replies still count as awaited.
    dropped_asks: BTreeSet<u64>,
    /// Whether no actor may start any more.
    is_interrupted: bool,
}

struct Entry<M> {
    actor: ActorRef<M>,
    host: HostHandle,
    phase: Phase,
    /// What `guest::current` returns inside the actor.
    identity: usize,
    open_replies: Vec<Weak<OpenReplies>>,
    called_at: Instant,
    /// The request to stop once the actor has finished its work. A call withdraws it.
    finishing: Option<(TaskWait, Finishing)>,
    is_receiving: bool,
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

impl<M: Send + 'static> Actors<M> {
    pub(super) fn new(
        settings: &Arc<Settings>,
        spawner: &Spawner<M>,
        predecessors: &Arc<Predecessors>,
    ) -> Arc<Self> {
        Arc::new(Self {
            settings: settings.clone(),
            spawner: spawner.clone(),
            predecessors: predecessors.clone(),
            state: Mutex::new(State {
                entries: BTreeMap::new(),
                backlogs: BTreeMap::new(),
                dropped_asks: BTreeSet::new(),
                is_interrupted: false,
            }),
        })
    }

    /// Returns the number of keys that have an actor, or calls that wait for one.
    pub(super) fn count(&self) -> usize {
        let state = self.state.locked();
        let has_no_entry = |key: &&Arc<str>| !state.entries.contains_key(*key);
        state.entries.len() + state.backlogs.keys().filter(has_no_entry).count()
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        let state = self.state.locked();
        state.entries.contains_key(key) || state.backlogs.contains_key(key)
    }

    /// Returns whether the calling code runs in the actor of this key.
    pub(super) fn is_current(&self, key: &str) -> bool {
        let is_current = |entry: &Entry<M>| entry.identity == guest::current();
        self.state.locked().entries.get(key).is_some_and(is_current)
    }

    pub(super) fn inspected(&self, key: &str) -> Option<Inspected> {
        Some(Inspected::of(&self.state.locked().entries.get(key)?.actor))
    }

    pub(super) fn is_any_starting(&self) -> bool {
        let is_starting = |entry: &Entry<M>| entry.phase == Phase::Starting;
        self.state.locked().entries.values().any(is_starting)
    }

    fn path_of(&self, key: &str) -> Arc<str> {
        format!("/{}/{}", self.settings.name, escaped(shortened(key))).into()
    }

    fn new_address(self: &Arc<Self>, key: &Arc<str>) -> Option<Address<M>> {
        let spec = HostSpec::new(self.path_of(key)).mailbox(self.settings.mailbox.clone());
        let watcher = Arc::new(Watcher {
            actors: Arc::downgrade(self),
            key: key.clone(),
        });
        let for_start = watcher.clone();
        let before_start = Box::new(move || for_start.clone().before_start());

        let address = (self.spawner)(spec, before_start, watcher);
        let log = |error: &SpawnError| {
            let path = &*self.path_of(key);
            log_limited!(self.settings, error, "failed to create an actor", path, %error);
        };
        address.inspect_err(log).ok()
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
        let Some(entry) = state.entries.get_mut(key) else {
            return;
        };
        entry.timer = None;
        entry.identity = 0;
        entry.finishing = None;
        let has_timed_out = std::mem::take(&mut entry.has_timed_out);

        // This reopens a mailbox that a drain has closed.
        entry.host.mark(AddressState::Restarting);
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
                    self.settings,
                    warn,
                    "an actor exited without handling a call, which counts as a failed start",
                    path = &*self.path_of(key)
                );
                let is_last_attempt = false;
                self.back_off(key, entry, is_last_attempt);
            }
        }
        state.settle(key);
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
            log_limited!(self.settings, error, "an actor failed", path, %reason);
        } else {
            log_limited!(self.settings, error, "an actor failed to start", path, %reason);
        }
    }

    fn on_started(&self, key: &str) {
        let mut state = self.state.locked();
        let Some(entry) = state.entries.get_mut(key) else {
            return;
        };
        entry.timer = None;
        entry.phase = Phase::Running;
        entry.is_failing = false;
    }

    /// Kills the current incarnation of a key unless it finishes this step in time.
    fn limit(self: Arc<Self>, key: Arc<str>, step: Step) {
        let (timer, mut cancelled) = oneshot::channel();
        match self.state.locked().entries.get_mut(&key) {
            Some(entry) => entry.timer = Some(timer),
            None => return,
        }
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
                    self.settings,
                    error,
                    "an actor did not start within the `start_timeout`, and is killed",
                    path
                ),
                Step::Cleanup => log_limited!(
                    self.settings,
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
                state.settle(&key);
            }
        });
    }

    // Stops.

    /// Stops the actors that have had no call for `idle_time`, once they have no work and the tasks
    /// that ran at that point have ended.
    pub(super) fn stop_idle(&self, idle_time: Duration) {
        self.finish(TaskWait::RunningThen, idle_time);
    }

    /// Stops the actors once they have no work, and their tasks have ended or have had their time.
    pub(super) fn stop_finished(&self) {
        self.finish(TaskWait::For(HANDOVER_TASK_TIME), Duration::ZERO);
    }

    /// Asks each actor to stop when it has finished, unless it has had a call within `idle_time`, or
    /// a caller still waits for it. Its run loop decides when that is.
    fn finish(&self, tasks: TaskWait, idle_time: Duration) {
        let mut state = self.state.locked();
        state.abandon_dropped_asks();

        let now = Instant::now();
        let State {
            entries, backlogs, ..
        } = &mut *state;
        for (key, entry) in entries {
            let is_asked = matches!(entry.finishing, Some((asked, _)) if asked == tasks);
            let is_due = !is_asked && now.duration_since(entry.called_at) >= idle_time;
            if is_due && !backlogs.contains_key(key) && !entry.has_callers(now) {
                entry.finishing = Some((tasks, entry.actor.stop_when_finished(tasks)));
            }
        }
    }

    /// Stops all actors after their current messages, and starts none again.
    pub(super) fn interrupt(&self) {
        let mut state = self.state.locked();
        state.is_interrupted = true;
        for entry in state.entries.values_mut() {
            match entry.phase {
                Phase::Running => entry.stop(),
                // It must not go on to run, and may wait for a predecessor.
                Phase::Starting => entry.host.kill(),
                Phase::Backoff | Phase::Exited => entry.phase = Phase::Exited,
            }
        }

        let keys: Vec<_> = state.entries.keys().cloned().collect();
        keys.iter().for_each(|key| state.settle(key));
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
        let entries = std::mem::take(&mut state.entries);
        drop(state);
        for entry in entries.values() {
            entry.host.kill();
            entry.host.retire();
        }
    }
}

impl<M: Send + 'static> State<M> {
    /// Starts or removes the actor of a key if it has exited.
    fn settle(&mut self, key: &str) {
        let Some(entry) = self.entries.get_mut(key) else {
            return;
        };
        if matches!(entry.phase, Phase::Starting | Phase::Running) {
            return;
        }

        let has_messages = entry.actor.queue_depth() > 0 || entry.actor.has_stashed();
        let is_needed = has_messages && !entry.actor.is_gone();
        if self.is_interrupted
            || (entry.phase == Phase::Exited && !is_needed && !entry.is_receiving)
        {
            entry.host.retire();
            self.entries.remove(key);
        } else if entry.phase == Phase::Exited && is_needed {
            entry.phase = Phase::Starting;
            entry.host.start();
        }
    }
}

impl<M: Send + 'static> Entry<M> {
    fn new((actor, host): Address<M>) -> Self {
        actor.count_own_messages();
        Self {
            actor,
            host,
            phase: Phase::Exited,
            identity: 0,
            open_replies: Vec::new(),
            called_at: Instant::now(),
            finishing: None,
            is_receiving: false,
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

    fn has_callers(&self, now: Instant) -> bool {
        let mut open_replies = self.open_replies.iter().filter_map(Weak::upgrade);
        self.phase != Phase::Running
            || self.is_receiving
            || open_replies.any(|replies| replies.are_awaited(now))
    }

    fn stop(&self) {
        let drains = false;
        self.host.stop(drains);
    }
}

/// Connects the address of a key with its entry.
struct Watcher<M> {
    actors: Weak<Actors<M>>,
    key: Arc<str>,
}

impl<M: Send + 'static> Watcher<M> {
    fn before_start(self: Arc<Self>) -> Pin<Box<dyn Future<Output = String> + Send>> {
        Box::pin(async move {
            if let Some(actors) = self.actors.upgrade() {
                if let Some(entry) = actors.state.locked().entries.get_mut(&self.key) {
                    entry.identity = guest::current();
                }
                actors.predecessors.wait_for(&self.key).await;
                actors.limit(self.key.clone(), Step::Start);
            }
            self.key.to_string()
        })
    }
}

impl<M: Send + 'static> Observer for Watcher<M> {
    fn on_life(&self, event: Life) {
        if let Some(actors) = self.actors.upgrade() {
            actors.on_life(&self.key, event);
        }
    }

    fn on_stopping(&self) {
        if let Some(actors) = self.actors.upgrade() {
            actors.limit(self.key.clone(), Step::Cleanup);
        }
    }
}
