//! [`SqlInbox`], [`SqlSender`] and [`SqlMessage`].

use std::fmt;
use std::time::{SystemTime, UNIX_EPOCH};

use super::commands::{ENCODED, Exposed};
use crate::base::{AppError, CallError, check_name};
use crate::entity::{Call, DurableEntity, Entities};
use crate::features::read_models::PostgresTarget;
use crate::protocol::{Variant, command_name, hex};

/// The commands that SQL transactions can send, for [`App::sql_inbox`](crate::App::sql_inbox).
#[must_use = "pass it to App::sql_inbox"]
#[cfg(feature = "postgres")]
pub struct SqlInbox {
    pub(super) target: PostgresTarget,
    pub(super) schema: String,
    pub(super) commands: Vec<Exposed>,
}

impl SqlInbox {
    /// Creates an inbox in the database of `target`, with no commands. It has its own connections.
    pub fn new(target: &PostgresTarget) -> Self {
        Self {
            target: target.clone(),
            schema: "treewarden".into(),
            commands: Vec::new(),
        }
    }

    /// Sets the schema of the function `send` and its tables. The default is `treewarden`. Each app
    /// in a database needs its own. In a schema that already exists, a sender also needs `USAGE`.
    pub fn schema(mut self, name: impl Into<String>) -> Self {
        self.schema = name.into();
        self
    }

    /// Allows transactions to send the command with this name. Its reply is discarded.
    pub fn expose<E: DurableEntity>(mut self, _entities: &Entities<E>, command: &str) -> Self {
        self.commands
            .retain(|known| !known.matches(E::NAME, command));
        self.commands.push(Exposed::new::<E>(command));
        self
    }

    /// Checks the settings.
    pub(super) fn sender(&self) -> Result<SqlSender, AppError> {
        check_name("schema", &self.schema)?;
        let mut commands = self.commands.iter();
        if let Some(unknown) = commands.find(|known| known.variant == Variant::Unknown) {
            return Err(AppError::Invalid(format!(
                "failed to expose {:?} to SQL: the entity type {} has no such command",
                unknown.command, unknown.entity_type
            )));
        }
        let statement = format!(
            "SELECT \"{}\".send($1::text, $2::text, $3::text, $4::text::jsonb, \
             to_timestamp($5::text::float8))",
            self.schema
        );
        // sqlx accepts only static text as safe. An app has one inbox, so this does not grow.
        let statement = statement.leak();
        Ok(SqlSender { statement })
    }
}

impl fmt::Debug for SqlInbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SqlInbox({})", self.schema)
    }
}

/// Turns typed calls into SQL statements for the app's [inbox](crate::App::sql_inbox).
#[derive(Clone, Debug)]
#[cfg(feature = "postgres")]
pub struct SqlSender {
    statement: &'static str,
}

impl SqlSender {
    /// Returns the statement that sends a call. It has no effect until a transaction executes it and
    /// commits. The statement fails if the command is not exposed.
    ///
    /// The command travels as CBOR, so its arguments need not have a form in JSON.
    ///
    /// # Errors
    ///
    /// Fails if the command cannot be stored, is a deletion, or has an idempotency key.
    pub fn message<E: DurableEntity>(&self, call: Call<E, ()>) -> Result<SqlMessage, CallError> {
        let (key, command) = call.into_stored().map_err(CallError::Rejected)?;
        self.encoded(E::NAME, key, &command)
    }

    fn encoded(
        &self,
        entity_type: &'static str,
        key: String,
        command: &[u8],
    ) -> Result<SqlMessage, CallError> {
        if command.is_empty() {
            let cause = "SQL cannot send a deletion; expose a command that calls Context::delete";
            return Err(CallError::Rejected(cause.into()));
        }
        Ok(SqlMessage {
            statement: self.statement,
            entity_type,
            key,
            command: command_name(command).into(),
            arguments: format!("{{\"{ENCODED}\": \"{}\"}}", hex(command.iter().copied())),
            unix_seconds: "0".into(),
        })
    }
}

/// A statement with five text parameters, which any PostgreSQL client can execute.
///
/// | Client | Call |
/// |---|---|
/// | tokio-postgres | `transaction.execute_raw(message.statement(), message.parameters())` |
/// | sqlx | `sqlx::query(message.statement())`, with `.bind(parameter)` for each parameter |
/// | diesel | `sql_query(message.statement())`, with `.bind::<Text, _>(parameter)` for each one |
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "a message is sent only when a transaction executes its statement"]
#[cfg(feature = "postgres")]
pub struct SqlMessage {
    statement: &'static str,
    entity_type: &'static str,
    key: String,
    command: String,
    arguments: String,
    unix_seconds: String,
}

impl SqlMessage {
    /// Delays the message until this time on the database's clock.
    pub fn at(mut self, time: SystemTime) -> Self {
        let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        self.unix_seconds = since.as_secs_f64().to_string();
        self
    }

    /// Returns the text of the statement, which is the same for all messages of an app.
    #[must_use]
    pub fn statement(&self) -> &'static str {
        self.statement
    }

    /// Returns the values of `$1` to `$5`.
    #[must_use]
    pub fn parameters(&self) -> [&str; 5] {
        [
            self.entity_type,
            &self.key,
            &self.command,
            &self.arguments,
            &self.unix_seconds,
        ]
    }
}
