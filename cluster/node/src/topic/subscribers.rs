//! The subscribers of a topic on this node: what other nodes know about them, and their drains.
//!
//! The directory tells publishers three things about a relay. It is in the topic's group while the
//! node has subscribers. It is in a second group while one of them has the policy to wait. It is
//! announced as stopped while all of them are stopping or stopped.

use std::{
    future::pending,
    sync::{Arc, Mutex},
};

use serde::{Serialize, de::DeserializeOwned};
use tokio::sync::oneshot;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    ActorRef, Monitor, MonitorEvent, Recipient, SlowSubscriber, Subscription, Topic,
    plumbing::Intake,
};

use super::relay::Relayed;
use crate::groups::{ClusterGroups, GroupError, drain};

pub(super) struct Subscribers<T> {
    pub(super) local: Topic<T>,
    pub(super) relay: ActorRef<Relayed<T>>,
    pub(super) groups: ClusterGroups,
    pub(super) group: String,
    pub(super) waiting_group: String,
    /// The directory is changed under this lock, so that it follows the counts in their order.
    pub(super) counts: Mutex<Counts>,
}

/// The numbers of subscriptions.
#[derive(Clone, Copy, Default)]
pub(super) struct Counts {
    all: usize,
    waiting: usize,
    stopped: usize,
}

impl Counts {
    fn are_all_stopped(self) -> bool {
        self.all > 0 && self.stopped == self.all
    }
}

/// The share of one subscription in the [`Counts`]. Dropping it removes that share.
struct Counted<T: Serialize + DeserializeOwned + Send + 'static> {
    subscribers: Arc<Subscribers<T>>,
    is_waiting: bool,
    is_stopped: bool,
}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> Subscribers<T> {
    pub(super) fn add(
        self: &Arc<Self>,
        recipient: Recipient<T>,
        slow: SlowSubscriber,
    ) -> Result<Subscription<T>, GroupError> {
        let actor = recipient.attach_intake();

        // The count comes first, because the subscription may replace an earlier one. That one must
        // stay after a failure, and its end must not take the relay out of the group.
        let is_waiting = slow == SlowSubscriber::Wait;
        self.change(|counts| {
            counts.all += 1;
            counts.waiting += usize::from(is_waiting);
        })?;
        let subscription = self.local.subscribe(recipient, slow);

        let mut counted = Counted {
            subscribers: self.clone(),
            is_waiting,
            is_stopped: false,
        };
        let ended = subscription.ended();
        let relay = self.relay.clone();
        self.groups.detach(async move {
            let actor_is_gone = async {
                match actor {
                    Some((intake, monitor)) => counted.follow(intake, monitor).await,
                    None => pending().await,
                }
            };
            tokio::select! {
                biased;
                () = ended => {}
                _ = relay.closed() => {}
                () = actor_is_gone => {}
            }
        });
        Ok(subscription)
    }
}

impl<T: Serialize + DeserializeOwned + Send + 'static> Subscribers<T> {
    /// Changes the counts and the directory, or neither. Only a new subscription can fail.
    fn change(&self, change: impl FnOnce(&mut Counts)) -> Result<(), GroupError> {
        let mut counts = self.counts.locked();
        let mut changed = *counts;
        change(&mut changed);

        if let Err(error) = self.announce(*counts, changed) {
            self.announce(changed, *counts)?;
            return Err(error);
        }
        *counts = changed;
        Ok(())
    }

    fn announce(&self, old: Counts, new: Counts) -> Result<(), GroupError> {
        // The policy comes first, so that no publisher finds the relay without it.
        for (group, old, new) in [
            (&self.waiting_group, old.waiting, new.waiting),
            (&self.group, old.all, new.all),
        ] {
            if old == 0 && new > 0 {
                self.groups.join(group, &self.relay)?;
            } else if old > 0 && new == 0 {
                self.groups.leave(group, &self.relay);
            }
        }

        if old.are_all_stopped() != new.are_all_stopped() {
            self.groups.set_stopped(&self.relay, new.are_all_stopped());
        }
        Ok(())
    }

    /// Waits until the messages that the relay has now have reached the subscribers.
    async fn empty_relay(&self) {
        let (confirmed, confirmation) = oneshot::channel();
        if self.relay.tell(Relayed::Marker(confirmed)).await.is_ok() {
            let _ = confirmation.await;
        } else {
            // The node was dropped, and the relay works off its mailbox.
            self.relay.closed().await;
        }
    }
}

impl<T: Serialize + DeserializeOwned + Send + 'static> Counted<T> {
    /// Counts the stops and starts of the subscriber, and completes its drains, until it is gone.
    async fn follow(&mut self, intake: Intake, mut monitor: Monitor) {
        loop {
            self.set_stopped(intake.is_stopped());
            let complete_drain = async {
                if intake.is_holding() {
                    self.deliver_accepted(&intake).await;
                    intake.release();
                }
                pending().await
            };

            tokio::select! {
                biased;
                event = monitor.next() => if let None | Some(MonitorEvent::Gone { .. }) = event {
                    return;
                },
                () = intake.changed() => {}
                () = complete_drain => {}
            }
        }
    }

    /// Waits until the messages that any node has accepted so far have reached the subscribers. Only
    /// the wait for other nodes is limited here, and the shutdown timeout limits the rest.
    async fn deliver_accepted(&self, intake: &Intake) {
        let Subscribers { groups, relay, .. } = &*self.subscribers;

        // A node cannot confirm its messages while a slow subscriber holds up the relay.
        let is_busy =
            || groups.has_backlog(relay) || relay.queue_depth() > 0 || intake.has_messages();
        tokio::select! {
            biased;
            () = groups.flush_tells(relay) => {}
            () = drain::until_overdue(is_busy) => tracing::warn!(
                topic = super::name_of(&self.subscribers.group), subscriber = ?intake,
                "a subscriber stops although messages may be on their way: another node does not \
                 respond"
            ),
        }
        self.subscribers.empty_relay().await;
    }

    fn set_stopped(&mut self, is_stopped: bool) {
        let was_stopped = std::mem::replace(&mut self.is_stopped, is_stopped);
        let _ = self.subscribers.change(|counts| {
            counts.stopped += usize::from(is_stopped);
            counts.stopped -= usize::from(was_stopped);
        });
    }
}

impl<T: Serialize + DeserializeOwned + Send + 'static> Drop for Counted<T> {
    fn drop(&mut self) {
        let _ = self.subscribers.change(|counts| {
            counts.all -= 1;
            counts.waiting -= usize::from(self.is_waiting);
            counts.stopped -= usize::from(self.is_stopped);
        });
    }
}
