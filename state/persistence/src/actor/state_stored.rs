//! [`StateStored`]: actors that write their whole state instead of events.

use std::future::Future;

use treewarden_runtime::Failure;

use super::effects::Effects;
use super::event_sourced::EventSourced;
use super::stored::Stored;

/// Handles commands, and writes the new state as a whole. Only the last one is kept.
///
/// Simpler than events, and enough if nobody asks how the state came about and it is small. Everything else is as with
/// [`EventSourced`] actors: answers wait until the state is durable, and two actors with one journal are found out.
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
    /// What is written. It begins as its default.
    type State: Stored + Clone + Default + Send + Sync + 'static;
    /// The error type of the handler.
    type Error: Into<Failure> + Send;

    /// Handles one message. To change the state, [persist](Effects::persist) the new one; of several, the last counts.
    fn handle(
        &mut self,
        msg: Self::Msg,
        state: &Self::State,
        cx: &mut StateEffects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// A name for the message in reports. See [`Actor::label`](treewarden_runtime::Actor::label).
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        std::any::type_name::<Self::Msg>()
    }
}

/// [`Effects`] for [`StateStored`] actors.
pub type StateEffects<'c, A> = Effects<'c, Whole<A>>;

/// A [`StateStored`] actor as an [`EventSourced`] one, whose events are whole states.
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
