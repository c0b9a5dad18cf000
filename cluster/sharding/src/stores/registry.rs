//! Compares the [`Stores`] of a sharding with the recorded [`Layout`], once per process.
//!
//! With a Raft store, the layout is a key in it. A node writes that key before it starts a session,
//! so an assignment without a layout shows that an earlier release has run the sharding. Each store
//! also holds a [`Marker`] with a copy, which is the only record if there is no Raft store.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use serde::{Deserialize, Serialize};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::sync::MutexExt;
use treewarden_persistence::backup::StoreView;
use treewarden_persistence::{Expected, NewEvent, Snapshot, Store};
use treewarden_runtime::Failure;
use treewarden_runtime::wire::codec::take_from_bytes;

use super::layout::{Layout, LayoutError};
use super::probes::{Probes, Surveyed};
use super::{Refusal, Stores};
use crate::authority::AuthorityError;
use crate::catalog::Catalog;
use crate::formats;
use crate::table::Range;

/// Read models skip journals whose names start with `$`.
const MARKER_JOURNAL: &str = "$sharding/layout";
const MARKER_NAME: &str = "sharding-layout";
const MARKER_VERSION: u32 = 1;
/// How many stores are read if nothing suggests that the others differ.
pub(super) const SAMPLES: usize = 16;

/// What the latest owner of a store knew. New fields go to the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Marker {
    /// The entity types that used the store, with the encodings of their keys.
    pub(super) keys: Vec<(String, String)>,
    pub(super) layout: Layout,
}

impl Marker {
    pub(super) fn read(store: &StoreView) -> Option<Self> {
        Self::decode(&store.snapshot(MARKER_JOURNAL).ok()??)
    }

    fn decode(stored: &Snapshot) -> Option<Self> {
        let is_known = *stored.name == *MARKER_NAME && stored.version == MARKER_VERSION;
        let decoded = take_from_bytes(&stored.payload).ok();
        decoded.filter(|_| is_known).map(|(marker, _)| marker)
    }

    pub(super) async fn of(store: &Store) -> Option<Self> {
        let stored = store.journal(MARKER_JOURNAL).snapshot(u64::MAX).await;
        Self::decode(&stored.ok()??)
    }

    /// A store on a full disk must still open for reading, so a failure is left to the next owner.
    pub(super) async fn write(&self, store: &Store) {
        let journal = store.journal(MARKER_JOURNAL);
        let payload = postcard::to_vec(self).expect("encoding into memory cannot fail");
        let state = NewEvent::new(MARKER_NAME, MARKER_VERSION, &payload);
        if let Err(error) = journal.put(Expected::Any, state).await {
            tracing::debug!(%error, "failed to record the entity types of a store");
        }
    }
}

/// All [`Stores`] of one sharding on this node.
#[derive(Default)]
pub(crate) struct Registry {
    stores: Mutex<Vec<Stores>>,
    state: tokio::sync::Mutex<State>,
    pub(super) probes: Probes,
}

#[derive(Default)]
struct State {
    verdict: Option<Result<Arc<Layout>, LayoutError>>,
    /// The types whose previous stores an operator has given up.
    given_up: BTreeSet<String>,
    /// The result of a complete survey, so that a refusing node does not repeat it.
    contents: Option<Contents>,
}

/// What a survey has found in the stores.
#[derive(Clone, Default)]
struct Contents {
    /// The number of stores.
    stores: usize,
    /// The newest layout in any marker.
    layout: Option<Layout>,
    /// The types that share their stores and have no journal in them.
    absent: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Unverified {
    #[error("the layout of the stores is unavailable: {0}")]
    Unavailable(#[from] AuthorityError),
    #[error("the storage of all ranges is unavailable")]
    NoStorage,
    #[error(transparent)]
    Refused(#[from] LayoutError),
}

impl Registry {
    pub(super) fn add(&self, stores: &Stores) {
        self.stores.locked().push(stores.clone());
    }

    /// Returns each `Stores` once.
    pub(crate) fn all(&self) -> Vec<Stores> {
        self.stores.locked().clone()
    }
}

impl Catalog {
    /// Checks and records the layout, unless that has succeeded before. If it is refused, this node
    /// refuses all its stores.
    pub(crate) async fn verify_layout(&self) -> Result<(), Unverified> {
        self.layout().await.map(drop)
    }

    pub(super) async fn layout(&self) -> Result<Arc<Layout>, Unverified> {
        let mut state = self.registry.state.lock().await;
        if let Some(Ok(layout)) = &state.verdict {
            return Ok(layout.clone());
        }
        let verdict = match self.resolve_layout(&mut state).await {
            Ok(layout) => Ok(Arc::new(layout)),
            Err(Unverified::Refused(error)) => Err(error),
            Err(error) => return Err(error),
        };
        let before = state.verdict.replace(verdict.clone());
        if before.and_then(Result::err).as_ref() != verdict.as_ref().err() {
            let sharding = &self.state.config.name;
            match &verdict {
                Ok(_) => tracing::info!(sharding, "this node no longer refuses all stores"),
                Err(error) => tracing::error!(sharding, "this node refuses all stores: {error}"),
            }
            for stores in self.registry.all() {
                stores.refuse_all(verdict.clone().err().map(Refusal::Layout));
            }
            self.state.nudge();
        }
        Ok(verdict?)
    }

    /// Gives up the previous stores of `kind`, if they are why the layout is refused. Returns
    /// `false` if the layout is not refused.
    pub(crate) async fn give_up_stores_of(&self, kind: &str) -> Result<bool, Failure> {
        let mut state = self.registry.state.lock().await;
        let Some(Err(error)) = &state.verdict else {
            return Ok(false);
        };
        let Some(kinds) = error.given_up_with(kind) else {
            return Err(Failure::msg(format!(
                "failed to accept the loss of the stores of {kind:?}: {error}"
            )));
        };
        tracing::warn!(
            ?kinds,
            "the loss of the previous stores of entity types was accepted"
        );
        state.given_up.extend(kinds);
        drop(state);
        self.layout().await?;
        Ok(true)
    }

    /// Returns the recorded layout with this program's entity types added, and writes it to the
    /// Raft store if it has changed. Fails with `Refused` if a type would no longer find its data.
    async fn resolve_layout(&self, state: &mut State) -> Result<Layout, Unverified> {
        let groups: Vec<_> = self.registry.all().iter().map(Stores::kinds).collect();

        // Without a Raft store, the markers in the stores are the only record of the layout.
        let Some(assignment) = &self.state.config.assignment else {
            let contents = self.contents(state).await?;
            // If there are stores but no marker, as after an earlier release, only the journals can
            // show whether these types have shared the stores.
            if contents.layout.is_none() && contents.stores > 0 {
                contents.check_absent(&state.given_up)?;
            }
            let known = contents.layout.unwrap_or_default();
            return Ok(known.with(&groups, &state.given_up)?);
        };

        let key = formats::layout_key(assignment, &self.state.config.name);
        loop {
            // The order of the reads is the reverse of the order in which the keys are created.
            // Otherwise another node could create both in between, which would look like an earlier
            // release.
            let has_run = assignment.read().await?.is_some();
            let stored = key.read().await?;

            // The prefix records the format level of an app, and is written back unchanged.
            let (prefix, encoded) = stored
                .as_ref()
                .map(|entry| formats::split(&entry.value))
                .unzip();
            let known: Layout = match encoded {
                Some(encoded) => {
                    let error = |_| format!("the key {:?} holds no layout", key.key);
                    let decoded = take_from_bytes(encoded).map_err(error);
                    decoded.map_err(AuthorityError::Failed)?.0
                }
                None => Layout::default(),
            };

            // An assignment without a layout comes from an earlier release, so only the data can
            // show whether these types have shared their stores.
            if stored.is_none() && has_run && groups.iter().any(|group| group.len() > 1) {
                self.contents(state).await?.check_absent(&state.given_up)?;
            }

            let layout = known.with(&groups, &state.given_up)?;
            if stored.is_some() && layout == known {
                return Ok(layout);
            }

            let bytes = postcard::to_vec(&layout).expect("encoding into memory cannot fail");
            let bytes = [prefix.unwrap_or_default(), &bytes].concat();
            match key.write(bytes, stored.map(|stored| stored.revision)).await {
                // Another node has changed the key, so the types are checked against its value.
                Err(AuthorityError::Conflict) => {}
                written => return Ok(written.map(|_| layout)?),
            }
        }
    }

    async fn contents(&self, state: &mut State) -> Result<Contents, Unverified> {
        if let Some(contents) = &state.contents {
            return Ok(contents.clone());
        }
        let mut all = Contents::default();
        let mut is_complete = true;
        for stores in self.registry.all() {
            let shared = Some(stores.kinds()).filter(|kinds| kinds.len() > 1);
            let found = Arc::new(Mutex::new(Contents {
                absent: shared.unwrap_or_default(),
                ..Contents::default()
            }));
            let adding = found.clone();
            let visit = move |store: &StoreView, _| adding.locked().add(store);
            match stores.survey(&self.registry.probes, Range(0), visit).await {
                Surveyed::Enough => {}
                Surveyed::Partly => is_complete = false,
                Surveyed::Nothing => return Err(Unverified::NoStorage),
            }
            // A visit that is still running may hold the lock during a read.
            let found = spawn_blocking(move || found.locked().clone()).await;
            let found = found.map_err(|_| Unverified::NoStorage)?;
            all.stores += found.stores;
            all.absent.extend(found.absent);
            all.learn(found.layout);
        }
        state.contents = is_complete.then(|| all.clone());
        Ok(all)
    }
}

impl Contents {
    /// Adds a store, and returns whether further stores need not be read.
    fn add(&mut self, store: &StoreView) -> bool {
        self.stores += 1;
        self.learn(Marker::read(store).map(|marker| marker.layout));
        if !self.absent.is_empty() {
            let journals = store.journals();
            let owner = |name: &'_ str| -> Option<String> {
                let (first, rest) = name.split_once('/')?;
                Some(if first.starts_with('$') { rest } else { first }.to_owned())
            };
            let present: BTreeSet<_> = journals.iter().filter_map(|one| owner(&one.name)).collect();
            self.absent.retain(|kind| !present.contains(kind));
        }
        self.stores >= SAMPLES && (self.layout.is_some() || self.absent.is_empty())
    }

    fn learn(&mut self, layout: Option<Layout>) {
        let known = self.layout.take().into_iter().chain(layout);
        self.layout = known.max_by_key(|layout| layout.revision);
    }

    /// Data without a layout does not show whether an absent type is new or is stored elsewhere.
    fn check_absent(&self, given_up: &BTreeSet<String>) -> Result<(), LayoutError> {
        let mut unknown = self.absent.clone();
        unknown.retain(|kind| !given_up.contains(kind));
        if unknown.is_empty() {
            Ok(())
        } else {
            Err(LayoutError::Unknown(unknown))
        }
    }
}
