//! The endpoints that receive messages from other nodes: one *ingress* for each range, which keeps
//! their order, and one receiver for the messages of handoffs.
//!
//! While an ingress is idle, the reader of a link puts a message directly into the mailbox of its
//! entity's host. Anything else goes to the ingress's queue, and a task handles it in order. An
//! idle range therefore has no task, and a range that waits delays only its own senders.

use std::collections::VecDeque;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join};
use tokio::runtime::Handle;
use tokio::sync::{Notify, watch};
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::endpoint::{Endpoint, Entrance, Offered};
use treewarden_cluster::remote::{CodecError, OpenRefusal, RemoteMessage};
use treewarden_entities::ShardId;
use treewarden_entities::internal::NotTaken;
use treewarden_runtime::plumbing::guest;
use treewarden_runtime::{AskError, DeadLetterReason, Failure, MessageContext};

use super::wire::{Command, Foreign, HandoffMsg, INGRESS_FLAG, IngressMsg, handoff_of};
use super::{AnyKind, Envelope, HANDOFF_SEGMENT, RemoteKey, ShardedKind};
use crate::control::Exposed;
use crate::holdings::Stage;
use crate::table::Range;

/// The most messages in the queue of one ingress. Further ones use up the credit of their senders.
const QUEUE_MAX: usize = 1024;

/// What the endpoints of one entity type share while they are exposed.
struct Exposure<K, M> {
    kind: Arc<ShardedKind<K, M>>,
    /// The other entity types of the sharding.
    others: Vec<Arc<dyn AnyKind>>,
    runtime: Handle,
    is_withdrawn: watch::Sender<bool>,
}

/// Exposes the endpoints of an entity type.
///
/// They stay exposed until the result is dropped. `all` lists the entity types of the sharding,
/// including `kind`.
pub(super) fn expose<K: RemoteKey, M: RemoteMessage>(
    kind: &Arc<ShardedKind<K, M>>,
    all: &[Arc<dyn AnyKind>],
) -> Result<Exposed, Failure> {
    let others = all.iter().filter(|other| other.name() != kind.name());
    let exposure = Arc::new(Exposure {
        kind: kind.clone(),
        others: others.cloned().collect(),
        runtime: Handle::current(),
        is_withdrawn: watch::Sender::new(false),
    });
    let ingresses: Arc<[_]> = (Range::all().map(|range| Ingress::new(&exposure, range))).collect();

    let receiver = exposure.clone();
    let ranges = ingresses.clone();
    // This chooses the endpoint when another node opens a channel. `segment` is the number of a
    // range, or `HANDOFF_SEGMENT`. Every version is accepted, because commands do not depend on it.
    // `Foreign` decodes the channel of a sender with another message type or version.
    let resolve = move |segment: &str, message: &str, version: u32| {
        let is_same_version = (message, version) == (M::NAME, IngressMsg::<K, M>::VERSION);
        let ingress = (segment.parse::<usize>().ok()).and_then(|index| ranges.get(index));
        let ingress = ingress.cloned();
        Ok(match (ingress, is_same_version) {
            (None, _) if segment != HANDOFF_SEGMENT => return Err(OpenRefusal::UnknownTarget),
            // Without the flag, the sender is a plain reference to the message type.
            _ if version & INGRESS_FLAG == 0 => return Err(OpenRefusal::WrongType),
            (Some(ingress), true) => Entrance::new::<IngressMsg<K, M>, _>(ingress),
            (Some(ingress), false) => Entrance::new::<Foreign<IngressMsg<K, M>>, _>(ingress),
            (None, true) => Entrance::new::<HandoffMsg<K, M>, _>(receiver.clone()),
            (None, false) => Entrance::new::<Foreign<HandoffMsg<K, M>>, _>(receiver.clone()),
        })
    };

    let node = kind.state.node.clone();
    let prefix = kind.endpoint_prefix();
    node.links().expose_endpoints(&prefix, Arc::new(resolve))?;
    Ok(Exposed::until(move || {
        node.links().withdraw_endpoints(&prefix);
        exposure.is_withdrawn.send_replace(true);
        ingresses.iter().for_each(|ingress| ingress.close());
    }))
}

/// Receives the messages of other nodes for one range.
struct Ingress<K, M> {
    myself: std::sync::Weak<Self>,
    exposure: Arc<Exposure<K, M>>,
    range: Range,
    /// Held during a direct delivery, so that the task never handles a command at the same time.
    inbox: Mutex<Inbox<K, M>>,
    capacity: Notify,
}

struct Inbox<K, M> {
    queue: VecDeque<(IngressMsg<K, M>, Option<MessageContext>)>,
    has_task: bool,
    /// A message is *parked* if it is set aside until its entity has capacity or its range opens.
    /// If this is `false` and there is no task, no message of the range is parked.
    has_parked: bool,
    is_closed: bool,
}

impl<K: RemoteKey, M: RemoteMessage> Endpoint<IngressMsg<K, M>> for Ingress<K, M> {
    /// Delivers a message directly if the ingress is idle, and otherwise queues it for the task. A
    /// command is always queued, because it may have to wait.
    #[inline]
    fn offer(
        &self,
        mut message: IngressMsg<K, M>,
        context: Option<&MessageContext>,
    ) -> Offered<IngressMsg<K, M>> {
        let mut inbox = self.inbox.locked();
        if inbox.is_closed {
            return Offered::Gone(message);
        }
        if inbox.queue.len() >= QUEUE_MAX {
            return Offered::Full(message);
        }

        // A direct delivery must not overtake messages that are queued or parked.
        let mut offered = Offered::Taken;
        if !inbox.has_task && !inbox.has_parked {
            message = match message.into_envelope() {
                Err(command) => IngressMsg::Command(command),
                // `seen` is the version of the assignment by which the sender has routed the
                // message. Only forwarding needs it.
                Ok((envelope, seen)) => {
                    match self.exposure.kind.shards().offer_at_once(envelope, context) {
                        Ok(()) => return Offered::Taken,
                        Err(NotTaken::NoRoom(envelope)) => {
                            // The message is still taken and queued below. This result only makes
                            // the reader of the link yield.
                            offered = Offered::Congested;
                            IngressMsg::envelope(envelope, seen)
                        }
                        // The task forwards the message, or waits for the range to open.
                        Err(NotTaken::NotHere(envelope)) => IngressMsg::envelope(envelope, seen),
                        Err(NotTaken::Refused(_)) => unreachable!("the envelope is returned"),
                    }
                }
            };
        }

        // Unlike `clone`, `once_more` keeps the flag for a waiting sender.
        let context = context.map(MessageContext::once_more);
        inbox.queue.push_back((message, context));
        let had_task = std::mem::replace(&mut inbox.has_task, true);
        drop(inbox);
        if !had_task {
            self.start_task();
        }
        offered
    }

    fn capacity(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {
            let notified = self.capacity.notified();
            if self.inbox.locked().queue.len() >= QUEUE_MAX {
                notified.await;
            }
        })
    }

    fn undecodable(&self, sender: &NodeId, _: &[u8], error: &CodecError) {
        self.exposure.kind.note_undecodable(&sender.name, error);
    }
}

impl<K: RemoteKey, M: RemoteMessage> Ingress<K, M> {
    fn new(exposure: &Arc<Exposure<K, M>>, range: Range) -> Arc<Self> {
        Arc::new_cyclic(|myself| Self {
            myself: myself.clone(),
            exposure: exposure.clone(),
            range,
            inbox: Mutex::new(Inbox {
                queue: VecDeque::new(),
                has_task: false,
                // An earlier ingress of this range may have parked messages.
                has_parked: true,
                is_closed: false,
            }),
            capacity: Notify::new(),
        })
    }

    #[inline(never)]
    fn start_task(&self) {
        let ingress = self.myself.upgrade().expect("the caller has a reference");
        task::detach_on(&self.exposure.runtime, async move {
            let mut withdrawn = ingress.exposure.is_withdrawn.subscribe();
            tokio::select! {
                biased;
                () = ingress.handle_queue() => {}
                _ = withdrawn.wait_for(|is_withdrawn| *is_withdrawn) => {}
            }
        });
    }

    async fn handle_queue(&self) {
        let mut has_parked = self.inbox.locked().has_parked;
        loop {
            let (message, context) = {
                let mut inbox = self.inbox.locked();
                let Some(next) = inbox.queue.pop_front() else {
                    inbox.has_task = false;
                    inbox.has_parked = has_parked;
                    inbox.queue = VecDeque::new();
                    return;
                };
                // Channels that wait are woken when many of their messages fit.
                if inbox.queue.len() == QUEUE_MAX / 2 {
                    self.capacity.notify_waiters();
                }
                next
            };
            let handling = self.handle(message, context, &mut has_parked);
            // Keys and messages have user code, whose panic must not block the range.
            if AssertUnwindSafe(handling).catch_unwind().await.is_err() {
                let kind = &self.exposure.kind;
                kind.counts.refused.fetch_add(1, Ordering::Relaxed);
                tracing::error!(kind = kind.name(), range = %self.range, "receiving a message from another node panicked");
            }
        }
    }

    /// Handles one queued message or command. The next one waits for it, so a command runs only
    /// after each earlier message has been delivered, parked, forwarded or refused.
    ///
    /// `has_parked` is the task's copy of [`Inbox::has_parked`].
    async fn handle(
        &self,
        message: IngressMsg<K, M>,
        context: Option<MessageContext>,
        has_parked: &mut bool,
    ) {
        let kind = &self.exposure.kind;
        let range = self.range;

        match message.into_envelope() {
            Ok((mut envelope, seen)) => {
                envelope.travelling = context.into();
                kind.receive(range, envelope, seen, has_parked).await;
            }
            // The commands are boxed, because this future is moved for each message.
            Err(Command::Flush { asker, reply }) => {
                // This node may have forwarded the asker's messages, so it must in turn flush the
                // node that has received them. If the reply is dropped, the asker repeats the
                // command.
                if Box::pin(kind.flush_range(range, &[], &asker)).await {
                    reply.send(());
                }
            }
            Err(Command::HandOver {
                token,
                asker,
                reply,
            }) => {
                // A range that has begun to close must finish even if this task is cancelled,
                // because the next run of the sharding child waits for it.
                let exposure = self.exposure.clone();
                let handoff = async move {
                    // The asker requests only the entity types that it runs, and then opens a store
                    // that other types may share. Those types must close the range too.
                    let others = exposure.others.iter();
                    let others =
                        others.map(|other| other.hand_over_if_missing(range, token, &asker));
                    let own = exposure.kind.hand_over(range, token, &asker);
                    join(own, join_all(others)).await.0
                };
                if let Ok(handed_over) = task::spawn(handoff).await {
                    reply.send(handed_over);
                }
            }
        }
    }

    /// Refuses further messages, and turns the queued ones into dead letters.
    fn close(&self) {
        let queued = {
            let mut inbox = self.inbox.locked();
            inbox.is_closed = true;
            std::mem::take(&mut inbox.queue)
        };
        self.capacity.notify_waiters();
        let kind = &self.exposure.kind;
        for (message, context) in queued {
            match message.into_envelope() {
                Ok((Envelope { key, message, .. }, _)) => {
                    kind.counts.refused.fetch_add(1, Ordering::Relaxed);
                    let path = || kind.attached().0.path_of(&key);
                    let system = kind.state.node.system();
                    let reason = DeadLetterReason::Gone;
                    guest::discard(system, path, message, context.into(), reason);
                }
                Err(command) => guest::refuse(AskError::Dead, command),
            }
        }
    }
}

/// Receives the messages that were queued at previous owners. It never waits.
impl<K: RemoteKey, M: RemoteMessage> Endpoint<HandoffMsg<K, M>> for Exposure<K, M> {
    fn offer(
        &self,
        handoff: HandoffMsg<K, M>,
        context: Option<&MessageContext>,
    ) -> Offered<HandoffMsg<K, M>> {
        if *self.is_withdrawn.borrow() {
            return Offered::Gone(handoff);
        }

        let kind = &self.kind;
        let range = handoff.range;
        let token = handoff.token;

        // Commands go to the ingress of their range, so one that arrives here is dropped.
        let Ok((mut envelope, _)) = handoff.envelope.into_envelope() else {
            return Offered::Taken;
        };

        // The sender has another key type. Such a message would block the range's queue.
        if Range::of(ShardId::of(&envelope.key)) != range {
            kind.counts.refused.fetch_add(1, Ordering::Relaxed);

            // The message counts as arrived, so that the move does not wait for it.
            kind.skip_handed_over(range, token);
            return Offered::Taken;
        }

        envelope.travelling = context.map(MessageContext::once_more).into();
        // `Taken` means that this node is taking the range over, and has not opened it yet.
        if kind.stage(range) == Stage::Taken(token) {
            // The task that takes the range over waits for these, and delivers them first.
            let mut received = kind.received.locked();
            let received = received.entry((range, token)).or_default();
            received.push(Some(envelope));
        } else {
            // It has arrived too late, or the range is moving on to another node.
            kind.queue(range).pending().messages.push_back(envelope);
            // `forward_pending` spawns a task, which needs the context of a runtime.
            let _runtime = self.runtime.enter();
            kind.forward_pending(range);
        }
        kind.changed();
        Offered::Taken
    }

    fn capacity(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    fn undecodable(&self, sender: &NodeId, payload: &[u8], error: &CodecError) {
        self.kind.note_undecodable(&sender.name, error);
        if let Ok((range, token, _)) = handoff_of(payload) {
            self.kind.skip_handed_over(range, token);
        }
    }
}
