//! [`DurableEntity`].

use std::fmt::Display;
use std::str::FromStr;

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::{Model, Snapshots, Stored};
use treewarden_runtime::Failure;

use super::{Context, EntityRef};
use crate::client::Repeatable;

/// A value that is addressed by a key, changed by commands, and stored durably.
///
/// `#[treewarden::entity]` implements this trait from the methods of a type. An entity starts as
/// its default value, and handles one command at a time.
///
#[doc = include_str!("../../docs/formats.md")]
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a durable entity",
    note = "put `#[treewarden::entity(name = \"..\", key = ..)]` on its `impl` block",
    note = "if it is a plain actor, import `treewarden::runtime::Context` instead of `app::Context`"
)]
#[doc(alias = "grain", alias = "JournaledGrain")]
#[doc(alias = "EventSourcedBehavior", alias = "DurableStateBehavior")]
#[doc(alias = "PersistentActor", alias = "VirtualObject")]
#[doc(alias = "workflow")]
pub trait DurableEntity: Default + Send + Sync + 'static {
    /// The name of the entity type, such as `orders`. The journal of the key `7` is `orders/7`, so
    /// the name cannot be changed later. It follows the [rules for an app's
    /// name](crate::AppConfig::new).
    const NAME: &'static str;

    /// Whether the entity stores events, or only its latest state. With
    /// [`StateStored`](Model::StateStored), each event is a whole state.
    const MODEL: Model = Model::EventSourced;

    /// The type of the key. An entity is identified by its key's text, which must parse back to the
    /// key.
    type Key: Display + FromStr + Send + Sync + 'static;

    /// The commands, usually an enum. They are sent and stored as CBOR, with the names of their
    /// variants and fields.
    type Command: Serialize + DeserializeOwned + Send + 'static;

    /// The stored events, or `Self` for a state-stored entity.
    type Event: Stored + Send + 'static;

    /// What [`Entities::of`](crate::Entities::of) returns. Use [`EntityRef<Self>`] if there is no
    /// typed client.
    type Client: From<EntityRef<Self>>;

    /// Applies an event, when it is persisted and again in each recovery. It must be deterministic.
    fn apply(&mut self, event: &Self::Event);

    /// Applies an event that is not needed afterwards, with the same result as
    /// [`apply`](Self::apply). A state-stored entity overrides it to avoid a clone.
    fn apply_owned(&mut self, event: Self::Event) {
        self.apply(&event);
    }

    /// Handles a command. Its events, its reply and its other effects are requested through `cx`,
    /// and take place together once the events are durable.
    ///
    /// After an error or a panic, none of them takes place, and the entity continues with its next
    /// command. To decline a command, reply with a `Result` instead.
    fn handle(
        &self,
        command: Self::Command,
        cx: &mut Context<Self>,
    ) -> impl Future<Output = Result<(), Failure>> + Send;

    /// Returns whether a call with this command is repeated after a failover. The default is
    /// [`Repeatable::No`].
    ///
    /// `#[treewarden::entity]` allows it for each method that is not `async`, and with the argument
    /// `repeatable` for all methods.
    fn repeatable(_command: &Self::Command) -> Repeatable {
        Repeatable::No
    }

    /// Returns when an event-sourced entity saves a snapshot. The default is never.
    fn snapshots() -> Snapshots<Self> {
        Snapshots::never()
    }

    /// Returns the state of an event-sourced entity as its page in the dashboard shows it. The
    /// default is `None`.
    ///
    /// `#[treewarden::entity]` uses `Serialize` if the type has it, and otherwise `Debug`.
    fn state_as_text(&self) -> Option<String> {
        None
    }
}
