//! [`App`].

use std::any::TypeId;
use std::fmt;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use treewarden_runtime::System;
use treewarden_supervisor::Child;

use super::config::{AppConfig, check_name};
use super::deployment::Deployment;
use super::entity::{self, Blueprint, DurableEntity, Entities, EntityOptions};
use super::error::AppError;
use super::formats::Formats;
use super::ranges::RangeServices;
use super::read_models::ReadModels;
use super::shared::{Registry, Shared};

/// A durable service that is being assembled.
///
/// Add its entity types, and then start its [child](Self::child) in your supervision tree. An app
/// takes over no runtime, signals or logging. For a new program, [`run`](Self::run) does all that.
pub struct App {
    pub(super) config: AppConfig,
    pub(super) shared: Arc<Shared>,
    pub(super) deployment: Deployment,
    pub(super) registry: Registry,
    pub(super) range_services: RangeServices,
    pub(super) read_models: ReadModels,
    /// Children that start after the entities, and stop before them.
    pub(super) children: Vec<Child>,
}

impl App {
    /// Checks the configuration and the data directory. In a cluster, it also starts the node. No
    /// store is opened until the [child](Self::child) starts.
    ///
    /// # Errors
    ///
    /// Fails if the settings are invalid or incomplete, if the data directory belongs to another
    /// app, node or deployment, or if the node cannot start.
    pub async fn open(system: &System, config: AppConfig) -> Result<Self, AppError> {
        Self::open_boxed(system, config).await
    }

    /// The box keeps the start-up code out of the caller's crate; see [`Blueprint`].
    fn open_boxed(system: &System, config: AppConfig) -> BoxFuture<'_, Result<Self, AppError>> {
        Box::pin(Self::check_and_open(system, config))
    }

    async fn check_and_open(system: &System, mut config: AppConfig) -> Result<Self, AppError> {
        config.check()?;
        config.formats = Formats::new(config.settings.format_level);
        super::disk::make_room_to_start(&config);
        let deployment = Deployment::open(system, &mut config).await?;
        let call_timeout = config.settings.call_timeout;
        Ok(Self {
            shared: Shared::new(
                config.name.clone(),
                system.clone(),
                call_timeout,
                config.formats.clone(),
            ),
            config,
            deployment,
            registry: Registry::default(),
            range_services: RangeServices::default(),
            read_models: ReadModels::default(),
            children: Vec::new(),
        })
    }

    /// Adds an entity type, and returns the handle that reaches its entities.
    ///
    /// # Errors
    ///
    /// Fails if the type's [name](DurableEntity::NAME) is invalid or taken.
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
        let blueprint = entity::blueprint::<E>(self.shared.clone());
        self.add_entities(blueprint.guarded(self.shared.clone()), options)?;
        Ok(Entities::new(self.shared.clone()))
    }

    fn add_entities(
        &mut self,
        blueprint: Blueprint,
        options: EntityOptions,
    ) -> Result<(), AppError> {
        let name = blueprint.name;
        check_name("entity type", name)?;
        if self.registry.entity_types.contains_key(name) {
            return Err(AppError::Invalid(format!(
                "the app already has an entity type named {name:?}; clone its handle instead"
            )));
        }
        let timeout = self.config.settings.handler_timeout.map(|time| time.0);
        let timeout = options.handler_timeout.or(timeout);
        if timeout.is_some_and(|timeout| timeout.is_zero()) {
            return Err(AppError::Invalid(format!(
                "the handler_timeout of {name} is 0; it must be positive"
            )));
        }
        let kind = blueprint.into_kind(self.deployment.store_of());
        let kind = kind.protected(super::supervision::protection(self.system()));
        let requests = self.deployment.add(options.apply(kind))?;
        self.registry
            .supervision
            .add(name, requests.clone(), timeout);
        self.registry.entity_types.insert(name, requests);
        Ok(())
    }

    /// Makes a value, such as an HTTP client, available to handlers as a
    /// [resource](super::Context::resource). It replaces an earlier value of the same type.
    pub fn provide<T: Send + Sync + 'static>(&mut self, resource: T) {
        let resources = &mut self.registry.resources;
        resources.insert(TypeId::of::<T>(), Box::new(resource));
    }

    /// Adds a child of your own, which starts after the entities and stops before them.
    pub fn supervise(&mut self, child: impl Into<Child>) {
        self.children.push(child.into());
    }

    /// Returns the child that runs the app. Its ID is the app's name.
    ///
    /// In a single process, it has started once the store is open. In a cluster, it starts at once,
    /// and the node is unready until it can serve. When the child is stopped, it hands its ranges
    /// to other nodes and closes its stores.
    pub fn child(mut self) -> Child {
        super::messaging::install(&mut self);
        super::admin::install(&mut self);
        #[cfg(feature = "cluster")]
        super::clocks::install(&mut self);
        super::formats::install(&mut self);
        super::deployment::conversion::install(&mut self);
        super::disk::install(&mut self);
        super::subscriptions::install(&mut self);
        let services = std::mem::take(&mut self.range_services);
        let kind = services.into_kind(self.deployment.store_of());
        let calls = self.deployment.add(kind);
        self.registry.range_calls = Some(calls.expect("no other entity type has a $ in its name"));
        super::supervision::install(&mut self);
        self.read_models.release_others(&mut self.deployment);
        self.shared.publish(self.registry);
        let backups = self.deployment.backups(&self.shared.system, &self.config);
        let supervisor = self.deployment.into_supervisor(&self.shared.name);
        supervisor
            .child(backups.child())
            .children(self.children)
            .into()
    }

    /// Returns the system in which the app runs.
    #[must_use]
    pub fn system(&self) -> &System {
        &self.shared.system
    }
}

impl fmt::Debug for App {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("App")
            .field("config", &self.config)
            .field("entity_types", &self.registry.entity_types.keys())
            .finish_non_exhaustive()
    }
}
