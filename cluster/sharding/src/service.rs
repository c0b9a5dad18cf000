//! The task that runs a sharding on one node. It keeps the session, follows the assignment,
//! coordinates while it holds that lease, and hands off its ranges when it is stopped.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};
use treewarden_base::join::join_all;
use treewarden_base::sync::MutexExt;
use treewarden_base::task;
use treewarden_cluster::Node;
use treewarden_cluster::internal::Server;
use treewarden_cluster::membership::{MemberInfo, State};
use treewarden_cluster::remote::{RemoteAskError, SharedBytes};
use treewarden_runtime::{Failure, MessageContext};
use treewarden_supervisor::TaskContext;

use crate::allocator::{Availability, Member};
use crate::control::{self, Control};
use crate::kind::expose_types;
use crate::shared::Shared;
use crate::stores::Unverified;
use crate::table::{Owner, Ownership, Table};
use crate::{admin, backups, catalog, coordinator, health, peers, session};

/// The time between two attempts to fetch the assignment or to find a successor.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long another node has to reply to such a request.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);
/// The shortest time that other nodes get to flush their messages to a leaving node.
const FAREWELL_MIN: Duration = Duration::from_secs(2);
/// The time between two checks of refused stores, and of shards that need to be reopened.
const AUDIT_INTERVAL: Duration = Duration::from_secs(1);
/// The pause before the layout is read again from an unavailable Raft store.
const LAYOUT_PAUSE: Duration = Duration::from_millis(50);

/// Returns the longest time for which a node that is stopped hands its ranges over.
pub(crate) fn leave_max(shared: &Shared) -> Duration {
    6 * stall_max(shared)
}

/// Returns how long such a node waits while none of its ranges moves.
fn stall_max(shared: &Shared) -> Duration {
    2 * shared.state.config.hand_over + Duration::from_secs(1)
}

/// Runs the sharding child. On shutdown, it first tries to move its ranges to other nodes.
pub(crate) async fn run(cx: TaskContext, shared: Arc<Shared>) -> Result<(), Failure> {
    let state = &*shared.state;
    // `shared` outlives a restart of this child, so an earlier run may have set the flag.
    shared.is_leaving.store(false, Ordering::Relaxed);
    *state.runtime.locked() = Some(Handle::current());
    let _cleanup = Cleanup(shared.clone());
    // A previous run that was killed may still be closing its ranges.
    state.session.send_replace(None);
    close_all(&shared, Instant::now() + state.config.hand_over).await;

    // The guards below keep their endpoints exposed to other nodes until this function returns.
    let kinds = shared.kinds();
    let ingress: Result<Vec<_>, Failure> = kinds.iter().map(|kind| kind.expose(&kinds)).collect();
    let _ingress = ingress?;
    let _types = expose_types(state, &kinds)?;
    let name = format!("{}/control", state.control_name());
    let served = shared.clone();
    let server = Server::new(move |message| control::handle(&served, message));
    let _control = server.expose(&state.node, &name, &state.control_name())?;
    let _catalog = catalog::expose(&shared.catalog)?;
    let _backups = backups::expose(&shared.catalog)?;
    let _admin = admin::expose(&shared)?;
    shared.is_running.store(true, Ordering::Relaxed);
    // The child is ready before it has a session, so later children do not wait for the cluster.
    cx.ready();

    let (stop_coordinator, coordinator_stops) = oneshot::channel::<()>();
    let coordinator = coordinator::run(shared.clone(), async {
        let _ = coordinator_stops.await;
    });
    let sessions = async {
        // The node of an app must know its format level before it opens a store.
        if let Some(level) = shared.format_level.get() {
            let _ = level.clone().wait_for(Option::is_some).await;
        }

        // An assignment that is created before the layout would be taken for one of an earlier
        // release.
        record_layout(&shared).await;
        // A node that is set to restore a backup takes no ranges until the cluster agrees.
        backups::until_decided(&shared.catalog).await;
        session::keep(state, |deadline| close_all(&shared, deadline)).await;
    };
    let leaving = async {
        cx.cancelled().await;
        leave_unless_stalled(&shared, leave_max(&shared), stall_max(&shared)).await;
        // The coordinator releases its lease and returns, which ends the `select!`.
        let _ = stop_coordinator.send(());
        sleep(Duration::MAX).await;
    };
    // These futures run concurrently. The coordinator keeps running while this node leaves, because
    // it may be the one that has to move the ranges.
    tokio::select! {
        () = coordinator => {}
        () = sessions => {}
        () = follow_assignment(&shared) => {}
        () = follow_session(&shared) => {}
        () = learn_versions(&shared) => {}
        () = audit_stores(&shared) => {}
        () = reopen_shards(&shared) => {}
        () = peers::probe(&shared) => {}
        () = health::monitor(&shared) => {}
        () = leaving => {}
    }

    // The session is no longer renewed. Its lease is released only after the ranges have closed,
    // because a coordinator that acquires it assumes that the entities have stopped.
    let session = state.session.send_replace(None);
    close_all(&shared, Instant::now() + state.config.hand_over).await;
    if let Some(session) = session {
        session.release(&*state.config.leases).await;
    }
    Ok(())
}

/// Closes all ranges and releases the session however the task ends, even if it is killed.
struct Cleanup(Arc<Shared>);

impl Drop for Cleanup {
    fn drop(&mut self) {
        let shared = self.0.clone();
        let session = shared.state.session.send_replace(None);
        shared.is_running.store(false, Ordering::Relaxed);
        shared.state.peers.clear();
        *shared.findings.locked() = health::Findings::default();
        // Without a runtime, the entities have ended too.
        let Ok(runtime) = Handle::try_current() else {
            return;
        };
        shared.follow();
        let Some(session) = session else {
            return;
        };
        task::spawn_on(&runtime, async move {
            let config = &shared.state.config;
            // If the ranges take longer to close, the lease has expired anyway.
            if timeout(config.session, shared.emptied()).await.is_ok() {
                session.release(&*config.leases).await;
            }
        });
    }
}

/// Closes all ranges. The session must have ended.
async fn close_all(shared: &Shared, deadline: Instant) {
    shared.state.set_closes_by(Some(deadline));
    shared.follow();
    shared.emptied().await;
    shared.state.set_closes_by(None);
}

/// Applies each change of the session, and notifies the coordinator.
async fn follow_session(shared: &Shared) {
    let mut sessions = shared.state.session.subscribe();
    loop {
        shared.follow();
        shared.state.nudge();
        if sessions.changed().await.is_err() {
            return;
        }
    }
}

/// Asks each new owner for its message versions, before a caller that cannot wait needs them.
async fn learn_versions(shared: &Shared) {
    let mut tables = shared.state.tables();
    let kinds = shared.kinds();
    loop {
        let table = tables.borrow_and_update().clone();
        let mut owners = table.owners();
        owners.retain(|owner| owner.node.name != shared.state.name);
        let mut requests = Vec::new();
        for owner in &owners {
            requests.extend(kinds.iter().map(|kind| kind.learn_version(owner)));
        }
        if join_all(requests).await.contains(&false) {
            sleep(POLL_INTERVAL).await;
        } else if tables.changed().await.is_err() {
            return;
        }
    }
}

/// Waits until the Raft store has a layout, or this node refuses its stores. An assignment must not
/// be created before that, because it would be taken for one of an earlier release.
async fn record_layout(shared: &Shared) {
    let config = &shared.state.config;
    let mut logged = String::new();
    while config.assignment.is_some()
        && let Err(error) = shared.catalog.verify_layout().await
        && !matches!(error, Unverified::Refused(_))
    {
        if logged != error.to_string() {
            logged = error.to_string();
            tracing::info!(
                sharding = config.name,
                "this node cannot start a session yet: {error}"
            );
        }
        sleep(LAYOUT_PAUSE).await;
    }
}

/// Compares this node's storage with the catalog, so that it is not given ranges it cannot open.
async fn audit_stores(shared: &Shared) {
    let stores = shared.catalog.registry.all();
    if stores.is_empty() {
        return std::future::pending().await;
    }
    loop {
        // Without a session, the catalog and the storage are probably unavailable too.
        let _ = shared
            .state
            .session
            .subscribe()
            .wait_for(Option::is_some)
            .await;
        let learned = shared.catalog.sync().await;
        for stores in &stores {
            stores.audit(&learned).await;
        }
        sleep(AUDIT_INTERVAL).await;
    }
}

/// Reopens shards without waiting for a message, so that health reflects stopped entity hosts.
async fn reopen_shards(shared: &Shared) {
    loop {
        sleep(AUDIT_INTERVAL).await;
        for kind in shared.kinds() {
            kind.reopen_all().await;
        }
    }
}

/// Watches the assignment in the Raft store. While that is unavailable, it asks other nodes.
async fn follow_assignment(shared: &Shared) {
    let sharding = &shared.state.config.name;
    // Without a Raft store or a database, the assignment has no key to watch.
    let Some(key) = &shared.state.config.assignment else {
        // The coordinator sends each assignment, but that message can be lost.
        loop {
            sleep(POLL_INTERVAL).await;
            fetch_from_others(shared).await;
        }
    };

    let mut last_revision = None;
    let mut is_unavailable = false;
    loop {
        match key.changed(last_revision).await {
            Ok(stored) => {
                // The revision advances even if decoding fails, so that the same value is not read
                // again.
                last_revision = Some(stored.revision);
                is_unavailable = false;
                match Table::decode(&stored.value) {
                    Ok(table) => shared.adopt(table),
                    Err(error) => {
                        tracing::error!(sharding, %error, "failed to decode the assignment; this node keeps the previous one");
                    }
                }
            }
            Err(error) => {
                // An outage is logged only once.
                if !std::mem::replace(&mut is_unavailable, true) {
                    tracing::info!(sharding, %error, "failed to read the assignment; fetching it from other nodes");
                }
                fetch_from_others(shared).await;
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}

/// Fetches the assignment from the coordinator and the owners, or from all nodes if no owner is
/// alive. Other nodes may not run this sharding, and would count the request as misdirected.
async fn fetch_from_others(shared: &Shared) {
    let state = &shared.state;
    let owners = state.table().nodes();
    let coordinator = state.coordinator_or_self();
    let mut members = others(&state.node);
    if owners.contains(&state.node.id()) || members.iter().any(|one| owners.contains(&one.id)) {
        members.retain(|member| owners.contains(&member.id) || member.id == coordinator);
    }
    let fetch = |member| shared.fetch_table(member, REQUEST_TIMEOUT);
    join_all(members.iter().map(|member| &member.id).map(fetch)).await;
}

/// Returns the other members that are alive or only suspected. One late reply on a busy network
/// causes a suspicion, which must not end a drain.
pub(crate) fn others(node: &Node) -> Vec<MemberInfo> {
    let mut members = node.members();
    members.retain(|member| matches!(member.state, State::Alive | State::Suspect));
    members
}

/// Moves all ranges to other nodes, and serves them in the meantime. Returns the number of ranges
/// that this node still owns after `limit`.
pub(crate) async fn leave(shared: &Shared, limit: Duration) -> usize {
    leave_unless_stalled(shared, limit, limit).await
}

/// Asks the coordinator to move this node's ranges away, and returns how many remain. The wait for
/// the moves ends after `limit`, or after `stall` without progress.
async fn leave_unless_stalled(shared: &Shared, limit: Duration, stall: Duration) -> usize {
    let state = &shared.state;
    let started = Instant::now();
    shared.is_leaving.store(true, Ordering::Relaxed);
    state.nudge();

    // A node without a session owns no ranges.
    let Some(me) = state.session() else {
        return 0;
    };

    let mut moved_at = started;
    let emptied = async {
        let mut tables = state.tables();
        let mut fewest = usize::MAX;
        while tables.borrow_and_update().names(&me) {
            // A range counts until its handoff is complete. Only a new minimum is progress.
            let is_here =
                |place: &Ownership| place.owner.as_ref() == Some(&me) || place.from.contains(&me);
            let ranges_here = state
                .table()
                .places()
                .filter(|(_, place)| is_here(place))
                .count();
            if ranges_here < fewest {
                fewest = ranges_here;
                moved_at = Instant::now();
            }

            tokio::select! {
                changed = tables.changed() => if changed.is_err() { return },
                () = sleep(POLL_INTERVAL) => if !has_successor(shared).await { return },
                () = sleep(stall.saturating_sub(moved_at.elapsed())) => return,
            }
        }
    };

    // If no other node can take the ranges, as when the whole cluster stops, there is nothing to
    // wait for. The loop repeats this check, because a successor can start to leave too.
    if has_successor(shared).await {
        let _ = timeout(limit, emptied).await;
    } else {
        // This ends the borrow of `moved_at`.
        drop(emptied);
    }

    let remaining = count(&state.table(), &me);
    let time_left = limit
        .saturating_sub(started.elapsed())
        .min(stall.saturating_sub(moved_at.elapsed()));
    if remaining > 0 && moved_at.elapsed() >= stall {
        tracing::warn!(
            sharding = state.config.name,
            remaining,
            "the drain has stalled; calls to the remaining ranges may fail"
        );
    }

    // Even after a timeout, the other nodes get time to flush their messages to this one.
    let _ = timeout(time_left.max(FAREWELL_MIN), say_farewell(shared)).await;
    remaining
}

/// Returns whether another node takes ranges, and does not refuse all that are still here.
async fn has_successor(shared: &Shared) -> bool {
    let state = &shared.state;
    let table = &state.table();
    let me = &state.session();
    let can_take = move |member: &Member| {
        let is_here = |place: &Ownership| place.owner == *me;
        let is_leaving = |place: &Ownership| me.as_ref().is_some_and(|me| place.from.contains(me));
        let mut places = table.places();
        places.any(|(range, place)| is_leaving(place) || is_here(place) && !member.refuses(range))
    };
    let requests = others(&state.node).into_iter().map(|member| async move {
        let coordinator = state.coordinator_or_self();
        let control = state.control(&member.id);
        let ask = control.ask(|reply| Control::Status { coordinator, reply });
        let ask = ask.context(MessageContext::new());
        match ask.timeout(REQUEST_TIMEOUT).await {
            Ok(status) => status.into_member().is_some_and(|member| {
                member.availability == Availability::Active && can_take(&member)
            }),
            // The node does not run this sharding.
            Err(RemoteAskError::NotOpened(_) | RemoteAskError::NodeDown) => false,
            // A slow node may still take ranges.
            Err(_) => true,
        }
    });
    join_all(requests).await.contains(&true)
}

fn count(table: &Table, me: &Owner) -> usize {
    let is_mine = |place: &Ownership| place.owner.as_ref() == Some(me);
    table.places().filter(|(_, place)| is_mine(place)).count()
}

/// Sends the assignment to the other nodes, and waits until none has messages in flight to this
/// node.
async fn say_farewell(shared: &Shared) {
    let state = &shared.state;
    let table = SharedBytes(state.table().encode().into());
    let requests = others(&state.node).into_iter().map(|member| {
        let table = table.clone();
        async move {
            let control = state.control(&member.id);
            // Both messages use one lane, so the assignment arrives first.
            let _ = control.tell(Control::Table(table)).await;
            let node = state.name.as_str().to_owned();
            let ask = control.ask(|reply| Control::Farewell { node, reply });
            tokio::select! {
                _ = ask.context(MessageContext::new()).into_future() => {}
                () = state.peers.until_disconnected(&member.id) => {}
            }
        }
    });
    join_all(requests).await;
}
