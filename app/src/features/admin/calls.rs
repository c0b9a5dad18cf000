//! Runs the commands that the program exposes to operators.

use std::fmt::Display;
use std::sync::Arc;

use serde::de::IgnoredAny;
use serde_json::{Value, json};
use treewarden_runtime::{Action, ActionOrder, AskError, Criticality, Failure};

use crate::base::{AppError, CallError};
use crate::client::{CallOptions, call};
use crate::entity::DurableEntity;
use crate::node::Shared;
use crate::protocol::entered::{Convert, convert_entered};
use crate::protocol::exact::from_json;
use crate::protocol::inspection::{STATE_BYTES, content};
use crate::protocol::{ADDRESS_BYTES_MAX, CauseId, Variant, encode_command};
use crate::supervision::requests_of;

const CRASHED: &str = "its handler has failed, which stores nothing, or its commit was not \
                       confirmed; the log of the entity's owner has the cause";

struct Exposed {
    entity_type: &'static str,
    command: String,
    arguments: &'static [&'static str],
    convert: Convert,
}

#[derive(Default)]
pub(crate) struct OperatorCommands(Vec<Exposed>);

impl OperatorCommands {
    pub(crate) fn add<E: DurableEntity>(&mut self, command: &str) -> Result<(), AppError> {
        let arguments = match Variant::of::<E::Command>(command) {
            Variant::Arguments(names) => names,
            Variant::Other => &[],
            Variant::Unknown => {
                return Err(AppError::Invalid(format!(
                    "failed to expose {command:?} to operators: {} has no such command",
                    E::NAME
                )));
            }
        };

        self.0
            .retain(|known| known.entity_type != E::NAME || known.command != command);
        self.0.push(Exposed {
            entity_type: E::NAME,
            command: command.into(),
            arguments,
            convert: |json| {
                let mut bytes = Vec::new();
                encode_command(&from_json::<E::Command>(json)?, &mut bytes)?;
                Ok(bytes)
            },
        });
        Ok(())
    }

    fn of(&self, entity_type: &str) -> impl Iterator<Item = &Exposed> {
        self.0
            .iter()
            .filter(move |exposed| exposed.entity_type == entity_type)
    }

    /// Describes the commands of a type for the report on an entity.
    pub(super) fn describe(&self, entity_type: &str) -> Value {
        let describe =
            |exposed: &Exposed| json!({ "name": exposed.command, "arguments": exposed.arguments });
        self.of(entity_type).map(describe).collect()
    }

    /// Lists the commands of a type, as in `cancel(), refund(cents, note)`.
    fn signatures(&self, entity_type: &str) -> String {
        self.of(entity_type)
            .map(signature)
            .collect::<Vec<_>>()
            .join(", ")
    }
}

fn signature(exposed: &Exposed) -> String {
    format!("{}({})", exposed.command, exposed.arguments.join(", "))
}

/// Returns the action `call`, if the type has exposed commands.
pub(super) fn action(shared: &Arc<Shared>, entity_type: &'static str) -> Option<Action> {
    let commands = shared.try_get::<OperatorCommands>()?;
    commands.of(entity_type).next()?;

    let effect = "Runs a command of an entity once, with all its effects, and shows its reply.";
    let label = format!("KEY COMMAND JSON, for {}", commands.signatures(entity_type));
    let shared = shared.clone();
    let act = move |order| run(shared.clone(), entity_type, order);
    Some(Action::new(format!("entities/{entity_type}"), "call", effect, act).input(label, ""))
}

/// Splits off the first word. A word with spaces is written as a JSON string.
pub(super) fn first_word(input: &str) -> (String, &str) {
    let input = input.trim();
    let mut strings = serde_json::Deserializer::from_str(input).into_iter();
    if let Some(Ok(quoted)) = strings.next() {
        return (quoted, input[strings.byte_offset()..].trim_start());
    }
    let (word, rest) = input.split_once(' ').unwrap_or((input, ""));
    (word.into(), rest.trim_start())
}

/// Runs the command that an operator has entered as `KEY COMMAND JSON`, and returns its reply.
///
/// Invalid input is a permanent failure, for which `treewarden call` has its own exit code.
async fn run(
    shared: Arc<Shared>,
    entity_type: &str,
    order: ActionOrder,
) -> Result<String, Failure> {
    let (key, rest) = first_word(&order.value);
    let (name, arguments) = first_word(rest);
    let arguments = if arguments.is_empty() {
        "{}"
    } else {
        arguments
    };

    let commands = shared.get::<OperatorCommands>();
    let Some(exposed) = commands
        .of(entity_type)
        .find(|exposed| exposed.command == name)
    else {
        return Err(Failure::permanent(format!(
            "failed to call {name:?}: the commands of {entity_type} for operators are {}",
            commands.signatures(entity_type)
        )));
    };
    let signature = signature(exposed);
    let invalid = |cause: &dyn Display| {
        Failure::permanent(format!(
            "failed to call {signature}: {cause}; nothing was changed"
        ))
    };

    // The arguments are inserted into a larger JSON text below, so they must be exactly one value.
    serde_json::from_str::<IgnoredAny>(arguments)
        .map_err(|error| invalid(&format!("the arguments are not JSON: {error}")))?;

    // An array would assign the arguments by position, and a release may reorder them.
    if !exposed.arguments.is_empty() && !arguments.starts_with('{') {
        return Err(invalid(&"the arguments must be an object with their names"));
    }

    // This is how serde represents the command's variant: `{"name": arguments}`.
    let json = format!("{{{}: {arguments}}}", json!(name));
    let command = convert_entered(&json, exposed.convert).map_err(|error| invalid(&error))?;
    let key = requests_of(&shared, entity_type)
        .and_then(|requests| requests.parse_key(&key))
        // The address `type/key` has one more byte, for the slash.
        .filter(|key| entity_type.len() + key.len() < ADDRESS_BYTES_MAX)
        .ok_or_else(|| invalid(&format!("{key:?} is not a valid key of {entity_type}")))?;

    // With an idempotency key, the call takes effect once although a failover repeats it. It is
    // critical, because an operator must get through to an overloaded entity.
    let options = CallOptions {
        criticality: Some(Criticality::Critical),
        idempotency_key: Some(format!("operator-{:032x}", CauseId::random().key())),
        is_key_unique: true,
        operator: Some(order.by.into()),
        ..CallOptions::default()
    };
    let cause = match call(&shared, entity_type, &key, command.into(), options).await {
        Ok(reply) => return Ok(content(&reply, STATE_BYTES)),
        Err(CallError::Ask(AskError::CrashedWhileHandling)) => CRASHED.into(),
        Err(error @ CallError::Ask(_)) if !error.is_safe_to_retry() => {
            format!("{error}; inspect the entity before you repeat the call")
        }
        Err(error) => error.to_string(),
    };
    Err(Failure::msg(format!("failed to call {signature}: {cause}")))
}
