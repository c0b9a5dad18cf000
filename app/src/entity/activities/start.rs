//! The effects of a command on its entity's activities.

use std::any::{TypeId, type_name};
use std::time::Duration;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::outbox::plumbing::now_ms;

use super::{ActivityFn, Functions, encode};
use crate::entity::{Call, Context, DurableEntity};
use crate::node::{AnyEntity, Shared};
use crate::protocol::{
    ActivityStage, ActivityTimer, Awaited, Outcome, Record, Started, Timer, hash,
};
use crate::transaction::Effect;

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
    ///
    /// # Examples
    ///
    /// The command `charged` takes an `Outcome<String>`, and stores it as `payment`.
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.activity("charge", charge_card, 500, OrderClient::charged);
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.payment.is_some()).await?;
    /// assert_eq!(state.payment, Some(Outcome::Done("paid 500".to_owned())));
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "execute_activity", alias = "side_effect")]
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
        let function = Named::Function(TypeId::of::<F>(), type_name::<F>());
        self.start(name.into(), function, encode(&input), then);
    }

    pub(super) fn start<T>(
        &mut self,
        name: String,
        function: Named,
        input: Result<Bytes, String>,
        then: impl FnOnce(&E::Client, Outcome<T>) -> Call<E, ()>,
    ) {
        let key = self
            .draft
            .next_key(function.name(&self.identity.shared), &name);
        let call = then(&self.myself(), placeholder(key));
        let Some(command) = self.own_command("activity", &name, call) else {
            return;
        };
        let start = Start {
            function,
            entity: self.identity.address(),
            name,
            key,
            input,
            command,
        };
        match start.into_effects(&self.identity.shared) {
            Ok(effects) => self.draft.effects.extend(effects),
            Err(cause) => self.draft.reject(cause),
        }
    }

    /// Sets the tenant of the activities and [outbox messages](Self::deliver) of this command.
    ///
    /// When they wait for slots, each node serves the tenant with the fewest running attempts first.
    /// Without a tenant, each entity counts as one.
    pub fn set_tenant(&mut self, tenant: impl std::fmt::Display) {
        self.draft
            .effects
            .push(Effect::Tenant(hash("tenant", &tenant.to_string())));
    }

    /// Cancels this entity's activities with this name, if it has any.
    ///
    /// Each gets [`Outcome::Cancelled`], even if another outcome was already on its way. A running
    /// function is dropped at its next `await`, and what it has done is not undone. It has stopped
    /// before the outcome is handled, and this entity refuses the calls that it has left behind.
    pub fn cancel_activity(&mut self, name: impl Into<String>) {
        self.draft
            .effects
            .push(Effect::CancelActivities(name.into()));
    }
}

/// Returns an outcome that can be found in an encoded command.
pub(super) fn placeholder<T>(key: u128) -> Outcome<T> {
    Outcome::Failed(format!("the placeholder for the outcome of {key:032x}"))
}

/// Returns the timer that sends `command` with [`Outcome::TimedOut`] in place of its [`placeholder`].
pub(super) fn awaiting(
    name: &str,
    key: u128,
    timeout: Duration,
    command: Bytes,
) -> Result<Timer, String> {
    let Some(awaited) = Awaited::find(&command, &placeholder(key).encoded()) else {
        return Err(format!(
            "the command for the activity {name:?} must get the outcome once and unchanged; \
             inspect the outcome in that command's handler"
        ));
    };
    let timer = Timer {
        activity: Some(awaited),
        ..Timer::after(timeout, command)
    };
    Ok(timer.with_outcome(&Outcome::TimedOut.encoded()))
}

/// How a handler names what it starts.
pub(super) enum Named {
    /// With its type and its path.
    Function(TypeId, &'static str),
    /// By the name of the activity.
    Bulk,
}

impl Named {
    /// Returns the registered name of a function, which is the same in every release.
    fn name<'a>(&self, shared: &'a Shared) -> &'a str {
        let Self::Function(type_id, _) = self else {
            return "";
        };
        let function = shared.get::<Functions>().of_type(*type_id);
        function.map_or("", |function| function.name())
    }
}

/// An activity that a handler starts.
struct Start {
    function: Named,
    entity: String,
    name: String,
    key: u128,
    input: Result<Bytes, String>,
    /// The command for the outcome, with the [`placeholder`].
    command: Bytes,
}

impl Start {
    /// Returns the record and the timer, or the reason to reject the command.
    fn into_effects(self, shared: &Shared) -> Result<[Effect; 2], String> {
        let name = &*self.name;
        let key = self.key;
        let functions = shared.get::<Functions>();
        let function = match self.function {
            Named::Function(type_id, path) => functions.of_type(type_id).ok_or_else(|| {
                format!("the app has no activity {path}; add it with App::activity")
            })?,
            Named::Bulk => functions.bulk(name).ok_or_else(|| {
                format!("the app has no bulk operation {name:?}; add it with App::bulk")
            })?,
        };
        let input = self
            .input
            .map_err(|cause| format!("the input of the activity {name:?} {cause}"))?;

        // The timer holds the command that receives the outcome, and enforces the total timeout.
        let timer = awaiting(name, key, function.options.total_timeout, self.command)?;
        let activity_timer = ActivityTimer {
            stage: ActivityStage::Running,
            function: function.name(),
            key,
            name,
        };
        let timer_name = activity_timer.to_string();

        // The compact record belongs to format level 3.
        let queued = if shared.formats.is_compact() {
            Started::compact(&self.entity, activity_timer, &input, now_ms())
        } else {
            let started = Started {
                entity: self.entity,
                timer: timer_name.clone(),
                input,
            };

            // Activities are not ordered among each other, so the ordering key is empty.
            started.queued_with(key, "", now_ms())
        };

        Ok([
            Effect::Deliver(function.queue.clone(), queued),
            Effect::Timer(timer_name, Some(timer)),
        ])
    }
}
