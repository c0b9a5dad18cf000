//! Sends messages to the entities of other nodes, in the order of each sender.
//!
//! Each range has a [`SendQueue`]. The task that holds its route lock first sends the pending
//! messages, which an entity of this node accepted but did not handle, and then its own message. No
//! task holds the lock while the range has no owner, or while it waits for an entity of this node.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::coop::consume_budget;
use tokio::time::{Instant, timeout_at};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef, RemoteTellError};
use treewarden_entities::ShardId;
use treewarden_entities::internal::{RemoteShards, Session, Telling, Undelivered};
use treewarden_persistence::keep_polled;
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::{MessageContext, TellError};

use super::queue::{Outbound, RouteState, SendQueue, Target, returned};
use super::versions::Relation;
use super::wire::IngressMsg;
use super::{Envelope, RemoteKey, ShardedKind};
use crate::holdings::Stage;
use crate::route::{Next, Route};
use crate::session::Expiry;
use crate::table::{Owner, Range};

/// The longest pause between two attempts to send. A new assignment ends the pause early.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// The result of one attempt to send a message.
enum Attempt<K, M> {
    Done(Result<(), TellError<M>>),
    /// The range is open on this node.
    Here(Envelope<K, M>),
    /// No node can take the message now.
    Later(Envelope<K, M>),
}

/// The origin of a message to [forward](ShardedKind::forward).
#[derive(Clone, Copy)]
pub(super) enum Sender {
    /// A caller on this node.
    Local,
    /// The ingress of the range. The sending node knew the assignment of version `seen`.
    Ingress { seen: u64 },
}

/// The result of [forwarding](ShardedKind::forward) a message.
pub(super) enum Forwarded<K, M> {
    Sent,
    /// The range is open on this node.
    Here(Envelope<K, M>),
    /// The range is not open yet, and the ingress [must not wait](ShardedKind::must_not_wait).
    Early(Envelope<K, M>),
}

/// Takes the messages for shards that are not on this node.
///
/// The reference is weak because the [`ShardedKind`] owns the entities, which own the router.
pub(crate) struct Router<K, M>(Weak<ShardedKind<K, M>>, Arc<Outbound<K, M>>);

impl<K, M> Router<K, M> {
    pub(crate) fn new(kind: &Arc<ShardedKind<K, M>>) -> Self {
        Self(Arc::downgrade(kind), kind.outbound.clone())
    }
}

impl<K: RemoteKey, M: RemoteMessage> RemoteShards<K, M> for Router<K, M> {
    fn tell(&self, envelope: Envelope<K, M>) -> Telling<'_, M> {
        let Err(envelope) = self.tell_at_once(ShardId::of(&envelope.key), envelope) else {
            return Box::pin(async {
                consume_budget().await;
                Ok(())
            });
        };
        Box::pin(async move {
            match self.0.upgrade() {
                Some(kind) => kind.send(envelope).await,
                None => Err(TellError::Gone(envelope.message)),
            }
        })
    }

    #[inline]
    fn tell_at_once(&self, shard: ShardId, envelope: Envelope<K, M>) -> Result<(), Envelope<K, M>> {
        self.1.send_at_once(Range::of(shard), envelope)
    }

    fn try_tell(&self, envelope: Envelope<K, M>) -> Result<(), TellError<M>> {
        match self.0.upgrade() {
            Some(kind) => kind.try_send(envelope),
            None => Err(TellError::Gone(envelope.message)),
        }
    }

    fn hand_over(&self, shard: ShardId, envelopes: Vec<Envelope<K, M>>) {
        if let Some(kind) = self.0.upgrade() {
            kind.keep_for_next(Range::of(shard), envelopes);
        }
    }

    fn opened(&self, shard: ShardId) -> Vec<Envelope<K, M>> {
        let kind = self.0.upgrade();
        kind.map_or_else(Vec::new, |kind| kind.pending_for(shard))
    }

    fn session(&self) -> Option<Arc<dyn Session>> {
        let kind = self.0.upgrade();
        Some(
            kind.map_or_else(Arc::default, |kind| kind.state.expiry.locked().clone())
                as Arc<Expiry>,
        )
    }
}

impl<K: RemoteKey, M: RemoteMessage> ShardedKind<K, M> {
    /// Invalidates the cached routes, and wakes the tasks that wait for a change.
    pub(super) fn changed(&self) {
        self.outbound.invalidate();
        self.news.send_replace(());
    }

    /// Sends a message to the owner of its range, which may be this node by now.
    async fn send(&self, mut envelope: Envelope<K, M>) -> Result<(), TellError<M>> {
        let range = Range::of(ShardId::of(&envelope.key));
        while let Forwarded::Here(local) = self.forward(range, envelope, Sender::Local).await? {
            match self.shards().deliver(local).await {
                Ok(()) => return Ok(()),
                Err(Undelivered::Refused(error)) => return Err(error),
                Err(Undelivered::NotHere(back)) => envelope = back,
            }
        }
        self.queue(range).arm();
        Ok(())
    }

    /// Sends a message to the owner of its range, or returns it if this node is the owner.
    ///
    /// It retries until the delivery timeout or the message's own deadline. The error is then
    /// `Full` if other senders have held the route lock, and `Stopped` if no node could take the
    /// message.
    pub(super) async fn forward(
        &self,
        range: Range,
        mut envelope: Envelope<K, M>,
        sender: Sender,
    ) -> Result<Forwarded<K, M>, TellError<M>> {
        // An ingress must not route by an older assignment than the sending node did, or the
        // message could go back. Version 0 sets no such limit.
        let (is_ingress, seen) = match sender {
            Sender::Local => (false, 0),
            Sender::Ingress { seen } => (true, seen),
        };
        let timeout_ends = Instant::now() + self.state.config.delivery_timeout;
        let own_deadline = envelope.travelling.get().and_then(MessageContext::deadline);
        let deadline =
            own_deadline.map_or(timeout_ends, |own_deadline| own_deadline.min(timeout_ends));

        let mut news: Option<watch::Receiver<()>> = None;
        loop {
            // An ingress always polls its future, but a caller may stop doing so.
            let attempt = if is_ingress {
                self.attempt_in_turn(range, envelope, seen, deadline).await
            } else {
                let kind = self.myself();
                keep_polled(
                    async move { kind.attempt_in_turn(range, envelope, seen, deadline).await },
                )
                .await
            };
            match attempt {
                Attempt::Done(result) => return result.map(|()| Forwarded::Sent),
                Attempt::Here(envelope) => return Ok(Forwarded::Here(envelope)),
                Attempt::Later(back) => envelope = back,
            }

            // After a redirected move, this node's handoff request is queued behind the messages
            // that the previous owner forwards to this ingress, so waiting would deadlock.
            if is_ingress && self.must_not_wait(range) {
                return Ok(Forwarded::Early(envelope));
            }

            // Try once more after subscribing, so that no change is missed.
            let Some(news) = &mut news else {
                news = Some(self.news.subscribe());
                continue;
            };

            let now = Instant::now();
            if now >= deadline {
                self.counts.unowned.fetch_add(1, Ordering::Relaxed);
                return Err(TellError::Stopped(envelope.message));
            }
            let _ = timeout_at(deadline.min(now + RETRY_PAUSE), news.changed()).await;
        }
    }

    /// Waits until `deadline` for the route lock, and then makes one [attempt](Self::attempt).
    async fn attempt_in_turn(
        &self,
        range: Range,
        envelope: Envelope<K, M>,
        seen: u64,
        deadline: Instant,
    ) -> Attempt<K, M> {
        let Ok(mut route) = timeout_at(deadline, self.queue(range).lock()).await else {
            return Attempt::Done(Err(TellError::Full(envelope.message)));
        };

        // Pending messages were accepted earlier, so this one may only follow them.
        if !self.send_pending(range, &mut route).await {
            return Attempt::Later(envelope);
        }
        self.attempt(range, &mut route, envelope, seen).await
    }

    /// Returns whether an ingress would deadlock if it waited for this range to open.
    ///
    /// After a redirected move, this node's handoff request is queued behind messages that the
    /// previous owner forwards to this very ingress.
    pub(super) fn must_not_wait(&self, range: Range) -> bool {
        matches!(self.stage(range), Stage::Taken(_))
            && self.state.table().place(range).is_rerouted()
    }

    /// Sends the pending messages. Returns `false` if no node can take them now.
    pub(super) async fn send_pending(&self, range: Range, route: &mut RouteState<K, M>) -> bool {
        let queue = self.queue(range);
        while !queue.pending().messages.is_empty() {
            // A range that is closing or opening can still add messages.
            if matches!(self.stage(range), Stage::Closing(_) | Stage::Taken(_)) {
                return false;
            }
            let Some(envelope) = queue.pending().messages.pop_front() else {
                break;
            };
            let sent = match self.attempt(range, route, envelope, 0).await {
                Attempt::Done(result) => result.map_err(Undelivered::Refused),
                Attempt::Here(envelope) => self.shards().deliver_accepted(envelope).await,
                Attempt::Later(envelope) => Err(Undelivered::NotHere(envelope)),
            };
            match sent {
                Ok(()) => {}
                Err(Undelivered::Refused(_)) => {
                    self.counts.lost.fetch_add(1, Ordering::Relaxed);
                }
                Err(Undelivered::NotHere(envelope)) => {
                    queue.pending().messages.push_front(envelope);
                    return false;
                }
            }
        }
        true
    }

    /// Returns where the messages of a range go now, and the version of the assignment.
    fn next(&self, range: Range, history: &mut Route, seen: u64) -> (Next, u64) {
        let stage = self.stage(range);
        let table = self.state.table();
        if table.version() < seen && !matches!(stage, Stage::Open(_)) {
            return (Next::Wait, seen);
        }
        let session = self.state.session();
        let next = match history.next(table.place(range), session.as_ref(), stage) {
            // This node owned the range in an earlier session.
            Next::To(owner) if owner.node.name == self.state.name => Next::Wait,
            next => next,
        };
        (next, table.version())
    }

    /// Makes one attempt to route a message. `seen` is the oldest assignment version that may be
    /// used to forward it.
    async fn attempt(
        &self,
        range: Range,
        route: &mut RouteState<K, M>,
        envelope: Envelope<K, M>,
        seen: u64,
    ) -> Attempt<K, M> {
        // The loop repeats after a flush, or after the owner's relation was learned, because the
        // route may have changed during that wait.
        loop {
            // The counter is read before the route, so a concurrent change invalidates the target.
            let changes = self.outbound.changes.load(Ordering::Acquire);
            let is_valid =
                |target: &Arc<Target<K, M>>| target.changes == changes && target.version >= seen;
            if route.target.as_ref().is_some_and(is_valid) {
                return self.tell(range, route, envelope).await;
            }

            let (next, version) = self.next(range, &mut route.history, seen);
            match next {
                Next::Wait => return Attempt::Later(envelope),
                Next::Here if self.shards().is_open(ShardId::of(&envelope.key)) => {
                    return Attempt::Here(envelope);
                }
                Next::Here => {
                    // The range is open on this node, but a restart of the entities' hosts has
                    // closed the shard.
                    self.reopen(range).await;
                    return Attempt::Later(envelope);
                }
                Next::Flush(old) => {
                    if !self.flush(range, route, &old, &self.state.name).await {
                        return Attempt::Later(envelope);
                    }
                }
                Next::To(owner) => {
                    // The relation tells whether the owner runs this entity type with a compatible
                    // message version. It is requested once for each session of the owner.
                    if let Some(relation) = self.known_relation(&owner) {
                        self.set_target(range, route, (owner, relation), version, changes);
                        return self.tell(range, route, envelope).await;
                    }

                    let is_learned = tokio::select! {
                        relation = self.relation(&owner) => relation.is_ok(),
                        () = self.state.until_elsewhere(range, &owner) => false,
                    };
                    // A reply is not cached if another session of that node has taken its place.
                    // Without the second check, this loop would keep asking.
                    if !is_learned || self.known_relation(&owner).is_none() {
                        return Attempt::Later(envelope);
                    }
                }
            }
        }
    }

    fn set_target(
        &self,
        range: Range,
        route: &mut RouteState<K, M>,
        (owner, relation): (Owner, Relation),
        version: u64,
        changes: u64,
    ) {
        let before = route.target.take().filter(|target| target.owner == owner);
        let ingress = match before {
            Some(target) => target.ingress.clone(),
            None => self.ingress(&owner, range),
        };
        route.target = Some(Arc::new(Target {
            owner,
            relation,
            ingress,
            version,
            changes,
        }));
    }

    /// Sends a message to the ingress of `route.target`, which the caller has set.
    async fn tell(
        &self,
        range: Range,
        route: &mut RouteState<K, M>,
        envelope: Envelope<K, M>,
    ) -> Attempt<K, M> {
        let RouteState { history, target } = route;
        let target = target.as_ref().expect("the caller has set the target");
        let to = (&target.owner, target.relation);
        let (message, context) = match self.wrap(to, target.version, envelope) {
            Ok(wrapped) => wrapped,
            // The owner cannot take this message type or version, so there is no retry.
            Err(result) => return Attempt::Done(result),
        };

        // Record it first, because the message may be in flight when this future is dropped.
        history.sent(&target.owner);
        let mut telling = match &context {
            Some(context) => target.ingress.tell_with(message, context.clone()),
            None => target.ingress.tell(message),
        };
        let result = tokio::select! {
            biased;
            result = &mut telling => result,
            // A lost owner would never grant the credit that the message waits for.
            () = self.state.until_elsewhere(range, &target.owner) => match telling.cancel() {
                Some(message) => Err(RemoteTellError::Disconnected(message)),
                // The link has taken the message already, so it must not be sent again.
                None => Ok(()),
            },
        };

        let Err(error) = result else {
            self.counts.sent.fetch_add(1, Ordering::Relaxed);
            return Attempt::Done(Ok(()));
        };
        match self.permanent_error(range, error) {
            Ok(error) => Attempt::Done(Err(error)),
            Err(mut envelope) => {
                // The link returns the message without its context, which the retry needs.
                envelope.travelling = context.into();
                Attempt::Later(envelope)
            }
        }
    }

    /// Sends or delivers a message without waiting, and without a retry.
    fn try_send(&self, envelope: Envelope<K, M>) -> Result<(), TellError<M>> {
        let range = Range::of(ShardId::of(&envelope.key));
        // The message must not overtake pending messages, or a sender that holds the route lock.
        let Some(mut route) = self.queue(range).try_lock_idle() else {
            return Err(TellError::Full(envelope.message));
        };

        // This caller cannot wait, so each case that needs a wait is reported as `Full`.
        let changes = self.outbound.changes.load(Ordering::Acquire);
        let is_stale = |target: &Arc<Target<K, M>>| target.changes != changes;
        if route.target.as_ref().is_none_or(is_stale) {
            // The caller is on this node, so there is no minimum version of the assignment.
            match self.next(range, &mut route.history, 0) {
                (Next::To(owner), version) => {
                    // The service task asks each new owner.
                    let Some(relation) = self.known_relation(&owner) else {
                        return Err(TellError::Full(envelope.message));
                    };
                    self.set_target(range, &mut route, (owner, relation), version, changes);
                }
                (Next::Here, _) => {
                    let delivered = self.shards().try_deliver(envelope);
                    return delivered.map_err(|error| match error {
                        Undelivered::Refused(error) => error,
                        Undelivered::NotHere(envelope) => TellError::Full(envelope.message),
                    });
                }
                (Next::Flush(_), _) => {
                    drop(route);
                    self.flush_in_background(range);
                    return Err(TellError::Full(envelope.message));
                }
                (Next::Wait, _) => return Err(TellError::Full(envelope.message)),
            }
        }

        let RouteState { history, target } = &mut *route;
        let target = target.as_ref().expect("the target was set above");
        let to = (&target.owner, target.relation);
        let (message, context) = match self.wrap(to, target.version, envelope) {
            Ok(wrapped) => wrapped,
            Err(result) => return result,
        };
        let result = match context {
            Some(context) => target.ingress.try_tell_with(message, context),
            None => target.ingress.try_tell(message),
        };

        let Err(error) = result else {
            // Unlike in `tell`, this can follow the send, because nothing can cancel this function.
            history.sent(&target.owner);
            self.counts.sent.fetch_add(1, Ordering::Relaxed);
            return Ok(());
        };
        // Where `tell` would retry, the caller gets `Full` if the link has no capacity, and
        // otherwise `Stopped`.
        let is_full = matches!(error, RemoteTellError::Full(_));
        Err(match self.permanent_error(range, error) {
            Ok(error) => error,
            Err(envelope) if is_full => TellError::Full(envelope.message),
            Err(envelope) => TellError::Stopped(envelope.message),
        })
    }

    /// Returns the caller's error if a retry cannot succeed, and otherwise the message.
    fn permanent_error(
        &self,
        range: Range,
        error: RemoteTellError<IngressMsg<K, M>>,
    ) -> Result<TellError<M>, Envelope<K, M>> {
        match error {
            RemoteTellError::TooLarge { .. } | RemoteTellError::Unencodable { .. } => {
                self.note_unencodable(range, &error);
                Ok(TellError::TooHeavy(returned(error).message))
            }
            RemoteTellError::ShutDown(_) => Ok(TellError::Gone(returned(error).message)),
            error => Err(returned(error)),
        }
    }

    /// Keeps the messages that entities had accepted when their shard was closed.
    fn keep_for_next(&self, range: Range, envelopes: Vec<Envelope<K, M>>) {
        if envelopes.is_empty() {
            return;
        }
        self.queue(range).pending().messages.extend(envelopes);
        if !matches!(self.stage(range), Stage::Closing(_)) {
            self.forward_pending(range);
        }
    }

    /// Sends the pending messages in the background, as soon as a node can take them.
    pub(super) fn forward_pending(&self, range: Range) {
        if self.queue(range).pending().messages.is_empty() {
            return;
        }
        let kind: Arc<Self> = self.myself();
        tokio::spawn(erased(async move {
            let deadline = Instant::now() + kind.state.config.delivery_timeout;
            while Instant::now() < deadline {
                let mut news = kind.news.subscribe();
                let mut route = kind.queue(range).lock().await;
                if kind.send_pending(range, &mut route).await {
                    return;
                }
                drop(route);
                let _ = tokio::time::timeout(RETRY_PAUSE, news.changed()).await;
            }
            let lost = std::mem::take(&mut kind.queue(range).pending().messages).len() as u64;
            kind.counts.lost.fetch_add(lost, Ordering::Relaxed);
            tracing::warn!(kind = kind.name(), %range, lost, "dropped accepted messages, because no node took over their range in time");
        }));
    }

    pub(super) fn queue(&self, range: Range) -> &SendQueue<K, M> {
        self.outbound.queue(range)
    }

    pub(super) fn stage(&self, range: Range) -> Stage {
        self.holdings.locked().stage(range)
    }

    pub(super) fn ingress(&self, owner: &Owner, range: Range) -> RemoteRef<IngressMsg<K, M>> {
        self.endpoint(owner, &format!("{}/{range}", self.endpoint_prefix()))
    }
}
