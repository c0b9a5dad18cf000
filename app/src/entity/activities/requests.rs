//! Requests: messages whose replies return as an outcome.

use std::time::Duration;

use bytes::Bytes;

use super::start::{awaiting, placeholder};
use crate::base::Range;
use crate::entity::{Call, Context, Draft, DurableEntity, StoredCall};
use crate::node::AnyEntity;
use crate::protocol::{
    ActivityStage, ActivityTimer, Outcome, Part, REQUEST, ReturnAddress, command_name, done,
    text_of,
};
use crate::transaction::Effect;

/// Each reply is stored again with the earlier ones.
const CALLS_MAX: usize = 100;
/// Each call carries the awaiting command up to this size, so that its receiver can check its reply.
const CARRIED_BYTES_MAX: usize = 4096;

impl<E: DurableEntity> Context<E> {
    /// Sends a durable message whose reply returns as a command:
    /// `cx.request(stock.reserve(2), OrderClient::reserved)`.
    ///
    /// The call has the guarantees and the order of [`send`](Self::send). This entity then handles
    /// exactly one [`Outcome`], unless it is deleted first. `then` selects the command for it, as for
    /// an [activity](Self::activity). The reply is a message of the receiver, so it keeps its order
    /// among that entity's other replies and messages to this one.
    ///
    /// | Outcome | Cause |
    /// |---|---|
    /// | `Done` | The receiver has replied. |
    /// | `TimedOut` | The call has a [timeout](Call::timeout), which has passed without a stored reply. By default it has none. |
    /// | `Cancelled` | This entity has passed the name of the called command to [`cancel_activity`](Self::cancel_activity), or an operator has discarded the message. |
    /// | `Failed` | The reply has more than 1 MiB. |
    ///
    /// If a later release changes the reply so that it does not fit the stored command of `then`, the
    /// call stores nothing, and waits for a rollback. That command must have at most 4 KiB for this check.
    ///
    /// A timeout or `cancel_activity` ends only the wait: the message still takes effect, and its
    /// reply is dropped. Each request counts as one of the entity's 1,000 timers.
    ///
    /// # Examples
    ///
    /// `reserve` returns a `bool`. The command `reserved` takes an `Outcome<bool>`, and stores it as
    /// `reservation`.
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.request(cx.of::<Stock>("tea").reserve(2), OrderClient::reserved);
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { stock, orders, .. }| Box::pin(async move {
    /// stock.of("tea").add(5).await?;
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.reservation.is_some()).await?;
    /// assert_eq!(state.reservation, Some(Outcome::Done(true)));
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "execute_child_workflow")]
    pub fn request<T: DurableEntity, R>(
        &mut self,
        call: Call<T, R>,
        then: impl FnOnce(&E::Client, Outcome<R>) -> Call<E, ()>,
    ) {
        self.ask_for([call], false, then);
    }

    /// Like [`request`](Self::request), for up to 100 calls. The outcome has their replies in the
    /// order of the calls.
    ///
    /// The shortest timeout applies to all, and the first call names the request. The replies can
    /// have 1 MiB together. For more entities, use a [bulk operation](Self::bulk).
    pub fn request_all<T: DurableEntity, R>(
        &mut self,
        calls: impl IntoIterator<Item = Call<T, R>>,
        then: impl FnOnce(&E::Client, Outcome<Vec<R>>) -> Call<E, ()>,
    ) {
        self.ask_for(calls, true, then);
    }

    fn ask_for<T: DurableEntity, R, O>(
        &mut self,
        calls: impl IntoIterator<Item = Call<T, R>>,
        gathers: bool,
        then: impl FnOnce(&E::Client, Outcome<O>) -> Call<E, ()>,
    ) {
        let key = self.draft.next_key(REQUEST, T::NAME);
        let call = then(&self.myself(), placeholder(key));
        let Some(command) = self.own_command("request to", T::NAME, call) else {
            return;
        };
        let calls = calls.into_iter().take(CALLS_MAX + 1);
        let request = Request {
            entity: self.identity.address(),
            to_type: T::NAME,
            calls: calls
                .map(|call| (call.options.timeout, call.into_stored()))
                .collect(),
            gathers,
            key,
            command,
        };
        if let Err(cause) = request.add_to(&mut self.draft) {
            self.draft.reject(cause);
        }
    }
}

struct Request {
    entity: String,
    to_type: &'static str,
    /// Each call with its timeout.
    calls: Vec<(Option<Duration>, StoredCall)>,
    gathers: bool,
    key: u128,
    /// The command for the outcome, with its placeholder.
    command: Bytes,
}

impl Request {
    /// Adds the messages of the request to the effects of the current command, with the timer that
    /// awaits their replies. The error is the reason to reject that command.
    fn add_to(self, draft: &mut Draft) -> Result<(), String> {
        let count = self.calls.len();
        let key = self.key;
        if count > CALLS_MAX {
            return Err(format!(
                "a request can have {CALLS_MAX} calls; use a bulk operation for more"
            ));
        }

        let timeout = self.calls.iter().filter_map(|(timeout, _)| *timeout).min();
        let calls: Vec<_> = self
            .calls
            .into_iter()
            .map(|(_, encoded)| encoded)
            .collect::<Result<_, _>>()?;

        // One timer awaits all replies, so the shortest timeout applies to the whole request.
        // Without a timeout, the timer is never due. The first call gives the request the name by
        // which it can be cancelled.
        let name = calls
            .first()
            .map_or("", |(_, command)| command_name(command));
        let mut timer = awaiting(name, key, timeout.unwrap_or(Duration::MAX), self.command)?;

        // Before the request times out, these ranges are asked for replies that are stored but not
        // yet delivered.
        if let Some(awaited) = timer.activity.as_mut().filter(|_| timeout.is_some()) {
            awaited.repliers = calls.iter().map(|(key, _)| Range::of(key).0).collect();
        }
        if calls.is_empty() {
            // No reply will arrive, so the timer fires at once with an empty CBOR array.
            timer = timer.with_outcome(&done(b"\x80"));
            timer.delay = Duration::ZERO;
        }

        // Each call carries the awaiting command if it is small, so that the receiver can check its
        // reply against that command.
        let then = match &timer.activity {
            Some(awaited) if timer.command.len() <= CARRIED_BYTES_MAX => {
                Some(awaited.around(&timer.command))
            }
            _ => None,
        };
        let timer_name = ActivityTimer {
            stage: ActivityStage::Running,
            function: REQUEST,
            key,
            name,
        }
        .to_string();
        for (index, (receiver, command)) in calls.into_iter().enumerate() {
            let address = ReturnAddress {
                entity: self.entity.clone(),
                // The address stores the name without its padding.
                timer: text_of(&timer_name).unwrap_or_default().into(),
                part: if self.gathers {
                    Part::Item { index, count }
                } else {
                    Part::Whole
                },
                // Only a bulk operation requires its receivers to be within a range of an index.
                within: None,
                then: then.clone(),
            };
            draft.send(self.to_type, Ok((receiver, address.wrap(&command))));
        }
        draft.effects.push(Effect::Timer(timer_name, Some(timer)));
        Ok(())
    }
}
