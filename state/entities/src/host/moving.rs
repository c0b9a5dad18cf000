//! Shards that come and go.
//!
//! Whoever assigns shards to processes says here which of them this one has, and by which right. A shard is given up in this order: senders are sent
//! elsewhere; what waits for its entities is handed over; those that are idle end, and those at work when they are done, or are cut off at the deadline.
//! Then it is closed, and nothing of it runs here any more.

use std::future::Future;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::{Context, DeadLetterReason, Reply};

use super::Host;
use super::handlers::{Done, Task, Work};
use super::order::{Order, Own};
use super::shards::Shard;
use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};
use crate::key::{self, ShardId};
use crate::kind::ShardChange;
use crate::plumbing::{Letter, OpenShardError, ShardClosed};

/// A shard that is being given up.
pub(super) struct Closing {
    deadline: Instant,
    reply: Reply<ShardClosed>,
    so_far: ShardClosed,
}

impl<E: Entity> Shard<E> {
    /// Whether messages for it are taken.
    #[inline]
    pub(super) fn is_open(&self) -> bool {
        self.token.is_some() && self.closing.is_none()
    }
}

impl<E, F, R> Host<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>> + Send + 'static,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F + Send + 'static,
{
    pub(super) fn open(&mut self, id: ShardId, token: Token) -> Result<(), OpenShardError> {
        let entities = self.lifecycle.entities().inner.clone();
        let seen = entities.token_seen(id);
        if token < seen {
            return Err(OpenShardError::Stale { token, seen });
        }
        let shard = self.shards.get_mut(id);
        if shard.closing.is_some() {
            return Err(OpenShardError::StillClosing);
        }
        let is_new = shard.token != Some(token);
        shard.token = Some(token);
        if is_new {
            self.lifecycle
                .tell_of_shard(ShardChange::Opened { shard: id, token });
        }
        // From here on senders of this process come through the mailbox, and so after this.
        entities.set_token(id, token);
        if let Some(elsewhere) = &entities.elsewhere {
            self.lifecycle.session = elsewhere.session();
            self.receive_first(elsewhere.opened(id));
        }
        Ok(())
    }

    /// Messages that had been accepted once. They may exceed the bounds.
    fn receive_first(&mut self, letters: Vec<Letter<E::Key, E::Msg>>) {
        for letter in letters {
            let hash = key::hash(&letter.key);
            let (resident, token) = self.shards.resident(hash, &letter.key);
            self.lifecycle.serve(resident, token, Some(letter));
            self.shards.remove_gone(hash);
        }
    }

    pub(super) fn close(
        &mut self,
        id: ShardId,
        deadline: Instant,
        reply: Reply<ShardClosed>,
        cx: &mut Context<Self>,
    ) {
        let shard = self.shards.get_mut(id);
        let Some(token) = shard.token.filter(|_| shard.is_open()) else {
            return reply.send(ShardClosed::default());
        };
        let mut letters = Vec::new();
        for resident in shard.table.iter_mut() {
            if let Some(extra) = &mut resident.extra {
                let queue = std::mem::take(&mut extra.queue);
                let queued = queue.len();
                // What was stashed had come before.
                letters.extend(std::mem::take(&mut extra.stash));
                letters.extend(queue);
                extra.is_full = false;
                self.lifecycle.note_dequeued(queued);
                self.lifecycle.gates().open(resident.hash);
            }
            self.lifecycle.end(resident, token, EndReason::Moved);
            self.lifecycle.forget_failures(resident);
        }
        let entities = shard.table.len();
        shard.table.retain(|resident| !resident.is_gone());
        shard.closing = Some(Closing {
            deadline,
            reply,
            so_far: ShardClosed {
                entities,
                handed_over: letters.len(),
                cut_off: 0,
            },
        });
        self.hand_over(id, letters);
        self.finish_closing(id);
        if self.shards.get_mut(id).closing.is_some() {
            cx.send_at(deadline, Order::own(Own::CutOff(id)));
        }
    }

    /// The time is over for what has not ended.
    pub(super) fn cut_off(&mut self, id: ShardId) {
        let shard = self.shards.get_mut(id);
        let Some(closing) = &mut shard.closing else {
            return;
        };
        if Instant::now() < closing.deadline {
            return; // it was opened and closed again since
        }
        let cut_off = self.lifecycle.handlers.cut_off(id);
        closing.so_far.cut_off = cut_off.len();
        for whose in cut_off {
            let found = self.shards.find(whose.hash, &whose.key);
            if let Some((resident, _)) = found
                && whose.work != Work::Starting
            {
                self.lifecycle.forget_state(resident);
            }
        }
        self.shards.get_mut(id).table.clear();
        self.finish_closing(id);
    }

    /// If nothing is left of a shard that is being given up, it is closed.
    pub(super) fn finish_closing(&mut self, id: ShardId) {
        let shard = self.shards.get_mut(id);
        if shard.table.is_empty()
            && let Some(closing) = shard.closing.take()
        {
            shard.token = None;
            // Gives its memory back.
            shard.table = Default::default();
            self.lifecycle
                .tell_of_shard(ShardChange::Closed { shard: id });
            closing.reply.send(closing.so_far);
        }
    }

    /// A message came for a shard that is not here any more.
    #[cold]
    pub(super) fn pass_on(&mut self, hash: u64, letter: Letter<E::Key, E::Msg>) {
        self.hand_over(ShardId::of_hash(hash), vec![letter]);
    }

    fn hand_over(&self, id: ShardId, letters: Vec<Letter<E::Key, E::Msg>>) {
        // The next owner finds the reminders in the store, and would get them twice.
        let (reminders, letters): (Vec<_>, Vec<_>) =
            letters.into_iter().partition(Letter::withdraw);
        for reminder in reminders {
            self.lifecycle.discard(reminder, DeadLetterReason::Stale);
        }
        if letters.is_empty() {
            return;
        }
        match &self.lifecycle.entities().inner.elsewhere {
            Some(elsewhere) => elsewhere.hand_over(id, letters),
            None => letters
                .into_iter()
                .for_each(|letter| self.lifecycle.discard(letter, DeadLetterReason::Gone)),
        }
    }
}
