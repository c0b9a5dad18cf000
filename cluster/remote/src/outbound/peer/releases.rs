//! Releases of deliveries, which let the receiver forget them.
//!
//! The receiver remembers a bounded number of deliveries, each until its release or its deadline. A
//! delivery with a distant deadline must therefore be released however it ends. If an attempt can
//! still arrive, the release waits as long as the receiver would after a deadline. Releases are not
//! acknowledged, so a new link repeats the recent ones.

use std::collections::VecDeque;

use tokio::time::Instant;

use super::{
    Peer,
    state::{Phase, State},
};
use crate::{
    connection::queue::Queue,
    frame::{Frame, RELEASES_DELIVERY},
    inbound::deliveries::{DeliveryId, REMEMBERED_AFTER, REMEMBERED_MAX},
};

/// The releases of the deliveries with a distant deadline, oldest first.
#[derive(Default)]
pub(super) struct Releases {
    waiting: VecDeque<Release>,
    /// These may not have arrived yet.
    sent: VecDeque<Release>,
}

struct Release {
    delivery: DeliveryId,
    /// The time at which no frame that was queued before it can be in transit any more.
    settled_at: Instant,
}

impl Release {
    fn new(delivery: DeliveryId) -> Self {
        Self {
            delivery,
            settled_at: Instant::now() + REMEMBERED_AFTER,
        }
    }
}

impl Releases {
    pub(super) fn is_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    fn send(&mut self, delivery: DeliveryId, queue: &mut Queue) {
        // The receiver has no more deliveries than this, so it has read any older release.
        if self.sent.len() == REMEMBERED_MAX {
            self.sent.pop_front();
        }
        self.sent.push_back(Release::new(delivery));
        queue.push(&frame(delivery));
    }
}

impl State {
    /// Queues the recent releases for a new link.
    pub(super) fn repeat_releases(&mut self) {
        for release in std::mem::take(&mut self.releases.sent) {
            self.releases.send(release.delivery, &mut self.queue);
        }
    }
}

impl Peer {
    /// Releases a delivery of which no further attempt can arrive, and which expires soon anyway.
    pub(crate) fn release_once(&self, delivery: DeliveryId) {
        self.locked().queue.push(&frame(delivery));
    }

    /// Releases a delivery of which no further attempt can arrive, even if the link is lost.
    pub(crate) fn release(&self, delivery: DeliveryId) {
        let state = &mut *self.locked();
        state.releases.send(delivery, &mut state.queue);
    }

    /// Releases a delivery once none of its attempts can be in transit.
    pub(crate) fn release_later(&self, delivery: DeliveryId) {
        let mut state = self.locked();

        // Only an open link empties the list. Without a link, the receiver gets no more deliveries.
        let is_open = matches!(state.phase, Phase::Open { .. });
        if is_open || state.releases.waiting.len() < REMEMBERED_MAX {
            state.releases.waiting.push_back(Release::new(delivery));
        }
    }

    /// Sends the releases that are due, and forgets those that have arrived. Call it periodically
    /// while the link is open.
    pub(crate) fn advance_releases(&self) {
        let now = Instant::now();
        let state = &mut *self.locked();
        let releases = &mut state.releases;
        let settled = |all: &VecDeque<Release>| all.partition_point(|one| one.settled_at <= now);

        releases.sent.drain(..settled(&releases.sent));
        let due = releases.waiting.drain(..settled(&releases.waiting));
        for release in Vec::from_iter(due) {
            releases.send(release.delivery, &mut state.queue);
        }
    }
}

fn frame(delivery: DeliveryId) -> Frame<'static> {
    let number = delivery.number | RELEASES_DELIVERY;
    Frame::Demonitor { number }
}
