//! Adds outboxes, activities and schedules to an [`App`].

use serde::Serialize;
use serde::de::DeserializeOwned;
use treewarden_persistence::actor::Stored;
use treewarden_persistence::outbox::SenderOptions;

use super::App;
use crate::base::AppError;
#[cfg(feature = "cron")]
use crate::base::Range;
use crate::entity::{ActivityFn, ActivityOptions, OutboxHandler};
#[cfg(feature = "cron")]
use crate::entity::{Call, DurableEntity};
use crate::features::bulk::{self, RateScope};
#[cfg(feature = "cron")]
use crate::protocol::cron::Schedule;
#[cfg(feature = "cron")]
use crate::tables::Declared;

impl App {
    /// Adds the outbox for messages of the type `T`, which handlers fill with
    /// [`Context::deliver`](crate::Context::deliver).
    ///
    /// `handler` is called at least once for each message, on the node that owns the sending
    /// entity. Every attempt has the same [`Delivery::key`](crate::Delivery::key). The outbox has
    /// the [default options](SenderOptions::new): 32 attempts at a time on each node, and retries
    /// for about half a day before an unordered message becomes a dead letter.
    ///
    /// The name is stored with the messages, and follows the [rules for an app's
    /// name](crate::AppConfig::new).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if `T` already has an outbox.
    pub fn outbox<T: Stored + Send + 'static>(
        &mut self,
        name: &str,
        handler: impl OutboxHandler<T>,
    ) -> Result<(), AppError> {
        self.outbox_with(name, SenderOptions::new(), handler)
    }

    /// Like [`outbox`](Self::outbox), with other options. The concurrency, the memory, the circuit
    /// breaker and the retry budget apply to the node as a whole.
    ///
    /// # Errors
    ///
    /// See [`outbox`](Self::outbox).
    pub fn outbox_with<T: Stored + Send + 'static>(
        &mut self,
        name: &str,
        options: SenderOptions,
        handler: impl OutboxHandler<T>,
    ) -> Result<(), AppError> {
        self.program.outboxes.add(name, options, handler)
    }

    /// Registers an `async fn` that handlers start with [`Context::activity`](crate::Context::activity).
    ///
    /// It has the [default options](ActivityOptions): 10 attempts of 10 minutes each, within 24
    /// hours, and 32 at a time on each node. **An outage of about three minutes uses up those
    /// attempts;** see [`ActivityOptions::retry_for`].
    ///
    /// The name is stored with its activities, and follows the
    /// [rules for an app's name](crate::AppConfig::new).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if the function is already registered.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// async fn charge(_cx: ActivityContext, cents: u64) -> Result<String, ActivityError> {
    ///     Ok(format!("paid {cents}"))
    /// }
    ///
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.activity("charge", charge, 500, OrderClient::charged);
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// app.activity("charge", charge)?;
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.payment.is_some()).await?;
    /// assert_eq!(state.payment, Some(Outcome::Done("paid 500".to_owned())));
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "register_activity")]
    pub fn activity<I, F>(&mut self, name: &str, function: F) -> Result<(), AppError>
    where
        I: Serialize + DeserializeOwned + Send + 'static,
        F: ActivityFn<I>,
    {
        self.activity_with(name, ActivityOptions::new(), function)
    }

    /// Like [`activity`](Self::activity), with other options.
    ///
    /// # Errors
    ///
    /// Also fails if an option is out of its bounds.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// async fn charge(_cx: ActivityContext, _cents: u64) -> Result<String, ActivityError> {
    ///     Err("the bank is busy".into())
    /// }
    ///
    /// // In the command `Order::place`:
    /// # fn place(cx: &mut Context<Order>) {
    /// cx.activity("charge", charge, 500, OrderClient::charged);
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// let options = ActivityOptions::new().attempts_max(1);
    /// app.activity_with("charge", options, charge)?;
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// let order = orders.of(7);
    /// order.place().await?;
    /// let state = order.wait_until(|state| state.payment.is_some()).await?;
    /// assert!(matches!(state.payment, Some(Outcome::Failed(_))));
    /// # Ok(()) })) }
    /// ```
    pub fn activity_with<I, F>(
        &mut self,
        name: &str,
        options: ActivityOptions,
        function: F,
    ) -> Result<(), AppError>
    where
        I: Serialize + DeserializeOwned + Send + 'static,
        F: ActivityFn<I>,
    {
        // All function pointers with one signature share a type, which could not identify them.
        const {
            assert!(
                size_of::<F>() == 0,
                "pass the name of an `async fn`, and give it values with App::provide"
            );
        }
        self.program.functions.add(name, options, function)
    }

    /// Registers a [bulk operation](crate::Context::bulk), which sends at most `per_second` commands
    /// each second. Each node runs up to 32 operations of one name, each at that rate. An operation
    /// that only waits for failing or paused entities does not count.
    ///
    /// Use [`bulk_shared`](Self::bulk_shared) if many operations can run at once.
    ///
    /// Operators find it as the queue `activity/NAME`.
    ///
    /// # Errors
    ///
    /// Fails if the rate is 0, or if the name is invalid or is that of an activity.
    pub fn bulk(&mut self, name: &str, per_second: u32) -> Result<(), AppError> {
        let functions = &mut self.program.functions;
        bulk::add(functions, name, per_second, RateScope::Operation)
    }

    /// Like [`bulk`](Self::bulk), but all operations of this name on one node share the rate. Their
    /// [tenants](crate::Context::set_tenant) take turns.
    ///
    /// # Errors
    ///
    /// See [`bulk`](Self::bulk).
    pub fn bulk_shared(&mut self, name: &str, per_second: u32) -> Result<(), AppError> {
        let functions = &mut self.program.functions;
        bulk::add(functions, name, per_second, RateScope::Node)
    }

    /// Runs a command on a cron schedule, once for the whole app:
    /// `app.schedule("nightly", &schedule, reports.of("sales").run())`.
    ///
    /// It behaves like [a schedule of that entity](crate::Context::schedule), but outlives the
    /// entity's deletion. A later release can change or remove it. The name follows the [rules for
    /// an app's name](crate::AppConfig::new).
    ///
    /// # Errors
    ///
    /// Fails if the name is invalid or taken, or if the command cannot be stored.
    #[cfg(feature = "cron")]
    pub fn schedule<E: DurableEntity>(
        &mut self,
        name: &str,
        schedule: &Schedule,
        call: Call<E, ()>,
    ) -> Result<(), AppError> {
        let declared = call.into_stored().map(|(key, command)| Declared {
            entity: [E::NAME, "/", &key].concat(),
            range: Range::of(&key),
            cron: schedule.0.clone(),
            command,
        });
        self.program.schedules.declare(name, declared)
    }
}
