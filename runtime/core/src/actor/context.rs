//! [`Context`] for handlers, and [`Init`] for factories.

use std::{fmt, sync::Arc};

use crate::{
    actor::{
        Actor,
        cell::{
            Cell, Resource,
            lifecycle::{Input, Want},
        },
        monitor::{MonitorEvent, MonitorHandle, MonitorRequest, MonitorReservation, Monitorable},
        recipient::Recipient,
        reference::ActorRef,
    },
    base::{dead_letter_reason::DeadLetterReason, id::ActorId},
    failure::{
        exit::ExitReason,
        panics::{Contained, contain},
    },
    message::{
        envelope::{Envelope, MessageContext},
        scope,
    },
    system::System,
};

/// Gives a handler access to its own reference, the system, timers, monitors and ways to stop.
pub struct Context<A: Actor> {
    pub(crate) cell: Arc<Cell<A::Msg>>,
    /// The context of the current message.
    pub(crate) message: Option<Arc<MessageContext>>,
    /// Whether the current message is the request of an ask, so that a host can pass it on as such.
    pub(crate) is_request: bool,
    /// Set when the run loop takes the message of a timer, and cleared when it next tries to park.
    pub(crate) has_ticked: bool,
    /// Set when the run loop takes a message in a reserved slot, and cleared when it next yields.
    pub(crate) has_taken_reserved: bool,
    /// The label of the message that is being handled.
    pub(crate) in_handler: Option<&'static str>,
}

impl<A: Actor> Context<A> {
    pub(crate) fn new(cell: Arc<Cell<A::Msg>>) -> Self {
        Self {
            cell,
            message: None,
            is_request: false,
            has_ticked: false,
            has_taken_reserved: false,
            in_handler: None,
        }
    }

    /// Settles the current message's receipt as handled, if it has one.
    #[inline]
    pub(crate) fn settle_message(&mut self) {
        #[cold]
        #[inline(never)]
        fn settle(message: &mut Option<Arc<MessageContext>>) {
            if let Some(context) = message {
                context.settle(true);
            }
            // The sender's span must not stay open until the next message.
            message.take_if(|context| context.span().is_some());
        }

        if self.message.is_some() {
            settle(&mut self.message);
        }
    }

    /// The context for an actor that this one wraps, to pass on the current message.
    ///
    /// It is valid for this message only; make a new one for the next.
    pub fn wrapped<B: Actor<Msg = A::Msg>>(&self) -> Context<B> {
        Context {
            cell: self.cell.clone(),
            message: self.message.clone(),
            is_request: self.is_request,
            has_ticked: false,
            has_taken_reserved: false,
            in_handler: None,
        }
    }

    /// A reference to this actor.
    pub fn myself(&self) -> ActorRef<A::Msg> {
        ActorRef {
            cell: self.cell.clone(),
        }
    }

    /// Returns this actor as a [`Recipient`] that makes each message with `wrap`, for example to
    /// subscribe to a topic.
    ///
    /// With `#[treewarden::actor]`, pass the variant of a method that has one argument, such as
    /// `RoomMsg::Said`. For any other method, pass a closure, such as `|_| RoomMsg::Refresh`.
    ///
    /// Two such recipients are equal if they have the same actor, and `wrap` has the same type: the
    /// same variant or function, or the same closure in the source. The subscription of a restarted
    /// actor therefore replaces the earlier one. Captured values and the targets of function pointers
    /// are not compared.
    ///
    /// # Examples
    ///
    /// ```
    /// # use treewarden_runtime::{Actor, Context, Failure, Recipient};
    /// struct Screen;
    ///
    /// enum Msg {
    ///     Show(String),
    /// }
    ///
    /// impl Actor for Screen {
    ///     type Msg = Msg;
    ///     type Error = Failure;
    ///
    ///     async fn started(&mut self, cx: &mut Context<Self>) -> Result<(), Failure> {
    ///         let lines: Recipient<String> = cx.recipient(Msg::Show);
    ///         Ok(lines.try_tell("hello".to_owned())?)
    ///     }
    ///
    ///     async fn handle(&mut self, Msg::Show(line): Msg, _: &mut Context<Self>) -> Result<(), Failure> {
    ///         println!("{line}");
    ///         Ok(())
    ///     }
    /// }
    /// ```
    pub fn recipient<T: Send + 'static>(
        &self,
        wrap: impl Fn(T) -> A::Msg + Send + Sync + 'static,
    ) -> Recipient<T> {
        Recipient::new(self.myself(), wrap)
    }

    /// The system in which this actor runs.
    pub fn system(&self) -> &System {
        &self.cell.core.system
    }

    /// The path of this actor, for example `/app/counter`.
    pub fn path(&self) -> Arc<str> {
        self.cell.core.path()
    }

    /// The number of its address, unique in its system.
    pub fn id(&self) -> ActorId {
        self.cell.core.id
    }

    /// Which incarnation this is; the first is 1.
    pub fn incarnation(&self) -> u64 {
        self.cell.core.incarnation()
    }

    /// The context that was sent with the current message: deadline, criticality, request id and so
    /// on.
    pub fn message(&self) -> Option<&MessageContext> {
        let context = self.message.as_deref();
        context.filter(|context| !context.is_only_relay())
    }

    /// Stops this actor after the current message, with [`ExitReason::Normal`]. Queued messages
    /// stay in the mailbox for the next incarnation, if the supervisor starts one. During a drain,
    /// the actor handles them first, because it may be the last incarnation.
    ///
    /// The stop waits for the actor's [tasks](Self::pipe) within their time limit, and then cancels
    /// them with a warning.
    pub fn stop(&self) {
        if scope::is_given_up() {
            return;
        }
        self.cell.core.apply(Input::Ask(Want::Stop));
    }

    /// Refuses new messages, handles those in the mailbox, then stops with [`ExitReason::Normal`].
    ///
    /// Unlike [`ActorRef::drain`], this request ends with the incarnation if it crashes first.
    pub fn drain(&self) {
        if scope::is_given_up() {
            return;
        }
        self.cell.drain(Input::Ask(Want::Drain));
    }

    /// Monitors `subject`. Each time it ends, this actor receives the message that `message`
    /// returns, after everything that the subject had sent to this actor before. In a fair or
    /// adaptive mailbox, it can overtake those messages.
    ///
    /// Each monitor reserves one mailbox slot beyond the capacity, so its message neither waits nor
    /// gets lost. While it is queued, it counts toward the length that other senders see. Events that
    /// arrive while the previous one is still queued are merged (see [`MonitorEvent`]).
    ///
    /// A monitor ends with the incarnation that created it, or when a drain closes the mailbox.
    /// `message` must not block; if it panics, the monitor ends.
    ///
    /// The subject can also be a reference or a client of a remote actor. The events of a
    /// remote actor include the loss of its node, and can overtake its last messages.
    #[doc(alias = "watch", alias = "watchWith")]
    pub fn monitor<N, F>(
        &self,
        subject: &(impl Monitorable<N> + ?Sized),
        message: F,
    ) -> MonitorHandle
    where
        N: Send + 'static,
        F: Fn(MonitorEvent) -> A::Msg + Send + Sync + 'static,
    {
        let owner = Arc::downgrade(&self.cell);
        let incarnation = self.incarnation();

        // The subject's task may be the one that drops the function, so a panic in its destructor
        // is contained.
        let message = Contained::new(message, owner.clone());
        // The closure delivers one event, and returns `false` to end the monitor.
        let deliver = Arc::new(move |event, guard| {
            let Some(owner) = owner.upgrade() else {
                return false;
            };
            if owner.core.incarnation() != incarnation {
                return false;
            }
            let Ok(message) = contain(|| (*message)(event)) else {
                tracing::error!(path = %owner.core.path(), "the function of a monitor panicked; the monitoring ends");
                return false;
            };
            // The reservation travels with the message. The next event is queued only after the
            // reservation is released.
            let mut context = MessageContext::new();
            context.reservation = Some(guard);
            let envelope = Envelope::with(message, context);
            match owner.queue.force_push_urgent(envelope) {
                Ok(()) => true,
                Err(envelope) => {
                    owner.discard(envelope, DeadLetterReason::Stopped);
                    false
                }
            }
        });

        // An abandoned handler cannot create a working monitor, because its incarnation has ended.
        let slot = MonitorReservation::new(incarnation, deliver);
        if scope::is_given_up() {
            slot.end();
            return MonitorHandle(slot);
        }

        let key = self.cell.core.own(slot.clone());
        let owner = Arc::downgrade(&self.cell);
        slot.set_disown(Box::new(move |slot| {
            if let Some(owner) = owner.upgrade() {
                drop(owner.core.disown(key, slot));
            }
        }));
        subject.attach_monitor(MonitorRequest {
            slot: slot.clone(),
            monitor_owner: &|| self.myself().monitor(),
        });
        MonitorHandle(slot)
    }
}

impl<A: Actor> fmt::Debug for Context<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("path", &self.path())
            .field("incarnation", &self.incarnation())
            .finish_non_exhaustive()
    }
}

/// The argument of a factory that builds an incarnation. It is owned, so the factory's future can
/// keep it.
pub struct Init<M> {
    pub(crate) myself: ActorRef<M>,
}

impl<M: Send + 'static> Init<M> {
    /// A reference to the actor being built. Messages sent to it wait until it runs.
    pub fn myself(&self) -> ActorRef<M> {
        self.myself.clone()
    }

    /// The system in which it will run. Use it to look up other actors:
    /// `init.system().actor("/app/store")`.
    pub fn system(&self) -> &System {
        self.myself.system()
    }

    /// Which incarnation this will be; the first is 1.
    pub fn incarnation(&self) -> u64 {
        self.myself.incarnation()
    }

    /// How the previous incarnation ended, or failed to start.
    pub fn last_exit(&self) -> Option<ExitReason> {
        self.myself.cell.core.last_exit()
    }
}

impl<M: Send + 'static> fmt::Debug for Init<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Init")
            .field("path", &self.myself.path())
            .field("incarnation", &self.incarnation())
            .field("last_exit", &self.last_exit())
            .finish()
    }
}
