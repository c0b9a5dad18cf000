//! [`Draft`]: the part of a handler's context that does not depend on the entity's type.

use std::fmt;

use bytes::Bytes;
use treewarden_persistence::actor::CodecError;

use super::Transients;
use crate::protocol::broadcasts::Item;
use crate::protocol::{
    ADDRESS_BYTES_MAX, CauseId, Causes, NO_REPLY, PAYLOAD_BYTES_MAX, Refusal, Response,
    TIMER_NAME_BYTES_MAX,
};
use crate::transaction::Effect;

/// The receiver's key and the command, or the reason why a call cannot be stored.
pub(crate) type StoredCall = Result<(String, Bytes), String>;

#[derive(Default)]
pub(crate) struct Draft {
    entity_type: &'static str,
    pub(crate) transients: Option<Box<Transients>>,
    pub(crate) has_used_transients: bool,
    pub(super) reply: Option<Result<Vec<u8>, CodecError>>,
    pub(crate) effects: Vec<Effect>,
    pub(crate) broadcasts: Vec<Item>,
    pub(crate) deletes: bool,
    pub(crate) rolls_back: bool,
    /// When the timer that has sent this command was due.
    pub(crate) due_ms: Option<u64>,
    pub(crate) causes: Causes,
    /// Whether the trace is stored even without effects: with the reply's message, or in the history.
    pub(crate) needs_trace: bool,
    /// Why the command is rejected.
    rejection: Option<String>,
}

impl Draft {
    pub(super) fn new(entity_type: &'static str) -> Self {
        Self {
            entity_type,
            ..Self::default()
        }
    }

    pub(super) fn send(&mut self, to_type: &str, call: StoredCall) {
        let Some((key, command)) = self.stored(to_type, call) else {
            return;
        };
        let receiver = [to_type, "/", &key].concat();
        if receiver.len() > ADDRESS_BYTES_MAX {
            let bytes_max = ADDRESS_BYTES_MAX - (receiver.len() - key.len());
            return self.reject(format_args!(
                "a key of {to_type} has {} bytes; the limit is {bytes_max}",
                key.len()
            ));
        }
        self.effects.push(Effect::Send { receiver, command });
    }

    /// Returns the key of a new activity or request.
    pub(super) fn next_key(&mut self, function: &str, name: &str) -> u128 {
        let kind = ["activity/", function].concat();
        let id = self.causes.next(kind.as_bytes(), name);
        id.unwrap_or_else(CauseId::random).key()
    }

    /// Returns the command of a timer or an activity, or rejects the current command.
    pub(super) fn own_command(
        &mut self,
        what: &str,
        name: &str,
        own_key: &str,
        call: StoredCall,
    ) -> Option<Bytes> {
        let (key, command) = self.stored(self.entity_type, call)?;
        if name.len() > TIMER_NAME_BYTES_MAX {
            self.reject(format_args!(
                "the name of the {what} has {} bytes; the limit is {TIMER_NAME_BYTES_MAX}",
                name.len()
            ));
            return None;
        }
        if key != own_key {
            self.reject(format_args!(
                "the {what} {name:?} calls another entity; call cx.myself(), and send a message \
                 from that command"
            ));
            return None;
        }
        Some(command)
    }

    fn stored(&mut self, to_type: &str, call: StoredCall) -> Option<(String, Bytes)> {
        match call {
            Ok((key, command)) if command.len() <= PAYLOAD_BYTES_MAX => {
                return Some((key, command));
            }
            Ok((_, command)) => self.reject(format_args!(
                "a command for {to_type} has {} bytes; the limit is {PAYLOAD_BYTES_MAX}",
                command.len()
            )),
            Err(cause) => self.reject(cause),
        }
        None
    }

    /// Discards all effects of this command. The first cause is returned to the caller.
    pub(super) fn reject(&mut self, cause: impl fmt::Display) {
        let rejected = || format!("{} rejected a command: {cause}", self.entity_type);
        self.rejection.get_or_insert_with(rejected);
    }

    /// Ends the command, and returns its reply.
    pub(crate) fn finish(&mut self) -> Response {
        if self.rolls_back {
            self.effects.clear();
            self.broadcasts.clear();
            self.deletes = false;
            self.rejection = None;
        }
        let reply = self.reply.take().transpose().unwrap_or_else(|error| {
            self.reject(format_args!("failed to encode the reply: {error}"));
            None
        });
        match self.rejection.take() {
            Some(cause) => Err(Refusal::rejected(cause)),
            None => Ok(reply.map_or(NO_REPLY, Bytes::from)),
        }
    }
}
