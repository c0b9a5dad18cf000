//! The counter on ractor.

use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, SupervisionEvent};

use super::channel::Plain;
use super::listener::receive;

type PeerMsg = Plain<RpcReplyPort<u64>>;
type PeerRef = ActorRef<PeerMsg>;
type Handled = Result<(), ActorProcessingErr>;

struct Peer;

impl Actor for Peer {
    type Msg = PeerMsg;
    type State = u64;
    type Arguments = u64;

    async fn pre_start(&self, _: PeerRef, total: u64) -> Result<u64, ActorProcessingErr> {
        Ok(total)
    }

    async fn handle(&self, myself: PeerRef, message: PeerMsg, total: &mut u64) -> Handled {
        match message {
            Plain::Add(word) => *total += word.len() as u64,
            Plain::Length(word, reply) => reply.send(word.len() as u64)?,
            Plain::Take(reply) => reply.send(std::mem::take(total))?,
            Plain::Finish(reply) => {
                myself.stop(None);
                reply.send(*total)?;
            }
            Plain::Line(line) => receive(total, &line),
        }
        Ok(())
    }

    /// By default, a parent would stop with its first child.
    async fn handle_supervisor_evt(&self, _: PeerRef, _: SupervisionEvent, _: &mut u64) -> Handled {
        Ok(())
    }
}

pub(crate) async fn spawn() -> PeerRef {
    <Peer as Actor>::spawn(None, Peer, 0).await.unwrap().0
}

pub(crate) async fn spawn_child(parent: &PeerRef, total: u64) -> PeerRef {
    let spawning = <Peer as Actor>::spawn_linked(None, Peer, total, parent.get_cell());
    spawning.await.unwrap().0
}
