//! [`Packed`], an encoded message that travels inside another one. This is the internal API for the
//! handover of an actor, and can change in any version.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex},
};

use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    MessageContext, Reply,
    wire::{self, Import, ReplySource, Site},
};

use crate::{
    CodecError, SharedBytes,
    links::Shared,
    message::{Exported, RemoteMessage, context_from_wire, context_to_wire, encode},
    outbound::trial::tried,
};

/// A message of any type, with its context. The answers to its replies return through the node that
/// has packed it.
#[derive(Debug, Serialize, Deserialize)]
pub struct Packed {
    bytes: SharedBytes,
    context: Option<Vec<u8>>,
    replies: Replies,
}

type Replies = Vec<(u64, Reply<SharedBytes>)>;

impl Packed {
    /// Encodes a message, which the caller must then drop.
    ///
    /// # Errors
    ///
    /// Fails like a tell that cannot be encoded. The message is then still whole.
    pub fn new<M: RemoteMessage>(
        links: &Shared,
        message: &M,
        context: Option<&MessageContext>,
    ) -> Result<Self, CodecError> {
        let site = links.site();
        let outgoing = encode(message, None, None, links.config.message_bytes_max, site)?;
        let outgoing = tried::<M>(outgoing, site)?;

        let relay = |Exported { number, sink }| {
            let relay = Reply::from_fn(move |answer| match answer {
                Ok(SharedBytes(bytes)) => _ = sink.answer(bytes.into()),
                Err(error) => sink.fail(error, None),
            });
            (number, relay)
        };
        let replies = outgoing.cold.into_iter().flat_map(|cold| cold.replies);
        let context = context.map(|context| context_to_wire(context, Instant::now()));
        Ok(Self {
            bytes: SharedBytes(outgoing.payload.into_vec().into()),
            context: context.and_then(|context| wire::codec::to_vec(&context).ok()),
            replies: replies.map(relay).collect(),
        })
    }

    /// Returns the size of the encoded message in bytes.
    pub fn size(&self) -> usize {
        self.bytes.0.len()
    }

    /// Returns whether the message has replies that no copy has taken.
    pub fn has_replies(&self) -> bool {
        !self.replies.is_empty()
    }

    /// Returns a copy that takes the replies along, because only one receiver can answer them.
    #[must_use]
    pub fn take_copy(&mut self) -> Self {
        Self {
            bytes: self.bytes.clone(),
            context: self.context.clone(),
            replies: std::mem::take(&mut self.replies),
        }
    }

    /// Decodes the message and its context.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are not an `M`.
    pub fn unpack<M: RemoteMessage>(
        self,
        links: &Shared,
    ) -> Result<(M, Option<MessageContext>), CodecError> {
        let importer = Arc::new(Importer {
            replies: Mutex::new(self.replies),
            site: links.site(),
        });
        let decode = || wire::receive(importer, || M::decode(&self.bytes.0));
        let message = catch_unwind(AssertUnwindSafe(decode))
            .unwrap_or_else(|_| Err(CodecError::Failed("its decoder panicked".into())))?;

        let context = self.context.as_deref().map(wire::codec::from_all_bytes);
        let context = context.and_then(Result::ok);
        let context = context.map(|context| context_from_wire(&context, Instant::now()));
        Ok((message, context))
    }
}

/// Connects the replies of a decoded message with their relays.
struct Importer {
    replies: Mutex<Replies>,
    site: Site,
}

impl Import for Importer {
    fn import(&self, number: u64) -> ReplySource {
        let mut replies = self.replies.locked();
        let position = replies.iter().position(|(other, _)| *other == number);
        let relay = position.map(|position| replies.swap_remove(position).1);
        Box::new(move |answer| match (relay, answer) {
            (Some(relay), Ok(bytes)) => relay.send(SharedBytes(bytes.into())),
            (Some(relay), Err(error)) => relay.refuse(error),
            (None, _) => {}
        })
    }

    fn site(&self) -> Site {
        self.site
    }
}
