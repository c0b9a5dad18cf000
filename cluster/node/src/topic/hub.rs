//! [`Hub`]: the state that all topics of a node share.

use std::{
    collections::BTreeMap,
    hash::Hash,
    sync::{Arc, Mutex, MutexGuard, Once, Weak},
    time::Duration,
};

use serde::{Serialize, de::DeserializeOwned};
use tokio::{
    runtime::Handle,
    sync::{Notify, watch},
};
use treewarden_base::{env::HashMap, log_limit::LogLimit, sync::MutexExt, task};
use treewarden_runtime::{
    System, Topic,
    plumbing::{
        DrainGuard,
        topics::{Demand, Source, Topics},
    },
};

use super::{
    audience::Audience,
    drain::Drains,
    inbox::Inlet,
    relay::Backlog,
    sessions::{Notice, Sessions},
};
use crate::{
    agent::AgentHandle,
    groups::{ClusterGroups, GroupError},
    membership::NodeId,
    node::Preset,
    remote::{Links, LinksShared, Window},
};

/// How long a publisher waits for the full link to a node on which no subscriber has the policy to
/// wait. Without any wait, a healthy node would miss most of a burst.
const STALL_TIMEOUT: Duration = Duration::from_millis(250);

/// The same for long distances, where a new link and its first credit take several round trips.
const STALL_TIMEOUT_WAN: Duration = Duration::from_secs(3);

#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(super) stall_timeout: Duration,
    /// The weight of the messages of one topic that may wait for the subscribers of another node.
    pub(super) window: u32,
    /// The weight of a small message, which limits the number of messages in a window.
    weight_min: u32,
    topics_max: usize,
}

impl Limits {
    pub(crate) fn new(preset: Preset, window: Window, topics_max: usize) -> Self {
        let Window {
            messages, bytes, ..
        } = window;
        let window = u32::try_from(bytes.max(Window::INITIAL.bytes)).unwrap_or(u32::MAX);
        Self {
            stall_timeout: match preset {
                Preset::Wan => STALL_TIMEOUT_WAN,
                _ => STALL_TIMEOUT,
            },
            window,
            weight_min: window.div_ceil(messages.max(Window::INITIAL.messages)),
            topics_max,
        }
    }

    pub(super) fn weight_of(self, bytes: usize) -> u32 {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX);
        bytes.clamp(self.weight_min, self.window)
    }
}

/// See the [module](self). No code of the user runs under its locks. A thread that holds one of them
/// may take the lock of a topic or an audience, but not the other way round.
pub(crate) struct Hub {
    pub(super) system: System,
    pub(super) groups: ClusterGroups,
    pub(super) agent: AgentHandle,
    pub(super) links: Weak<LinksShared>,
    pub(super) runtime: Handle,
    pub(super) limits: Limits,
    pub(super) local: Arc<Topics>,
    pub(super) subscribed: Mutex<Subscribed>,
    pub(super) audiences: Mutex<Audiences>,
    pub(super) drains: Drains,
    /// Signals the tasks of the sessions that a topic has changed, or a session has ended.
    pub(super) changed: watch::Sender<()>,
    /// Signals that a node has responded to an announcement, or no longer needs to.
    pub(super) progressed: Notify,
    pub(super) gap_found: Notify,
    /// The number of jobs that the relays have finished.
    pub(super) relayed: watch::Sender<u64>,
    pub(super) warnings: Mutex<LogLimit<()>>,
    /// A node on which no code uses topics has no sessions, and at first no task.
    pub(super) first_use: Once,
    pub(super) first_task: Once,
}

#[derive(Default)]
pub(super) struct Subscribed {
    /// The topics with subscribers on this node.
    pub(super) topics: HashMap<Arc<str>, Arc<dyn Inlet>>,
    pub(super) backlogs: HashMap<Arc<str>, Backlog>,
    pub(super) sessions: Sessions,
}

#[derive(Default)]
pub(super) struct Audiences {
    pub(super) by_node: BTreeMap<NodeId, Arc<Audience>>,
    pub(super) has_published: bool,
}

impl Hub {
    pub(crate) fn start(
        system: &System,
        groups: ClusterGroups,
        agent: &AgentHandle,
        links: &Links,
        limits: Limits,
    ) -> Arc<Self> {
        let hub = Arc::new_cyclic(|hub: &Weak<Self>| Self {
            system: system.clone(),
            groups,
            agent: agent.clone(),
            links: links.weak(),
            runtime: Handle::current(),
            limits,
            local: Arc::new(Topics::with_source(hub.clone())),
            subscribed: Mutex::default(),
            audiences: Mutex::default(),
            drains: Drains::default(),
            changed: watch::Sender::new(()),
            progressed: Notify::new(),
            gap_found: Notify::new(),
            relayed: watch::Sender::new(0),
            warnings: Mutex::new(LogLimit::new(1, Duration::from_secs(60))),
            first_use: Once::new(),
            first_task: Once::new(),
        });
        super::inbox::serve(links, &hub);
        hub
    }

    pub(crate) fn has_subscribers(&self) -> bool {
        !self.subscribed.locked().topics.is_empty()
    }

    /// Runs a task on the node's runtime. The caller may have a shorter-lived runtime, or none.
    pub(super) fn detach(&self, task: impl Future<Output = ()> + Send + 'static) {
        task::detach_on(&self.runtime, task);
    }

    /// Returns the nodes that need a copy of a message.
    pub(super) fn audiences_of(&self, topic: &str) -> Vec<Arc<Audience>> {
        let mut audiences = self.audiences.locked();
        audiences.has_published = true;
        let all = audiences.by_node.values();
        all.filter(|it| it.wants(topic)).cloned().collect()
    }

    pub(super) fn check_capacity(&self, topic: &str) -> Result<(), GroupError> {
        let topics = &self.subscribed.locked().topics;
        if topics.len() >= self.limits.topics_max && !topics.contains_key(topic) {
            return Err(GroupError::TooManyEntries);
        }
        Ok(())
    }

    /// Announces a topic that has got a subscriber, unless that has been done.
    pub(super) fn add<T>(&self, topic: &Topic<T>)
    where
        T: Clone + Serialize + DeserializeOwned + Send + 'static,
    {
        let mut subscribed = self.subscribed.locked();
        if !subscribed.topics.contains_key(topic.name()) {
            let inlet = Arc::new(topic.clone());
            subscribed.topics.insert(topic.name().clone(), inlet);
            self.note_change(subscribed, topic.name());
        }
    }

    /// Announces the demand of a topic, and forgets the topic if it has no subscriber.
    fn note_change(&self, mut subscribed: MutexGuard<'_, Subscribed>, topic: &str) {
        let Subscribed {
            topics, sessions, ..
        } = &mut *subscribed;
        let Some((name, inlet)) = topics.get_key_value(topic) else {
            return;
        };
        sessions.note_change(name, topics.len());
        let removed = inlet.demand().is_none().then(|| topics.remove(topic));
        shrink(topics);
        drop(subscribed);

        drop(removed);
        self.changed.send_replace(());
    }

    /// Runs `act` on the sessions, and then acts on their new state.
    pub(super) fn with_sessions<R>(&self, act: impl FnOnce(&mut Sessions) -> R) -> R {
        let mut subscribed = self.subscribed.locked();
        let result = act(&mut subscribed.sessions);
        let notices = subscribed.sessions.take_notices();
        if subscribed.sessions.has_gap {
            self.gap_found.notify_one();
        }
        drop(subscribed);

        self.progressed.notify_waiters();
        notices.into_iter().for_each(|notice| notice());
        result
    }
}

impl Subscribed {
    pub(super) fn demand(&self, topic: &str) -> Option<Demand> {
        self.topics.get(topic)?.demand()
    }
}

impl Source for Hub {
    fn demand_changed(&self, topic: &str) {
        self.note_change(self.subscribed.locked(), topic);
    }

    fn when_announced(&self, notify: Notice) {
        self.with_sessions(|sessions| sessions.add_notice(notify));
    }

    fn draining(self: Arc<Self>, topic: &Arc<str>, actor: usize, guard: &dyn Fn() -> DrainGuard) {
        self.delay_drain(topic, actor, guard);
    }
}

/// Returns the memory of a map that has lost most of its entries.
pub(super) fn shrink<K: Eq + Hash, V>(map: &mut HashMap<K, V>) {
    if map.capacity() > 8 * (map.len() + 4) {
        map.shrink_to_fit();
    }
}
