//! [`Context`]: collects the effects of one command.

use std::any::type_name;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::{Stored, cbor};
use treewarden_persistence::outbox::{Outgoing, plumbing};
use treewarden_resilience::IdempotencyKey;

use super::{Call, Draft, DurableEntity, EntityRef, IntoKey, Outboxes, Transients};
use crate::node::{AnyEntity, Shared};
use crate::protocol::broadcasts::encode_value;
use crate::protocol::{TIMER_NAME_BYTES_MAX, Timer};
use crate::transaction::Effect;

/// What does not change while an entity is active.
pub(crate) struct Identity<E: DurableEntity> {
    pub(crate) shared: Arc<Shared>,
    /// It is `None` if the text does not parse. No handler runs then.
    pub(crate) key: Option<E::Key>,
    pub(crate) key_text: String,
}

impl<E: DurableEntity> AnyEntity for Identity<E> {
    fn shared(&self) -> &Shared {
        &self.shared
    }

    fn entity_type(&self) -> &'static str {
        E::NAME
    }

    fn key(&self) -> &String {
        &self.key_text
    }
}

/// The context of a [`DurableEntity`]'s handler.
///
/// Its effects are collected, and committed in one transaction after the handler has returned. If
/// one of them is invalid, none takes place, and the caller gets an error.
///
/// | To | Call |
/// |---|---|
/// | Store an event, or delete the entity | [`persist`](Self::persist), [`delete`](Self::delete) |
/// | Run a command later | [`timer`](Self::timer) with [`myself`](Self::myself) |
/// | Send a command to another entity | [`send`](Self::send) or [`request`](Self::request), with [`of`](Self::of) |
/// | Call an outside system | [`activity`](Self::activity) for a result, or [`deliver`](Self::deliver) |
///
/// The following sections describe the details of deliveries.
///
#[doc = include_str!("../../docs/deliveries.md")]
#[doc(alias = "ObjectContext", alias = "WorkflowContext")]
pub struct Context<E: DurableEntity> {
    pub(crate) identity: Arc<Identity<E>>,
    pub(crate) events: Vec<E::Event>,
    /// A state that can differ from the stored one only in its `#[serde(skip)]` fields.
    pub(crate) transient: Option<Box<E::Event>>,
    pub(crate) draft: Draft,
}

impl<E: DurableEntity> Context<E> {
    pub(crate) fn new(identity: Arc<Identity<E>>) -> Self {
        Self {
            identity,
            events: Vec::new(),
            transient: None,
            draft: Draft::new(E::NAME),
        }
    }

    /// Returns this entity's key.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// assert_eq!(*cx.key(), 7);
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// orders.of(7).place().await?;
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "GetPrimaryKey", alias = "entityId")]
    #[must_use]
    pub fn key(&self) -> &E::Key {
        let key = self.identity.key.as_ref();
        key.expect("a handler runs only if its key parses")
    }

    /// Returns the wall-clock time of this node. Use it instead of `SystemTime::now`, so that a
    /// simulation can control it.
    ///
    /// It can go backward when the clock is set, or when the entity moves to another node. To use it
    /// in [`apply`](DurableEntity::apply), store it in the event.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.persist(OrderEvent::Placed { cents: 500 });
    /// let deadline = cx.now() + Duration::from_millis(10);
    /// cx.timer_at("expire", deadline, cx.myself().expire());
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.is_expired).await?;
    /// assert_eq!(state.cents, 500);
    /// # Ok(()) })) }
    /// ```
    #[must_use]
    pub fn now(&self) -> SystemTime {
        treewarden_base::clock::now()
    }

    /// Returns this entity's transient value of the type `T`, such as a cache or a
    /// [`Presence`](crate::Presence). It starts as the default, and changing it causes no write.
    ///
    /// It lasts until the entity is passivated, moves or is deleted, or until a handler that has used
    /// a transient value fails or is cancelled. A change takes effect at once, even if the command is
    /// then rolled back or rejected.
    /// The value does not count against the app's memory budget, so bound its size.
    pub fn transient<T: Default + Send + Sync + 'static>(&mut self) -> &mut T {
        self.draft.has_used_transients = true;
        let create = || Transients::new(&self.identity.shared, E::NAME);
        self.draft.transients.get_or_insert_with(create).get()
    }

    /// Stores an event. It is [applied](DurableEntity::apply) after the handler has returned, in
    /// the form that a recovery decodes.
    ///
    /// The event of a state-stored entity is its new state. A `&mut self` command that persists one
    /// state and changes `self` to another is rejected.
    ///
    /// # Examples
    ///
    /// The entity's `apply` copies `cents` from the event to its state.
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.persist(OrderEvent::Placed { cents: 500 });
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// assert_eq!(order.get().await?.cents, 500);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "RaiseEvent")]
    pub fn persist(&mut self, event: E::Event) {
        self.events.push(event);
    }

    /// Deletes this entity after the other effects of this command: its events, state, snapshots
    /// and timers. Its earlier activities are cancelled without an outcome. Those that this command
    /// starts run as cleanups: they have no outcome, and cannot call this entity. The next command
    /// finds the default value.
    ///
    /// Read models receive this command's events, and then the deletion. Messages and deliveries
    /// that the entity has sent still take effect. Replies to calls with an idempotency key are kept
    /// until they expire, so a repeated call does not create the entity again.
    ///
    /// The bytes leave the disks with compaction, or with a [purge](crate::Admin::purge).
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.delete(); // this shop keeps an order only until it is placed
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.remind().await?;
    /// order.place().await?;
    /// assert_eq!(order.get().await?.reminders, 0);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "ClearStateAsync", alias = "clear_all")]
    pub fn delete(&mut self) {
        if !std::mem::replace(&mut self.draft.deletes, true) {
            self.draft.effects.push(Effect::CancelTimers);
        }
    }

    /// Sets the reply, which the caller gets once the effects are durable. The default is `()`.
    ///
    /// Prefer [`reply_checked`](Self::reply_checked), which generated entities use.
    pub fn reply(&mut self, reply: &impl Serialize) {
        // A vector without spare capacity becomes `Bytes` without another allocation.
        self.draft.reply = Some(cbor::internal::with_encoding(reply, <[u8]>::to_vec));
    }

    /// Like [`reply`](Self::reply), and rejects the command unless the caller can decode the same
    /// value. `R` is the type of the reply, or its owned form, such as `String` for a `&str`.
    pub fn reply_checked<R: Serialize + DeserializeOwned>(&mut self, reply: &impl Serialize) {
        self.reply(reply);
        if let Some(Ok(bytes)) = &self.draft.reply
            && let Err(error) = cbor::internal::decode_same::<R, _>(reply, bytes)
        {
            self.draft.reply = Some(Err(error));
        }
    }

    /// Discards this command's state change, events, messages, timer changes, activities,
    /// deliveries and deletion, whether they are requested before or after this call.
    ///
    /// The caller still gets the reply, which an idempotency key keeps. A message or a timer still
    /// counts as handled. The `entity` macro calls this when a method returns `Err`.
    pub fn roll_back(&mut self) {
        self.draft.rolls_back = true;
    }

    /// Stores the state that a `&mut self` command has left. Not part of the public API.
    #[doc(hidden)]
    pub fn persist_changed(&mut self, before: &E::Event, after: E::Event, is_err: bool) {
        match self.events.last() {
            _ if self.draft.rolls_back => {}
            None if is_err && is_stored_alike(before, &after) => {
                self.transient = E::Event::HAS_SKIPPED_FIELDS.then(|| Box::new(after));
            }
            None => self.persist(after),
            Some(explicit)
                if is_stored_alike(before, &after) || is_stored_alike(explicit, &after) => {}
            Some(_) => self.draft.reject(
                "it changed `self` and passed another state to cx.persist; do only one of the two",
            ),
        }
    }

    /// Sends a durable message: `cx.send(cx.of::<Stock>(item).reserve(2))`.
    ///
    /// The message commits with this command's events, and takes effect exactly once. Messages from
    /// one entity to another are handled in order. A message whose handler fails is retried until
    /// it succeeds or an operator discards it, so the call's own timeout does not apply.
    ///
    /// Only a command without a result can be sent, because no caller would see an error. To get
    /// a reply, use [`request`](Self::request). A command can have up to 1 MiB.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.send(cx.of::<Stock>("tea").take(2));
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { stock, orders, .. }| Box::pin(async move {
    /// let tea = stock.of("tea");
    /// tea.add(5).await?;
    /// orders.of(7).place().await?;
    /// assert_eq!(tea.wait_until(|state| state.count < 5).await?.count, 3);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "signal")]
    pub fn send<T: DurableEntity>(&mut self, call: Call<T, ()>) {
        self.draft.send(T::NAME, call.into_stored());
    }

    /// Sends a value of up to 64 KiB to this entity's [subscribers](crate::Subscribe::broadcasts) on
    /// any node, once this command has committed. It writes nothing.
    pub fn broadcast(&mut self, value: &impl Serialize) {
        match encode_value(value) {
            Ok(item) => self.draft.broadcasts.push(item),
            Err(cause) => self.draft.reject(cause),
        }
    }

    /// Sets a durable timer: `cx.timer("expire", delay, cx.myself().expire())`.
    ///
    /// The timer commits with this command's events, and replaces a timer of the same name. After
    /// `delay`, the entity handles the command exactly once. It is activated for that if necessary.
    ///
    /// The call must be to [this entity](Self::myself). An entity can have 1,000 timers, with names
    /// of up to 255 bytes.
    ///
    /// # Examples
    ///
    /// To test a long delay, use `TestCluster::advance`.
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.persist(OrderEvent::Placed { cents: 500 });
    /// cx.timer("expire", Duration::from_millis(10), cx.myself().expire());
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.is_expired).await?;
    /// assert_eq!(state.cents, 500);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "sleep", alias = "reminder")]
    pub fn timer(&mut self, name: impl Into<String>, delay: Duration, call: Call<E, ()>) {
        self.set_timer(name.into(), delay, None, call);
    }

    /// Sets a [timer](Self::timer) that fires after each `period` until it is cancelled or replaced.
    ///
    /// If several ticks were missed, for example while the app was stopped, it fires once and then
    /// returns to its schedule. The period must not be zero.
    #[doc(alias = "RegisterOrUpdateReminder")]
    pub fn periodic_timer(&mut self, name: impl Into<String>, period: Duration, call: Call<E, ()>) {
        if period.is_zero() {
            return self.draft.reject("the period of a timer is zero");
        }
        self.set_timer(name.into(), period, Some(period), call);
    }

    /// Cancels a timer, if it exists. It no longer takes effect, even if it is already due.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.timer("expire", Duration::from_millis(10), cx.myself().expire());
    /// cx.timer("remind", Duration::from_millis(50), cx.myself().remind());
    /// cx.cancel_timer("expire");
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.reminders > 0).await?;
    /// assert!(!state.is_expired);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "UnregisterReminder")]
    pub fn cancel_timer(&mut self, name: impl Into<String>) {
        let name = name.into();
        // A longer name could be that of an internal timer.
        if name.len() <= TIMER_NAME_BYTES_MAX {
            self.draft.effects.push(Effect::Timer(name, None));
        }
    }

    /// Queues a message for an outside system, in the [outbox](crate::App::outbox) of its type.
    ///
    /// The message commits with this command's events, and is delivered at least once, in any
    /// order. It can have up to 4 MiB.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// let order = *cx.key();
    /// cx.deliver(Receipt { order });
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// let (mailer, mut sent) = tokio::sync::mpsc::unbounded_channel::<u64>();
    /// app.outbox::<Receipt>("receipts", async move |delivery| {
    ///     mailer.send(delivery.message.order)?;
    ///     Ok(())
    /// })?;
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// orders.of(7).place().await?;
    /// assert_eq!(sent.recv().await, Some(7));
    /// # Ok(()) })) }
    /// ```
    pub fn deliver<T: Stored + 'static>(&mut self, message: T) {
        self.queue(message, None);
    }

    /// Like [`deliver`](Self::deliver), but after the earlier messages that this entity has queued
    /// in order in the same outbox. They are delivered one at a time. If one becomes a dead letter,
    /// the later ones continue.
    pub fn deliver_in_order<T: Stored + 'static>(&mut self, message: T) {
        self.queue(message, Some(self.identity.address()));
    }

    /// Returns the client of another entity.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// let tea = cx.of::<Stock>("tea");
    /// cx.send(tea.take(2));
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { stock, orders, .. }| Box::pin(async move {
    /// let tea = stock.of("tea");
    /// tea.add(5).await?;
    /// orders.of(7).place().await?;
    /// assert_eq!(tea.wait_until(|state| state.count < 5).await?.count, 3);
    /// # Ok(()) })) }
    /// ```
    pub fn of<T: DurableEntity>(&self, key: impl IntoKey<T::Key>) -> T::Client {
        EntityRef::new(self.identity.shared.clone(), key.into_text()).into()
    }

    /// Returns this entity's own client.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// let remind = cx.myself().remind();
    /// cx.timer("remind", Duration::from_millis(10), remind);
    /// # }
    ///
    /// // In the caller:
    /// # fn main() { run_shop(place, |Shop { orders, .. }| Box::pin(async move {
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.reminders > 0).await?;
    /// assert_eq!(state.reminders, 1);
    /// # Ok(()) })) }
    /// ```
    #[must_use]
    pub fn myself(&self) -> E::Client {
        let identity = &self.identity;
        EntityRef::new(identity.shared.clone(), identity.key_text.clone()).into()
    }

    /// Returns the value of this type that was given to [`App::provide`](crate::App::provide).
    ///
    /// # Panics
    ///
    /// Panics if there is none. The command then fails, and changes nothing.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// struct Prices {
    ///     tea: u64,
    /// }
    ///
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// assert_eq!(cx.resource::<Prices>().tea, 450);
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// app.provide(Prices { tea: 450 });
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// orders.of(7).place().await?;
    /// # Ok(()) })) }
    /// ```
    #[must_use]
    #[track_caller]
    pub fn resource<T: 'static>(&self) -> &T {
        self.identity.shared.resource()
    }

    fn set_timer(
        &mut self,
        name: String,
        delay: Duration,
        period: Option<Duration>,
        call: Call<E, ()>,
    ) {
        if let Some(command) = self.own_command("timer", &name, call) {
            let timer = Timer {
                period,
                ..Timer::after(delay, command)
            };
            self.draft.effects.push(Effect::Timer(name, Some(timer)));
        }
    }

    /// Returns the command of a timer or an activity, or rejects the current command.
    pub(super) fn own_command(
        &mut self,
        what: &str,
        name: &str,
        call: Call<E, ()>,
    ) -> Option<Bytes> {
        let own_key = &self.identity.key_text;
        self.draft
            .own_command(what, name, own_key, call.into_stored())
    }

    fn queue<T: Stored + 'static>(&mut self, message: T, order: Option<String>) {
        let outboxes = self.identity.shared.get::<Outboxes>();
        let Some(outbox) = outboxes.name_of::<T>().cloned() else {
            return self.draft.reject(format_args!(
                "the app has no outbox for {}; add one with App::outbox",
                type_name::<T>()
            ));
        };
        let id = self
            .draft
            .causes
            .next(outbox.as_bytes(), message.format().0);
        let mut outgoing = Outgoing::new(message);
        if let Some(id) = id {
            outgoing = outgoing.key(IdempotencyKey::new(id.key()));
        }
        if let Some(order) = order {
            outgoing = outgoing.in_order(order);
        }
        match plumbing::encode(outgoing) {
            Ok((_, queued)) => self.draft.effects.push(Effect::Deliver(outbox, queued)),
            Err(error) => self.draft.reject(error),
        }
    }
}

/// A value that fails to encode differs from all others, so that storing it reports the failure.
fn is_stored_alike<T: Stored>(one: &T, other: &T) -> bool {
    let encoded = |value: &T| {
        let mut bytes = Vec::with_capacity(128);
        value.encode(&mut bytes).ok().map(|()| bytes)
    };
    one.format() == other.format() && encoded(one).is_some_and(|one| Some(one) == encoded(other))
}

impl<E: DurableEntity> fmt::Debug for Context<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Context")
            .field("key", &self.identity.key_text)
            .field("events", &self.events.len())
            .finish_non_exhaustive()
    }
}
