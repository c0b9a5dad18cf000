//! The publisher's side: what this node knows about the subscribers of another, and sends to them.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use tokio::{
    sync::{Notify, watch},
    time::sleep,
};
use treewarden_base::{env::HashMap, sync::MutexExt};
use treewarden_runtime::{MessageContext, plumbing::topics::Demand};

use super::{
    hub::{Limits, shrink},
    relay::Relayed,
    wire::{DELIVERIES, Delivery, Position, WireDemand},
};
use crate::{
    groups::ENTRIES_CEILING,
    membership::NodeId,
    remote::{LinksShared, Packed, RemoteRef, RemoteTell, RemoteTellError},
};

/// The time from a publication to the checkpoint that would reveal its loss, and between attempts.
const CHECKPOINT_INTERVAL: Duration = Duration::from_millis(500);

type Unsent = RemoteTellError<()>;

/// The subscribers of one other node.
pub(super) struct Audience {
    pub(super) session: u64,
    inbox: RemoteRef<Delivery>,
    limits: Limits,
    pub(super) reach: watch::Sender<Reach>,
    /// Signals that the sequence has advanced since the last checkpoint.
    has_advanced: Notify,
    state: Mutex<State>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Reach {
    Reachable,
    Unreachable,
    /// The session has ended.
    Gone,
}

#[derive(Default)]
struct State {
    topics: HashMap<Box<str>, Wanted>,
    sequence: u64,
    /// Whether the link has been full for the stall timeout, and has passed no checkpoint since.
    is_stalled: bool,
}

/// A topic with subscribers on the other node.
///
/// The shared channel must not wait for a full subscriber, so its credit cannot slow down the
/// publishers. Instead, they check after each window of messages that the subscribers have them.
struct Wanted {
    demand: Demand,
    /// The weight of the messages that were sent in the current window.
    weight: u32,
    /// Identifies that window, because several publishers can wait for it.
    window: u16,
}

/// Reports a gap in one topic when it is dropped.
struct Abandoned<'a>(&'a Audience, &'a str);

impl Drop for Abandoned<'_> {
    fn drop(&mut self) {
        // If the link is full too, the gap in the sequence tells the node.
        let _ = self.0.start_tell(self.1, None);
    }
}

impl Audience {
    pub(super) fn new(
        links: &Arc<LinksShared>,
        node: &NodeId,
        session: u64,
        limits: Limits,
    ) -> Self {
        Self {
            session,
            inbox: links.remote(node, DELIVERIES),
            limits,
            reach: watch::Sender::new(Reach::Reachable),
            has_advanced: Notify::new(),
            state: Mutex::default(),
        }
    }

    pub(super) fn node(&self) -> &NodeId {
        self.inbox.node()
    }

    pub(super) fn apply(&self, starts_over: bool, changes: Vec<(String, Option<WireDemand>)>) {
        let topics = &mut self.state.locked().topics;
        if starts_over {
            topics.clear();
        }

        for (name, demand) in changes {
            let Some(WireDemand(demand)) = demand else {
                topics.remove(&*name);
                continue;
            };
            if let Some(known) = topics.get_mut(&*name) {
                known.demand = demand;
            } else if topics.len() < ENTRIES_CEILING {
                let (weight, window) = (0, 0);
                topics.insert(
                    name.into(),
                    Wanted {
                        demand,
                        weight,
                        window,
                    },
                );
            }
        }
        shrink(topics);
    }

    pub(super) fn wants(&self, topic: &str) -> bool {
        self.state.locked().topics.contains_key(topic)
    }

    /// Sends a copy of a message, and returns `false` if the node no longer has a subscriber.
    pub(super) async fn send(
        &self,
        topic: &str,
        body: Result<Packed, Unsent>,
    ) -> Result<bool, Unsent> {
        let abandoned = Abandoned(self, topic);
        let body = body?;

        // Other publishers may fill the next window before this one continues.
        while let Some(window) = self.full_window(topic) {
            tokio::select! {
                biased;
                () = self.until_unreachable() => return Err(RemoteTellError::Disconnected(())),
                has_passed = Box::pin(self.pass_window(topic, window)) => if !has_passed {
                    break;
                },
            }
        }
        std::mem::forget(abandoned);

        let Some((mut tell, demand)) = self.start_tell(topic, Some(body))? else {
            return Ok(false);
        };
        tokio::select! {
            biased;
            result = &mut tell => result.map_err(|error| error.map(drop))?,
            error = self.until_given_up(demand) => if tell.cancel().is_some() {
                return Err(error);
            },
        }
        Ok(true)
    }

    /// Numbers a publication, and gives it its place in the link's queue. Both happen under the lock,
    /// so the numbers arrive in order, and no copy follows the confirmation of a stop.
    fn start_tell(
        &self,
        topic: &str,
        body: Option<Packed>,
    ) -> Result<Option<(RemoteTell<'_, Delivery>, Demand)>, Unsent> {
        let mut guard = self.state.locked();
        let state = &mut *guard;
        let Some(wanted) = state.topics.get_mut(topic) else {
            return Ok(None);
        };

        // Subscribers get a notice when they start again, so this needs no gap in the sequence.
        if wanted.demand == Demand::Stopped {
            let target = format!("the topic {topic:?}").into();
            return Err(RemoteTellError::NoReceiver {
                message: (),
                target,
            });
        }

        let at = self.position(state.sequence);
        state.sequence += 1;
        self.has_advanced.notify_one();
        if *self.reach.borrow() != Reach::Reachable {
            return Err(RemoteTellError::Disconnected(()));
        }

        if wanted.demand == Demand::Waiting {
            let weight = self.limits.weight_of(body.as_ref().map_or(0, Packed::size));
            wanted.weight = wanted.weight.saturating_add(weight);
        }
        let topic = topic.to_owned();
        let tell = self.inbox.tell(Delivery::Publication { at, topic, body });
        Ok(Some((tell, wanted.demand)))
    }

    fn position(&self, sequence: u64) -> Position {
        let session = self.session;
        Position { session, sequence }
    }

    /// Returns the current window of a topic, if publishers must wait for it.
    fn full_window(&self, topic: &str) -> Option<u16> {
        let state = self.state.locked();
        let wanted = state.topics.get(topic)?;
        let is_full = wanted.demand == Demand::Waiting && wanted.weight >= self.limits.window;
        is_full.then_some(wanted.window)
    }

    /// Waits until the subscribers have the messages that were sent so far, and opens the next window.
    /// Returns `false` if the link has failed.
    async fn pass_window(&self, topic: &str, window: u16) -> bool {
        let find_relay = |reply| Delivery::FindRelay {
            topic: topic.to_owned(),
            reply,
        };

        // The deadline of the publisher's own message must not end the wait. After an error of the
        // link, the tell that follows reports the cause.
        let asking = self.inbox.ask(find_relay).context(MessageContext::new());
        let (Ok(relay), Some(links)) = (asking.run().await, self.inbox.links()) else {
            return false;
        };

        // The relay is an actor, so the search for deadlocks follows this ask to the subscribers. The
        // ask fails if the relay has finished in the meantime.
        if let Some(name) = relay {
            let relay = links.remote::<Relayed>(self.node(), &name);
            drop(links);
            let asking = relay.ask(Relayed::Marker).context(MessageContext::new());
            let _ = asking.run().await;
        }

        let mut state = self.state.locked();
        if let Some(wanted) = state.topics.get_mut(topic).filter(|it| it.window == window) {
            wanted.weight = 0;
            wanted.window = window.wrapping_add(1);
        }
        true
    }

    /// Waits as long as a full link may delay a publisher, and returns the error.
    async fn until_given_up(&self, demand: Demand) -> Unsent {
        if demand == Demand::Waiting {
            self.until_unreachable().await;
            return RemoteTellError::Disconnected(());
        }

        if !self.state.locked().is_stalled {
            sleep(self.limits.stall_timeout).await;
            self.state.locked().is_stalled = true;
            self.has_advanced.notify_one();
        }
        RemoteTellError::Full(())
    }

    async fn until_unreachable(&self) {
        let mut reach = self.reach.subscribe();
        let _ = reach.wait_for(|it| *it != Reach::Reachable).await;
    }

    /// Follows publications with a checkpoint, until the session ends.
    pub(super) async fn send_checkpoints(self: Arc<Self>) {
        let send = async {
            loop {
                self.has_advanced.notified().await;
                sleep(CHECKPOINT_INTERVAL).await;
                if self.pass_checkpoint().await {
                    self.state.locked().is_stalled = false;
                } else {
                    self.has_advanced.notify_one();
                }
            }
        };

        let mut reach = self.reach.subscribe();
        tokio::select! {
            biased;
            _ = reach.wait_for(|it| *it == Reach::Gone) => {}
            () = send => {}
        }
    }

    async fn pass_checkpoint(&self) -> bool {
        if *self.reach.borrow() != Reach::Reachable {
            return false;
        }
        let at = self.position(self.state.locked().sequence);
        let asking = self.inbox.ask(|reply| Delivery::Checkpoint { at, reply });
        asking.run().await.is_ok()
    }
}
