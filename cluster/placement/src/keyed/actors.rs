//! [`Actors`], which starts, restarts and removes the actors of one bucket.
//!
//! One rule covers all exits: **an actor starts again if its mailbox has messages, and is removed
//! otherwise.** The mailbox outlives the exit, so a call that races with a stop is not lost.
//!
//! Only the bucket's ingress actor delivers calls. An actor is not removed during a delivery.

use std::{
    collections::BTreeMap,
    pin::Pin,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};

use tokio::time::{Instant, sleep};
use treewarden_base::{backoff, sync::MutexExt, task};
use treewarden_cluster::internal::{KeyedCall, OpenReplies, shortened};
use treewarden_runtime::{
    ActorRef, AddressState, AskError, DeadLetterReason, MessageContext, SpawnError, Tell,
    TellError,
    host::{HostHandle, HostSpec, Life, Observer},
    plumbing::guest::{self, Travelling},
};

use super::{Settings, predecessors::Predecessors};

/// After this many failed starts in a row, the queued messages become dead letters.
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
    /// Whether no actor may start any more.
    is_interrupted: bool,
}

struct Entry<M> {
    actor: ActorRef<M>,
    host: HostHandle,
    /// An earlier address of the key, which has closed its mailbox and works it off. The current
    /// address starts after it.
    draining: Option<HostHandle>,
    phase: Phase,
    /// What `guest::current` returns inside the actor.
    identity: usize,
    /// Each message with an unanswered reply holds a clone.
    open_replies: Arc<()>,
    called_at: Instant,
    is_receiving: bool,
    /// Whether the last delivery found the mailbox full for the whole timeout.
    is_stalled: bool,
    exits: u64,
    failed_starts: u32,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    /// No incarnation runs or is due.
    Exited,
    Backoff,
    Starting,
    Running,
}

/// The state of an entry at the start of a delivery.
struct Receiver<M> {
    actor: ActorRef<M>,
    exits: u64,
    may_wait: bool,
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
                is_interrupted: false,
            }),
        })
    }

    pub(super) fn count(&self) -> usize {
        self.state.locked().entries.len()
    }

    pub(super) fn contains(&self, key: &str) -> bool {
        self.state.locked().entries.contains_key(key)
    }

    // Deliveries.

    /// Puts a call into the mailbox of its key, or counts it as a dead letter.
    pub(super) async fn deliver(self: &Arc<Self>, call: KeyedCall<M>, travelling: Travelling) {
        if self.is_self_ask(&call) {
            return guest::refuse(AskError::SelfAsk, call.message);
        }

        let mut delivery = Delivery {
            actors: self,
            key: call.key,
            message: Some(call.message),
            travelling,
            reason: DeadLetterReason::Stopped,
        };
        let mut closed_at = None;
        while let Some(receiver) = self.receiver(&delivery.key, closed_at, call.replies.as_deref())
        {
            delivery.reason = match delivery.tell(&receiver).await {
                Ok(()) => return,
                Err(TellError::Full(()) | TellError::TooHeavy(())) => {
                    DeadLetterReason::DroppedNewest
                }
                Err(TellError::Gone(())) => DeadLetterReason::Gone,
                Err(TellError::Stopped(())) => {
                    closed_at = Some(receiver.exits);
                    continue;
                }
            };
            return;
        }
    }

    /// Resolves when a full mailbox counts as stalled. The time of a handover does not count.
    async fn stall_timeout(&self, key: &str) {
        self.predecessors.wait_for(key).await;
        sleep(self.settings.stall_timeout).await;
    }

    fn is_self_ask(&self, call: &KeyedCall<M>) -> bool {
        let is_asker = |entry: &Entry<M>| entry.identity == call.asker;
        call.asker != 0
            && self
                .state
                .locked()
                .entries
                .get(&call.key)
                .is_some_and(is_asker)
    }

    /// Returns the actor of a key for a delivery, and creates it if necessary. `closed_at` is its
    /// number of exits when this delivery found its mailbox closed.
    fn receiver(
        self: &Arc<Self>,
        key: &Arc<str>,
        closed_at: Option<u64>,
        replies: Option<&OpenReplies>,
    ) -> Option<Receiver<M>> {
        let mut state = self.state.locked();
        if state.is_interrupted {
            return None;
        }

        if !state.entries.contains_key(key) {
            let entry = Entry::new(self.new_address(key)?);
            state.entries.insert(key.clone(), entry);
        }
        let entry = state.entries.get_mut(key)?;

        // The actor drains itself. To wait for its exit would hold up the other keys.
        if entry.is_receiving && closed_at == Some(entry.exits) {
            let closed = std::mem::replace(entry, Entry::new(self.new_address(key)?));
            entry.draining = Some(closed.host);
        }

        entry.is_receiving = true;
        entry.called_at = Instant::now();
        if let Some(replies) = replies {
            replies.get_or_init(|| entry.open_replies.clone());
        }
        Some(Receiver {
            actor: entry.actor.clone(),
            exits: entry.exits,
            may_wait: !entry.is_stalled && entry.failed_starts == 0,
        })
    }

    fn path_of(&self, key: &str) -> Arc<str> {
        format!("/{}/{}", self.settings.name, shortened(key).escape_debug()).into()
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
            tracing::error!(path = &*self.path_of(key), %error, "failed to create an actor");
        };
        address.inspect_err(log).ok()
    }

    // Starts and exits.

    fn on_life(self: &Arc<Self>, key: &Arc<str>, event: Life) {
        let path = || self.path_of(key);
        let has_started = match event {
            Life::Started { .. } => return self.on_started(key),
            Life::Exited { reason, .. } => {
                if !reason.is_orderly() {
                    tracing::error!(path = &*path(), %reason, "an actor failed; its next message restarts it");
                }
                true
            }
            Life::StartFailed { reason, .. } => {
                tracing::error!(path = &*path(), %reason, "an actor failed to start");
                false
            }
            Life::Ignored { .. } | Life::Overran { .. } => return,
        };

        let mut state = self.state.locked();
        let Some(entry) = state.entries.get_mut(key) else {
            return;
        };
        if let Some(drained) = entry.draining.take() {
            drained.retire();
            return state.settle(key);
        }

        // This reopens a mailbox that a drain has closed.
        entry.host.mark(AddressState::Restarting);
        entry.exits += 1;
        entry.phase = Phase::Exited;
        if !has_started {
            self.back_off(key, entry);
        }
        state.settle(key);
    }

    fn on_started(&self, key: &str) {
        let mut state = self.state.locked();
        let entry = state.entries.get_mut(key);
        if let Some(entry) = entry.filter(|entry| entry.draining.is_none()) {
            entry.phase = Phase::Running;
            entry.failed_starts = 0;
        }
    }

    /// Delays the next start. After the last attempt, it discards the messages that wait for it.
    fn back_off(self: &Arc<Self>, key: &Arc<str>, entry: &mut Entry<M>) {
        entry.failed_starts += 1;
        entry.phase = Phase::Backoff;
        let mut delay = backoff::grown(START_BACKOFF, Duration::MAX, 2.0, entry.failed_starts);
        if entry.failed_starts == START_ATTEMPTS_MAX {
            entry.host.discard_queue(DeadLetterReason::Stopped);
            entry.failed_starts = 1;
            delay = START_BACKOFF;
        }

        let actors = self.clone();
        let key = key.clone();
        task::detach(async move {
            sleep(delay).await;
            let mut state = actors.state.locked();
            let entry = state.entries.get_mut(&key);
            if let Some(entry) = entry.filter(|entry| entry.phase == Phase::Backoff) {
                entry.phase = Phase::Exited;
                state.settle(&key);
            }
        });
    }

    // Stops.

    /// Stops the actors that have no work, and have had no call for `idle_time`.
    pub(super) fn stop_idle(&self, idle_time: Duration) {
        let now = Instant::now();
        for entry in self.state.locked().entries.values() {
            if now.duration_since(entry.called_at) >= idle_time && !entry.has_work() {
                entry.stop();
            }
        }
    }

    /// Stops all actors after their current messages, and starts none again.
    pub(super) fn interrupt(&self) {
        let mut state = self.state.locked();
        state.is_interrupted = true;
        for entry in state.entries.values_mut() {
            entry.draining.iter().for_each(|host| host.stop(false));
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
        let hosts = state.entries.values().flat_map(Entry::hosts);
        hosts.for_each(HostHandle::kill);
    }

    /// Kills and removes all actors, without waiting for their exits.
    pub(super) fn kill(&self) {
        let mut state = self.state.locked();
        state.is_interrupted = true;
        let entries = std::mem::take(&mut state.entries);
        drop(state);
        for host in entries.values().flat_map(Entry::hosts) {
            host.kill();
            host.retire();
        }
    }
}

impl<M: Send + 'static> State<M> {
    /// Starts or removes the actor of a key if it has exited.
    fn settle(&mut self, key: &str) {
        let Some(entry) = self.entries.get_mut(key) else {
            return;
        };
        if entry.draining.is_some() || matches!(entry.phase, Phase::Starting | Phase::Running) {
            return;
        }

        let is_needed = entry.actor.queue_depth() > 0 && !entry.actor.is_gone();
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
        Self {
            actor,
            host,
            draining: None,
            phase: Phase::Exited,
            identity: 0,
            open_replies: Arc::default(),
            called_at: Instant::now(),
            is_receiving: false,
            is_stalled: false,
            exits: 0,
            failed_starts: 0,
        }
    }

    fn hosts(&self) -> impl Iterator<Item = &HostHandle> {
        self.draining.iter().chain([&self.host])
    }

    fn has_work(&self) -> bool {
        self.phase != Phase::Running
            || self.is_receiving
            || self.actor.queue_depth() > 0
            || self.actor.is_handling()
            || Arc::strong_count(&self.open_replies) > 1
    }

    fn stop(&self) {
        let drains = false;
        self.host.stop(drains);
    }
}

/// A call on its way into a mailbox. Dropping it ends the delivery, and makes a message that is
/// still here a dead letter.
struct Delivery<'a, M: Send + 'static> {
    actors: &'a Actors<M>,
    key: Arc<str>,
    message: Option<M>,
    travelling: Travelling,
    reason: DeadLetterReason,
}

impl<M: Send + 'static> Delivery<'_, M> {
    /// Queues the message, or keeps it after an error.
    async fn tell(&mut self, receiver: &Receiver<M>) -> Result<(), TellError<()>> {
        let message = self
            .message
            .take()
            .expect("a delivered message is not told again");
        let context = self.travelling.get().map(MessageContext::once_more);
        let tell = guest::pass_on(
            &receiver.actor,
            message,
            context,
            self.travelling.is_request,
        );

        // The wait holds up the other keys of the bucket, so it is limited, and not repeated for an
        // actor that has not recovered from the last one.
        let mut waiting = Waiting {
            tell: Some(tell),
            returned: &mut self.message,
        };
        let told = match waiting.tell.as_mut().filter(|_| receiver.may_wait) {
            Some(tell) => tokio::select! {
                biased;
                told = tell => Some(told),
                () = self.actors.stall_timeout(&self.key) => None,
            },
            None => None,
        };
        match told {
            Some(told) => {
                waiting.tell = None;
                told.map_err(|error| error.map(|message| *waiting.returned = Some(message)))
            }
            None => {
                drop(waiting);
                self.message
                    .as_ref()
                    .map_or(Ok(()), |_| Err(TellError::Full(())))
            }
        }
    }
}

/// A tell that gives its message back if it is dropped before the mailbox has taken it.
struct Waiting<'a, M: Send + 'static> {
    tell: Option<Tell<'a, M>>,
    returned: &'a mut Option<M>,
}

impl<M: Send + 'static> Drop for Waiting<'_, M> {
    fn drop(&mut self) {
        if let Some(tell) = self.tell.take() {
            *self.returned = tell.cancel();
        }
    }
}

impl<M: Send + 'static> Drop for Delivery<'_, M> {
    fn drop(&mut self) {
        let mut state = self.actors.state.locked();
        if let Some(entry) = state.entries.get_mut(&self.key) {
            entry.is_receiving = false;
            entry.is_stalled = self.message.is_some();
            state.settle(&self.key);
        }
        drop(state);

        if let Some(message) = self.message.take() {
            let system = self.actors.settings.node.system();
            let path = || self.actors.path_of(&self.key);
            let travelling = std::mem::take(&mut self.travelling);
            guest::discard(system, path, message, travelling, self.reason);
        }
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
}
