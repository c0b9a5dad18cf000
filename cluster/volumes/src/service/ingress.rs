//! Handles the messages of other nodes.

use std::sync::Arc;

use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_consensus::engine::VoterId;

use crate::message::Message;
use crate::shared::{LocalReplica, Shared};

/// Handles a message from another node. Anything that may wait runs in a task of its own.
pub(super) fn receive(shared: Arc<Shared>, message: Message) {
    match message {
        Message::Greet { reply } => {
            // A node that cannot take replicas yet drops the reply, so it is not a candidate.
            if let Some(greeting) = shared.greeting() {
                reply.send(greeting);
            }
        }
        Message::Peer {
            volume,
            from,
            to,
            request,
            reply,
        } => {
            // The request may be for a replica that this node had with an earlier log.
            let local = shared.local().filter(|local| local.id == to);
            let present = local.and_then(|local| local.replicas.locked().get(&volume).cloned());
            let Some(LocalReplica { replica, .. }) = present else {
                // The sender treats `None` as an unreachable replica, without waiting for a
                // timeout.
                reply.send(None);
                return;
            };

            // The request may wait for the disk, which must not delay other messages.
            task::spawn(async move {
                let answer = replica.receive(VoterId(from), &request).await;
                reply.send(Some(answer.into()));
            });
        }
        Message::Call {
            volume,
            call,
            reply,
        } => {
            task::spawn(async move { reply.send(shared.serve(volume, call).await) });
        }
        Message::Report { reply } => {
            task::spawn(async move { reply.send(shared.statuses().await) });
        }
        Message::Purge { applied, reply } => {
            task::spawn(async move { reply.send(crate::purge::here(&shared, applied).await) });
        }
    }
}
