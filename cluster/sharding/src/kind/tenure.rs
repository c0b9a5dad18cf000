//! Takes ranges, opens them, and hands them over.
//!
//! Taking a range, in this order: what this node had sent to others for it has arrived; each of those who may have it says that nothing of it runs there any
//! more; its store is open, if it was there; what was waiting there is here; its shards are open, with that at the head of their queues.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef};
use treewarden_entities::ShardId;
use treewarden_entities::plumbing::{Letter, ReplyGuard};
use treewarden_runtime::MessageContext;

use super::letter::{HandedOver, Left, Order, Parcel, ToDoor};
use super::{Part, RemoteKey};
use crate::holdings::{self, Asked, Stage};
use crate::table::{Owner, Range};

/// Before somebody who gave no answer is asked again.
const PAUSE: Duration = Duration::from_millis(50);
/// Before somebody who is about to be done is asked again.
const PAUSE_SHORT: Duration = Duration::from_millis(5);
/// How long a next owner waits for messages that are announced.
const PARCELS_MAX: Duration = Duration::from_secs(5);
/// How long a move waits for the store of its range.
const WARM_MAX: Duration = Duration::from_millis(500);
/// Between two attempts to open a shard.
const OPEN_AGAIN: (Duration, Duration) = (Duration::from_millis(20), Duration::from_secs(1));

impl<K: RemoteKey, M: RemoteMessage> Part<K, M> {
    /// Does what the table says, as far as it wasn't done yet.
    pub(super) fn follow_table(&self) {
        // Nobody may close a range before it's known who takes it.
        let mut taking = self.taking.locked();
        let (table, session) = (self.space.table(), self.space.session());
        let orders = self.holdings.locked().follow(&table, session.as_ref());
        for order in orders {
            let part = self.myself();
            match order {
                holdings::Order::Take { range, token } => {
                    let take = tokio::spawn(async move { part.take(range, token).await });
                    taking.insert(range, take);
                }
                holdings::Order::Close { range } => {
                    tokio::spawn(async move {
                        part.close(range).await;
                        part.closed(range);
                    });
                }
            }
        }
        drop(taking);
        self.changed();
    }

    async fn take(&self, range: Range, token: u64) {
        let Some(me) = self.space.session() else {
            return;
        };
        let from = self.space.table().place(range).from.clone();
        // Those who hand it over hear it behind all messages.
        let _ = timeout(
            PARCELS_MAX,
            self.settle_line(range, &from, &self.space.name),
        )
        .await;
        let mut done = vec![me.clone()];
        let mut left = Left::default();
        loop {
            let table = self.space.table();
            let from = &table.place(range).from;
            let Some(owner) = from.iter().find(|owner| !done.contains(owner)) else {
                break;
            };
            let door = self.door(owner, range);
            let hand_over = |reply| {
                let asker = me.clone();
                ToDoor::Order(Order::HandOver {
                    token,
                    asker,
                    reply,
                })
            };
            let ask = door.ask(hand_over).context(MessageContext::new());
            let ask = ask.timeout(2 * self.space.config.hand_over);
            let answer = tokio::select! {
                answer = ask.into_future() => answer,
                // Nobody has to hand over what he can't have any more.
                () = self.space.until_elsewhere(range, owner) => continue,
            };
            match answer {
                Ok(HandedOver::Free(more)) => {
                    left.messages += more.messages;
                    left.had_store |= more.had_store;
                    done.push(owner.clone());
                }
                Ok(HandedOver::Busy) => sleep(PAUSE_SHORT).await,
                // A table that says so is on its way.
                Ok(HandedOver::TooLate) => sleep(PAUSE).await,
                Err(error) => {
                    tracing::debug!(kind = self.name(), %range, %owner, %error, "asked for a range");
                    sleep(PAUSE).await;
                }
            }
        }
        if let Some(stores) = self.stores.as_ref().filter(|_| left.had_store) {
            stores.expect_store(range);
            // As a part of the move, so that few are opened at a time, and mostly before a caller comes. If it takes longer, entities wait for it themselves.
            let warm = stores.warm(range, Token(token));
            let _ = timeout(WARM_MAX, warm).await;
        }
        self.await_parcels(range, token, left.messages).await;
        let parcels = self.parcels.locked().remove(&(range, token));
        self.line(range)
            .left
            .locked()
            .extend(parcels.into_iter().flatten());
        self.open_shards(range, token).await;
        if let Some(stores) = &self.stores {
            stores.opened(range, Token(token));
        }
        if let Ok(mut turn) = self.line(range).turn.try_lock() {
            turn.route.settled();
        }
        self.holdings.locked().opened(range, token);
        self.changed();
        self.space.nudge();
    }

    async fn await_parcels(&self, range: Range, token: u64, expected: u64) {
        let arrived = || {
            let parcels = self.parcels.locked();
            parcels
                .get(&(range, token))
                .map_or(0, |all| all.len() as u64)
        };
        let all = async {
            let mut news = self.news.subscribe();
            while arrived() < expected && news.changed().await.is_ok() {}
        };
        if timeout(PARCELS_MAX, all).await.is_err() {
            let lost = expected.saturating_sub(arrived());
            tracing::warn!(kind = self.name(), %range, lost, "messages that an old owner had accepted did not arrive in time");
        }
    }

    /// With what is left for them. Until they are open: whoever gave this node the range has patience, or gives it to another one.
    async fn open_shards(&self, range: Range, token: u64) {
        for shard in range.shards() {
            let mut pause = OPEN_AGAIN.0;
            while let Err(error) = self.shards().open(shard, Token(token)).await {
                if pause == OPEN_AGAIN.1 {
                    tracing::warn!(kind = self.name(), %range, %error, "a shard can't be opened here; it is tried again");
                }
                sleep(pause).await;
                pause = (2 * pause).min(OPEN_AGAIN.1);
            }
        }
    }

    /// Takes out what was accepted for a shard that is being opened, in order. Its host calls this, since it can add to that until then.
    pub(super) fn left_for(&self, shard: ShardId) -> Vec<Letter<K, M>> {
        let range = Range::of(shard);
        // It is opened again, by somebody who sends these one after the other and may have the first in hand.
        if matches!(self.stage(range), Stage::Open(_)) {
            return Vec::new();
        }
        let mut left = self.line(range).left.locked();
        let is_for_it = |letter: &Letter<K, M>| ShardId::of(&letter.key) == shard;
        let (first, others): (Vec<_>, Vec<_>) = left.drain(..).partition(is_for_it);
        left.extend(others);
        first
    }

    /// The entities were started anew, and know nothing of what is theirs.
    pub(super) async fn open_again(&self, range: Range) {
        if let Stage::Open(token) = self.stage(range) {
            for shard in range.shards() {
                if let Err(error) = self.shards().open(shard, Token(token)).await {
                    tracing::debug!(kind = self.name(), %range, %error, "a shard can't be opened again yet");
                    return;
                }
            }
        }
    }

    /// Stops whatever takes a range, or runs in it. Returns whether its store was open.
    async fn close(&self, range: Range) -> bool {
        let taking = self.taking.locked().remove(&range);
        if let Some(taking) = taking {
            taking.abort();
            // How it ended doesn't matter.
            let _ = taking.await;
        }
        let limit = Instant::now() + self.space.config.hand_over;
        let deadline = self.space.closes_by().map_or(limit, |by| by.min(limit));
        let close_all = || {
            join_all(
                range
                    .shards()
                    .map(|shard| self.shards().close(shard, deadline)),
            )
        };
        close_all().await;
        let passing = self.lot(range).passing.lock().await;
        // Twice: what was on its way to them when they were closed is handed back by the second time.
        close_all().await;
        self.unpark(range);
        drop(passing);
        let had_store = match &self.stores {
            Some(stores) => stores.close(range, self.space.config.hand_over).await,
            None => false,
        };
        // What had come from old owners goes on to the next.
        let mut parcels = self.parcels.locked();
        let here = parcels.extract_if(|key, _| key.0 == range);
        self.line(range)
            .left
            .locked()
            .extend(here.flat_map(|(_, letters)| letters));
        had_store
    }

    fn closed(&self, range: Range) {
        self.holdings.locked().closed(range);
        self.follow_table();
        self.pass_on_left(range);
    }

    /// The next owner of a range asks for it.
    pub(super) async fn hand_over(&self, range: Range, token: u64, asker: &Owner) -> HandedOver {
        let asked = self.holdings.locked().ask(range, token);
        match asked {
            Asked::Busy => return HandedOver::Busy,
            Asked::TooLate => return HandedOver::TooLate,
            Asked::Free => {
                // An answer may have been lost.
                let before = self.handed_over.locked().get(&range).copied();
                let left = before.filter(|before| before.0 == token);
                return HandedOver::Free(left.map_or_else(Left::default, |before| before.1));
            }
            Asked::Close => {}
        }
        self.changed();
        let had_store = self.close(range).await;
        let letters: Vec<Letter<K, M>> = self.line(range).left.locked().drain(..).collect();
        let left = Left {
            messages: letters.len() as u64,
            had_store,
        };
        self.handed_over.locked().insert(range, (token, left));
        let target: RemoteRef<Parcel<K, M>> =
            self.space.node.remote(&asker.node, &self.parcels_name());
        for letter in letters {
            let (key, message, context) = letter.into_parts();
            let letter = ToDoor::Letter {
                seen: 0,
                key,
                message,
                guard: ReplyGuard::default(),
            };
            let parcel = Parcel {
                range,
                token,
                letter,
            };
            let context = context.unwrap_or_default();
            if let Err(error) = target.tell_with(parcel, context).await {
                self.counts.lost.fetch_add(1, Ordering::Relaxed);
                tracing::warn!(kind = self.name(), %range, %error, "a message that an entity had accepted did not reach the next owner");
            }
        }
        self.closed(range);
        HandedOver::Free(left)
    }
}
