//! [`StateStored`]: actors that write their whole state instead of events.

use std::future::Future;

use treewarden_runtime::Failure;

use super::effects::Effects;
use super::event_sourced::EventSourced;
use super::stored::Stored;

/// An actor that stores its whole state after each change. Only the last state is kept.
///
/// This is simpler than event sourcing, and suits small states that need no history. As with
/// [`EventSourced`] actors, replies wait until the state is durable, and a second writer of the
/// journal is detected.
///
/// ```
/// use treewarden_persistence::actor::{CodecError, StateEffects, StateStored, Stored};
/// use treewarden_runtime::{Failure, Reply};
///
/// #[derive(Clone, Default)]
/// struct Name(String);
///
/// struct Profile;
///
/// enum Msg {
///     Rename(String, Reply<()>),
/// }
///
/// impl StateStored for Profile {
///     type Msg = Msg;
///     type State = Name;
///     type Error = Failure;
///
///     async fn handle(&mut self, msg: Msg, _name: &Name, cx: &mut StateEffects<'_, Self>) -> Result<(), Failure> {
///         let Msg::Rename(name, reply) = msg;
///         cx.persist(Name(name));
///         cx.reply(reply, ());
///         Ok(())
///     }
/// }
/// # impl Stored for Name {
/// #     fn format(&self) -> (&'static str, u32) { ("name", 1) }
/// #     fn encode(&self, into: &mut Vec<u8>) -> Result<(), CodecError> { into.extend(self.0.as_bytes()); Ok(()) }
/// #     fn decode(_: &str, _: u32, bytes: &[u8]) -> Result<Self, CodecError> { Ok(Self(String::from_utf8(bytes.into())?)) }
/// # }
/// ```
pub trait StateStored: Sized + Send + 'static {
    /// The message type.
    type Msg: Send + 'static;
    /// The stored state. It starts as its default value.
    type State: Stored + Clone + Default + Send + Sync + 'static;
    /// The error type of the handler.
    type Error: Into<Failure> + Send;

    /// Handles one message. To change the state, [persist](Effects::persist) the new one. If a
    /// handler persists several states, the last one is stored.
    fn handle(
        &mut self,
        msg: Self::Msg,
        state: &Self::State,
        cx: &mut StateEffects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Returns the name of a message for reports. See
    /// [`Actor::label`](treewarden_runtime::Actor::label).
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        std::any::type_name::<Self::Msg>()
    }
}

/// [`Effects`] for [`StateStored`] actors.
pub type StateEffects<'c, A> = Effects<'c, Whole<A>>;

/// Adapts a [`StateStored`] actor to [`EventSourced`]. Each of its events is a whole state.
#[derive(Clone, Debug)]
pub struct Whole<A>(pub A);

impl<A: StateStored> EventSourced for Whole<A> {
    type Msg = A::Msg;
    type Event = A::State;
    type State = A::State;
    type Error = A::Error;

    fn apply(state: &mut A::State, event: &A::State) {
        state.clone_from(event);
    }

    fn apply_owned(state: &mut A::State, event: A::State) {
        *state = event;
    }

    async fn handle(
        &mut self,
        msg: A::Msg,
        state: &A::State,
        cx: &mut Effects<'_, Self>,
    ) -> Result<(), A::Error> {
        self.0.handle(msg, state, cx).await
    }

    fn label(msg: &A::Msg) -> &'static str {
        A::label(msg)
    }
}
