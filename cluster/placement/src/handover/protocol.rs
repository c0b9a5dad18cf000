//! The messages between a seat and its heir.

use serde::{Deserialize, Serialize};
use treewarden_cluster::{
    internal::{Server, Serving},
    membership::NodeId,
    remote::{ExposeError, Lane, Packed, RemoteAskError, RemoteMessage},
};
use treewarden_runtime::{MessageContext, Reply};

use super::{Provider, state::Kept};

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) from: Sender,
    /// The number of the bucket, or 0 for a singleton.
    pub(crate) seat: usize,
    pub(crate) subject: Subject,
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/handover";
    const VERSION: u32 = 1;
}

impl Request {
    /// Answers for a seat that does not exist.
    pub(crate) fn decline(self) {
        match self.subject {
            Subject::Claim { ended, .. } => ended.send(()),
            Subject::Invite(reply)
            | Subject::WhenStopped { stopped: reply, .. }
            | Subject::Batch(_, reply) => reply.send(false),
        }
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Sender {
    pub(crate) node: NodeId,
    /// The name and the version of the messages that its actors take.
    pub(super) messages: (String, u32),
}

/// A `revision` selects the bucket that the receiver had at that revision. A bucket that it has opened
/// later is a successor of the sender.
#[derive(Serialize, Deserialize)]
pub(crate) enum Subject {
    /// Asks a candidate of a singleton to claim it. The reply is whether it does.
    Invite(Reply<bool>),
    /// Offers the sender as the heir, and is answered when the seat has ended.
    Claim { revision: u64, ended: Reply<()> },
    /// Like a claim, but is answered when one key has left the seat. The reply is [`Batch::is_whole`].
    WhenStopped {
        revision: u64,
        key: String,
        stopped: Reply<bool>,
    },
    /// The reply is `false` if the receiver does not wait for the sender.
    Batch(Batch, Reply<bool>),
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Batch {
    /// It identifies a repeat.
    pub(super) number: u64,
    pub(super) items: Vec<Item>,
    /// Whether the receiver gets all states so far, so that a key without one is new.
    pub(super) is_whole: bool,
    pub(super) is_last: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Item {
    /// It is empty for a singleton.
    pub(crate) key: String,
    pub(crate) content: Content,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Content {
    Tell(Packed),
    /// The last item of a key, with its state if the sender has run it.
    Stopped(Option<Kept>),
}

impl Item {
    /// Returns about the number of bytes that it adds to a batch.
    pub(super) fn size(&self) -> usize {
        match &self.content {
            Content::Tell(packed) | Content::Stopped(Some(Kept::State(packed))) => {
                self.key.len() + packed.size() + 8
            }
            Content::Stopped(_) => self.key.len() + 4,
        }
    }

    pub(super) fn has_replies(&self) -> bool {
        matches!(&self.content, Content::Tell(tell) if tell.has_replies())
    }

    /// See [`Packed::take_copy`].
    pub(super) fn take_copy(&mut self) -> Self {
        let content = match &mut self.content {
            Content::Tell(packed) => Content::Tell(packed.take_copy()),
            Content::Stopped(kept) => Content::Stopped(kept.as_mut().map(Kept::take_copy)),
        };
        let key = self.key.clone();
        Self { key, content }
    }
}

impl Provider {
    pub(super) fn target(&self) -> String {
        format!("~handover/{}", self.name)
    }

    /// Serves the requests of other nodes, until the result is dropped.
    pub(crate) fn serve(
        &self,
        handle: impl FnMut(Request) + Send + 'static,
    ) -> Result<Serving, ExposeError> {
        let path = format!("handover/{}", self.name);
        Server::new(handle).expose(&self.node, &path, &self.target())
    }

    /// Asks the same singleton or keyed set on another node.
    pub(crate) async fn ask<T: Send + 'static>(
        &self,
        (node, lane): (&NodeId, Lane),
        seat: usize,
        subject: impl FnOnce(Reply<T>) -> Subject + Send,
    ) -> Result<T, RemoteAskError> {
        let from = Sender {
            node: self.node.id(),
            messages: (self.messages.0.to_owned(), self.messages.1),
        };
        let there = self.node.remote(node, &self.target()).on(lane);
        let asking = there.ask(|reply| Request {
            from,
            seat,
            subject: subject(reply),
        });
        asking.context(MessageContext::new()).run().await
    }
}
