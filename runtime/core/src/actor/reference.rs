//! References: [`ActorRef`] and [`WeakActorRef`].

use std::{
    collections::VecDeque,
    fmt,
    hash::{Hash, Hasher},
    sync::{Arc, Weak},
};

use crate::{
    actor::{
        ask::Ask,
        cell::{
            Cell, command,
            lifecycle::{Input, Want},
        },
        monitor::{Monitor, MonitorEvent},
        recipient::Recipient,
        tell::{Tell, TellAllError, tell_all},
    },
    base::id::ActorId,
    mailbox::MailboxLoad,
    message::{
        envelope::{Envelope, MessageContext},
        error::TellError,
        reply::Reply,
    },
    system::System,
};

/// Whether an address currently handles messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum AddressState {
    /// An incarnation handles messages.
    Running,
    /// Between incarnations, or before the first: messages wait in the mailbox.
    Restarting,
    /// Nothing runs, but the supervisor can start it again. Sending is an error.
    Stopped,
    /// The address has ended and never comes back.
    Gone,
}

impl AddressState {
    /// One word for logs: `running`, `restarting`, `stopped`, `gone`.
    pub fn kind(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Restarting => "restarting",
            Self::Stopped => "stopped",
            Self::Gone => "gone",
        }
    }
}

/// A reference to an actor that takes messages of type `M`.
///
/// It names an address, not an incarnation, so it stays valid when a supervisor restarts the actor.
/// Cloning is cheap: one atomic increment. Dropping all references does not stop the actor.
#[doc(alias = "pid")]
pub struct ActorRef<M> {
    pub(crate) cell: Arc<Cell<M>>,
}

impl<M: Send + 'static> ActorRef<M> {
    /// Queues `message` if the mailbox has capacity. Never waits; a message that is not accepted is
    /// returned.
    ///
    /// Senders waiting in [`tell`](Self::tell) have priority: while there are any, this is refused.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// # use treewarden_runtime::{Mailbox, SpawnOptions, TellError};
    /// let options = SpawnOptions::new().mailbox(Mailbox::bounded(1));
    /// let counter = system.spawn_with(options, Counter(0))?;
    /// counter.try_tell(Msg::Add(1))?;
    ///
    /// // The actor has not run yet, so its mailbox is full.
    /// assert!(matches!(counter.try_tell(Msg::Add(2)), Err(TellError::Full(Msg::Add(2)))));
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "try_send", alias = "do_send")]
    #[inline(always)]
    pub fn try_tell(&self, message: M) -> Result<(), TellError<M>> {
        self.try_send(Envelope::bare(message))
    }

    /// [`try_tell`](Self::try_tell), with a context sent along.
    pub fn try_tell_with(&self, message: M, context: MessageContext) -> Result<(), TellError<M>> {
        self.try_send(Envelope::with(message, context))
    }

    /// Queues messages from the front, like [`try_tell`](Self::try_tell) for each of them but
    /// cheaper.
    ///
    /// # Errors
    ///
    /// Returns the first message that was not accepted. Earlier messages are queued, and later ones
    /// remain in `messages`, in order.
    pub fn try_tell_all(&self, messages: &mut VecDeque<M>) -> Result<(), TellError<M>> {
        let pushed = self.cell.push_many(messages);
        pushed.map_err(|rejected| self.cell.tell_error(rejected))
    }

    /// Queues `message`. If the mailbox is full and its policy is to wait, the returned future
    /// waits for capacity.
    ///
    /// This call queues the message or joins the waiting senders, before any await. Waiting senders
    /// are served in order. The messages of one sender therefore arrive in the order of its calls,
    /// under the policies that keep order. An overdraft, which ends a deadlock, is granted to the
    /// tells that are being awaited, and can overtake one that is not.
    ///
    /// A loop that tells and never has to wait yields to other tasks at least once in 1024
    /// messages. So a future that is polled only once may be pending though its message is queued.
    ///
    /// An actor that tells itself in its own handler, while its mailbox is full, gets the message
    /// back ([`TellError::Full`]), because it would wait forever.
    ///
    /// Cancel safety: when you drop the future, the message is either already queued, or withdrawn
    /// and dropped. To get it back, use [`Tell::cancel`].
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let counter = system.spawn(Counter(0));
    /// counter.tell(Msg::Add(2)).await?;
    /// assert_eq!(counter.ask(Msg::Total).await?, 2);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "cast", alias = "send")]
    #[inline(always)]
    pub fn tell(&self, message: M) -> Tell<'_, M> {
        Tell::new(&self.cell, Envelope::bare(message))
    }

    /// [`tell`](Self::tell), with a context sent along.
    pub fn tell_with(&self, message: M, context: MessageContext) -> Tell<'_, M> {
        Tell::new(&self.cell, Envelope::with(message, context))
    }

    /// Queues many messages in order, and waits for capacity as [`tell`](Self::tell) does. Nothing
    /// is sent before the future is first polled.
    ///
    /// The messages are read in batches that fit into the mailbox, of up to 64. A batch is queued only
    /// after it has been read completely. A slow iterator therefore delays the messages that it has
    /// already yielded, and an iterator that panics drops them. Call `tell` in a loop if that matters.
    ///
    /// # Errors
    ///
    /// Fails at the first message that is not accepted. Earlier messages are queued. That message
    /// and the later ones are in the [`TellAllError`].
    ///
    /// # Cancel safety
    ///
    /// Queued messages stay queued, and the rest are dropped. A borrowed iterator loses the message
    /// that waits for capacity, as a cancelled `tell` does. If a sender on another thread has filled
    /// the mailbox while a batch was read, it also loses the rest of that batch. To keep all unsent
    /// messages, use [`try_tell_all`](Self::try_tell_all).
    pub async fn tell_all<I>(&self, messages: I) -> Result<(), TellAllError<M, I::IntoIter>>
    where
        I: IntoIterator<Item = M>,
    {
        tell_all(&self.cell, messages.into_iter()).await
    }

    /// Sends a request and waits for the answer. `question` builds the message from the [`Reply`]
    /// that the actor will answer, for example `counter.ask(Msg::Total)`. See [`Ask`] for timeouts.
    ///
    /// An actor that asks itself in its own handler gets
    /// [`AskError::SelfAsk`](crate::AskError::SelfAsk) at once.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// // The variant is declared as `Total(Reply<u64>)`.
    /// let counter = system.spawn(Counter(7));
    /// assert_eq!(counter.ask(Msg::Total).await?, 7);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "call")]
    #[inline]
    pub fn ask<T, F>(&self, question: F) -> Ask<'_, M, T, F>
    where
        T: Send + 'static,
        F: FnOnce(Reply<T>) -> M,
    {
        Ask::new(self, question)
    }

    #[inline(always)]
    pub(super) fn try_send(&self, envelope: Envelope<M>) -> Result<(), TellError<M>> {
        match self.cell.push(envelope) {
            Ok(()) => Ok(()),
            Err(rejected) => Err(self.cell.tell_error(rejected)),
        }
    }

    /// Whether the calling code runs inside this actor. An actor cannot ask itself.
    pub fn is_current(&self) -> bool {
        crate::message::scope::current() == self.cell.address()
    }

    /// A reference that does not keep the address in memory.
    pub fn downgrade(&self) -> WeakActorRef<M> {
        WeakActorRef {
            cell: Arc::downgrade(&self.cell),
        }
    }

    /// This actor as a [`Recipient`] of `T`, for any `T` that converts into its messages.
    pub fn recipient<T>(&self) -> Recipient<T>
    where
        T: Send + 'static,
        M: From<T>,
    {
        self.recipient_with(M::from)
    }

    /// Returns a [`Recipient`] that makes each message with `wrap`, which is usually a variant of the
    /// message enum. See [`Context::recipient`](crate::Context::recipient).
    pub fn recipient_with<T: Send + 'static>(
        &self,
        wrap: impl Fn(T) -> M + Send + Sync + 'static,
    ) -> Recipient<T> {
        Recipient::new(self.clone(), wrap)
    }

    /// Reports each end of this actor. If the address is already gone, the first event says so.
    pub fn monitor(&self) -> Monitor {
        let (monitor, inbox) = Monitor::new();
        self.cell.watch(inbox);
        monitor
    }

    /// Waits until the address is gone, and returns how its last incarnation ended.
    pub async fn closed(&self) -> crate::ExitReason {
        let mut monitor = self.monitor();
        loop {
            match monitor.next().await {
                Some(MonitorEvent::Gone { reason, .. }) => return reason,
                Some(MonitorEvent::Down { .. }) => {}
                None => return crate::ExitReason::Normal,
            }
        }
    }
}

impl<M> ActorRef<M> {
    /// Stops the actor after the current message, ahead of those in the mailbox, with
    /// [`ExitReason::Normal`](crate::ExitReason::Normal). Its supervisor then does what the child's
    /// restart policy says. This also cuts a [drain](Self::drain) short. Otherwise it applies only to
    /// the current incarnation, and has no effect while a restart is pending.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let counter = system.spawn(Counter(0));
    /// counter.stop();
    /// assert!(counter.closed().await.is_orderly());
    /// assert!(counter.tell(Msg::Add(1)).await.is_err());
    /// # Ok(())
    /// # }
    /// ```
    pub fn stop(&self) {
        self.cell.core.apply(Input::Ask(Want::StopNow));
        self.cell.queue.signal().wake();
    }

    /// Refuses new messages from now on, lets the actor handle those in the mailbox, then stops it
    /// like [`stop`](Self::stop). The messages of its timers and monitors are refused too, and become
    /// dead letters. Its [streams](crate::Context::attach) are no longer read, but it handles the items
    /// that were already read.
    ///
    /// The drain also waits for the actor's [tasks](crate::Context::pipe), and handles their results.
    /// That includes tasks that start during the drain, as with `TaskTracker::wait` in tokio-util,
    /// so a request that takes several steps is completed. Drive endless work with a timer or an
    /// attached stream instead of a chain of tasks, or end it with [`stop`](Self::stop).
    ///
    /// If other nodes can call the actor, its mailbox stays open until the messages that they have
    /// already sent are in it.
    ///
    /// If a supervised actor crashes before it has finished, or is between two incarnations, the next
    /// incarnation continues the drain. A restart opens the mailbox until that incarnation starts.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # #[tokio::main(flavor = "current_thread", start_paused = true)]
    /// # async fn main() -> Result<(), Failure> {
    /// # let system = System::new("demo");
    /// let counter = system.spawn(Counter(0));
    /// counter.tell(Msg::Add(1)).await?;
    /// counter.drain();
    /// counter.closed().await;
    /// assert_eq!(system.dead_letters().total(), 0);
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "stop_gracefully", alias = "PoisonPill")]
    pub fn drain(&self) {
        // A stopped actor has nothing to drain, and an explicit restart must not end at once.
        let want = match self.state() {
            AddressState::Running | AddressState::Restarting => Want::LastingDrain,
            AddressState::Stopped | AddressState::Gone => Want::Drain,
        };
        self.cell.drain(Input::Ask(want));
        self.cell.queue.signal().wake();
    }

    /// Kills the current incarnation at its next await, even in the middle of a handler or of a
    /// slow start. Its state is dropped; [`stopped`](crate::Actor::stopped) does not run.
    pub fn kill(&self) {
        self.cell.core.send_command(command::KILL);
        self.cell.queue.signal().wake();
    }

    /// The path of the address, for example `/app/counter`; `/#7` for an actor without a name.
    pub fn path(&self) -> Arc<str> {
        self.cell.core.path()
    }

    /// The number of the address, unique in its system.
    pub fn id(&self) -> ActorId {
        self.cell.core.id
    }

    /// The system that the actor belongs to.
    pub fn system(&self) -> &System {
        &self.cell.core.system
    }

    /// The number of the latest incarnation. The first is 1; 0 means that none has started yet.
    pub fn incarnation(&self) -> u64 {
        self.cell.core.incarnation()
    }

    /// Whether messages are being handled right now. May have changed by the time this returns.
    pub fn state(&self) -> AddressState {
        self.cell.core.state()
    }

    /// Returns whether the current or last incarnation was told to drain, and no restart has
    /// ended that drain.
    #[doc(hidden)]
    pub fn is_draining(&self) -> bool {
        self.cell.core.is_draining()
    }

    /// Returns whether the address is permanently gone.
    pub fn is_gone(&self) -> bool {
        self.state() == AddressState::Gone
    }

    /// The number of queued messages, without the one being handled. May have changed by the time
    /// this returns.
    pub fn queue_depth(&self) -> usize {
        self.cell.queue.len()
    }

    /// Returns the error of an ask above the mailbox's weight limit, for asks from other nodes.
    #[doc(hidden)]
    #[must_use]
    pub fn too_heavy(&self) -> crate::AskError {
        self.cell.too_heavy()
    }

    /// Returns whether the actor is handling a message. The routers of other crates need it.
    #[doc(hidden)]
    #[must_use]
    pub fn is_handling(&self) -> bool {
        self.cell.core.is_handling() && self.state() == AddressState::Running
    }

    /// Returns whether stashed messages or task results wait outside the mailbox.
    #[doc(hidden)]
    #[must_use]
    pub fn has_stashed(&self) -> bool
    where
        M: Send + 'static,
    {
        self.cell.has_stashed()
    }

    /// Returns how many stashed messages and task results wait outside the mailbox.
    #[doc(hidden)]
    #[must_use]
    pub fn stash_depth(&self) -> usize
    where
        M: Send + 'static,
    {
        self.cell.stash_depth()
    }

    /// Starts the counting that [`consumed`](Self::consumed) and
    /// [`sent_to_itself`](Self::sent_to_itself) need. Call it before the first incarnation.
    #[doc(hidden)]
    pub fn count_own_messages(&self) {
        self.cell.core.count_own_messages();
    }

    /// Returns how many sent messages all incarnations have handled without stashing them. Timers and
    /// task results do not count. The number is exact between incarnations.
    #[doc(hidden)]
    #[must_use]
    pub fn consumed(&self) -> u64 {
        let core = &self.cell.core;
        core.handled()
            .saturating_sub(core.own_messages().extra_handlers)
    }

    /// Returns how many messages all incarnations have offered to their own mailbox.
    #[doc(hidden)]
    #[must_use]
    pub fn sent_to_itself(&self) -> u64 {
        self.cell.core.own_messages().sent
    }

    /// Keeps a shutdown of the system from stopping this actor, because an older tree or node needs
    /// it for its own stop. The caller must stop the actor.
    #[doc(hidden)]
    pub fn leave_stop_to_owner(&self) {
        self.cell.core.leave_stop_to_owner();
    }

    /// How full the mailbox is, and how much it refused and shed. May have changed by the time this
    /// returns.
    pub fn mailbox_load(&self) -> MailboxLoad {
        self.cell.queue.load()
    }
}

/// A typed reference that can be created from an [`ActorRef`], such as the client that
/// `#[treewarden::actor]` generates. A child can receive its dependencies as any such type.
pub trait ActorClient: From<ActorRef<<Self as ActorClient>::Msg>> {
    /// The message type of the actor.
    type Msg;
}

impl<M> ActorClient for ActorRef<M> {
    type Msg = M;
}

impl<M> Clone for ActorRef<M> {
    #[inline]
    fn clone(&self) -> Self {
        Self {
            cell: self.cell.clone(),
        }
    }
}

impl<M> PartialEq for ActorRef<M> {
    /// References are equal if they have the same address, regardless of the incarnation.
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.cell, &other.cell)
    }
}

impl<M> Eq for ActorRef<M> {}

impl<M> Hash for ActorRef<M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        Arc::as_ptr(&self.cell).hash(state);
    }
}

impl<M> fmt::Debug for ActorRef<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ActorRef({})", self.path())
    }
}

/// A reference that does not keep the address in memory.
pub struct WeakActorRef<M> {
    cell: Weak<Cell<M>>,
}

impl<M> WeakActorRef<M> {
    /// The reference, if the address is still in memory.
    pub fn upgrade(&self) -> Option<ActorRef<M>> {
        self.cell.upgrade().map(|cell| ActorRef { cell })
    }
}

impl<M> Clone for WeakActorRef<M> {
    fn clone(&self) -> Self {
        Self {
            cell: self.cell.clone(),
        }
    }
}

impl<M> fmt::Debug for WeakActorRef<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.upgrade() {
            Some(target) => write!(f, "WeakActorRef({})", target.path()),
            None => f.write_str("WeakActorRef(dropped)"),
        }
    }
}
