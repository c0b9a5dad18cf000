//! Takes ranges over, opens them, and hands them off.
//!
//! A node takes a range over in these steps:
//!
//! 1. It [flushes](super::flush) the messages that it has sent for the range, unless the owner was
//!    lost.
//! 2. It asks each previous owner to close the range.
//! 3. It waits until the entity types that share its stores have come this far. It then opens the
//!    range's store, if a previous owner had it open.
//! 4. It waits for the messages that were queued at the previous owners.
//! 5. It opens the shards, with those messages at the head of their queues.
//!
//! No step waits for a node that has lost its session.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use treewarden_base::backoff::grown;
use treewarden_base::join::join_all;
use treewarden_base::lease::Token;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef};
use treewarden_entities::ShardId;
use treewarden_runtime::MessageContext;
use treewarden_runtime::plumbing::erased;

use super::versions::Relation;
use super::wire::{Command, HandedOver, HandoffMsg, HandoffSummary, IngressMsg};
use super::{Envelope, Obstacle, RemoteKey, ShardedKind};
use crate::holdings::{self, Asked, Stage};
use crate::table::{Owner, Range};

/// The first pause after a failed handoff request or a failure to open a shard.
const BACKOFF_MIN: Duration = Duration::from_millis(20);
/// The longest pause after a failed handoff request or a failure to open a shard.
const BACKOFF_MAX: Duration = Duration::from_secs(1);
/// The pause before a request is repeated to an owner that is already closing the range.
const BUSY_PAUSE: Duration = Duration::from_millis(5);
/// The shortest time without progress after which announced messages count as lost.
const HANDOFF_IDLE_MIN: Duration = Duration::from_secs(5);
/// How long a move waits for the store of its range to open.
const WARM_TIMEOUT: Duration = Duration::from_millis(500);

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    /// Starts to take over and to close ranges as the current assignment and session require.
    pub(super) fn follow_table(&self) {
        // The lock is held throughout, so that a task that closes a range finds the task taking it.
        let mut taking = self.taking.locked();
        let table = self.state.table();
        let session = self.state.session();
        let commands = self.holdings.locked().follow(&table, session.as_ref());
        // This comes first, so that no message follows a handoff request on a cached route.
        self.changed();
        for command in commands {
            let kind = self.myself();
            match command {
                holdings::RangeCommand::Take { range, token } => {
                    let take = tokio::spawn(erased(async move { kind.take(range, token).await }));
                    taking.insert(range, take);
                }
                holdings::RangeCommand::Close { range } => {
                    tokio::spawn(erased(async move {
                        kind.close(range).await;
                        kind.closed(range);
                    }));
                }
            }
        }
    }

    /// Takes a range over from its previous owners, and opens it with the fencing token `token`.
    async fn take(&self, range: Range, token: u64) {
        // If the session has ended since this task was started, `follow_table` closes the range.
        let Some(me) = self.state.session() else {
            return;
        };

        // The obstacle tells the coordinator that this node is waiting for other nodes.
        self.obstacles.locked().insert(range, Obstacle::Handoff);
        let place = self.state.table().place(range).clone();
        // After a loss there is no order to keep, and a flush could deadlock: an earlier owner may
        // already be forwarding to this node, and waiting for it to open the range.
        if !place.was_lost() {
            // The previous owners need no flush, because the handoff request follows all messages.
            while !self.flush_range(range, &place.from, &self.state.name).await {}
        }

        let handoffs = self.request_handoffs(range, token, &me).await;
        let had_store = handoffs.iter().any(|(_, summary)| summary.had_store);

        // Opening the store fences its previous owner, so all types in it must have stopped there.
        if let Some(stores) = &self.stores {
            if had_store {
                // If the store is missing, this node then refuses it instead of creating an empty
                // one.
                stores.expect_store(range);
            }
            // The other types report what holds them up.
            self.obstacles.locked().remove(&range);
            let kind = self.attached().0.kind();
            // This waits until the other entity types of these stores have reached this point.
            stores.arrive(kind, range, Token(token)).await;
            self.obstacles.locked().insert(range, Obstacle::Handoff);
            if had_store {
                // As part of the move, few stores open at a time, and mostly before a caller
                // arrives. If it takes longer, the entities wait for the store themselves.
                let _ = timeout(WARM_TIMEOUT, stores.warm(range, Token(token))).await;
            }
        }

        self.await_handoff(range, token, &handoffs).await;
        self.obstacles.locked().remove(&range);
        let received = self.received.locked().remove(&(range, token));
        // They are older than any message of the same sender that is still pending here. The second
        // `flatten` drops the `None` of each message that was refused.
        self.prepend_pending(range, received.into_iter().flatten().flatten().collect());

        self.open_shards(range, token).await;
        if let Some(stores) = &self.stores {
            // The last entity type to open the range starts its background work.
            stores.opened(range, Token(token));
        }

        // The range is open here, which proves that all messages that this node has sent for it
        // have arrived.
        self.queue(range).mark_flushed();
        self.holdings.locked().opened(range, token);
        self.changed();
        // This asks the coordinator to poll the nodes now.
        self.state.nudge();
    }

    /// Asks each previous owner to close the range, until it has done so or lost its session.
    ///
    /// Returns the summary of each owner that has closed it. The summary is empty for an owner that
    /// does not run this entity type. A lost owner has no summary.
    async fn request_handoffs(
        &self,
        range: Range,
        token: u64,
        me: &Owner,
    ) -> Vec<(Owner, HandoffSummary)> {
        let mut done: Vec<(Owner, HandoffSummary)> = Vec::new();
        let mut failures = 0;
        loop {
            // The assignment is read in each round, because it drops the owners that are lost.
            let table = self.state.table();
            // This node has closed its own earlier holding before this task started, and would only
            // reply `TooLate` to itself. `from` lists the oldest owner first.
            let must_be_asked =
                |owner: &&Owner| *owner != me && done.iter().all(|(other, _)| *other != **owner);
            let Some(owner) = table.place(range).from.iter().find(must_be_asked) else {
                return done;
            };

            let hand_over = |reply| {
                let asker = me.clone();
                IngressMsg::Command(Command::HandOver {
                    token,
                    asker,
                    reply,
                })
            };
            let request = async {
                // `Missing` means that the previous owner does not run this entity type.
                if self.relation(owner).await? == Relation::Missing {
                    return Ok(HandedOver::Free(HandoffSummary::default()));
                }
                let ingress = self.ingress(owner, range);
                // The request has no timeout, because it may be queued behind many messages.
                ingress.ask(hand_over).context(MessageContext::new()).await
            };
            let reply = tokio::select! {
                reply = request => reply,
                // The assignment no longer lists this owner for the range, so no reply is needed.
                () = self.state.until_elsewhere(range, owner) => continue,
            };

            // The health check reports a failed request as the reason why the range is stuck.
            let obstacle = match &reply {
                Ok(_) => Obstacle::Handoff,
                Err(error) => Obstacle::Failed(format!("the handoff from {owner} fails: {error}")),
            };
            self.obstacles.locked().insert(range, obstacle);

            match reply {
                Ok(HandedOver::Free(summary)) => done.push((owner.clone(), summary)),
                Ok(HandedOver::Busy) => sleep(BUSY_PAUSE).await,
                // After `TooLate`, a newer assignment will end this task.
                Ok(HandedOver::TooLate) | Err(_) => {
                    failures += 1;
                    let pause = grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures);
                    let _ = timeout(pause, self.state.until_elsewhere(range, owner)).await;
                }
            }
        }
    }

    /// Waits for the messages that the previous owners have announced, as long as more arrive.
    ///
    /// The messages go to the handoff receiver, a separate endpoint, so they can arrive after the
    /// reply that announces them.
    async fn await_handoff(&self, range: Range, token: u64, handoffs: &[(Owner, HandoffSummary)]) {
        let expected: u64 = handoffs.iter().map(|(_, summary)| summary.messages).sum();
        let arrived = || {
            let received = self.received.locked();
            let messages = received.get(&(range, token));
            messages.map_or(0, |all| all.len() as u64)
        };

        // The timeout starts again with each message, so a long queue is not cut short.
        let idle_max = HANDOFF_IDLE_MIN.max(self.state.config.hand_over);
        let all_arrive = async {
            let mut news = self.news.subscribe();
            while let before = arrived()
                && before < expected
            {
                let more = async { while arrived() == before && news.changed().await.is_ok() {} };
                if timeout(idle_max, more).await.is_err() {
                    return;
                }
            }
        };

        // The rest cannot arrive once all senders are lost, so that also ends the wait.
        let senders = handoffs.iter().filter(|(_, summary)| summary.messages > 0);
        let all_lost = join_all(senders.map(|(owner, _)| self.state.until_elsewhere(range, owner)));
        tokio::select! {
            () = all_arrive => {}
            _ = all_lost => {}
        }

        let missing = expected.saturating_sub(arrived());
        if missing > 0 {
            tracing::warn!(kind = self.name(), %range, missing, "opening a range without some messages that its previous owner had accepted");
        }
    }

    /// Counts a refused message of a handoff as arrived, so that the move does not wait for it.
    pub(super) fn skip_handed_over(&self, range: Range, token: u64) {
        if self.stage(range) == Stage::Taken(token) {
            self.received
                .locked()
                .entry((range, token))
                .or_default()
                .push(None);
            self.changed();
        }
    }

    fn prepend_pending(&self, range: Range, envelopes: Vec<Envelope<K, M>>) {
        let pending = &mut self.queue(range).pending().messages;
        let later = std::mem::replace(pending, envelopes.into());
        pending.extend(later);
    }

    /// Opens the shards of a range. It retries until the coordinator reassigns the range.
    async fn open_shards(&self, range: Range, token: u64) {
        for shard in range.shards() {
            let mut failures = 0;
            while !self.open_shard(shard, token).await {
                failures += 1;
                sleep(grown(BACKOFF_MIN, BACKOFF_MAX, 2.0, failures)).await;
            }
        }
    }

    /// Opens a shard, and records the outcome for the health check.
    async fn open_shard(&self, shard: ShardId, token: u64) -> bool {
        let error = self.shards().open(shard, Token(token)).await.err();
        *self.open_error.locked() = error;
        error.is_none()
    }

    /// Removes the pending messages of a shard that is being opened, and returns them in order.
    ///
    /// The shard's host calls this, because the host can add pending messages until then.
    pub(super) fn pending_for(&self, shard: ShardId) -> Vec<Envelope<K, M>> {
        let range = Range::of(shard);
        // The shard is being reopened, possibly by a task that has already taken the first message.
        if matches!(self.stage(range), Stage::Open(_)) {
            return Vec::new();
        }
        let pending = &mut self.queue(range).pending().messages;
        let is_for_shard = |envelope: &Envelope<K, M>| ShardId::of(&envelope.key) == shard;
        let (own, others): (Vec<_>, Vec<_>) = pending.drain(..).partition(is_for_shard);
        pending.extend(others);
        own
    }

    /// Opens the shards of an open range again, after the hosts of the entities have restarted.
    pub(super) async fn reopen(&self, range: Range) {
        // `close` closes the shards under this lock, so none is reopened after it.
        let _passing = self.parked(range).passing.lock().await;
        for shard in range.shards() {
            let Stage::Open(token) = self.stage(range) else {
                return;
            };
            if !self.open_shard(shard, token).await {
                return;
            }
        }
    }

    /// Stops the task that takes a range, and all its entities. Returns whether its store was open.
    ///
    /// The messages that this node has accepted but not handled are pending afterwards.
    async fn close(&self, range: Range) -> bool {
        // The task must have ended first, or it could open a shard after this has closed it.
        let taking = self.taking.locked().remove(&range);
        if let Some(taking) = taking {
            taking.abort();
            let _ = taking.await;
        }
        self.obstacles.locked().remove(&range);

        // `closes_by` is set after the session has ended, and can leave less time than a handoff.
        let hand_over_ends = Instant::now() + self.state.config.hand_over;
        let deadline = self
            .state
            .closes_by()
            .map_or(hand_over_ends, |by| by.min(hand_over_ends));

        // The background work is signaled first, so that it winds down while the entities stop.
        if let Some(stores) = &self.stores {
            stores.announce_leaving(range);
        }
        let close_all = || {
            join_all(
                range
                    .shards()
                    .map(|shard| self.shards().close(shard, deadline)),
            )
        };
        close_all().await;

        // With this lock, no parked message is being delivered, and no shard is being reopened.
        let passing = self.parked(range).passing.lock().await;
        // The second round collects the messages that were in the hosts' mailboxes.
        close_all().await;
        // The parked messages are not delivered here. They join the range's pending messages.
        self.unpark(range);
        drop(passing);

        // The store is left only now, because the entities can write until they have stopped.
        let had_store = match &self.stores {
            Some(stores) => {
                // `deadline` applies to the background work. Closing the store gets its own time
                // limit.
                let limit = self.state.config.hand_over;
                stores.leave(self.name(), range, deadline, limit).await
            }
            None => false,
        };

        // Messages from previous owners are forwarded to the next owner.
        let mut received = self.received.locked();
        let received = received.extract_if(|key, _| key.0 == range);
        self.prepend_pending(range, received.flat_map(|(_, all)| all).flatten().collect());
        had_store
    }

    fn closed(&self, range: Range) {
        self.holdings.locked().closed(range);
        self.follow_table();
        self.forward_pending(range);
    }

    /// Handles the handoff request of a range's next owner.
    pub(super) async fn hand_over(&self, range: Range, token: u64, asker: &Owner) -> HandedOver {
        let asked = self.holdings.locked().ask(range, token);
        match asked {
            Asked::Busy => return HandedOver::Busy,
            Asked::TooLate => return HandedOver::TooLate,
            Asked::Free => {
                // The reply to an earlier request may have been lost.
                let before = self.handed_over.locked().get(&range).copied();
                let before = before.filter(|before| before.0 == token);
                return HandedOver::Free(before.map(|before| before.1).unwrap_or_default());
            }
            Asked::Close => {}
        }
        self.changed();
        let had_store = self.close(range).await;
        let summary = HandoffSummary {
            messages: self.send_handoff(range, token, asker).await,
            had_store,
        };
        self.handed_over.locked().insert(range, (token, summary));
        self.closed(range);
        HandedOver::Free(summary)
    }

    /// Closes a range if its next owner lacks this entity type. That node requests only its own
    /// types, and then opens the store that they may share with this one.
    pub(super) async fn hand_over_if_missing(&self, range: Range, token: u64, next: &Owner) {
        if self.stage(range) != Stage::Away && self.relation(next).await == Ok(Relation::Missing) {
            while self.hand_over(range, token, next).await == HandedOver::Busy {
                sleep(BUSY_PAUSE).await;
            }
        }
    }

    /// Sends the pending messages to the next owner, and returns how many were sent. If that node
    /// is lost or does not respond, the rest stays pending.
    async fn send_handoff(&self, range: Range, token: u64, next: &Owner) -> u64 {
        if self.queue(range).pending().messages.is_empty() {
            return 0;
        }
        let Ok(relation) = self.relation(next).await else {
            return 0;
        };

        let target: RemoteRef<HandoffMsg<K, M>> = self.endpoint(next, &self.handoff_name());
        let mut sent = 0;
        while !self.state.is_lost(next) {
            let Some(envelope) = self.queue(range).pending().messages.pop_front() else {
                break;
            };
            // The handoff receiver ignores the assignment version of a message, so it is 0.
            let (envelope, context) = match self.wrap((next, relation), 0, envelope) {
                Ok(wrapped) => wrapped,
                Err(result) => {
                    // The next owner cannot take this message type or version. `Ok` means that an
                    // asker has received that error. A tell has no caller left to inform, so it is
                    // lost.
                    self.counts
                        .lost
                        .fetch_add(u64::from(result.is_err()), Ordering::Relaxed);
                    continue;
                }
            };

            let handoff = HandoffMsg {
                range,
                token,
                envelope,
            };
            let error = tokio::select! {
                biased;
                result = target.tell_with(handoff, context.unwrap_or_default()) => match result {
                    Ok(()) => {
                        sent += 1;
                        continue;
                    }
                    Err(error) => error.to_string(),
                },
                () = self.state.until_lost(next) => format!("{next} has lost its session"),
            };

            self.note_lost_in_handoff(range, &error);
        }
        sent
    }
}
