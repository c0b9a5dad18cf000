//! [`Shared`]: what the handlers and the background work of an app can reach.

use std::any::{Any, TypeId, type_name};
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use treewarden_base::env::Home;
use treewarden_runtime::{Failure, System};

use super::{Agreement, Profile, RangeCalls, WriteGate};
use crate::base::{AppConfig, Formats, Range};

/// The state of each higher layer and the program's resources, by their types.
pub(crate) type States = BTreeMap<TypeId, Arc<dyn Any + Send + Sync>>;

/// It holds no node, store or child, so their closures can hold it without forming a cycle.
pub(crate) struct Shared {
    pub(crate) name: String,
    pub(crate) system: System,
    pub(crate) home: Home,
    pub(crate) call_timeout: Duration,
    pub(crate) idempotency_retention: Duration,
    pub(crate) formats: Formats,
    pub(crate) write_gate: Arc<WriteGate>,
    pub(crate) profile: Profile,
    pub(crate) agreement: Arc<dyn Agreement>,
    published: OnceLock<(States, RangeCalls)>,
}

impl Shared {
    pub(crate) fn new(
        system: &System,
        config: &AppConfig,
        profile: Profile,
        agreement: Arc<dyn Agreement>,
    ) -> Arc<Self> {
        Arc::new(Self {
            name: config.name.clone(),
            system: system.clone(),
            home: Home::default(),
            call_timeout: config.settings.call_timeout,
            idempotency_retention: config.settings.idempotency_retention,
            formats: config.formats.clone(),
            write_gate: Arc::default(),
            profile,
            agreement,
            published: OnceLock::new(),
        })
    }

    /// The app calls this when it becomes a child, before any handler runs.
    pub(crate) fn publish(&self, states: States, range_calls: RangeCalls) {
        self.published.get_or_init(|| (states, range_calls));
    }

    /// Returns a state or a resource, once the app has become a child.
    pub(crate) fn try_get<T: 'static>(&self) -> Option<&T> {
        let (states, _) = self.published.get()?;
        states.get(&TypeId::of::<T>())?.downcast_ref()
    }

    /// Returns the state of a layer. Only handlers and background work may call this.
    pub(crate) fn get<T: 'static>(&self) -> &T {
        self.try_get().expect("the app has become a child")
    }

    /// Returns a resource of the program, and panics if there is none.
    #[track_caller]
    pub(crate) fn resource<T: 'static>(&self) -> &T {
        let Some(resource) = self.try_get() else {
            panic!(
                "the app has no {}; add it with App::provide",
                type_name::<T>()
            );
        };
        resource
    }

    /// Returns one range of each store.
    pub(crate) fn homes(&self) -> Result<Vec<Range>, Failure> {
        self.range_calls()
            .map(|_| self.profile.layout.homes().collect())
    }

    pub(super) fn range_calls(&self) -> Result<&RangeCalls, Failure> {
        let published = self.published.get().map(|published| &published.1);
        published.ok_or_else(|| Failure::msg("the app has not been started"))
    }
}

/// An active entity without its Rust type.
pub(crate) trait AnyEntity: Send + Sync {
    fn shared(&self) -> &Shared;
    fn entity_type(&self) -> &'static str;
    fn key(&self) -> &String;

    /// Returns `type/key`.
    fn address(&self) -> String {
        [self.entity_type(), "/", self.key()].concat()
    }
}
