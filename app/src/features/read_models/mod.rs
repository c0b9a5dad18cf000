//! Read models: one `Projection` for each store that this process owns.
//!
//! A target keeps the data and the cursors: [`view`] in the store itself, and [`postgres`] in the
//! user's database. An [`export`] is such a read model with a fixed table. A [`feed`] keeps only its
//! cursor. Everything else is common to all.

mod change;
#[cfg(feature = "postgres")]
pub(crate) mod export;
mod feed;
mod guard;
mod handle;
mod options;
mod parts;
#[cfg(feature = "postgres")]
pub(crate) mod postgres;
mod status;

pub(crate) mod view;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::{Either, select};
use treewarden_persistence::Store;
use treewarden_persistence::follow::{Follow, ProjectionOptions};
use treewarden_runtime::Failure;

pub use self::change::EntityChange;
pub use self::feed::FeedHandler;
use self::guard::{Guard, Guarded};
pub use self::handle::ReadModel;
pub use self::options::ReadModelOptions;
use self::parts::{Parts, Target};
#[cfg(feature = "postgres")]
pub use self::postgres::{PostgresReadModel, PostgresTarget};
pub use self::status::ReadModelStatus;
pub(crate) use self::view::selection::{AllIndexes, keys_in_range};
pub use self::view::{Index, IndexQuery, Page, PageRequest, View};
use crate::base::{AppError, Ranges, check_name};
use crate::deployment::Wiring;
use crate::entity::{DurableEntity, IndexChecks};

/// The start of the name under which a store retains its log for a read model.
const FOLLOWER_PREFIX: &str = "read-model/";

/// The entity type that a read model follows.
#[derive(Clone, Copy)]
pub(crate) struct Followee {
    name: &'static str,
    deletes_events: bool,
    /// Whether the read model gets the commit times.
    has_times: bool,
}

impl Followee {
    pub(crate) fn of<E: DurableEntity>() -> Self {
        Self {
            name: E::NAME,
            deletes_events: E::snapshots().deletes_events(),
            has_times: false,
        }
    }

    fn with_times(mut self) -> Self {
        self.has_times = true;
        self
    }
}

/// The read models of an app.
#[derive(Default)]
pub(crate) struct ReadModels {
    /// The name of each, and the name of its follower.
    followers: BTreeMap<String, Arc<str>>,
    indexes: AllIndexes,
    index_checks: IndexChecks,
    /// The SQL inbox shares it.
    #[cfg(feature = "postgres")]
    pub(crate) rivals: postgres::Rivals,
}

impl ReadModels {
    /// Publishes the indexes, and makes each store release the log that it retains for removed read
    /// models and old versions.
    pub(crate) fn install(self, wiring: &mut Wiring) {
        wiring.provide(Arc::new(self.indexes));
        wiring.provide(Arc::new(self.index_checks));
        let current: Arc<[Arc<str>]> = self.followers.into_values().collect();
        let deployment = &mut wiring.deployment;
        deployment.for_each_store("read models", move |_, store| {
            let current = current.clone();
            async move {
                for name in store
                    .followers()
                    .into_iter()
                    .map(|follower| follower.follower)
                {
                    if name.starts_with(FOLLOWER_PREFIX) && !current.contains(&name) {
                        store.forget_follower(&name).await?;
                    }
                }
                Ok(())
            }
        });
    }

    /// Runs a read model for each store. `target` creates its target for one store.
    ///
    /// Returns the handle, and the registry of the *parts*, which are the instances of the read
    /// model that are running in this process.
    fn add<T: Target>(
        &mut self,
        wiring: &mut Wiring,
        followee: Followee,
        options: &ReadModelOptions,
        target: impl Fn(Ranges, Store) -> T + Send + Sync + 'static,
    ) -> Result<(ReadModel, Arc<Parts<T>>), AppError> {
        self.check(followee, options)?;
        let name: Arc<str> = options.name.as_str().into();
        // Skipped events are recorded under this name too, so a new version receives them again.
        let follower: Arc<str> = format!("{FOLLOWER_PREFIX}{name}/{}", options.version).into();

        // `install` makes the stores forget each follower that is missing here.
        self.followers
            .insert(options.name.clone(), follower.clone());
        let follow = Follow::journals(format!("{}/", followee.name)).with_states();
        let mut follow = follow.with_deletions().named(follower).keep(options.keep);
        if options.without_deleted {
            follow = follow.without_deleted();
        }
        if followee.has_times {
            follow = follow.with_times();
        }
        let projection = ProjectionOptions::new()
            .interval(options.interval)
            .stall_timeout(options.stall_timeout);

        let parts = Arc::new(Parts::new(wiring.shared.profile.layout));
        let read_model = ReadModel::new(wiring.shared.clone(), name.clone(), parts.layout);
        read_model.serve(&mut wiring.services, &parts);
        let app = wiring.shared.clone();
        let running = parts.clone();
        let handler_timeout = options.handler_timeout;
        let what = format!("read model {name}");
        wiring
            .deployment
            .for_each_store(what, move |ranges, store| {
                let path = match ranges {
                    Ranges::One(range) => format!("read-model/{name}/{range}"),
                    Ranges::All => format!("read-model/{name}/all"),
                };
                let target = Arc::new(target(ranges, store.clone()));
                let shared_target = target.clone();
                // Besides enforcing the timeout, the guard quarantines an event that keeps crashing
                // the process.
                let guard = Guard::new(&app, &name, ranges, &store, handler_timeout);
                let (run, handle) = projection.clone().run(
                    &app.system,
                    name.clone(),
                    path.into(),
                    &store,
                    follow.clone(),
                    move || Guarded(shared_target.clone().projection(), guard.clone()),
                );
                let listed = running.insert(ranges, target.clone(), handle);
                let run = Box::pin(run);
                async move {
                    // The part stays in the registry until this guard is dropped with the future.
                    let _listed = listed;
                    // The upkeep can end, but the read model ends only with its projection.
                    if let Either::Right(((), run)) = select(run, target.upkeep()).await {
                        run.await;
                    }
                    Ok(())
                }
            });
        Ok((read_model, parts))
    }

    fn check(&self, followee: Followee, options: &ReadModelOptions) -> Result<(), AppError> {
        let name = &options.name;
        check_name("read model", name)?;
        if self.followers.contains_key(name) {
            return Err(AppError::Invalid(format!(
                "the app already has a read model named {name:?}; clone its handle instead"
            )));
        }
        if followee.deletes_events && !options.without_deleted {
            return Err(AppError::Invalid(format!(
                "the read model {name:?} could not be rebuilt, because the entity type {} deletes \
                 its events after snapshots; keep the events, or accept incomplete rebuilds with \
                 ReadModelOptions::without_deleted",
                followee.name
            )));
        }
        Ok(())
    }
}

/// Returns the text of the key of the entity that has this journal.
fn key_text<E: DurableEntity>(journal: &str) -> &str {
    &journal[E::NAME.len() + 1..]
}

fn parse_key<E: DurableEntity>(text: &str) -> Result<E::Key, Failure> {
    let invalid = |_| Failure::msg(format!("{text:?} is not a valid key of {}", E::NAME));
    text.parse().map_err(invalid)
}
