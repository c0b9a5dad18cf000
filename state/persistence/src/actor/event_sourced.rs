//! [`EventSourced`]: the trait that an event-sourced actor implements.

use std::future::Future;

use treewarden_runtime::Failure;

use super::effects::Effects;
use super::stored::Stored;

/// An actor that records each change of its state as an event.
///
/// `self` holds what the factory provides, such as references to other actors, clients and
/// configuration. Data that must survive a restart belongs in the [`State`](Self::State).
pub trait EventSourced: Sized + Send + 'static {
    /// The message type.
    type Msg: Send + 'static;
    /// The type of the stored events.
    type Event: Stored + Send + 'static;
    /// The state that the events produce. It starts as its default value.
    type State: Default + Send + Sync + 'static;
    /// The error type of the handler.
    type Error: Into<Failure> + Send;

    /// Whether each new event is applied in its decoded form, so that the state is the one that a
    /// recovery produces. Not part of the public API.
    #[doc(hidden)]
    const APPLIES_DECODED: bool = false;

    /// Applies one event to the state. This runs when the event is created, and again in each
    /// recovery.
    ///
    /// It must be deterministic. It must not depend on the clock, random numbers, the environment
    /// or the iteration order of a `HashMap`; put such values in the event. It cannot reject an
    /// event, so validate commands in the handler.
    fn apply(state: &mut Self::State, event: &Self::Event);

    /// Applies an event that is not needed afterwards, with the same result as
    /// [`apply`](Self::apply). Override it to move data out of the event instead of cloning it.
    fn apply_owned(state: &mut Self::State, event: Self::Event) {
        Self::apply(state, &event);
    }

    /// Handles one message, and requests writes and replies through [`Effects`].
    ///
    /// The state changes after this has returned `Ok`. After an error or a panic, nothing of this
    /// message is written, the incarnation fails, and the next one recovers the durable state.
    ///
    /// The exception is an error of this crate that reports oversized or unencodable input, for
    /// example from `Effects::deliver` or `Effects::timer`. Returning it only
    /// [rejects](super#rejected-messages) the message. The instance keeps running, with any changes
    /// that the handler has made to `self`.
    fn handle(
        &mut self,
        msg: Self::Msg,
        state: &Self::State,
        cx: &mut Effects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send;

    /// Runs once after the recovery, before the first message.
    ///
    /// # Errors
    ///
    /// An error fails the start, as in [`Actor::started`](treewarden_runtime::Actor::started).
    fn recovered(
        &mut self,
        state: &Self::State,
        cx: &mut Effects<'_, Self>,
    ) -> impl Future<Output = Result<(), Self::Error>> + Send {
        let _ = (state, cx);
        async { Ok(()) }
    }

    /// Runs if the stored data can never be recovered by this program. If it returns `Ok`, the
    /// actor starts with the default state, and must refuse everything but its deletion. Not part
    /// of the public API.
    #[doc(hidden)]
    fn start_unreadable(&mut self, failure: Failure) -> Result<(), Failure> {
        Err(failure)
    }

    /// Returns the name of a message for reports. See
    /// [`Actor::label`](treewarden_runtime::Actor::label).
    fn label(msg: &Self::Msg) -> &'static str {
        let _ = msg;
        std::any::type_name::<Self::Msg>()
    }
}
