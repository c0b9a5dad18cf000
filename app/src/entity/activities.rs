//! The effects of a command on its entity's activities.

use std::any::{TypeId, type_name};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Call, Context, DurableEntity};
use crate::messaging::Effect;
use crate::messaging::activities::{ActivityFn, Outcome, Start, encode, placeholder};

impl<E: DurableEntity> Context<E> {
    /// Starts an activity: `cx.activity("charge", charge_card, cents, OrderClient::charged)`.
    ///
    /// The activity commits with this command's events. The app then calls `function`, which must
    /// be [registered](crate::App::activity), with `input` and retries it after errors. The entity
    /// serves other commands in the meantime, and finally handles exactly one [`Outcome`].
    ///
    /// `then` selects the command for that outcome. It is a method of this entity's client, or a
    /// closure such as `|job, outcome| job.answered(step, outcome)`. It runs at once with a
    /// placeholder, which it must pass on without inspecting it.
    ///
    /// `name` is for [`cancel_activity`](Self::cancel_activity) and for operators. It has up to 255
    /// bytes, and several activities can share it. The input can have up to 1 MiB. Each activity
    /// counts as one of the entity's 1,000 timers.
    pub fn activity<I, F>(
        &mut self,
        name: impl Into<String>,
        function: F,
        input: I,
        then: impl FnOnce(&E::Client, Outcome<F::Output>) -> Call<E, ()>,
    ) where
        I: Serialize + DeserializeOwned,
        F: ActivityFn<I>,
    {
        // Its type identifies it.
        let _ = function;
        let (name, (key, outcome)) = (name.into(), placeholder());
        let call = then(&self.myself(), outcome);
        let Some(command) = self.own_command("activity", &name, call) else {
            return;
        };
        let start = Start {
            function: (TypeId::of::<F>(), type_name::<F>()),
            entity: self.identity.address(),
            name,
            key,
            input: encode(&input),
            command,
        };
        match start.into_effects(&self.identity.shared) {
            Ok(effects) => self.effects.extend(effects),
            Err(cause) => self.reject(cause),
        }
    }

    /// Cancels this entity's activities with this name, if it has any.
    ///
    /// Each gets [`Outcome::Cancelled`], even if another outcome was already on its way. A running
    /// function is dropped at its next `await`, and what it has done is not undone.
    pub fn cancel_activity(&mut self, name: impl Into<String>) {
        self.effects.push(Effect::CancelActivities(name.into()));
    }
}
