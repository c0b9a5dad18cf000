//! Opens and closes shards.
//!
//! Sharding decides which shards this process owns, and under which fencing tokens. To close a
//! shard, senders are first routed to other nodes, and the queued messages are handed off. Idle
//! entities stop at once. Busy entities stop after their handlers, or are cancelled at the
//! deadline. The shard is closed when none of its entities remains.

use std::future::Future;

use tokio::time::Instant;
use treewarden_base::lease::Token;
use treewarden_runtime::{Context, DeadLetterReason, Reply};

use super::Host;
use super::handlers::{Done, Task, Work};
use super::message::{Control, HostMessage};
use super::resident::Stage;
use super::shards::Shard;
use crate::context::EntityContext;
use crate::entity::{EndReason, Entity};
use crate::internal::{Envelope, OpenShardError, ShardClosed};
use crate::key::{self, ShardId};
use crate::kind::ShardChange;

/// The progress of a shard that is closing.
pub(super) struct Closing {
    deadline: Instant,
    reply: Reply<ShardClosed>,
    so_far: ShardClosed,
}

impl<E: Entity> Shard<E> {
    /// Returns whether the shard accepts messages.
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
                .report_shard(ShardChange::Opened { shard: id, token });
        }
        // From now on, local senders use the mailbox, so their messages come after this command.
        entities.set_token(id, token);
        if let Some(remote) = &entities.remote {
            self.lifecycle.session = remote.session();
            self.receive_first(remote.opened(id));
        }
        Ok(())
    }

    /// Delivers messages that were accepted earlier. They may exceed the queue limits.
    fn receive_first(&mut self, envelopes: Vec<Envelope<E::Key, E::Msg>>) {
        for envelope in envelopes {
            let hash = key::hash(&envelope.key);
            let (resident, token) = self.shards.resident(hash, &envelope.key);
            self.lifecycle.serve(resident, token, Some(envelope));
            self.shards.remove_gone(hash);
        }
    }

    /// Starts to close a shard: hands off its waiting messages and stops its entities. `reply` is
    /// sent when no entity remains, at the latest when the handlers are cancelled at `deadline`. A
    /// shard that is closed or already closing gets an empty reply at once.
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

        // Each queue is emptied before its entity stops, because its messages go to the next owner.
        let mut envelopes = Vec::new();
        for resident in shard.table.iter_mut() {
            if let Some(extra) = &mut resident.extra {
                let mut queue = extra.take_queue();
                let queued = queue.len();
                // The stashed messages arrived before the queued ones.
                for waiting in [&mut extra.stash, &mut queue] {
                    while let Some(envelope) = waiting.pop_front() {
                        envelopes.push(envelope);
                    }
                }
                // Senders that wait at the gate for capacity in this queue can continue. Only
                // `queued` is subtracted, because the host does not count stashed messages.
                extra.is_full = false;
                self.lifecycle.note_dequeued(queued);
                self.lifecycle.gates().open(resident.hash);
            }

            self.lifecycle.end(resident, token, EndReason::Moved);

            // Recorded failures would keep the entry in the table, and so delay the close until the
            // deadline.
            self.lifecycle.forget_failures(resident);
        }

        // The count is taken first, so that it includes the entities that have just stopped.
        let entities = shard.table.len();
        shard.remove_all_gone();
        shard.closing = Some(Closing {
            deadline,
            reply,
            so_far: ShardClosed {
                entities,
                handed_over: envelopes.len(),
                cut_off: 0,
            },
        });
        self.hand_over(id, envelopes);

        // The deadline matters only if an entity is still busy or stopping.
        self.finish_closing(id);
        if self.shards.get_mut(id).closing.is_some() {
            cx.send_at(deadline, HostMessage::control(Control::CutOff(id)));
        }
    }

    /// Cancels the handlers of a closing shard at its deadline.
    pub(super) fn cut_off(&mut self, id: ShardId) {
        let shard = self.shards.get_mut(id);
        let Some(closing) = &mut shard.closing else {
            return;
        };
        if Instant::now() < closing.deadline {
            return; // The shard was opened and closed again in the meantime.
        }

        // An entity that is still starting has no state that is counted.
        let cut_off = self.lifecycle.handlers.cut_off(id);
        closing.so_far.cut_off = cut_off.len();
        for handler in cut_off {
            let found = self.shards.find(handler.hash, &handler.key);
            let (resident, _) = found.expect("an entity stays in its table while it waits");
            self.lifecycle.note_wait_ended(resident, handler.work);
            if handler.work != Work::Starting {
                self.lifecycle.forget_state(resident);
            }
        }

        for mut resident in self.shards.get_mut(id).table.drain() {
            // The entity's timers may have queued messages since `close` emptied its queue.
            if let Some(extra) = &resident.extra {
                self.lifecycle.note_dequeued(extra.queued());
                self.lifecycle.gates().open(resident.hash);
            }
            // The messages of its timers can have activated the entity again.
            match resident.stage {
                Stage::Idle(_) => self.lifecycle.forget_state(&mut resident),
                Stage::Down => self.lifecycle.forget_failures(&mut resident),
                Stage::Passivated | Stage::Waiting | Stage::Retrying => {}
            }
            self.lifecycle.abandon(resident);
        }
        self.finish_closing(id);
    }

    /// Completes the closing of a shard if it has no entities left.
    pub(super) fn finish_closing(&mut self, id: ShardId) {
        let shard = self.shards.get_mut(id);
        if shard.table.is_empty()
            && let Some(closing) = shard.closing.take()
        {
            shard.token = None;
            // Releases the memory of the table.
            shard.table = Default::default();
            self.lifecycle
                .report_shard(ShardChange::Closed { shard: id });
            closing.reply.send(closing.so_far);
        }
    }

    /// Forwards a message whose shard has left.
    #[cold]
    pub(super) fn pass_on(&mut self, hash: u64, envelope: Envelope<E::Key, E::Msg>) {
        self.hand_over(ShardId::of_hash(hash), vec![envelope]);
    }

    fn hand_over(&self, id: ShardId, envelopes: Vec<Envelope<E::Key, E::Msg>>) {
        let remote = self.lifecycle.entities().inner.remote.as_ref();
        let mut leaving = Vec::new();
        for envelope in envelopes {
            // The next owner finds the reminders in the store, and would get them twice.
            if envelope.withdraw() {
                self.lifecycle.discard(envelope, DeadLetterReason::Stale);
            } else if remote.is_none() {
                self.lifecycle.discard(envelope, DeadLetterReason::Gone);
            } else {
                leaving.push(envelope);
            }
        }
        if let Some(remote) = remote
            && !leaving.is_empty()
        {
            remote.hand_over(id, leaving);
        }
    }
}
