//! The endpoints that take the announcements and the publications of other nodes.
//!
//! The reader of a link passes a publication straight to the subscribers. Only a publication that has
//! to wait goes to a [relay](super::relay).

use std::{
    future::pending,
    pin::Pin,
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
};

use serde::{Serialize, de::DeserializeOwned};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    MessageContext, Topic,
    plumbing::{contain, topics::Demand},
};

use super::{
    audience::{Audience, Reach},
    hub::Hub,
    relay::Job,
    wire::{Announcement, Applied, Body, Delivery, PREFIX, Position},
};
use crate::{
    membership::NodeId,
    remote::{
        CodecError, LinkCount, Links, LinksShared, OpenRefusal, Packed, RemoteMessage,
        endpoint::{Endpoint, Entrance, Offered},
    },
};

/// The number of deliveries after which the reader of a link lets the subscribers run.
const DELIVERIES_PER_TURN: usize = 4096;

/// A topic of any message type.
pub(super) trait Inlet: Send + Sync {
    fn demand(&self) -> Option<Demand>;
    fn resync(&self);
    /// Publishes a message to the local subscribers, or leaves that to a job if `is_queued`.
    fn receive(
        &self,
        body: Packed,
        links: &LinksShared,
        is_queued: bool,
    ) -> Result<Received, CodecError>;
}

pub(super) enum Received {
    Delivered(usize),
    Unfinished(Job),
}

impl<T: Clone + Serialize + DeserializeOwned + Send + 'static> Inlet for Topic<T> {
    fn demand(&self) -> Option<Demand> {
        Topic::demand(self)
    }

    fn resync(&self) {
        Topic::resync(self);
    }

    fn receive(
        &self,
        body: Packed,
        links: &LinksShared,
        is_queued: bool,
    ) -> Result<Received, CodecError> {
        let (Body::<T>(message), _) = body.unpack(links)?;
        if is_queued {
            let topic = self.clone();
            let job = async move { _ = topic.publish(message).await };
            return Ok(Received::Unfinished(Box::pin(job)));
        }
        Ok(match self.try_publish(message) {
            Ok(published) => Received::Delivered(published.delivered + published.missed),
            Err(rest) => Received::Unfinished(Box::pin(async { _ = rest.await })),
        })
    }
}

pub(super) fn serve(links: &Links, hub: &Arc<Hub>) {
    let hub = Arc::downgrade(hub);
    let resolver = move |_: &str, message: &str, version: u32| {
        let inbox = Arc::new(Inbox {
            hub: hub.clone(),
            deliveries: AtomicUsize::new(0),
            refused_at: AtomicU64::new(0),
        });
        match (message, version) {
            (Announcement::NAME, Announcement::VERSION) => {
                Ok(Entrance::new::<Announcement, Announcement>(inbox))
            }
            (Delivery::NAME, Delivery::VERSION) => Ok(Entrance::new::<Delivery, Delivery>(inbox)),
            _ => Err(OpenRefusal::WrongType),
        }
    };
    links
        .expose_endpoints(PREFIX, Arc::new(resolver))
        .expect("nothing has this prefix yet");
}

/// The receiver of one channel.
struct Inbox {
    hub: Weak<Hub>,
    /// The deliveries since the reader last let other tasks run.
    deliveries: AtomicUsize,
    /// The count of [`Hub::relayed`] when a publication was last returned.
    refused_at: AtomicU64,
}

impl Endpoint<Announcement> for Inbox {
    fn offer(
        &self,
        announcement: Announcement,
        _: Option<&MessageContext>,
    ) -> Offered<Announcement> {
        let Some(hub) = self.hub.upgrade() else {
            return Offered::Gone(announcement);
        };
        let Some(audience) = hub.audience_for(&announcement) else {
            announcement.reply.send(Applied::UnknownSender);
            return Offered::Taken;
        };

        // A publisher sets the flag before it reads the topics, so it misses none without that flag.
        audience.apply(announcement.starts_over, announcement.topics);
        let has_published = hub.audiences.locked().has_published;
        announcement.reply.send(Applied::Yes { has_published });
        Offered::Taken
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        // It is never full.
        Box::pin(pending())
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        tracing::warn!(%sender, %error, "failed to decode the topics of another node");
    }
}

impl Endpoint<Delivery> for Inbox {
    fn offer(&self, delivery: Delivery, _: Option<&MessageContext>) -> Offered<Delivery> {
        let Some(hub) = self.hub.upgrade() else {
            return Offered::Gone(delivery);
        };
        match delivery {
            Delivery::Publication { at, topic, body } => {
                return self.publish(&hub, at, topic, body);
            }
            Delivery::Checkpoint { at, reply } => {
                hub.with_sessions(|sessions| sessions.receive(at, 0));
                reply.send(());
            }
            Delivery::FindRelay { topic, reply } => reply.send(hub.expose_relay(&topic)),
        }
        Offered::Taken
    }

    fn capacity(&self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>> {
        let relayed = self.hub.upgrade().map(|hub| hub.relayed.subscribe());
        let refused_at = self.refused_at.load(Ordering::Relaxed);
        Box::pin(async move {
            if let Some(mut relayed) = relayed {
                let _ = relayed.wait_for(|count| *count != refused_at).await;
            }
        })
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        tracing::warn!(%sender, %error, "failed to decode a message for the topics of this node");
    }
}

impl Inbox {
    fn publish(
        &self,
        hub: &Arc<Hub>,
        at: Position,
        topic: String,
        body: Option<Packed>,
    ) -> Offered<Delivery> {
        let mut subscribed = hub.subscribed.locked();
        let is_queued = subscribed.backlogs.contains_key(&*topic);
        if is_queued && subscribed.is_backlog_full(&topic, hub.limits) {
            self.refused_at
                .store(*hub.relayed.borrow(), Ordering::Relaxed);
            return Offered::Full(Delivery::Publication { at, topic, body });
        }
        if subscribed.sessions.receive(at, 1) {
            hub.gap_found.notify_one();
        }
        let inlet = subscribed.topics.get(&*topic).cloned();
        drop(subscribed);

        let (Some(inlet), Some(links)) = (inlet, hub.links.upgrade()) else {
            return Offered::Taken;
        };
        let Some(body) = body else {
            hub.resync(&topic);
            return Offered::Taken;
        };

        // Cloning and converting a message runs the user's code.
        let bytes = body.size();
        let deliveries = match contain(|| inlet.receive(body, &links, is_queued)) {
            Ok(Ok(Received::Delivered(deliveries))) => deliveries,
            Ok(Ok(Received::Unfinished(job))) => {
                hub.add_to_backlog(&topic, bytes, job);
                0
            }
            Ok(Err(error)) => return hub.reject(&topic, &links, &error.to_string()),
            Err(panic) => return hub.reject(&topic, &links, &panic.to_string()),
        };

        // A message costs about as much as this many deliveries.
        let cost = deliveries + 32;
        if self.deliveries.fetch_add(cost, Ordering::Relaxed) + cost < DELIVERIES_PER_TURN {
            return Offered::Taken;
        }
        self.deliveries.store(0, Ordering::Relaxed);
        Offered::Congested
    }
}

impl Hub {
    /// Returns the audience of an announcement. One that starts over may create it.
    fn audience_for(self: &Arc<Self>, announcement: &Announcement) -> Option<Arc<Audience>> {
        let Announcement { from, session, .. } = announcement;
        let audiences = &mut self.audiences.locked().by_node;
        if let Some(known) = audiences.get(from).filter(|it| it.session == *session) {
            return Some(known.clone());
        }

        // No event would ever remove the audience of a node that is not a member.
        let reach = self.reach_of(from);
        if !announcement.starts_over || reach == Reach::Gone {
            return None;
        }
        let audience = Arc::new(Audience::new(
            &self.links.upgrade()?,
            from,
            *session,
            self.limits,
        ));
        audience.reach.send_replace(reach);
        if let Some(earlier) = audiences.insert(from.clone(), audience.clone()) {
            earlier.reach.send_replace(Reach::Gone);
        }

        self.detach(audience.clone().send_checkpoints());
        self.begin_following();
        Some(audience)
    }

    /// Reports a message that the subscribers cannot get.
    fn reject(
        self: &Arc<Self>,
        topic: &str,
        links: &LinksShared,
        error: &str,
    ) -> Offered<Delivery> {
        links.counters().add(LinkCount::MessagesUndecodable, 1);
        let now = Instant::now().into_std();
        if self.warnings.locked().admits((), now) {
            tracing::warn!(
                topic,
                error,
                "failed to pass a message of another node to the subscribers of a topic; check that \
                 all nodes use compatible message types"
            );
        }
        self.resync(topic);
        Offered::Taken
    }
}
