//! Monitors of actors on other nodes.

use std::{
    fmt,
    future::poll_fn,
    sync::{Arc, Mutex},
    task::{Poll, Waker},
};

use treewarden_membership::swim::BootUid;
use treewarden_runtime::{ExitReason, Failure, MonitorEvent, Panic, plumbing::MonitorFeed};

use super::{peer::Target, ticket::Unsent};
use crate::{error::UnknownTarget, frame::WireExit, inbound::UNKNOWN_TARGET};
use treewarden_base::{sync::MutexExt, task};

/// A monitor of an actor on another node, created by
/// [`RemoteRef::monitor`](crate::RemoteRef::monitor).
///
/// It reports the exits that the actor's node observes. Panics and errors arrive as text. It also
/// reports these events:
///
/// * [`Down`](MonitorEvent::Down) with [`Unreachable`](ExitReason::Unreachable), once, when the
///   link is lost or membership finds the node unreachable. The actor may still be running. The
///   next call of [`next`](Self::next) reconnects. Exits in between are missed unless the address
///   is gone. A boot that this node's membership does not know stays unreachable, because it may
///   yet be announced.
/// * [`Gone`](MonitorEvent::Gone) with [`NodeDown`](ExitReason::NodeDown) when that boot of the
///   node is declared down. The same event follows when *this* node rejoins after it was declared
///   down, because the other node has then reported this node's actors as gone. The monitored actor
///   may still run, and can be monitored again.
/// * [`Gone`](MonitorEvent::Gone) with [`Failed`](ExitReason::Failed) and an [`UnknownTarget`] if
///   the name is not exposed when the request arrives. Another failure reports that the actor's
///   node has reached its [limit](crate::LinkConfig::channels_max) of monitors.
/// * [`Gone`](MonitorEvent::Gone) with [`Shutdown`](ExitReason::Shutdown) when *this* node shuts
///   down.
///
/// Unread events are merged, as in a local monitor. Dropping the monitor stops the monitoring.
#[derive(Debug)]
pub struct RemoteMonitor {
    target: Arc<Target>,
    inbox: Arc<MonitorInbox>,
    /// The number of the monitor on the current link.
    number: Option<u64>,
    /// The boot of this node that created the monitor.
    boot: Option<BootUid>,
}

/// The slot in which the link stores the events of one monitor.
pub(crate) struct MonitorInbox {
    target: Arc<str>,
    node: treewarden_membership::swim::NodeId,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    event: Option<MonitorEvent>,
    waker: Option<Waker>,
    /// Whether the monitor is registered with the current link, or with the one being dialed.
    is_armed: bool,
    is_told_unreachable: bool,
    has_lost_a_link: bool,
    has_ended: bool,
    /// The newest known incarnation.
    incarnation: u64,
}

impl RemoteMonitor {
    pub(crate) fn new(target: Arc<Target>) -> Self {
        let inbox = Arc::new(MonitorInbox {
            target: target.key.name.clone(),
            node: target.peer.id.clone(),
            state: Mutex::default(),
        });
        let mut monitor = Self {
            boot: target.peer.local_boot(),
            target,
            inbox,
            number: None,
        };
        monitor.arm();
        monitor
    }

    /// Starts a task that passes the events to a monitoring actor, for as long as it needs them.
    pub(crate) fn forward_to(mut self, mut feed: MonitorFeed) {
        task::detach(async move {
            loop {
                let event = tokio::select! {
                    biased;
                    () = feed.closed() => None,
                    event = self.next() => event,
                };
                if !event.is_some_and(|event| feed.send(event)) {
                    return;
                }
            }
        });
    }

    fn arm(&mut self) {
        {
            let mut state = self.inbox.state.locked();
            if state.is_armed || state.has_ended {
                return;
            }
            state.is_armed = true;
        }
        match self.target.peer.monitor(&self.target.key.name, &self.inbox) {
            Ok(number) => self.number = Some(number),
            Err(cause) => self.inbox.ended(cause),
        }

        // The other node has told its monitors that this boot is gone, so this side must learn of
        // the loss too. A new boot breaks the link, so a rejoin after this check leads here again.
        let boot = self.target.peer.local_boot();
        if boot.is_some() && boot != self.boot {
            self.inbox.ended(Unsent::NodeDown);
        }
    }

    /// Returns the next event, or `None` after [`MonitorEvent::Gone`].
    ///
    /// An event that this node generates has the newest known incarnation number, or 0.
    ///
    /// # Cancel safety
    ///
    /// This method is cancel safe. An event is removed only by the call that returns it.
    pub async fn next(&mut self) -> Option<MonitorEvent> {
        let event = poll_fn(|cx| {
            loop {
                let mut state = self.inbox.state.locked();
                if let Some(event) = state.event.take_if(|event| !is_node_down(event)) {
                    return Poll::Ready(Some(event));
                }
                if state.has_ended {
                    return Poll::Ready(None);
                }
                state.waker = Some(cx.waker().clone());
                if state.is_armed {
                    return Poll::Pending;
                }
                drop(state);
                self.arm();
            }
        })
        .await;
        if event.is_some() {
            return event;
        }

        // The loss of a node is reported after the messages that were received from it.
        let peer = &self.target.peer;
        if let Some(links) = peer.links() {
            links.deliver_from_down_nodes(Some(&peer.id)).await;
        }
        self.inbox.state.locked().event.take()
    }
}

fn is_node_down(event: &MonitorEvent) -> bool {
    matches!(
        event,
        MonitorEvent::Gone {
            reason: ExitReason::NodeDown,
            ..
        }
    )
}

impl Drop for RemoteMonitor {
    fn drop(&mut self) {
        if let Some(number) = self.number {
            self.target.peer.demonitor(number);
        }
    }
}

impl MonitorInbox {
    /// Records an exit that the actor's node has reported.
    pub(crate) fn exit(&self, exit: &WireExit<'_>) {
        let reason = self.reason(exit);
        let missed = exit.missed;
        self.tell(match exit.incarnation {
            Some(incarnation) => MonitorEvent::Down {
                incarnation,
                reason,
                restart_follows: exit.restart_follows,
                missed,
            },
            None => MonitorEvent::Gone { reason, missed },
        });
    }

    fn reason(&self, exit: &WireExit<'_>) -> ExitReason {
        match exit.kind {
            "normal" => ExitReason::Normal,
            "shutdown" => ExitReason::Shutdown,
            "failed" => ExitReason::Failed(Failure::msg(exit.text)),
            "panicked" => ExitReason::Panicked(Panic::from_payload(Box::new(exit.text.to_owned()))),
            "killed" => ExitReason::Killed,
            "hung" => ExitReason::Hung,
            "escalated" => ExitReason::Escalated(Failure::msg(exit.text)),
            "node_down" => ExitReason::NodeDown,
            "unreachable" => ExitReason::Unreachable,
            UNKNOWN_TARGET => ExitReason::Failed(Failure::from(UnknownTarget {
                node: self.node.clone(),
                target: self.target.clone(),
            })),
            // An exit kind that a newer version has added.
            other => ExitReason::Failed(Failure::msg(format!("{other}: {}", exit.text))),
        }
    }

    /// Reports the loss of the link, which also ends the monitoring on the other node. A link that
    /// never worked continues the outage that began with the loss of the previous one.
    pub(crate) fn link_lost(&self, has_worked: bool) {
        let mut state = self.state.locked();
        state.is_told_unreachable |= state.has_lost_a_link && !has_worked;
        state.has_lost_a_link = true;
        drop(state);
        self.tell_unreachable(true);
    }

    /// Reports that membership cannot reach the node. The link stays open.
    pub(crate) fn unreachable(&self) {
        self.tell_unreachable(false);
    }

    fn tell_unreachable(&self, disarm: bool) {
        let mut state = self.state.locked();
        if state.has_ended {
            return;
        }
        if disarm {
            state.is_armed = false;
        }
        if !std::mem::replace(&mut state.is_told_unreachable, true) {
            let incarnation = state.incarnation;
            state.add(MonitorEvent::Down {
                incarnation,
                reason: ExitReason::Unreachable,
                restart_follows: false,
                missed: 0,
            });
        }
        // Wake the waiter even without an event, because it may have to request a new link.
        let waker = state.waker.take();
        drop(state);
        if let Some(waker) = waker {
            waker.wake();
        }
    }

    /// Reports that the node is reachable again, so that the next loss produces an event.
    pub(crate) fn reachable(&self) {
        self.state.locked().is_told_unreachable = false;
    }

    /// Reports that the peer has permanently ended.
    pub(crate) fn ended(&self, cause: Unsent) {
        self.tell(MonitorEvent::Gone {
            reason: match cause {
                Unsent::NodeDown => ExitReason::NodeDown,
                _ => ExitReason::Shutdown,
            },
            missed: 0,
        });
    }

    fn tell(&self, event: MonitorEvent) {
        let mut state = self.state.locked();
        if state.has_ended {
            return;
        }
        match &event {
            MonitorEvent::Down { incarnation, .. } => state.incarnation = *incarnation,
            _ => state.has_ended = true,
        }
        state.add(event);
        let waker = state.waker.take();
        drop(state);
        if let Some(waker) = waker {
            waker.wake();
        }
    }
}

impl State {
    /// Stores an event. An unread earlier event is added to its `missed` count.
    fn add(&mut self, mut event: MonitorEvent) {
        if let Some(
            MonitorEvent::Down { missed: before, .. } | MonitorEvent::Gone { missed: before, .. },
        ) = self.event.take()
            && let MonitorEvent::Down { missed, .. } | MonitorEvent::Gone { missed, .. } =
                &mut event
        {
            *missed += before + 1;
        }
        self.event = Some(event);
    }
}

impl fmt::Debug for MonitorInbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "MonitorInbox({} on {})", self.target, self.node)
    }
}
