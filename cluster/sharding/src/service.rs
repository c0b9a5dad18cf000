//! The child that does a node's share: it has a session, follows the assignment, plans if it is its turn, and leaves in order.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};
use treewarden_cluster::Node;
use treewarden_cluster::membership::{MemberInfo, State};
use treewarden_cluster::remote::{RemoteAskError, SharedBytes};
use treewarden_runtime::{ActorRef, Failure, MessageContext};
use treewarden_supervisor::TaskContext;

use crate::control::{Answerer, Control};
use crate::planner::{Member, Standing};
use crate::shared::Shared;
use crate::table::{Owner, Ownership, Table};
use crate::{catalog, planning, session};

/// Between two attempts to read where the assignment lies.
const PAUSE: Duration = Duration::from_millis(500);
/// How long others have for an answer.
const ANSWER_MAX: Duration = Duration::from_millis(300);
/// How long others have to make sure that nothing of theirs is on its way here.
const FAREWELL_MAX: Duration = Duration::from_secs(2);
/// The time between two checks of the stores that this node refuses to open.
const AUDIT_INTERVAL: Duration = Duration::from_secs(1);
/// How long it may take to give a lease back.
const RELEASE_MAX: Duration = Duration::from_secs(1);

/// How long leaving may take, beside the end of what still runs then.
pub(crate) fn leave_max(shared: &Shared) -> Duration {
    2 * shared.space.config.hand_over + Duration::from_secs(1)
}

pub(crate) async fn run(cx: TaskContext, shared: Arc<Shared>) -> Result<(), Failure> {
    shared.is_leaving.store(false, Ordering::Relaxed);
    // If the one before ended without a word, nobody knows by which right things are open.
    let _unowned = Unowned(shared.clone());
    shared.space.session.send_replace(None);
    close_all(&shared, Instant::now() + shared.space.config.hand_over).await;
    let space = &shared.space;
    let doors: Result<Vec<_>, Failure> = shared.kinds().iter().map(|kind| kind.expose()).collect();
    let _doors = doors?;
    let answerer = cx.system().spawn(Answerer(shared.clone()));
    let _answering = Answering(space.node.clone(), space.control_name(), answerer.clone());
    space.node.expose(&space.control_name(), &answerer)?;
    let _catalog = catalog::expose(&shared.catalog)?;
    cx.ready();

    let (end_planning, planning_ends) = oneshot::channel::<()>();
    let planning = planning::run(shared.clone(), async {
        let _ = planning_ends.await;
    });
    let space = &*shared.space;
    let sessions = session::keep(
        (&space.node, &space.config.leases, &space.config.name),
        space.config.session,
        &space.session,
        &space.expiry,
        |deadline| close_all(&shared, deadline),
    );
    let leaving = async {
        cx.cancelled().await;
        leave(&shared, leave_max(&shared)).await;
        // Another node plans at once.
        let _ = end_planning.send(());
        sleep(Duration::MAX).await;
    };
    tokio::select! {
        () = planning => {}
        () = sessions => {}
        () = follow_board(&shared) => {}
        () = follow_session(&shared) => {}
        () = audit_stores(&shared) => {}
        () = leaving => {}
    }
    let session = space.session.send_replace(None);
    close_all(&shared, Instant::now() + space.config.hand_over).await;
    if let Some(session) = session {
        session.release(&*space.config.leases, RELEASE_MAX).await;
    }
    Ok(())
}

/// Whatever ends this child: without somebody who renews the session nothing may stay open.
struct Unowned(Arc<Shared>);

impl Drop for Unowned {
    fn drop(&mut self) {
        self.0.space.session.send_replace(None);
        // If the runtime ends, so does all that is open.
        if Handle::try_current().is_ok() {
            self.0.follow();
        }
    }
}

/// Ends what other nodes could ask.
pub(crate) struct Answering<M: Send + 'static>(
    pub(crate) Arc<Node>,
    pub(crate) String,
    pub(crate) ActorRef<M>,
);

impl<M: Send + 'static> Drop for Answering<M> {
    fn drop(&mut self) {
        self.0.withdraw(&self.1);
        self.2.kill();
    }
}

/// Without a session nothing may be open.
async fn close_all(shared: &Shared, deadline: Instant) {
    shared.space.set_closes_by(Some(deadline));
    shared.follow();
    shared.emptied().await;
    shared.space.set_closes_by(None);
}

/// Opens what is this node's by a new session, and says that it is there.
async fn follow_session(shared: &Shared) {
    let mut sessions = shared.space.session.subscribe();
    loop {
        shared.follow();
        shared.space.nudge();
        if sessions.changed().await.is_err() {
            return;
        }
    }
}

/// Compares this node's storage with the catalog, so that it is not given ranges it cannot open.
async fn audit_stores(shared: &Shared) {
    let kinds = shared.kinds();
    let stores: Vec<_> = kinds.iter().filter_map(|kind| kind.stores()).collect();
    if stores.is_empty() {
        return std::future::pending().await;
    }
    loop {
        // Without a session, the catalog and the storage are probably unavailable too.
        let _ = shared
            .space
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

/// Reads the assignment where it lies. While that can't be asked, other nodes may know a newer one.
async fn follow_board(shared: &Shared) {
    let Some(board) = &shared.space.config.board else {
        // The planner tells it. That may be lost.
        loop {
            sleep(PAUSE).await;
            ask_others(shared).await;
        }
    };
    let mut after = None;
    let mut is_cut = false;
    loop {
        match board.changed(after).await {
            Ok(posted) => {
                (after, is_cut) = (Some(posted.revision), false);
                match Table::decode(&posted.value) {
                    Ok(table) => shared.adopt(table),
                    Err(error) => {
                        tracing::error!(sharding = shared.space.config.name, %error, "this node goes on with the assignment that it knows");
                    }
                }
            }
            Err(error) => {
                if !std::mem::replace(&mut is_cut, true) {
                    tracing::info!(sharding = shared.space.config.name, %error, "the assignment can't be read; other nodes are asked");
                }
                ask_others(shared).await;
                sleep(PAUSE).await;
            }
        }
    }
}

async fn ask_others(shared: &Shared) {
    let space = &shared.space;
    let than = space.table().version();
    let asked = others(&space.node).into_iter().map(|member| async move {
        let control = space.control(&member.id);
        let ask = control.ask(|reply| Control::Newer { than, reply });
        ask.context(MessageContext::new()).timeout(ANSWER_MAX).await
    });
    for bytes in join_all(asked).await.into_iter().flatten().flatten() {
        if let Ok(table) = Table::decode(&bytes) {
            shared.adopt(table);
        }
    }
}

/// Those that can be reached.
pub(crate) fn others(node: &Node) -> Vec<MemberInfo> {
    let mut members = node.members();
    members.retain(|member| matches!(member.state, State::Alive));
    members
}

/// Has others take over all that is here, while that still answers. Returns how many ranges found nobody in time.
pub(crate) async fn leave(shared: &Shared, limit: Duration) -> usize {
    let space = &shared.space;
    shared.is_leaving.store(true, Ordering::Relaxed);
    space.nudge();
    let Some(me) = space.session() else {
        return 0;
    };
    let emptied = async {
        let mut tables = space.tables();
        while tables.borrow_and_update().names(&me) {
            tokio::select! {
                changed = tables.changed() => if changed.is_err() { return },
                () = sleep(PAUSE) => if !has_heir(shared).await { return },
            }
        }
    };
    if has_heir(shared).await {
        let _ = timeout(limit, emptied).await;
    }
    let left = count(&space.table(), &me);
    say_farewell(shared).await;
    left
}

/// Returns whether another node takes ranges, and does not refuse all that are still here.
async fn has_heir(shared: &Shared) -> bool {
    let space = &shared.space;
    let (table, me) = (&space.table(), &space.session());
    let can_take = move |member: &Member| {
        let is_here = |place: &Ownership| place.owner == *me;
        let is_leaving = |place: &Ownership| me.as_ref().is_some_and(|me| place.from.contains(me));
        let mut places = table.places();
        places.any(|(range, place)| is_leaving(place) || is_here(place) && !member.refuses(range))
    };
    let asked = others(&space.node).into_iter().map(|member| async move {
        let planner = space.planner_or_me();
        let control = space.control(&member.id);
        let ask = control.ask(|reply| Control::Status { planner, reply });
        match ask.context(MessageContext::new()).timeout(ANSWER_MAX).await {
            Ok(status) => {
                let member = status.into_member();
                member
                    .is_some_and(|member| member.standing == Standing::Active && can_take(&member))
            }
            // It has no part in this.
            Err(RemoteAskError::NotOpened(_) | RemoteAskError::NodeDown) => false,
            // Whoever is slow may take them all the same.
            Err(_) => true,
        }
    });
    join_all(asked).await.contains(&true)
}

fn count(table: &Table, me: &Owner) -> usize {
    let mine = |place: &Ownership| place.owner.as_ref() == Some(me);
    table.places().filter(|(_, place)| mine(place)).count()
}

/// Waits until nothing of the others is on its way here: they know the new owners by now.
async fn say_farewell(shared: &Shared) {
    let space = &shared.space;
    let table = SharedBytes(space.table().encode().into());
    let asked = others(&space.node).into_iter().map(|member| {
        let table = table.clone();
        async move {
            let control = space.control(&member.id);
            // On the same lane, so it's known by then.
            let _ = control.tell(Control::Table(table)).await;
            let node = space.name.as_str().to_owned();
            let ask = control.ask(|reply| Control::Farewell { node, reply });
            let _ = ask
                .context(MessageContext::new())
                .timeout(FAREWELL_MAX)
                .await;
        }
    });
    let _ = timeout(FAREWELL_MAX, join_all(asked)).await;
}
