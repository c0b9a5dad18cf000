//! [`Exposed`]: turns the columns of a row into a command.

use std::panic::catch_unwind;

use serde_json::{Value, json};
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_runtime::Panic;

use crate::entity::DurableEntity;
use crate::protocol::exact::from_json;
use crate::protocol::sql_inbox::deferred;
use crate::protocol::{
    ADDRESS_BYTES_MAX, PAYLOAD_BYTES_MAX, Variant, command_name, encode_command, short_text,
};

/// The only field of the arguments of a typed call. It has the whole command as hexadecimal CBOR.
pub(super) const ENCODED: &str = "$cbor";

/// The text of a key in its normal form, and the CBOR of a command.
pub(super) type Converted = Result<(String, Vec<u8>), CodecError>;

enum Input {
    Json(String),
    Cbor(Vec<u8>),
}

#[derive(Clone)]
pub(super) struct Exposed {
    pub(super) entity_type: &'static str,
    pub(super) command: String,
    pub(super) variant: Variant,
    convert: fn(&str, &Input) -> Converted,
    variant_of: fn(&str) -> Variant,
    normalize: fn(&str) -> Option<String>,
}

fn convert<E: DurableEntity>(key: &str, input: &Input) -> Converted {
    let key: E::Key = key.parse().map_err(|_| "the key is invalid")?;
    let command: E::Command = match input {
        Input::Json(text) => from_json(text)?,
        Input::Cbor(bytes) => cbor::decode(bytes)?,
    };
    let mut bytes = Vec::new();
    encode_command(&command, &mut bytes)?;
    Ok((key.to_string(), bytes))
}

impl Exposed {
    pub(super) fn new<E: DurableEntity>(command: &str) -> Self {
        Self {
            entity_type: E::NAME,
            command: command.into(),
            variant: Variant::of::<E::Command>(command),
            convert: convert::<E>,
            variant_of: Variant::of::<E::Command>,
            normalize: |key| key.parse::<E::Key>().ok().map(|key| key.to_string()),
        }
    }

    pub(super) fn matches(&self, entity_type: &str, command: &str) -> bool {
        self.entity_type == entity_type && self.command == command
    }

    /// Returns a command of an entity type that has exposed ones. The release whose `send` has
    /// accepted a message may have exposed other commands than this one.
    pub(super) fn find(exposed: &[Self], entity_type: &str, command: &str) -> Option<Self> {
        let sibling = exposed
            .iter()
            .find(|known| known.entity_type == entity_type)?;
        Some(Self {
            command: command.into(),
            variant: (sibling.variant_of)(command),
            ..*sibling
        })
    }

    /// Returns the names of the arguments, if they are known.
    pub(super) fn arguments(&self) -> Option<&'static [&'static str]> {
        match self.variant {
            Variant::Arguments(names) => Some(names),
            Variant::Unknown | Variant::Other => None,
        }
    }

    /// Returns its row of `inbox_command`.
    pub(super) fn row(&self) -> Value {
        let arguments = self.arguments();
        json!({ "entity_type": self.entity_type, "command": self.command, "arguments": arguments })
    }

    /// Returns the normal form of a key, if it is valid.
    pub(super) fn key(&self, key: &str) -> Option<String> {
        catch_unwind(|| (self.normalize)(key)).ok()?
    }

    /// Returns the receiver as `type/key`, and the command. `arguments` is the text of a `jsonb`.
    pub(super) fn message(&self, key: &str, arguments: &str) -> Converted {
        let input = match encoded_digits(arguments) {
            Some(digits) => Input::Cbor(typed_command(&self.command, digits)?),
            None => Input::Json(format!("{{{}: {arguments}}}", Value::from(&*self.command))),
        };
        let converted = catch_unwind(|| (self.convert)(key, &input));
        let panicked = |panic| format!("panic: {}", Panic::from_payload(panic));
        let (key, command) = converted.map_err(panicked)??;

        let receiver = format!("{}/{key}", self.entity_type);
        if command.len() > PAYLOAD_BYTES_MAX || receiver.len() > ADDRESS_BYTES_MAX {
            return Err("the command or its key is too large once it is encoded".into());
        }
        Ok((receiver, command))
    }
}

/// Returns the command with which a row waits in the queue for another release.
pub(super) fn undecoded(command: &str, arguments: &str) -> Result<Vec<u8>, CodecError> {
    match encoded_digits(arguments) {
        Some(digits) => typed_command(command, digits),
        None => deferred(command, arguments),
    }
}

/// Returns the CBOR of a deferred command, or the reason why it keeps waiting.
pub(super) fn decode_deferred(
    exposed: &[Exposed],
    receiver: &str,
    command: &str,
    arguments: &str,
) -> Result<Vec<u8>, CodecError> {
    let (entity_type, key) = receiver.split_once('/').unwrap_or_default();
    let known = Exposed::find(exposed, entity_type, command);
    let known = known.ok_or("this release exposes no command of the entity type to SQL")?;
    let (normal, command) = known.message(key, arguments)?;
    if normal != receiver {
        return Err(format!("discard the message, and send it to {normal}").into());
    }
    Ok(command)
}

fn typed_command(name: &str, digits: &str) -> Result<Vec<u8>, CodecError> {
    let command = from_hex(digits).ok_or("its CBOR is not hexadecimal")?;
    // `send` has checked only the name in the row. A deletion or a request has no such name.
    let named = command.strip_prefix(&[0xa1]).unwrap_or(&command);
    let is_wrapped = short_text(named).is_some_and(|(first, _)| first != name);
    if command.is_empty() || is_wrapped || command_name(&command) != name {
        return Err("its CBOR has another command".into());
    }
    Ok(command)
}

/// Returns the digits of a typed call.
pub(super) fn encoded_digits(arguments: &str) -> Option<&str> {
    let value = arguments.strip_prefix("{\"")?.strip_prefix(ENCODED)?;
    value.strip_prefix("\": \"")?.strip_suffix("\"}")
}

fn from_hex(digits: &str) -> Option<Vec<u8>> {
    let byte = |start| u8::from_str_radix(digits.get(start..start + 2)?, 16).ok();
    (0..digits.len()).step_by(2).map(byte).collect()
}
