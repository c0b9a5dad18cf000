//! [`App`]: collects what a program adds, and wires the layers together.

mod arguments;
#[cfg(feature = "cluster")]
mod cluster;
mod config_check;
mod read_models;
mod run;
#[cfg(feature = "postgres")]
mod sql_inbox;
mod work;

use std::sync::Arc;
use std::{fmt, io};

use futures_util::future::BoxFuture;
use treewarden_runtime::System;
use treewarden_supervisor::Child;

use crate::base::{AppConfig, AppError, check_name};
use crate::delivery::{self, Program};
use crate::deployment::{StartOrder, Wiring};
use crate::entity::{DurableEntity, Entities, EntityOptions};
use crate::features::admin::calls::OperatorCommands;
use crate::features::admin::entity::EntityTypes;
use crate::features::admin::entity::state::{States, states_of};
use crate::features::admin::{self, Admin};
use crate::features::read_models::ReadModels;
use crate::features::{bulk, subscriptions};
use crate::host::{Blueprint, blueprint};
use crate::protocol::{Decoders, KnownTypes, recode_whole};
use crate::supervision::{self, Supervision, protection};
use crate::tables::record_aborts;

/// A durable service that is being assembled.
///
/// Add its entity types, and then start its [child](Self::child) in your supervision tree. An app
/// takes over no runtime, signals or logging. For a new program, [`run`](Self::run) does all that.
#[doc(alias = "silo")]
pub struct App {
    pub(crate) wiring: Wiring,
    supervision: Supervision,
    entity_types: EntityTypes,
    decoders: Decoders,
    operator_commands: OperatorCommands,
    /// The entity types that were removed on purpose.
    retired_types: Vec<&'static str>,
    program: Program,
    read_models: ReadModels,
    has_sql_inbox: bool,
}

impl App {
    /// Checks the configuration and the data directory. In a cluster, it also starts the node. No
    /// store is opened until the [child](Self::child) starts.
    ///
    /// # Errors
    ///
    /// Fails if the settings are invalid or incomplete, if the data directory belongs to another
    /// app, node or deployment, or if the node cannot start.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # use treewarden_runtime::System;
    /// # use treewarden_supervisor::Supervisor;
    /// # #[tokio::main]
    /// # async fn main() -> Result<(), Failure> {
    /// # let dir = tempfile::tempdir()?;
    /// let system = System::new("demo");
    /// let mut app = App::open(&system, AppConfig::new("shop").data_dir(dir.path())).await?;
    /// let stock = app.entities::<Stock>()?;
    /// let tree = Supervisor::one_for_one("service").child(app.child()).start(&system).await?;
    ///
    /// assert_eq!(stock.of("tea").add(5).await?, 5);
    /// tree.shutdown().await;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn open(system: &System, config: AppConfig) -> Result<Self, AppError> {
        Self::open_boxed(system, config).await
    }

    /// The box keeps the start-up code out of the caller's crate; see [`Blueprint`].
    fn open_boxed(system: &System, config: AppConfig) -> BoxFuture<'_, Result<Self, AppError>> {
        Box::pin(async {
            Ok(Self {
                wiring: Wiring::open(system, config).await?,
                supervision: Supervision::default(),
                entity_types: EntityTypes::new(),
                decoders: Decoders::default(),
                operator_commands: OperatorCommands::default(),
                retired_types: Vec::new(),
                program: Program::default(),
                read_models: ReadModels::default(),
                has_sql_inbox: false,
            })
        })
    }

    /// Adds an entity type, and returns the handle that reaches its entities.
    ///
    /// # Errors
    ///
    /// Fails if the type's [name](DurableEntity::NAME) is invalid or taken.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_app(place_order, |mut app| Box::pin(async move {
    /// let stock = app.entities::<Stock>()?;
    /// start(app).await?; // as shown for `App::child`
    /// assert_eq!(stock.of("tea").add(5).await?, 5);
    /// # Ok(()) })) }
    /// ```
    #[doc(alias = "ClusterSharding")]
    pub fn entities<E: DurableEntity>(&mut self) -> Result<Entities<E>, AppError> {
        self.entities_with(EntityOptions::new())
    }

    /// Like [`entities`](Self::entities), with limits such as the time until passivation.
    ///
    /// # Errors
    ///
    /// See [`entities`](Self::entities).
    pub fn entities_with<E: DurableEntity>(
        &mut self,
        options: EntityOptions,
    ) -> Result<Entities<E>, AppError> {
        let shared = self.wiring.shared.clone();
        let blueprint =
            blueprint::<E>(shared.clone(), options.has_command_history).guarded(shared.clone());
        self.add_entities(blueprint, states_of::<E>(), options)?;
        self.decoders.0.insert(E::NAME, recode_whole::<E::Command>);
        Ok(Entities::new(shared))
    }

    fn add_entities(
        &mut self,
        blueprint: Blueprint,
        states: Option<States>,
        options: EntityOptions,
    ) -> Result<(), AppError> {
        let name = blueprint.name;
        check_name("entity type", name)?;
        if self.supervision.types.contains_key(name) {
            return Err(AppError::Invalid(format!(
                "the app already has an entity type named {name:?}; clone its handle instead"
            )));
        }
        let settings = &self.wiring.config.settings;
        let timeout = settings.handler_timeout.0;
        let timeout = options.handler_timeout.unwrap_or(timeout);
        if timeout.is_zero() {
            return Err(AppError::Invalid(format!(
                "the handler_timeout of {name} is 0; it must be positive"
            )));
        }
        let kind = blueprint.into_kind(self.wiring.deployment.store_of());
        let kind = kind.protected(protection(self.system()));
        let requests = self.wiring.deployment.add(options.apply(kind))?;
        self.supervision.add(name, requests, timeout);
        self.entity_types.insert(name, states);
        Ok(())
    }

    /// Allows operators to run the command with this name, with `treewarden call` or on an entity's
    /// page in the dashboard. They can run no other command.
    ///
    /// Such a call needs the right to run actions, and is logged with its operator and its arguments.
    ///
    /// # Errors
    ///
    /// Fails if the entity type has no such command.
    pub fn expose_to_operators<E: DurableEntity>(
        &mut self,
        _entities: &Entities<E>,
        command: &str,
    ) -> Result<(), AppError> {
        self.operator_commands.add::<E>(command)
    }

    /// Declares that an entity type was removed on purpose.
    ///
    /// Otherwise, stored entities of a type that the app does not have are logged at start-up and
    /// degrade its health. If the release also adds a type, it is refused, because that may be the
    /// same type under another name. The data is kept in all cases. To erase it,
    /// [delete](crate::Entities::delete) the entities before you remove their type.
    ///
    /// Pending timers, messages and activities of a retired type are kept too, and are reported as work
    /// that this release cannot run. Keep the type until `treewarden pending` no longer lists it.
    pub fn retire_entities(&mut self, name: &'static str) {
        self.retired_types.push(name);
    }

    /// Makes a value, such as an HTTP client, available to handlers as a
    /// [resource](crate::Context::resource). It replaces an earlier value of the same type.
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
    /// let cents = cx.resource::<Prices>().tea;
    /// cx.persist(OrderEvent::Placed { cents });
    /// # }
    ///
    /// // In the program:
    /// # fn main() { run_app(place, |mut app| Box::pin(async move {
    /// app.provide(Prices { tea: 450 });
    /// let orders = app.entities::<Order>()?;
    /// start(app).await?; // as shown for `App::child`
    ///
    /// let order = orders.of(7);
    /// order.place().await?;
    /// assert_eq!(order.get().await?.cents, 450);
    /// # Ok(()) })) }
    /// ```
    pub fn provide<T: Send + Sync + 'static>(&mut self, resource: T) {
        self.wiring.provide(Arc::new(resource));
    }

    /// Adds a child of your own, which starts after the entities and stops before them.
    pub fn supervise(&mut self, child: impl Into<Child>) {
        self.wiring.add_child(StartOrder::Program, child.into());
    }

    /// Returns the child that runs the app. Its ID is the app's name.
    ///
    /// In a single process, it has started once the store is open. In a cluster, it starts at once,
    /// and the node is unready until it can serve. When the child is stopped, it hands its ranges
    /// to other nodes and closes its stores.
    ///
    /// # Examples
    ///
    /// ```
    /// # include!(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/fixture.rs"));
    /// # fn main() { run_app(place_order, |mut app| Box::pin(async move {
    /// # use treewarden_supervisor::Supervisor;
    /// let stock = app.entities::<Stock>()?;
    /// let system = app.system().clone();
    /// let tree = Supervisor::one_for_one("service").child(app.child()).start(&system).await?;
    ///
    /// assert_eq!(stock.of("tea").add(5).await?, 5);
    /// tree.shutdown().await;
    /// # Ok(()) })) }
    /// ```
    pub fn child(self) -> Child {
        let mut wiring = self.wiring;
        let types: Vec<_> = self.supervision.types.keys().copied().collect();
        wiring.provide(Arc::new(self.decoders));
        wiring.provide(Arc::new(self.operator_commands));
        delivery::install(&mut wiring, self.program);
        admin::install(&mut wiring, self.entity_types);
        admin::unclaimed::install(&mut wiring, [&types[..], &self.retired_types].concat());
        wiring.deployment.declare_types(KnownTypes {
            active: types.iter().copied().map(Into::into).collect(),
            retired: self.retired_types.into_iter().map(Into::into).collect(),
        });
        wiring.add_deployment();
        admin::formats::install(&mut wiring);
        bulk::serve(&mut wiring.services);
        subscriptions::install(&mut wiring, &types);
        supervision::install(&mut wiring, self.supervision);
        self.read_models.install(&mut wiring);
        wiring.finish()
    }

    /// Returns the system in which the app runs.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.wiring.shared.system
    }

    /// Returns the handle that [purges](Admin::purge) deleted data.
    #[must_use]
    pub fn admin(&self) -> Admin {
        Admin::of(&self.wiring)
    }

    /// Makes this process record the command, delivery or event inside which it aborts, for example
    /// after a stack overflow or a failed allocation. That work then does not run on the next node
    /// until the cluster can afford to lose it. An app that starts afterwards also warns its peers of
    /// work that is exhausting its memory. [`App::run`] calls this.
    ///
    /// It installs a handler for `SIGABRT`, which delays the end of the process by about 100 ms, and
    /// by at most 2 seconds. The runtime needs two or more worker threads to store the record. It
    /// has an effect only on Linux, and only the first time.
    ///
    /// # Errors
    ///
    /// Fails if the handler, or its two threads and their pipes, cannot be created.
    pub fn record_aborts() -> io::Result<()> {
        record_aborts()
    }
}

impl fmt::Debug for App {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("App")
            .field("config", &self.wiring.config)
            .field("entity_types", &self.supervision.types.keys())
            .finish_non_exhaustive()
    }
}

#[cfg(all(test, not(any(feature = "cluster", feature = "postgres"))))]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_setting_without_its_feature_is_refused_and_creates_no_data() {
        for (variable, feature) in [
            ("TREEWARDEN__NODE_FILE", "app-cluster"),
            ("TREEWARDEN__DATABASE_URL", "app-postgres"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let config = AppConfig::from_variables("shop", [(variable, "any")]).unwrap();
            let opened = App::open(&System::new("test"), config.data_dir(dir.path())).await;
            assert!(
                matches!(&opened, Err(AppError::Invalid(text)) if text.contains(feature)),
                "{opened:?}"
            );
            assert_eq!(dir.path().read_dir().unwrap().count(), 0);
        }
    }
}
