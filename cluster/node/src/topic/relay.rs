//! The backlog of a topic whose messages wait for a full subscriber, or for a pass over very many.
//!
//! A relay works it off, and stops when it is empty. It is an actor and not a task, so that the search
//! for deadlocks can follow a publisher's wait through it.

use std::{convert::Infallible, pin::Pin, sync::Arc};

use serde::{Deserialize, Serialize};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    Actor, ActorRef, Context, Reply, System,
    plumbing::{guest::tell_beyond_capacity, topics::Demand},
};

use super::hub::{Hub, Limits, Subscribed, shrink};
use crate::remote::RemoteMessage;

/// The backlog of a topic with a waiting subscriber holds this many windows for each other node. The
/// publishers stop after one, unless they learn of that subscriber late.
const WINDOWS_PER_NODE: u64 = 8;

pub(super) type Job = Pin<Box<dyn Future<Output = ()> + Send>>;

pub(super) struct Backlog {
    relay: ActorRef<Relayed>,
    weight: u64,
    /// Whether the last job is a notice that has not begun, and so covers a further gap.
    ends_with_notice: bool,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Relayed {
    /// Asks for a confirmation that the earlier jobs are done.
    Marker(Reply<()>),
    #[serde(skip)]
    Job(Job, Share),
}

impl RemoteMessage for Relayed {
    const NAME: &'static str = "treewarden/topic-relay";
    const VERSION: u32 = 1;
}

struct Relay;

impl Actor for Relay {
    type Msg = Relayed;
    type Error = Infallible;

    async fn handle(&mut self, next: Relayed, _: &mut Context<Self>) -> Result<(), Infallible> {
        match next {
            Relayed::Marker(confirmed) => confirmed.send(()),
            Relayed::Job(job, mut share) => {
                job.await;
                share.is_done = true;
                drop(share);
            }
        }
        Ok(())
    }
}

/// The share of a job in a backlog. The backlog ends when its last share is dropped.
pub(super) struct Share {
    hub: Arc<Hub>,
    topic: Arc<str>,
    weight: u64,
    is_done: bool,
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut subscribed = self.hub.subscribed.locked();
        let backlogs = &mut subscribed.backlogs;
        let backlog = backlogs
            .get_mut(&self.topic)
            .expect("a share keeps its backlog");
        backlog.weight -= self.weight;
        let ended = (backlog.weight == 0).then(|| backlogs.remove(&self.topic));
        shrink(backlogs);
        drop(subscribed);

        self.hub.relayed.send_modify(|count| *count += 1);
        if let Some(ended) = ended.flatten() {
            ended.relay.drain();
        }

        // The user's code has panicked in this job or an earlier one.
        if !self.is_done {
            self.hub.with_sessions(|sessions| sessions.has_gap = true);
        }
    }
}

impl Subscribed {
    /// Returns whether a further message must wait in its channel, which delays all topics.
    pub(super) fn is_backlog_full(&self, topic: &str, limits: Limits) -> bool {
        // Without a waiting subscriber, a backlog waits only for the processor.
        let windows = match self.demand(topic) {
            Some(Demand::Waiting) => WINDOWS_PER_NODE * self.sessions.count().max(1) as u64,
            _ => 1,
        };
        let backlog = self.backlogs.get(topic);
        backlog.is_some_and(|backlog| backlog.weight >= windows * u64::from(limits.window))
    }
}

impl Hub {
    /// Queues a job for a message of this size, and starts a relay if the topic has none.
    pub(super) fn add_to_backlog(self: &Arc<Self>, topic: &str, bytes: usize, job: Job) {
        let is_notice = false;
        self.append(topic, bytes, job, is_notice);
    }

    fn append(self: &Arc<Self>, topic: &str, bytes: usize, job: Job, is_notice: bool) {
        let topic = Arc::<str>::from(topic);
        let weight = u64::from(self.limits.weight_of(bytes));
        let mut subscribed = self.subscribed.locked();
        let backlog = subscribed.backlogs.entry(topic.clone());
        let backlog = backlog.or_insert_with(|| Backlog {
            relay: self.spawn_relay(&topic),
            weight: 0,
            ends_with_notice: false,
        });
        backlog.weight += weight;
        backlog.ends_with_notice = is_notice;
        let relay = backlog.relay.clone();
        drop(subscribed);

        let share = Share {
            hub: self.clone(),
            topic,
            weight,
            is_done: false,
        };

        // The weight limits the jobs. The capacity of the mailbox limits only the markers, of which
        // each cancelled publish leaves one.
        let _ = tell_beyond_capacity(&relay, Relayed::Job(job, share));
    }

    fn spawn_relay(&self, topic: &str) -> ActorRef<Relayed> {
        let name = format!("topic/{topic}");
        let spawn_in = |system: &System| crate::internal::spawn(system, &name, Relay);

        // The drains of the subscribers need the relay, also in a shutdown of the system. A system
        // whose shutdown has begun stops each new actor.
        let relay = spawn_in(&self.system);
        relay.leave_stop_to_owner();
        if !self.system.is_closed() {
            return relay;
        }
        relay.drain();
        spawn_in(&System::new("topics"))
    }

    /// Runs `act` once the subscribers of a topic have the messages that this node has received.
    pub(super) fn after_backlog(
        self: &Arc<Self>,
        topic: &str,
        act: impl FnOnce() + Send + 'static,
    ) {
        if self.subscribed.locked().backlogs.contains_key(topic) {
            self.add_to_backlog(topic, 0, Box::pin(async { act() }));
        } else {
            act();
        }
    }

    /// Sends a notice to the subscribers of a topic. It must not overtake the messages before the gap.
    pub(super) fn resync(self: &Arc<Self>, topic: &str) {
        let subscribed = self.subscribed.locked();
        let Some(inlet) = subscribed.topics.get(topic).cloned() else {
            return;
        };
        let ends_with_notice = subscribed.backlogs.get(topic).map(|it| it.ends_with_notice);
        drop(subscribed);

        // One notice for each cancelled publish would fill the backlog, which delays all topics.
        match ends_with_notice {
            None => inlet.resync(),
            Some(true) => {}
            Some(false) => {
                let (hub, name) = (self.clone(), topic.to_owned());
                let notice = async move {
                    if let Some(backlog) = hub.subscribed.locked().backlogs.get_mut(&*name) {
                        backlog.ends_with_notice = false;
                    }
                    inlet.resync();
                };
                let is_notice = true;
                self.append(topic, 0, Box::pin(notice), is_notice);
            }
        }
    }

    /// Exposes the relay of a topic until it stops, and returns its name.
    pub(super) fn expose_relay(&self, topic: &str) -> Option<String> {
        let relay = self.subscribed.locked().backlogs.get(topic)?.relay.clone();
        let name = format!("~relay-{}", relay.id().get());
        self.links.upgrade()?.expose(&name, &relay).ok()?;
        Some(name)
    }
}
