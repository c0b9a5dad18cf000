//! [`EventSourced`]: what the user implements.

use std::future::Future;

use treewarden_runtime::Failure;

use super::effects::Effects;
use super::stored::Stored;

/// Handles commands, and says in events what they change.
///
/// `self` holds what the factory gave it: references to other actors, clients, settings. What must survive is in the
/// [`State`](Self::State).
pub trait EventSourced: Sized + Send + 'static {
    /// The message type.
    type Msg: Send + 'static;
    /// What is written.
    type Event: Stored + Send + 'static;
    /// What the events lead to. It begins as its default.
    type State: Default + Send + Sync + 'static;
    /// The error type of the handler.
    type Error: Into<Failure> + Send;

    /// Changes the state by one event: when it happens, and again after each restart.
    ///
    /// It must lead to the same state each time. So it may not read the clock, random numbers or the environment, nor depend on the order of
    /// a `HashMap`; what it needs of them belongs into the event. It cannot refuse an event: that is for the handler.
    fn apply(state: &mut Self::State, event: &Self::Event);

    /// Handles one message: decides, and says what follows through [`Effects`].
    ///
    /// The state changes when this has returned `Ok`. After an error or panic nothing of this message is written, the incarnation ends, and the
    /// next one begins with what is durable.
    fn handle(
        &mut self,
        msg: Self::Msg,
        state: &Self::State,
        cx: &mut Effects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs once, when the state has been recovered, before the first message.
    ///
    /// # Errors
    ///
    /// A failed start, as in [`Actor::started`](treewarden_runtime::Actor::started).
    fn recovered(
        &mut self,
        state: &Self::State,
        cx: &mut Effects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = (state, cx);
        async { Ok(()) }
    }

    /// A name for the message in reports. See [`Actor::label`](treewarden_runtime::Actor::label).
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        std::any::type_name::<Self::Msg>()
    }
}
