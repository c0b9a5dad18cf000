//! The stash, which defers messages until the actor is ready for them.
//!
//! A state machine stashes a message that it cannot handle yet, and unstashes all messages when its
//! state changes. They are then handled in their original order, before any message in the mailbox.
//! The stash belongs to the address and not to the instance, so it survives a restart.
//! It has its own capacity and does not count against the mailbox's.

use std::any::Any;
use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use treewarden_base::plural::counted;

use crate::actor::Actor;
use crate::actor::cell::{Cell, TaskResults, command};
use crate::actor::context::Context;
use crate::actor::host::Heir;
use crate::actor::reference::AddressState;
use crate::base::dead_letter_reason::DeadLetterReason;
use crate::mailbox::MessageHeader;
use crate::message::envelope::{Envelope, MessageContext};
use crate::message::scope;

/// The default capacity of a stash, in messages.
const CAPACITY: usize = 1024;

/// The configuration of a stash; see [`Context::set_stash`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stash {
    capacity: usize,
}

impl Stash {
    /// Creates a configuration with this capacity.
    #[must_use]
    pub fn bounded(capacity: usize) -> Self {
        Self { capacity }
    }
}

impl Default for Stash {
    /// 1024 messages.
    fn default() -> Self {
        Self::bounded(CAPACITY)
    }
}

/// The stash is full. The message is returned; its reply, if it has one, is still open.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct StashFull<M> {
    /// The message.
    pub message: M,
    /// The capacity of the stash.
    pub capacity: usize,
}

impl<M> fmt::Debug for StashFull<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StashFull")
            .field("capacity", &self.capacity)
            .finish_non_exhaustive()
    }
}

impl<M> fmt::Display for StashFull<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the stash is full with {}; the message was not stashed",
            counted(self.capacity as u64, "message", "messages")
        )
    }
}

impl<M> std::error::Error for StashFull<M> {}

impl<A: Actor> Context<A> {
    /// Configures this actor's stash, usually in [`Actor::started`]. Stashed messages are kept,
    /// even if they exceed the new capacity.
    pub fn set_stash(&mut self, stash: Stash) {
        if !scope::is_given_up() {
            self.cell.with_stash(|stashed| stashed.config = stash);
        }
    }

    /// Defers the current message. Its context (deadline, receipt) stays with it, so it can expire
    /// in the stash, and its receipt is settled only when it is finally handled.
    ///
    /// If the actor restarts, the next incarnation handles the stashed messages first.
    ///
    /// ```
    /// use treewarden_runtime::{Actor, Context, Failure, Reply, System};
    ///
    /// /// Defers writes until it is connected.
    /// struct Writer {
    ///     is_connected: bool,
    ///     written: String,
    /// }
    ///
    /// enum WriterMsg {
    ///     Connected,
    ///     Write(String),
    ///     Written(Reply<String>),
    /// }
    ///
    /// impl Actor for Writer {
    ///     type Msg = WriterMsg;
    ///     type Error = Failure;
    ///
    ///     async fn handle(&mut self, msg: WriterMsg, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         match msg {
    ///             WriterMsg::Connected => {
    ///                 self.is_connected = true;
    ///                 cx.unstash();
    ///             }
    ///             early @ WriterMsg::Write(_) if !self.is_connected => cx.stash(early)?,
    ///             WriterMsg::Write(text) => self.written += &text,
    ///             WriterMsg::Written(reply) => reply.send(self.written.clone()),
    ///         }
    ///         Ok(())
    ///     }
    /// }
    ///
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let writer = system.spawn(Writer { is_connected: false, written: String::new() });
    /// writer.tell(WriterMsg::Write("hello".into())).await?;
    /// assert_eq!(writer.ask(WriterMsg::Written).await?, "");
    ///
    /// writer.tell(WriterMsg::Connected).await?;
    /// assert_eq!(writer.ask(WriterMsg::Written).await?, "hello");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns the message in [`StashFull`] if the stash is full.
    pub fn stash(&mut self, message: A::Msg) -> Result<(), StashFull<A::Msg>> {
        if scope::is_given_up() {
            let header = MessageHeader::context(self.message.take());
            self.cell
                .discard(Envelope { message, header }, DeadLetterReason::Stale);
            return Ok(());
        }
        let context = &mut self.message;
        self.cell.with_stash(|stashed| {
            if stashed.waiting.len() >= stashed.config.capacity {
                return Err(StashFull {
                    message,
                    capacity: stashed.config.capacity,
                });
            }
            let header = MessageHeader::context(context.take().map(MessageContext::put_aside));
            stashed.waiting.push_back(Envelope { message, header });
            stashed.times_stashed += 1;
            Ok(())
        })?;

        self.cell.core.note_extra_handler();
        Ok(())
    }

    /// Schedules all stashed messages to be handled in order, after the current message and before
    /// any message in the mailbox. A message that is stashed again comes after them.
    ///
    /// That also applies if the handler of an unstashed message calls `unstash`: the rest of the
    /// earlier call is handled first, and so overtakes the messages that were stashed again. To keep
    /// the original order, let that handler tell its own actor a message, and change the state and
    /// unstash in the handler of that message.
    pub fn unstash(&mut self) {
        if self.stashed() > 0 && !scope::is_given_up() {
            self.cell.with_stash(|stashed| {
                let mut waiting = std::mem::take(&mut stashed.waiting);
                stashed.replay.append(&mut waiting);
            });
            self.cell.core.send_command(command::REPLAY);
        }
    }

    /// How many messages are in the stash.
    #[must_use]
    pub fn stashed(&self) -> usize {
        if self.cell.core.has_stash() {
            self.cell.with_stash(|stashed| stashed.waiting.len())
        } else {
            0
        }
    }
}

/// The stash of an address.
struct Stashed<M> {
    config: Stash,
    waiting: VecDeque<Envelope<M>>,
    /// To be handled before the mailbox.
    replay: VecDeque<Envelope<M>>,
    /// The tells of a [predecessor](crate::actor::cell::moving), which stand for the head of the mailbox.
    inherited: VecDeque<Envelope<M>>,
    heir: Option<Arc<dyn Heir<M>>>,
    round: Round,
    /// How often a message was stashed, over all incarnations.
    times_stashed: u64,
}

/// The minimum number of consecutive task results before the mailbox gets a turn.
const ROUND_MIN: usize = 16;

/// A run of task results, after which the mailbox gets one turn.
///
/// A round includes all results that were queued at its start. Results therefore cannot accumulate,
/// even if each message starts several tasks.
#[derive(Default)]
struct Round {
    remaining: usize,
    /// The number of handled messages at the next check, unless the mailbox has had a turn by then.
    expected: u64,
}

fn is_task_result<M>(envelope: &Envelope<M>) -> bool {
    let context = envelope.header.get();
    context.is_some_and(|context| context.reservation.is_some())
}

fn outlasts_recycling<M>(envelope: &Envelope<M>) -> bool {
    let reservation = envelope
        .header
        .get()
        .and_then(|context| context.reservation.as_ref());
    reservation.is_none_or(|reservation| reservation.0.outlasts_recycling())
}

/// Detaches a task result from its incarnation, so that the next incarnation handles it.
fn give_to_the_next<M>(envelope: &mut Envelope<M>) {
    if is_task_result(envelope) {
        let context = envelope.header.take();
        let context = context.and_then(MessageContext::without_reservation);
        envelope.header = MessageHeader::context(context);
    }
}

impl<M: Send + 'static> Cell<M> {
    fn with_stash<R>(&self, with: impl FnOnce(&mut Stashed<M>) -> R) -> R {
        let mut stash = self.core.stash();
        let stash = stash.get_or_insert_with(|| {
            let stashed: Stashed<M> = Stashed {
                config: Stash::default(),
                waiting: VecDeque::new(),
                replay: VecDeque::new(),
                inherited: VecDeque::new(),
                heir: None,
                round: Round::default(),
                times_stashed: 0,
            };
            let stashed: Box<dyn Any + Send> = Box::new(stashed);
            stashed
        });
        let stashed = stash.downcast_mut();
        with(stashed.expect("an address has messages of one type"))
    }

    pub(crate) fn has_stashed(&self) -> bool {
        self.stash_depth() > 0
    }

    pub(crate) fn stash_depth(&self) -> usize {
        if !self.core.has_stash() {
            return 0;
        }
        self.with_stash(|stashed| {
            stashed.waiting.len() + stashed.replay.len() + stashed.inherited.len()
        })
    }

    pub(crate) fn times_stashed(&self) -> u64 {
        if !self.core.has_stash() {
            return 0;
        }
        self.with_stash(|stashed| stashed.times_stashed)
    }

    /// Schedules a message after the unstashed ones and before the mailbox. Callable from any
    /// thread.
    pub(crate) fn replay(&self, envelope: Envelope<M>) {
        self.with_stash(|stashed| stashed.replay.push_back(envelope));
        self.request_replay();
    }

    pub(crate) fn inherit(&self, envelope: Envelope<M>) {
        self.with_stash(|stashed| stashed.inherited.push_back(envelope));
        self.request_replay();
    }

    pub(crate) fn set_heir(&self, heir: Option<Arc<dyn Heir<M>>>) {
        let earlier = self.with_stash(|stashed| std::mem::replace(&mut stashed.heir, heir));
        drop(earlier);
    }

    pub(crate) fn heir(&self) -> Option<Arc<dyn Heir<M>>> {
        self.has_heir()
            .then(|| self.with_stash(|stashed| stashed.heir.clone()))?
    }

    fn request_replay(&self) {
        self.core.send_command(command::REPLAY);
        self.queue.signal().wake();
        // An ending address sets its state before it discards the stash, so one side discards this
        // message.
        if self.core.state() == AddressState::Gone {
            self.discard_stash();
        }
    }

    /// The next message that was unstashed or inherited.
    #[cold]
    pub(crate) fn next_replayed(&self) -> Option<Envelope<M>> {
        // Clear the request before the check, because another thread sets it after adding a
        // message.
        self.core.take_commands(command::REPLAY);
        let mut is_inherited = false;
        let (next, is_last) = self.with_stash(|stashed| {
            is_inherited = stashed.replay.is_empty();
            let next = (stashed.replay.pop_front()).or_else(|| stashed.inherited.pop_front());
            (
                next,
                stashed.replay.is_empty() && stashed.inherited.is_empty(),
            )
        });
        if !is_last {
            self.core.send_command(command::REPLAY);
        }
        if is_inherited {
            return self.offer_to_heir(next?, false);
        }
        next
    }

    /// Returns whether the next message comes from the mailbox, although task results are waiting.
    #[cold]
    pub(crate) fn is_turn_of_mailbox(&self) -> bool {
        let handled = self.core.handled();
        let is_due = self.with_stash(|stashed| {
            let Stashed { replay, round, .. } = stashed;
            if replay.is_empty() {
                return false;
            }
            if round.expected != handled || handled == 0 {
                round.remaining = replay.len().max(ROUND_MIN);
            }
            if round.remaining == 0 {
                round.remaining = replay.len().max(ROUND_MIN);
                // An unstashed message is older than all messages in the mailbox.
                if !replay.iter().all(is_task_result) {
                    return false;
                }
                let Some(inherited) = stashed.inherited.pop_front() else {
                    return true;
                };
                replay.push_front(inherited);
                return false;
            }
            round.remaining -= 1;
            round.expected = handled + 1;
            false
        });
        is_due && !self.queue.is_empty()
    }

    /// Moves the task results ahead of the unstashed messages, and returns their number.
    pub(crate) fn put_task_results_first(&self) -> usize {
        if !self.core.has_stash() {
            return 0;
        }
        self.with_stash(|stashed| {
            let (results, mut messages): (VecDeque<_>, _) =
                stashed.replay.drain(..).partition(is_task_result);
            let count = results.len();
            stashed.replay = results;
            stashed.replay.append(&mut messages);
            count
        })
    }

    /// Passes the stash of an incarnation that has ended on to the next one.
    pub(crate) fn settle_stash(&self, task_results: TaskResults) {
        if !self.core.has_stash() {
            return;
        }
        let stale = self.with_stash(|stashed| {
            // Messages that were stashed again are older than those not yet replayed.
            let all = stashed.waiting.drain(..).chain(stashed.replay.drain(..));
            let (mut results, mut messages): (VecDeque<_>, _) = all.partition(is_task_result);

            // Recycling must lose no task results. The next incarnation does not know which tasks
            // were running, so it would take them for its own if it began new work first.
            if task_results == TaskResults::Keep {
                (stashed.replay, results) = results.into_iter().partition(outlasts_recycling);
                stashed.replay.iter_mut().for_each(give_to_the_next);
            }
            stashed.replay.append(&mut messages);
            results
        });

        if self.has_stashed() {
            self.core.send_command(command::REPLAY);
        } else {
            self.core.take_commands(command::REPLAY);
        }

        // The result of a cancelled task is no loss, and neither is a job that returns to its queue.
        if task_results == TaskResults::Report && stale.iter().any(outlasts_recycling) {
            self.core.report_lost_results();
        }
        for envelope in stale {
            self.discard(envelope, DeadLetterReason::Stale);
        }
    }

    /// Turns all stashed messages into dead letters.
    pub(crate) fn discard_stash(&self) {
        if !self.core.has_stash() {
            return;
        }
        let (discarded, inherited) = self.with_stash(|stashed| {
            let mut all = std::mem::take(&mut stashed.waiting);
            all.append(&mut stashed.replay);
            (all, std::mem::take(&mut stashed.inherited))
        });
        self.core.take_commands(command::REPLAY);
        for envelope in discarded {
            let reason = if is_task_result(&envelope) {
                DeadLetterReason::Stale
            } else {
                DeadLetterReason::Stashed
            };
            self.bequeath_or_discard(envelope, reason);
        }
        for envelope in inherited {
            self.bequeath_or_discard(envelope, DeadLetterReason::Stopped);
        }
    }
}
