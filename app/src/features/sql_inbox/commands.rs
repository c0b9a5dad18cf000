//! [`Exposed`]: turns the columns of a row into a command.

use std::panic::catch_unwind;

use serde_json::{Value, json};
use treewarden_persistence::actor::{CodecError, cbor};
use treewarden_runtime::Panic;

use crate::entity::DurableEntity;
use crate::protocol::{
    ADDRESS_BYTES_MAX, PAYLOAD_BYTES_MAX, Variant, command_name, encode_command,
};

/// The only field of the arguments of a typed call. It has the whole command as hexadecimal CBOR.
pub(super) const ENCODED: &str = "$cbor";

/// The text of a key in its normal form, and the CBOR of a command.
type Converted = Result<(String, Vec<u8>), CodecError>;

enum Input {
    Json(String),
    Cbor(Vec<u8>),
}

pub(super) struct Exposed {
    pub(super) entity_type: &'static str,
    pub(super) command: String,
    pub(super) variant: Variant,
    convert: fn(&str, &Input) -> Converted,
}

fn convert<E: DurableEntity>(key: &str, input: &Input) -> Converted {
    let key: E::Key = key.parse().map_err(|_| "the key is invalid")?;
    let command: E::Command = match input {
        Input::Json(text) => serde_json::from_str(text)?,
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
        }
    }

    pub(super) fn matches(&self, entity_type: &str, command: &str) -> bool {
        self.entity_type == entity_type && self.command == command
    }

    /// Returns its row of `inbox_command`.
    pub(super) fn row(&self) -> Value {
        let arguments = match self.variant {
            Variant::Arguments(names) => Some(names),
            Variant::Unknown | Variant::Other => None,
        };
        json!({ "entity_type": self.entity_type, "command": self.command, "arguments": arguments })
    }

    /// Returns the receiver as `type/key`, and the command. `arguments` is the text of a `jsonb`.
    pub(super) fn message(&self, key: &str, arguments: &str) -> Converted {
        let input = match encoded_digits(arguments) {
            Some(digits) => Input::Cbor(from_hex(digits).ok_or("its CBOR is not hexadecimal")?),
            None => Input::Json(format!("{{{}: {arguments}}}", Value::from(&*self.command))),
        };
        let converted = catch_unwind(|| (self.convert)(key, &input));
        let panicked = |panic| format!("panic: {}", Panic::from_payload(panic));
        let (key, command) = converted.map_err(panicked)??;
        // Only the name in the row was checked against the exposed commands.
        if matches!(input, Input::Cbor(_)) && command_name(&command) != self.command {
            return Err("its CBOR has another command".into());
        }
        let receiver = format!("{}/{key}", self.entity_type);
        if command.len() > PAYLOAD_BYTES_MAX || receiver.len() > ADDRESS_BYTES_MAX {
            return Err("the command or its key is too large once it is encoded".into());
        }
        Ok((receiver, command))
    }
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
