//! [`Shared`]: what the handlers and the background work of an app can reach.

use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_base::env::Home;
use treewarden_runtime::{Failure, System};

use super::disk::WriteGate;
use super::entity::Requests;
use super::formats::Formats;
use super::messaging::schedules::Schedules;
use super::messaging::{Messaging, Outboxes};
use super::ranges::{Range, RangeCalls};
use super::read_models::Layout;
use super::subscriptions::Subscriptions;
use super::supervision::Supervision;

/// It holds no node, store or child, so their closures can hold it without forming a cycle.
pub(super) struct Shared {
    pub(super) name: String,
    pub(super) system: System,
    pub(super) home: Home,
    pub(super) call_timeout: Duration,
    pub(super) formats: Formats,
    pub(super) write_gate: Arc<WriteGate>,
    pub(super) subscriptions: Subscriptions,
    registry: OnceLock<Registry>,
}

/// Everything that was added to the app.
#[derive(Default)]
pub(super) struct Registry {
    pub(super) entity_types: BTreeMap<&'static str, Requests>,
    pub(super) supervision: Supervision,
    /// The entity types that were removed on purpose.
    pub(super) retired_types: Vec<&'static str>,
    /// They move into `messaging` when the app becomes a child.
    pub(super) outboxes: Outboxes,
    pub(super) schedules: Schedules,
    pub(super) messaging: Option<Arc<Messaging>>,
    pub(super) resources: BTreeMap<TypeId, Box<dyn Any + Send + Sync>>,
    pub(super) range_calls: Option<RangeCalls>,
    pub(super) layout: Option<Layout>,
}

impl Shared {
    pub(super) fn new(
        name: String,
        system: System,
        call_timeout: Duration,
        formats: Formats,
    ) -> Arc<Self> {
        Arc::new(Self {
            name,
            system,
            home: Home::default(),
            call_timeout,
            formats,
            write_gate: Arc::default(),
            subscriptions: Subscriptions::default(),
            registry: OnceLock::new(),
        })
    }

    /// Publishes the registry. The app does this when it becomes a child, before any handler runs.
    pub(super) fn publish(&self, registry: Registry) {
        self.registry.get_or_init(|| registry);
    }

    pub(super) fn entity_type(&self, name: &str) -> Option<&Requests> {
        self.registry.get()?.entity_types.get(name)
    }

    /// Returns the state of messaging. Only handlers and background work may call this.
    pub(super) fn messaging(&self) -> &Messaging {
        let messaging = self.registry.get().and_then(|it| it.messaging.as_ref());
        messaging.expect("the app has become a child")
    }

    /// Returns the state of supervision, once the app has become a child.
    pub(super) fn try_supervision(&self) -> Option<&Supervision> {
        Some(&self.registry.get()?.supervision)
    }

    /// Returns the state of supervision. Only handlers and background work may call this.
    pub(super) fn supervision(&self) -> &Supervision {
        self.try_supervision().expect("the app has become a child")
    }

    pub(super) fn resource<T: 'static>(&self) -> Option<&T> {
        let resources = &self.registry.get()?.resources;
        resources.get(&TypeId::of::<T>())?.downcast_ref()
    }

    /// Returns one range of each store.
    pub(super) fn homes(&self) -> Result<Vec<Range>, Failure> {
        let layout = self.registry.get().and_then(|registry| registry.layout);
        let layout = layout.ok_or_else(|| Failure::msg("the app has not been started"))?;
        Ok(layout.homes().collect())
    }

    pub(super) fn range_calls(&self) -> Option<&RangeCalls> {
        self.registry.get()?.range_calls.as_ref()
    }
}
