//! Delivers the messages of an ingress to their entities, directly or through the range's
//! [parking](super::parking).
//!
//! Invariants:
//!
//! - Only the ingress parks messages. Each key's queue has a task that delivers them, taking
//!   turns with the senders on this node.
//! - Messages that arrive early for a redirected range are parked too, so that the ingress does not
//!   block.
//! - A parked message is either in the parking or held by the task that has [`Parked::passing`].
//!   The task that closes a range therefore finds all of them.
//! - A refused message is counted, and an asker gets an error.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::ShardId;
use treewarden_entities::internal::{KeyHash, NotTaken, Undelivered};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{DeadLetterReason, TellError};

use super::parking::{Admission, Limits, Parking};
use super::send::{Forwarded, Sender};
use super::{Envelope, RemoteKey, ShardedKind};
use crate::config::ShardingConfig;
use crate::holdings::Stage;
use crate::table::Range;

/// The time between two checks of an entity's progress while messages are parked for it.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The shortest time without progress after which an entity counts as stalled.
const STALLED_MIN: Duration = Duration::from_secs(1);

/// The parked messages of one range.
pub(super) struct Parked<K, M> {
    parking: Mutex<Parking<KeyHash, Envelope<K, M>>>,
    /// Held while a message is taken out and delivered. Its holder never waits for an entity.
    pub(super) passing: tokio::sync::Mutex<()>,
    /// Wakes the ingress when a waiting message may be admitted.
    changed: Notify,
}

impl<K, M> Parked<K, M> {
    pub(super) fn new(config: &ShardingConfig) -> Self {
        let checks = |time: Duration| (time.div_duration_f64(CHECK_INTERVAL).ceil() as u32).max(1);
        let limits = Limits {
            stalled: checks(config.hand_over.max(STALLED_MIN)),
            overdue: checks(config.delivery_timeout),
        };
        Self {
            parking: Mutex::new(Parking::new(limits)),
            passing: tokio::sync::Mutex::default(),
            changed: Notify::new(),
        }
    }
}

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    /// Delivers, parks or forwards a message. `has_parked` belongs to the ingress, and saves
    /// a lock while nothing is parked.
    ///
    /// The rare paths are boxed, because this future is moved for each message.
    ///
    /// `seen` is the version of the assignment by which the sender has routed the message.
    pub(super) async fn receive(
        &self,
        range: Range,
        mut envelope: Envelope<K, M>,
        seen: u64,
        has_parked: &mut bool,
    ) {
        loop {
            // A message must not overtake the parked messages of its key.
            let is_behind = *has_parked && {
                let hash = KeyHash::of(&envelope.key);
                let parking = self.parked(range).parking.locked();
                *has_parked = !parking.is_empty();
                parking.has(&hash)
            };
            let offered = if is_behind {
                Err(NotTaken::NoRoom(envelope))
            } else {
                self.shards().offer(envelope).await
            };

            let to_retry = match offered {
                Ok(()) => return,
                Err(NotTaken::Refused(error)) => return self.note_refused(range, &error),
                Err(NotTaken::NotHere(envelope)) => {
                    Box::pin(self.pass_on(range, envelope, seen, has_parked)).await
                }
                Err(NotTaken::NoRoom(envelope)) => {
                    *has_parked = true;
                    Box::pin(self.park(range, envelope)).await
                }
            };
            match to_retry {
                Some(back) => envelope = back,
                None => return,
            }
        }
    }

    /// Forwards a message, or returns it if its range has opened here.
    async fn pass_on(
        &self,
        range: Range,
        envelope: Envelope<K, M>,
        seen: u64,
        has_parked: &mut bool,
    ) -> Option<Envelope<K, M>> {
        // The sender has another key type. Such a message would block the range until it times out.
        if Range::of(ShardId::of(&envelope.key)) != range {
            self.note_refused(range, &TellError::Stopped(envelope.message));
            return None;
        }
        match self
            .forward(range, envelope, Sender::Ingress { seen })
            .await
        {
            Ok(Forwarded::Here(envelope)) => return Some(envelope),
            Ok(Forwarded::Early(envelope)) => {
                *has_parked = true;
                return self.park(range, envelope).await;
            }
            Ok(Forwarded::Sent) => {
                self.counts.passed_on.fetch_add(1, Ordering::Relaxed);
            }
            Err(error) => self.note_refused(range, &error),
        }
        None
    }

    /// Parks or refuses a message, or waits and returns it for another attempt.
    async fn park(&self, range: Range, envelope: Envelope<K, M>) -> Option<Envelope<K, M>> {
        let parked = self.parked(range);
        let hash = KeyHash::of(&envelope.key);

        // Subscribe before reading the assignment, so that no change is missed.
        let mut news = self.news.subscribe();

        // While the range moves, many more messages may be parked, because its handoff can depend
        // on an ingress that does not wait.
        let is_moving = self.state.table().place(range).owner != self.state.session()
            || self.must_not_wait(range);

        let admission = {
            let mut parking = parked.parking.locked();
            let admission = parking.judge(&hash, is_moving);
            if admission == Admission::Park {
                let is_first = parking.park(hash, envelope);
                drop(parking);
                // The first message of a key creates its queue, and each queue has one task.
                if is_first {
                    task::detach(self.myself().serve_queue(range, hash));
                }
                return None;
            }
            admission
        };
        if admission == Admission::Refuse {
            self.refuse(envelope);
            return None;
        }

        // The admission is `Wait`. The ingress handles nothing else in the meantime, which slows
        // down the senders of this range.
        tokio::select! {
            () = parked.changed.notified() => {}
            _ = news.changed() => {}
        }
        Some(envelope)
    }

    /// Delivers the parked messages of one key, until its queue is removed.
    async fn serve_queue(self: Arc<Self>, range: Range, hash: KeyHash) {
        let parked = self.parked(range);
        while self.await_room(range, hash).await {
            // While a message is out of the parking, the task that closes the range must wait.
            let passing = parked.passing.lock().await;
            let next = parked.parking.locked().next(&hash);
            let delivered = match next {
                Some(envelope) => self.shards().deliver_accepted(envelope).await,
                // The messages were refused as overdue, or collected by the task that closes the
                // range.
                None => Ok(()),
            };

            match delivered {
                Ok(()) => {}
                Err(Undelivered::Refused(error)) => self.note_refused(range, &error),
                Err(Undelivered::NotHere(envelope)) => {
                    parked.parking.locked().put_back(hash, envelope);
                    // The range has finished closing, so no other task would collect this queue.
                    if self.stage(range) == Stage::Away {
                        return self.unpark_late(range, hash);
                    }
                    // The range is about to open, or the task that closes it collects the messages.
                    drop(passing);
                    sleep(CHECK_INTERVAL).await;
                    continue;
                }
            }

            let is_queue_removed = parked.parking.locked().delivered(&hash);
            parked.changed.notify_one();
            if is_queue_removed {
                return;
            }
        }
    }

    /// Waits until the entity has capacity. Returns `false` if the queue was removed.
    async fn await_room(&self, range: Range, hash: KeyHash) -> bool {
        let parked = self.parked(range);
        let shards = self.shards();
        let mut progress = shards.progress(hash);
        let mut room = pin!(shards.room(hash));
        let mut checks = interval_at(Instant::now() + CHECK_INTERVAL, CHECK_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                () = &mut room => return true,
                _ = checks.tick() => {}
            }
            let before = std::mem::replace(&mut progress, shards.progress(hash));
            let Some(overdue) = parked.parking.locked().check(&hash, before != progress) else {
                return false;
            };
            if let Some(first) = overdue.front() {
                let path = self.attached().0.path_of(&first.key);
                tracing::warn!(%path, refused = overdue.len(), "an entity with a full queue makes no progress; messages from other nodes are refused until it resumes");
            }
            overdue
                .into_iter()
                .for_each(|envelope| self.refuse(envelope));
            parked.changed.notify_one();
        }
    }

    /// Appends all parked messages to the pending ones, after the shards were closed. The caller
    /// holds [`Parked::passing`].
    pub(super) fn unpark(&self, range: Range) {
        let parked = self.parked(range);
        {
            // Both locks are held, so that the ingress always finds the messages in one
            // place.
            let mut parking = parked.parking.locked();
            self.queue(range)
                .pending()
                .messages
                .extend(parking.take_all());
        }
        parked.changed.notify_one();
    }

    /// Does the same for a queue that the ingress created just as the range closed.
    fn unpark_late(&self, range: Range, hash: KeyHash) {
        let parked = self.parked(range);
        {
            let mut parking = parked.parking.locked();
            self.queue(range)
                .pending()
                .messages
                .extend(parking.take(&hash));
        }
        parked.changed.notify_one();
        self.forward_pending(range);
    }

    /// Turns a message that cannot be parked into a dead letter.
    fn refuse(&self, envelope: Envelope<K, M>) {
        self.counts.refused.fetch_add(1, Ordering::Relaxed);
        let Envelope {
            key,
            message,
            travelling,
            ..
        } = envelope;
        let path = || self.attached().0.path_of(&key);
        let system = self.state.node.system();
        guest::discard(
            system,
            path,
            message,
            travelling,
            DeadLetterReason::DroppedNewest,
        );
    }

    /// Counts a refused message. An asker gets an error, because the reply is dropped.
    fn note_refused(&self, range: Range, error: &TellError<M>) {
        self.counts.refused.fetch_add(1, Ordering::Relaxed);
        tracing::debug!(kind = self.name(), %range, "refused a message from another node: {error}");
    }

    pub(super) fn parked(&self, range: Range) -> &Parked<K, M> {
        &self.parked[range.index()]
    }
}
