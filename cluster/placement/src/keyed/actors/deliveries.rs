//! How a call gets from the ingress actor of its bucket into the mailbox of its key.
//!
//! The ingress actor never waits, because that would hold up the other keys. A call that finds the
//! mailbox full or closed joins the key's [`Backlog`], and a task moves that into the mailbox in order.
//! While the backlog is long, the host holds the key's [`full_name`], so senders wait for a [`Turn`].

use std::{
    collections::VecDeque,
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::{
    sync::oneshot,
    time::{Instant, sleep},
};
use treewarden_base::{sync::MutexExt, task};
use treewarden_cluster::{
    internal::{KeyedCall, OpenReplies, Turn, full_name},
    remote::RemoteMessage,
};
use treewarden_runtime::{
    ActorRef, AskError, DeadLetterReason, MessageContext, Reply, TellError,
    plumbing::guest::{self, Travelling},
};

use super::{Actors, Phase, State, log_limited};

/// From this length of a backlog until it is empty, senders wait for their turns.
const BACKLOG_FULL: usize = 256;

/// Further calls become dead letters. The rest above [`BACKLOG_FULL`] is for asks, and for the tells
/// that are sent before their node has learned of the backlog.
const BACKLOG_MAX: usize = 65_536;

/// The replies of this many dropped asks are found in one pass over a bucket.
const DROPPED_ASKS_MAX: usize = 1024;

/// The bounds of the pause before a mailbox is offered a tell again that it has refused.
const OFFER_PAUSE_MIN: Duration = Duration::from_millis(1);
const OFFER_PAUSE_MAX: Duration = Duration::from_millis(50);

/// What waits for the mailbox of one key. It exists while its task runs.
pub(super) struct Backlog<M> {
    calls: VecDeque<Call<M>>,
    /// The number of calls that have left `calls`.
    taken: usize,
    /// Each turn is granted when `taken` has reached its number.
    turns: VecDeque<(usize, Reply<()>)>,
    /// The holder of the key's full name. That name therefore ends when the bucket moves.
    ingress: ActorRef<KeyedCall<M>>,
    has_full_name: bool,
    is_stalled: bool,
}

struct Call<M> {
    message: M,
    /// Unlike `travelling.is_request`, this is not set for a tell from another node.
    is_ask: bool,
    travelling: Travelling,
    replies: Weak<OpenReplies>,
}

/// A delivery to the actor of a key, which is not removed until this value is dropped.
struct Receiver<'a, M: RemoteMessage> {
    actors: &'a Arc<Actors<M>>,
    key: &'a Arc<str>,
    actor: ActorRef<M>,
    exits: u64,
    is_failing: bool,
}

impl<M: RemoteMessage> Actors<M> {
    /// Puts a call into the mailbox or the backlog of its key, or counts it as a dead letter.
    pub(in crate::keyed) fn deliver(
        self: &Arc<Self>,
        call: KeyedCall<M>,
        travelling: Travelling,
        ingress: impl FnOnce() -> ActorRef<KeyedCall<M>>,
    ) {
        let is_ask = call.is_ask();
        let key = call.key;
        let Some(message) = call.message else {
            return self.abandon(call.ask);
        };
        let mut call = Call {
            message,
            is_ask,
            travelling,
            replies: call.replies,
        };

        // Only this method creates a backlog, so none can appear in between.
        let has_backlog = self.state.locked().backlogs.contains_key(&key);
        if !has_backlog && let Ok(receiver) = self.receiver(&key, &call.replies) {
            let context = call.travelling.get().map(MessageContext::once_more);
            let is_request = call.travelling.is_request;
            match guest::try_pass_on(&receiver.actor, call.message, context, is_request) {
                Ok(()) => return,
                Err(error) => call.message = error.into_message(),
            }
        }

        let mut state = self.state.locked();
        let backlog = state.backlogs.entry(key.clone()).or_insert_with(|| {
            task::detach(self.clone().work_off(key.clone()));
            Backlog::new(ingress())
        });

        // A tell has been accepted, and is kept even for a stalled key. An ask can still fail.
        let is_refused = backlog.is_stalled && call.is_ask;
        if is_refused || backlog.calls.len() >= BACKLOG_MAX {
            drop(state);
            return self.discard(&key, call, DeadLetterReason::DroppedNewest);
        }
        backlog.calls.push_back(call);

        // The claim is repeated, because the previous host of the key may have won a conflict.
        if backlog.calls.len().is_multiple_of(BACKLOG_FULL) {
            self.claim_full_name(&key, backlog);
        }
    }

    /// Records that the caller of an ask has dropped it.
    pub(in crate::keyed) fn abandon(&self, ask: u64) {
        let mut state = self.state.locked();
        state.dropped_asks.insert(ask);
        if state.dropped_asks.len() >= DROPPED_ASKS_MAX || state.leaving.is_some() {
            state.abandon_dropped_asks();
        }
    }

    pub(in crate::keyed) fn queue_turn(&self, Turn { key, granted }: Turn) {
        let mut state = self.state.locked();
        match state.backlogs.get_mut(&*key) {
            Some(backlog) if !backlog.is_stalled && backlog.turns.len() < BACKLOG_MAX => {
                let number = backlog.taken + backlog.calls.len();
                backlog.turns.push_back((number, granted));
            }
            Some(_) => granted.refuse(AskError::Refused),
            None => granted.send(()),
        }
    }

    fn claim_full_name(&self, key: &str, backlog: &mut Backlog<M>) {
        if backlog.ingress.is_gone() {
            return;
        }

        // If the directory is full, only the limit of the backlog remains, and that is logged.
        let name = full_name(&self.settings.name, key);
        let groups = self.settings.node.groups();
        backlog.has_full_name |= groups.register(&name, &backlog.ingress).is_ok();
    }

    async fn work_off(self: Arc<Self>, key: Arc<str>) {
        while let Some(call) = self.next_call(&key) {
            self.deliver_waiting(&key, call).await;
        }
    }

    /// Grants the turns that are due, and takes the next call. Removes a backlog that is empty.
    fn next_call(self: &Arc<Self>, key: &Arc<str>) -> Option<Call<M>> {
        let mut state = self.state.locked();
        let backlog = state.backlogs.get_mut(key)?;
        backlog.is_stalled = false;
        let due = (backlog.turns).partition_point(|(number, _)| *number <= backlog.taken);
        for (_, granted) in backlog.turns.drain(..due) {
            granted.send(());
        }

        let call = backlog.calls.pop_front();
        backlog.taken += 1;
        if call.is_none() {
            if state.backlogs.remove(key)?.has_full_name {
                let name = full_name(&self.settings.name, key);
                self.settings.node.groups().unregister(&name);
            }
            self.settle(&mut state, key);
        }
        call
    }

    async fn deliver_waiting(self: &Arc<Self>, key: &Arc<str>, mut call: Call<M>) {
        let reason = loop {
            let receiver = match self.receiver(key, &call.replies) {
                Ok(receiver) => receiver,
                Err(reason) => break reason,
            };
            let context = call.travelling.get().map(MessageContext::once_more);
            let is_request = call.travelling.is_request;

            // Each mailbox load of a failing factory would have its own round of retries.
            let told = if receiver.is_failing {
                guest::try_pass_on(&receiver.actor, call.message, context, is_request)
            } else {
                let mut tell = guest::pass_on(&receiver.actor, call.message, context, is_request);
                tokio::select! {
                    biased;
                    told = &mut tell => told,
                    () = self.stall(key, &receiver.actor) => tell.await,
                }
            };

            let told = match told {
                Err(TellError::Full(message)) if !call.is_ask && receiver.keeps_refused_tells() => {
                    self.refuse_calls(key);
                    receiver.offer_again(message, &call.travelling).await
                }
                told => told,
            };

            let Err(error) = told else {
                return;
            };
            let reason = match error {
                TellError::Stopped(_) => DeadLetterReason::Stopped,
                TellError::Gone(_) => DeadLetterReason::Gone,
                TellError::TooHeavy(request) if call.is_ask => {
                    return guest::refuse(receiver.actor.too_heavy(), request);
                }
                TellError::Full(_) | TellError::TooHeavy(_) => DeadLetterReason::DroppedNewest,
            };
            call.message = error.into_message();
            if reason != DeadLetterReason::Stopped || !receiver.wait_until_reopened().await {
                break reason;
            }
        };
        self.discard(key, call, reason);
    }

    /// Marks the key as stalled once its mailbox has made no progress for the timeout. The time of
    /// a handover does not count.
    async fn stall(&self, key: &str, actor: &ActorRef<M>) {
        self.inheritance.wait_for(key, None).await;
        loop {
            let queued = actor.queue_depth();
            let consumed = actor.consumed();
            sleep(self.settings.stall_timeout).await;

            // The depth alone shows no progress if other senders refill each free slot.
            if actor.queue_depth() >= queued && actor.consumed() <= consumed {
                break;
            }
        }

        self.refuse_calls(key);
        log_limited!(
            self.settings.provider,
            warn,
            "a full mailbox took no message within the `stall_timeout`; calls are refused until it does",
            path = &*self.path_of(key)
        );
    }

    /// Makes the senders of a key get their calls back, until its mailbox has taken the current one.
    fn refuse_calls(&self, key: &str) {
        if let Some(backlog) = self.state.locked().backlogs.get_mut(key) {
            backlog.is_stalled = true;
            self.claim_full_name(key, backlog);
            for (_, granted) in backlog.turns.drain(..) {
                granted.refuse(AskError::Refused);
            }
        }
    }

    /// Begins a delivery, and creates the actor if necessary.
    fn receiver<'a>(
        self: &'a Arc<Self>,
        key: &'a Arc<str>,
        replies: &Weak<OpenReplies>,
    ) -> Result<Receiver<'a, M>, DeadLetterReason> {
        let mut state = self.state.locked();
        let is_new = !state.entries.contains_key(key);
        if state.is_interrupted || (is_new && !state.may_start()) {
            return Err(DeadLetterReason::Stopped);
        }
        if is_new && self.is_beyond_limit(key) {
            return Err(DeadLetterReason::DroppedNewest);
        }

        let entry = self.add_entry(&mut state, key, None);
        let entry = entry.ok_or(DeadLetterReason::Stopped)?;
        entry.is_receiving = true;
        entry.called_at = Instant::now();
        entry.finishing = None;
        entry.progress.note_call();
        if replies.strong_count() > 0 {
            // Removing the answered ones only before the list would grow keeps the cost constant.
            if entry.open_replies.len() == entry.open_replies.capacity() {
                entry.open_replies.retain(|open| open.strong_count() > 0);
                entry.open_replies.reserve(entry.open_replies.len());
            }
            entry.open_replies.push(replies.clone());
        }
        Ok(Receiver {
            actors: self,
            key,
            actor: entry.actor.clone(),
            exits: entry.exits,
            is_failing: entry.is_failing,
        })
    }

    /// Returns whether a key without an actor must not get one. A key that moves here always does.
    fn is_beyond_limit(&self, key: &str) -> bool {
        self.settings.active_keys() >= self.settings.keys_max
            && self.inheritance.pending().is_empty()
            && !self.inheritance.states.has_state(key)
    }

    /// Passes a call that no actor of this bucket will handle to the heir, or counts it.
    fn discard(&self, key: &str, call: Call<M>, reason: DeadLetterReason) {
        let state = self.state.locked();
        let departure = state
            .leaving
            .as_ref()
            .and_then(|it| it.departure(key).cloned());
        drop(state);
        let context = call.travelling.get();
        if departure.is_some_and(|it| it.takes_from_backlog(&call.message, context, call.is_ask)) {
            return guest::give_up(AskError::Dead, call.message, &call.travelling);
        }

        self.settings.count_dead_letter(reason);
        let path = || self.path_of(key);
        if reason == DeadLetterReason::DroppedNewest && !call.is_ask {
            log_limited!(
                self.settings.provider,
                warn,
                "a tell became a dead letter, because its key has no capacity or its host has `keys_max` keys",
                path = &*path()
            );
        }
        let system = self.settings.node.system();
        guest::discard(system, path, call.message, call.travelling, reason);
    }
}

impl<M> State<M> {
    /// Marks the replies of the dropped asks as no longer awaited.
    pub(super) fn abandon_dropped_asks(&mut self) {
        let dropped = std::mem::take(&mut self.dropped_asks);
        if dropped.is_empty() {
            return;
        }

        let delivered = self.entries.values().flat_map(|entry| &entry.open_replies);
        let waiting = self.backlogs.values().flat_map(|backlog| &backlog.calls);
        let all = delivered.chain(waiting.map(|call| &call.replies));
        for replies in all.filter_map(Weak::upgrade) {
            replies.abandon_if(|ask| dropped.contains(ask));
        }
    }
}

impl<M> Backlog<M> {
    fn new(ingress: ActorRef<KeyedCall<M>>) -> Self {
        Self {
            calls: VecDeque::new(),
            taken: 0,
            turns: VecDeque::new(),
            ingress,
            has_full_name: false,
            is_stalled: false,
        }
    }
}

impl<M: RemoteMessage> Receiver<'_, M> {
    /// Returns whether a tell that the mailbox has just refused stays in the backlog.
    ///
    /// Only a mailbox that sheds or is fair counts its refusals. It has refused this message in favor
    /// of others, which must not wait behind it.
    fn keeps_refused_tells(&self) -> bool {
        !self.is_failing && self.actor.mailbox_load().refused.total() == 0
    }

    /// Offers a tell until the mailbox no longer refuses it. Its sender cannot get it back any more,
    /// and a mailbox that refuses does not signal free capacity.
    async fn offer_again(
        &self,
        mut message: M,
        travelling: &Travelling,
    ) -> Result<(), TellError<M>> {
        // A fast actor empties its mailbox in one turn. A pause for each mailbox load would make a
        // long backlog outlast a move.
        tokio::task::yield_now().await;

        let mut pause = OFFER_PAUSE_MIN;
        loop {
            let context = travelling.get().map(MessageContext::once_more);
            match guest::try_pass_on(&self.actor, message, context, travelling.is_request) {
                Err(TellError::Full(refused)) => message = refused,
                told => return told,
            }

            sleep(pause).await;
            pause = OFFER_PAUSE_MAX.min(2 * pause);
        }
    }

    /// Waits for the exit of an actor that has closed its mailbox to drain it, and returns whether
    /// another attempt can succeed.
    async fn wait_until_reopened(&self) -> bool {
        let (signal, mut exited) = oneshot::channel();
        match self.actors.state.locked().entries.get_mut(self.key) {
            // An exit since the start of this delivery has reopened the mailbox.
            Some(entry) if entry.exits != self.exits => return true,
            Some(entry) if matches!(entry.phase, Phase::Starting | Phase::Running) => {
                entry.exit_signal = Some(signal);
            }
            _ => return false,
        }

        tokio::select! {
            biased;
            _ = &mut exited => {}
            () = self.actors.stall(self.key, &self.actor) => drop(exited.await),
        }
        true
    }
}

impl<M: RemoteMessage> Drop for Receiver<'_, M> {
    fn drop(&mut self) {
        let mut state = self.actors.state.locked();
        if let Some(entry) = state.entries.get_mut(self.key) {
            entry.is_receiving = false;
            self.actors.settle(&mut state, self.key);
        }
    }
}
