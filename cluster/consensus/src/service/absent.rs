//! Replies for a voter that has failed, until it runs again.
//!
//! Without a recipient, the requests of other nodes would count as misdirected, and alert the
//! operator to a wrong configuration instead of the disk.

use std::convert::Infallible;

use treewarden_runtime::{Actor, Context};

use super::message::{Message, NotServed};

pub(super) struct Absent;

impl Actor for Absent {
    type Msg = Message;
    type Error = Infallible;

    async fn handle(&mut self, message: Message, _: &mut Context<Self>) -> Result<(), Infallible> {
        match message {
            // The voter's files are closed, so it cannot say which store it has.
            Message::Greet { .. } => {}
            Message::Peer { reply, .. } => reply.send(None),
            Message::Call { reply, .. } | Message::Relay { reply, .. } => {
                let why = "its voter has failed, and is being opened again".into();
                reply.send(Err(NotServed::NotReady { why }));
            }
        }
        Ok(())
    }
}
