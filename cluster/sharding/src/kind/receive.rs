//! From a door to an entity: at once, or by way of the [parking](super::parking) of its range.
//!
//! Rules:
//!
//! - Only the door parks. Each line has a task that lets its messages in, in turn with the senders of this node.
//! - It also parks what comes early for a range that was rerouted to this node, rather than wait for it.
//! - A parked message is in the parking, or in the hand of whoever has [`Lot::passing`]. So whoever closes a range finds them all.
//! - What is refused is counted, and whoever asks hears of it.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteMessage;
use treewarden_entities::plumbing::{KeyHash, Letter, NotTaken, Undelivered};
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{DeadLetterReason, TellError};

use super::parking::{Admission, Limits, Parking};
use super::send::{Forwarded, Sender};
use super::{Part, RemoteKey};
use crate::config::ShardingConfig;
use crate::holdings::Stage;
use crate::table::Range;

/// Between two looks at an entity for which messages are parked.
const LOOK: Duration = Duration::from_millis(100);
/// No entity counts as stalled sooner, however quick hand-overs are to be.
const STALLED_LEAST: Duration = Duration::from_secs(1);

/// What is parked for one range.
pub(super) struct Lot<K, M> {
    parking: Mutex<Parking<KeyHash, Letter<K, M>>>,
    /// Whoever takes messages out to pass them on has it. It never waits for an entity meanwhile.
    pub(super) passing: tokio::sync::Mutex<()>,
    /// For the door: the parking may judge otherwise now.
    changed: Notify,
}

impl<K, M> Lot<K, M> {
    pub(super) fn new(config: &ShardingConfig) -> Self {
        let looks = |time: Duration| (time.div_duration_f64(LOOK).ceil() as u32).max(1);
        let limits = Limits {
            stalled: looks(config.hand_over.max(STALLED_LEAST)),
            overdue: looks(config.patience),
        };
        Self {
            parking: Mutex::new(Parking::new(limits)),
            passing: tokio::sync::Mutex::default(),
            changed: Notify::new(),
        }
    }
}

impl<K: RemoteKey, M: RemoteMessage> Part<K, M> {
    /// Takes a message from the door. `has_parked` is the door's, and spares it a lock while nothing is parked.
    ///
    /// What is rare is in boxes, since this future is moved for each message.
    pub(super) async fn receive(
        &self,
        range: Range,
        mut letter: Letter<K, M>,
        seen: u64,
        has_parked: &mut bool,
    ) {
        loop {
            let is_behind = *has_parked && {
                let hash = KeyHash::of(&letter.key);
                let parking = self.lot(range).parking.locked();
                *has_parked = !parking.is_empty();
                parking.has(&hash)
            };
            let offered = match is_behind {
                true => Err(NotTaken::NoRoom(letter)),
                false => self.shards().offer(letter).await,
            };
            let again = match offered {
                Ok(()) => return,
                Err(NotTaken::Refused(error)) => return self.note_refused(range, &error),
                Err(NotTaken::NotHere(letter)) => {
                    Box::pin(self.pass_on(range, letter, seen, has_parked)).await
                }
                Err(NotTaken::NoRoom(letter)) => {
                    *has_parked = true;
                    Box::pin(self.park(range, letter)).await
                }
            };
            match again {
                Some(back) => letter = back,
                None => return,
            }
        }
    }

    /// Hands the message back if its range is here by now.
    async fn pass_on(
        &self,
        range: Range,
        letter: Letter<K, M>,
        seen: u64,
        has_parked: &mut bool,
    ) -> Option<Letter<K, M>> {
        match self.forward(range, letter, Sender::Door { seen }).await {
            Ok(Forwarded::Here(letter)) => return Some(letter),
            Ok(Forwarded::Early(letter)) => {
                *has_parked = true;
                return self.park(range, letter).await;
            }
            Ok(Forwarded::Sent) => {
                self.counts.passed_on.fetch_add(1, Ordering::Relaxed);
            }
            Err(error) => self.note_refused(range, &error),
        }
        None
    }

    /// Hands the message back if it had to wait, and is to be tried again.
    async fn park(&self, range: Range, letter: Letter<K, M>) -> Option<Letter<K, M>> {
        let (lot, hash) = (self.lot(range), KeyHash::of(&letter.key));
        // Before the look at the table.
        let mut news = self.news.subscribe();
        let is_moving = self.space.table().place(range).owner != self.space.session()
            || self.must_not_wait(range);
        let admission = {
            let mut parking = lot.parking.locked();
            let admission = parking.judge(&hash, is_moving);
            if admission == Admission::Park {
                let is_first = parking.park(hash, letter);
                drop(parking);
                if is_first {
                    tokio::spawn(self.myself().serve_line(range, hash));
                }
                return None;
            }
            admission
        };
        if admission == Admission::Refuse {
            self.refuse(letter);
            return None;
        }
        tokio::select! {
            () = lot.changed.notified() => {}
            _ = news.changed() => {}
        }
        Some(letter)
    }

    /// Lets in what is parked for one key, until its line is gone.
    async fn serve_line(self: Arc<Self>, range: Range, hash: KeyHash) {
        let lot = self.lot(range);
        while self.await_room(range, hash).await {
            let passing = lot.passing.lock().await;
            let next = lot.parking.locked().next(&hash);
            let delivered = match next {
                Some(letter) => self.shards().deliver_accepted(letter).await,
                None => Ok(()),
            };
            match delivered {
                Ok(()) => {}
                Err(Undelivered::Refused(error)) => self.note_refused(range, &error),
                Err(Undelivered::NotHere(letter)) => {
                    lot.parking.locked().put_back(hash, letter);
                    if self.stage(range) == Stage::Away {
                        return self.unpark_late(range, hash);
                    }
                    // The range is about to be open, or whoever closes it takes them along.
                    drop(passing);
                    sleep(LOOK).await;
                    continue;
                }
            }
            let is_gone = lot.parking.locked().delivered(&hash);
            lot.changed.notify_one();
            if is_gone {
                return;
            }
        }
    }

    /// False: the line is gone.
    async fn await_room(&self, range: Range, hash: KeyHash) -> bool {
        let (lot, shards) = (self.lot(range), self.shards());
        let mut progress = shards.progress(hash);
        let mut room = pin!(shards.room(hash));
        let mut looks = interval_at(Instant::now() + LOOK, LOOK);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                () = &mut room => return true,
                _ = looks.tick() => {}
            }
            let before = std::mem::replace(&mut progress, shards.progress(hash));
            let Some(overdue) = lot.parking.locked().look(&hash, before != progress) else {
                return false;
            };
            if let Some(first) = overdue.front() {
                let path = self.made().0.path_of(&first.key);
                tracing::warn!(%path, refused = overdue.len(), "an entity with a full queue takes nothing: messages of other nodes are refused until it goes on");
            }
            overdue.into_iter().for_each(|letter| self.refuse(letter));
            lot.changed.notify_one();
        }
    }

    /// The shards of the range are closed: what is parked goes behind what their entities had accepted. The caller has [`Lot::passing`].
    pub(super) fn unpark(&self, range: Range) {
        let lot = self.lot(range);
        {
            // Both at once, or the door would find them in neither.
            let mut parking = lot.parking.locked();
            self.line(range).left.locked().extend(parking.take_all());
        }
        lot.changed.notify_one();
    }

    /// The same for a line that the door began just when the range was closed.
    fn unpark_late(&self, range: Range, hash: KeyHash) {
        let lot = self.lot(range);
        {
            let mut parking = lot.parking.locked();
            self.line(range).left.locked().extend(parking.take(&hash));
        }
        lot.changed.notify_one();
        self.pass_on_left(range);
    }

    /// Makes a dead letter of a message that has no room.
    fn refuse(&self, letter: Letter<K, M>) {
        self.counts.refused.fetch_add(1, Ordering::Relaxed);
        let Letter {
            key,
            message,
            travelling,
            ..
        } = letter;
        let path = || self.made().0.path_of(&key);
        let system = self.space.node.system();
        guest::discard(
            system,
            path,
            message,
            travelling,
            DeadLetterReason::DroppedNewest,
        );
    }

    /// Whoever asks hears of it, because the reply is dropped.
    fn note_refused(&self, range: Range, error: &TellError<M>) {
        self.counts.refused.fetch_add(1, Ordering::Relaxed);
        tracing::debug!(kind = self.name(), %range, "a message of another node was not taken: {error}");
    }

    pub(super) fn lot(&self, range: Range) -> &Lot<K, M> {
        &self.lots[range.index()]
    }
}
