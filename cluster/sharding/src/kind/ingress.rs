//! The actors that receive messages from other nodes: one ingress actor for each range, which keeps
//! their order, and one receiver for the messages of handoffs.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteAskError, RemoteMessage, RemoteRef};
use treewarden_entities::ShardId;
use treewarden_runtime::plumbing::guest::Travelling;
use treewarden_runtime::{Actor, Context, Failure, MessageContext};

use super::wire::{Command, HandoffMsg, IngressMsg};
use super::{Envelope, RemoteKey, ShardedKind};
use crate::control::Exposed;
use crate::holdings::Stage;
use crate::table::Range;

/// How long a node has to show whether it accepts the messages of an entity type.
const REJECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Starts and exposes the actors of an entity type.
pub(super) fn expose<K: RemoteKey, M: RemoteMessage>(
    kind: &Arc<ShardedKind<K, M>>,
) -> Result<Vec<Exposed>, Failure> {
    let node = &kind.state.node;
    let receiver = node.system().spawn(HandoffReceiver(kind.clone()));
    let mut exposed = vec![Exposed::new(node, kind.handoff_name(), receiver)?];
    for range in Range::all() {
        let ingress = node.system().spawn(Ingress {
            kind: kind.clone(),
            range,
            // The previous actor of this range may have parked messages.
            has_parked: true,
        });
        exposed.push(Exposed::new(node, kind.ingress_name(range), ingress)?);
    }
    Ok(exposed)
}

/// Returns why `node` rejects the messages of an entity type, if it does.
pub(super) async fn rejection<K: RemoteKey, M: RemoteMessage>(
    kind: &ShardedKind<K, M>,
    node: &NodeId,
) -> Option<String> {
    let receiver: RemoteRef<HandoffMsg<K, M>> = kind.state.node.remote(node, &kind.handoff_name());
    // The receiver of every release drops a command without any effect.
    let probe = |reply| HandoffMsg {
        range: Range(0),
        token: 0,
        envelope: IngressMsg::Command(Command::Flush {
            asker: kind.state.name.clone(),
            reply,
        }),
    };
    let ask = receiver.ask(probe).context(MessageContext::new());
    let Err(RemoteAskError::NotOpened(refusal)) = ask.timeout(REJECTION_TIMEOUT).await else {
        return None;
    };
    Some(super::wire::describe::<M>(refusal))
}

/// Receives the messages of other nodes for one range.
struct Ingress<K, M> {
    kind: Arc<ShardedKind<K, M>>,
    range: Range,
    /// If `false`, no message of the range is parked.
    has_parked: bool,
}

impl<K: RemoteKey, M: RemoteMessage> Actor for Ingress<K, M> {
    type Msg = IngressMsg<K, M>;
    type Error = Infallible;

    async fn handle(
        &mut self,
        message: IngressMsg<K, M>,
        cx: &mut Context<Self>,
    ) -> Result<(), Infallible> {
        let kind = &self.kind;
        match message {
            IngressMsg::Envelope {
                seen,
                key,
                message,
                guard,
            } => {
                let mut envelope = Envelope::new(key, message, None).guarded(guard);
                envelope.travelling = Travelling::take(cx);
                kind.receive(self.range, envelope, seen, &mut self.has_parked)
                    .await;
            }
            // The commands are boxed, because this future is moved for each message.
            IngressMsg::Command(Command::Flush { asker, reply }) => {
                // If the reply is dropped, the asker repeats the command.
                if Box::pin(kind.flush_range(self.range, &[], &asker)).await {
                    reply.send(());
                }
            }
            IngressMsg::Command(Command::HandOver {
                token,
                asker,
                reply,
            }) => {
                // A range that has begun to close must finish even if this actor is killed, because
                // the next run of the sharding child waits for it.
                let (kind, range) = (kind.clone(), self.range);
                let handoff = async move { kind.hand_over(range, token, &asker).await };
                if let Ok(handed_over) = tokio::spawn(handoff).await {
                    reply.send(handed_over);
                }
            }
        }
        Ok(())
    }

    fn label(message: &IngressMsg<K, M>) -> &'static str {
        match message {
            IngressMsg::Envelope { .. } => "Letter",
            IngressMsg::Command(Command::Flush { .. }) => "Settle",
            IngressMsg::Command(Command::HandOver { .. }) => "HandOver",
        }
    }
}

/// Receives the messages that were queued at previous owners. It never waits.
struct HandoffReceiver<K, M>(Arc<ShardedKind<K, M>>);

impl<K: RemoteKey, M: RemoteMessage> Actor for HandoffReceiver<K, M> {
    type Msg = HandoffMsg<K, M>;
    type Error = Infallible;

    async fn handle(
        &mut self,
        handoff: HandoffMsg<K, M>,
        cx: &mut Context<Self>,
    ) -> Result<(), Infallible> {
        let (kind, range, token) = (&self.0, handoff.range, handoff.token);
        let IngressMsg::Envelope {
            key,
            message,
            guard,
            ..
        } = handoff.envelope
        else {
            return Ok(());
        };
        // The sender has another key type. Such a message would block the range's queue.
        if Range::of(ShardId::of(&key)) != range {
            kind.counts.refused.fetch_add(1, Ordering::Relaxed);
            return Ok(());
        }
        let context = Travelling::take(cx).into_context();
        let envelope = Envelope::new(key, message, context).guarded(guard);
        if kind.stage(range) == Stage::Taken(token) {
            let mut received = kind.received.locked();
            received.entry((range, token)).or_default().push(envelope);
        } else {
            // It has arrived too late, or the range is moving on to another node.
            kind.queue(range).pending.locked().push_back(envelope);
            kind.forward_pending(range);
        }
        kind.changed();
        Ok(())
    }
}
