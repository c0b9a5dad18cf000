//! [`Wiring`]: collects what the layers add to an app, and builds its supervision tree.
//!
//! A layer only writes to it, so the order in which the layers are added has no effect.

use std::any::{Any, TypeId};
use std::sync::Arc;

use treewarden_runtime::System;
use treewarden_supervisor::Child;

use super::{Deployment, alone, conversion};
use crate::base::{AppConfig, AppError};
use crate::node::{RangeServices, Shared, States, free_space_to_start};

/// The children start in this order after the entities, and stop in reverse.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StartOrder {
    /// It lets the commands finish, after all other children have stopped.
    Drain,
    /// The program's children can subscribe for as long as they run.
    Subscriptions,
    Disk,
    Program,
    Suspects,
    /// Outside calls finish while everything that they may use still runs.
    Outboxes,
    Monitors,
}

pub(crate) struct Wiring {
    pub(crate) config: AppConfig,
    pub(crate) shared: Arc<Shared>,
    pub(crate) deployment: Deployment,
    pub(crate) services: RangeServices,
    states: States,
    children: Vec<(StartOrder, Child)>,
}

impl Wiring {
    pub(crate) async fn open(system: &System, mut config: AppConfig) -> Result<Self, AppError> {
        config.check()?;
        free_space_to_start(&config);
        let deployment = Deployment::open(system, &mut config).await?;
        Ok(Self {
            shared: deployment.shared(system, &config),
            config,
            deployment,
            services: RangeServices::default(),
            states: States::new(),
            children: Vec::new(),
        })
    }

    /// Makes a value available through [`Shared::get`]. It replaces one of the same type.
    pub(crate) fn provide<T: Any + Send + Sync>(&mut self, state: Arc<T>) {
        self.states.insert(TypeId::of::<T>(), state);
    }

    pub(crate) fn add_child(&mut self, order: StartOrder, child: Child) {
        self.children.push((order, child));
    }

    /// Adds the deployment's own monitors and background work.
    pub(crate) fn add_deployment(&mut self) {
        match &self.deployment {
            Deployment::Single(_) => alone::install(self),
            #[cfg(feature = "cluster")]
            Deployment::Cluster(cluster) => cluster.peers.clone().install(self),
        }
        conversion::install(self);
    }

    /// Publishes the states, and returns the app's child.
    pub(crate) fn finish(self) -> Child {
        let shared = self.shared;
        let mut deployment = self.deployment;
        let mut children = self.children;
        let calls = deployment.add(self.services.into_kind(deployment.store_of()));
        let calls = calls.expect("no other entity type has a $ in its name");
        children.sort_by_key(|(order, _)| *order);
        match &mut deployment {
            // The background work of its store stops before the drain, too.
            Deployment::Single(single) => {
                let drain = children.extract_if(.., |child| child.0 == StartOrder::Drain);
                single.entity_types.extend(drain.map(|child| child.1));
            }
            #[cfg(feature = "cluster")]
            Deployment::Cluster(_) => {}
        }
        shared.publish(self.states, calls);
        let backups = deployment.backups(&shared.system, &self.config);
        let tree = deployment.into_supervisor(&shared.name);
        let children = children.into_iter().map(|child| child.1);
        tree.child(backups.child()).children(children).into()
    }
}
