//! An owner's side of a cut: it pauses its stores, confirms the pause, and serves reads.
//!
//! The node that takes the backup can die at any time, so this node ends both the pause and the cut
//! on its own timers. The confirmation does not depend on these timers: it checks that no store has
//! committed anything, and that this node has owned all of them throughout.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, timeout, timeout_at};
use treewarden_base::env::thread::spawn_blocking;
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::internal::{Server, Serving};
use treewarden_cluster::membership::NodeId;
use treewarden_cluster::remote::{RemoteMessage, RemoteRef, SharedBytes};
use treewarden_persistence::Store;
use treewarden_persistence::backup::service::internal::{Cut, LocalCut, Mark, PartId, pause};
use treewarden_runtime::{Failure, Reply};

use super::State;
use crate::catalog::Catalog;
use crate::state::NodeState;

/// The longest pause, whatever another node requests.
pub(super) const PAUSE_MAX: Duration = Duration::from_secs(4);
/// A cut ends if it has not been kept alive for this time.
pub(super) const IDLE_MAX: Duration = Duration::from_secs(30);
/// Each cut has a copy of the stores' indexes.
const CUTS_MAX: usize = 3;

pub(super) type Marks = BTreeMap<PartId, Mark>;

/// New variants go to the end. The numbers identify cuts.
#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Returns whether the node is set to restore a backup.
    WantsRestore(Reply<bool>),
    /// Returns the parts that the node has open.
    Parts(Reply<Vec<PartId>>),
    Pause(u64, Duration, Reply<Result<Marks, String>>),
    /// Ends the pause, and returns whether the marks were true during all of it.
    Resume(u64, Reply<bool>),
    Read(u64, PartId, SharedBytes, Reply<Result<SharedBytes, String>>),
    KeepAlive(u64),
    End(u64),
}

impl RemoteMessage for Request {
    const NAME: &'static str = "treewarden/sharding-backups";
    const VERSION: u32 = 1;
}

fn target(state: &NodeState) -> String {
    format!("sharding/{}/$backups", state.config.name)
}

pub(super) fn on(state: &NodeState, node: &NodeId) -> RemoteRef<Request> {
    state.node.remote(node, &target(state))
}

/// Serves the requests of all nodes until the result is dropped.
pub(crate) fn expose(catalog: &Arc<Catalog>) -> Result<Serving, Failure> {
    let state = &catalog.state;
    let name = format!("sharding/{}/backups", state.config.name);
    let backups = catalog.backups.clone();
    let node = state.clone();
    let server = Server::new(move |request| handle(&backups, &node, request));
    Ok(server.expose(&state.node, &name, &target(state))?)
}

#[derive(Default)]
pub(super) struct Cuts(Mutex<HashMap<u64, Entry>>);

/// Removing an entry ends its pause and its task.
struct Entry {
    parts: Arc<OnceLock<LocalCut>>,
    resume: Option<oneshot::Sender<oneshot::Sender<bool>>>,
    alive: watch::Sender<()>,
}

impl Cuts {
    pub(super) fn is_empty(&self) -> bool {
        self.0.locked().is_empty()
    }

    fn end(&self, cut: u64) {
        let ended = self.0.locked().remove(&cut);
        drop(ended);
    }
}

impl State {
    /// Pauses all stores, and passes their marks to `paused`. The future ends with the cut.
    ///
    /// `cut` is the number of the cut, and `limit` is the longest pause. A mark is the position of
    /// a store in its frozen view. `has_session` returns whether this node still has the session
    /// that it had before the pause.
    fn begin_cut<P, S, H>(
        self: &Arc<Self>,
        (cut, limit): (u64, Duration),
        has_session: S,
        paused: P,
    ) -> impl Future<Output = ()> + use<P, S, H>
    where
        P: FnOnce(Result<Marks, String>),
        S: FnOnce() -> H,
        H: Future<Output = bool>,
    {
        let (resume, resumed) = oneshot::channel();
        let (alive, mut renewals) = watch::channel(());
        let state = self.clone();
        let parts = Arc::<OnceLock<LocalCut>>::default();
        let entry = Entry {
            parts: parts.clone(),
            resume: Some(resume),
            alive,
        };

        // The cut is registered before the future runs, so that the next request finds it.
        let mut cuts = self.cuts.0.locked();
        let is_admitted = cuts.len() < CUTS_MAX && cuts.insert(cut, entry).is_none();

        async move {
            if !is_admitted {
                return paused(Err("other backups are running".into()));
            }

            // One deadline covers the freezing and the wait to resume, because both hold up writes.
            let deadline = Instant::now() + limit.min(PAUSE_MAX);
            let stores = state.stores.locked().clone();
            let freezing = async {
                let pauses = join_all(stores.values().map(|store| pause(store))).await;
                let stores = stores.clone();

                // The placement is set only if this node takes part in backups.
                let placement = *state.placement.get()?;
                let freeze = move || {
                    let mut local = LocalCut::default();
                    for (part, store) in stores {
                        local.add(part, &store, placement);
                    }
                    local
                };
                Some((pauses, spawn_blocking(freeze).await.ok()?))
            };
            let Ok(Some((pauses, local))) = timeout_at(deadline, freezing).await else {
                paused(Err("its stores did not pause in time".into()));
                return state.cuts.end(cut);
            };

            let local = parts.get_or_init(|| local);
            paused(Ok(local.marks()));

            // `Resume` sends the channel for its reply. Without it, the cut is not confirmed, and
            // returning drops the pauses.
            let Ok(Ok(confirm)) = timeout_at(deadline, resumed).await else {
                return state.cuts.end(cut);
            };

            // This check precedes the end of the pause, after which the stores commit again.
            let is_listed = |(part, store): (&PartId, &Arc<Store>)| {
                let listed = state.stores.locked().get(part).cloned();
                listed.is_some_and(|listed| Arc::ptr_eq(&listed, store))
            };
            let is_intact = local.is_current() && stores.iter().all(is_listed);

            // The result refers to the time of this call, but may have to wait for a renewal. It is
            // therefore awaited only after the writes have resumed.
            let has_session = has_session();
            drop(pauses);
            let is_intact = is_intact && has_session.await;

            // After a database failover, this node may be the only one that still has the old data.
            let is_intact = match stores.values().next().filter(|_| is_intact) {
                Some(store) => matches!(
                    timeout(PAUSE_MAX, store.confirm_timeline()).await,
                    Ok(Ok(()))
                ),
                None => is_intact,
            };
            let _ = confirm.send(is_intact);

            // The frozen views serve reads for as long as the backup keeps the cut alive.
            while is_intact && matches!(timeout(IDLE_MAX, renewals.changed()).await, Ok(Ok(()))) {}
            state.cuts.end(cut);
        }
    }

    fn resume(&self, cut: u64) -> impl Future<Output = bool> + use<> {
        let (confirm, confirmed) = oneshot::channel();
        if let Some(entry) = self.cuts.0.locked().get_mut(&cut)
            && let Some(resume) = entry.resume.take()
        {
            let _ = resume.send(confirm);
        }
        async move { confirmed.await.unwrap_or(false) }
    }
}

fn handle(state: &Arc<State>, node: &NodeState, request: Request) {
    match request {
        Request::WantsRestore(reply) => reply.send(state.restore.wish.locked().is_some()),
        Request::Parts(reply) => {
            let parts = state.stores.locked().keys().cloned().collect();
            reply.send(parts);
        }

        // Requests that have to wait run in tasks, so that they do not delay other requests.
        Request::Pause(cut, limit, reply) => {
            // An expired session never becomes valid again. This session is captured before the
            // pause, so if it is still held afterwards, it has lasted throughout. `expiry` tracks
            // when the node's latest session expires.
            let session = node.expiry.locked().clone();
            let paused = move |marks| reply.send(marks);
            task::spawn(state.begin_cut((cut, limit), move || session.is_held(), paused));
        }
        Request::Resume(cut, reply) => {
            // Only the confirmation is awaited in the task. The pause is told to end at once.
            let resumed = state.resume(cut);
            task::spawn(async move { reply.send(resumed.await) });
        }

        Request::Read(cut, part, request, reply) => {
            let parts = state.cuts.0.locked().get(&cut).map(|cut| cut.parts.clone());
            task::spawn(async move {
                reply.send(match parts.as_deref().and_then(OnceLock::get) {
                    Some(parts) => parts.call(&part, request.0).await.map(SharedBytes),
                    None => Err("the node no longer has the cut".into()),
                });
            });
        }

        Request::KeepAlive(cut) => {
            if let Some(entry) = state.cuts.0.locked().get(&cut) {
                entry.alive.send_replace(());
            }
        }
        Request::End(cut) => state.cuts.end(cut),
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;
    use treewarden_persistence::storage::SimulatedDisk;
    use treewarden_persistence::{Appending, Expected, NewEvent};

    use super::super::Listed;
    use super::*;

    /// Returns a store that is paused for the cut 1.
    async fn paused(has_session: bool) -> (Arc<State>, Store, Listed) {
        let store = Store::open(SimulatedDisk::seeded(1).storage())
            .await
            .unwrap();
        let state = Arc::new(State::default());
        state.placement.get_or_init(|| |_| Some(0));
        let stores = "a".into();
        let range = 0;
        let listed = Listed::new(state.clone(), PartId { stores, range }, store.clone());
        let (send, marks) = oneshot::channel();
        let paused = move |marks| drop(send.send(marks));
        tokio::spawn(state.begin_cut(
            (1, Duration::MAX),
            move || std::future::ready(has_session),
            paused,
        ));
        assert_eq!(marks.await.unwrap().unwrap().len(), 1);
        (state, store, listed)
    }

    fn append(store: &Store) -> Appending {
        let events = [NewEvent::new("paid", 1, b"")];
        store.journal("a/1").append(Expected::Any, &events)
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_commits_until_the_pause_is_confirmed() {
        let (state, store, _listed) = paused(true).await;
        let appending = append(&store);
        // This gives a writer that ignores the pause time to commit.
        std::thread::sleep(Duration::from_millis(50));
        assert!(state.resume(1).await);
        appending.await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn pause_ends_unconfirmed_if_the_coordinator_dies() {
        let (state, store, _listed) = paused(true).await;
        let started = Instant::now();
        let appending = append(&store);
        appending.await.unwrap();
        assert!(started.elapsed() >= PAUSE_MAX);
        assert!(!state.resume(1).await && state.cuts.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn cut_is_released_if_the_coordinator_dies_later() {
        let (state, _store, _listed) = paused(true).await;
        assert!(state.resume(1).await && !state.cuts.is_empty());
        sleep(IDLE_MAX * 2).await;
        assert!(state.cuts.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn pause_is_not_confirmed_after_a_move_or_a_lost_session() {
        let (state, _store, listed) = paused(true).await;
        drop(listed);
        assert!(!state.resume(1).await);
        let (state, _store, _listed) = paused(false).await;
        assert!(!state.resume(1).await);
    }
}
