//! [`SingletonSeat`]: what one node has of a [`Singleton`](super::Singleton), across its terms.
//!
//! A holder that stops invites the next candidate, which opens a [`Reception`] and claims the seat. The
//! holder resigns only after its [handover](crate::handover), so the election is the heir's gate. If
//! another node begins instead, for example after a failed start, that node claims the reception first.

use std::{
    convert::Infallible,
    future::pending,
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};

use tokio::{
    sync::watch,
    time::{sleep, timeout},
};
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    internal::{LeaveTurn, Mark, Moving, SelfCall},
    membership::NodeId,
    remote::{Lane, RemoteMessage},
    singleton::{SingletonConfig, Term},
};
use treewarden_runtime::{
    ActorRef, AddressState, Failure, Reply, StopCause, host::TaskWait, plumbing::waits::Inspected,
};
use treewarden_supervisor::Tree;

use super::{
    Deposed,
    reception::{Outlet, Reception, all_receptions},
};
use crate::{
    handover::{
        self, Content, Departure, Inheritance, Outbox, Predecessor, Provider, RETRY_INTERVAL,
        Request, SEEK_TIMEOUT, Seat, Slot, Step, Subject, TASK_WAIT, Times, Work,
    },
    succession::{candidates, has_role, reachable_member, until_no_candidate},
};

/// How long a candidate has to claim the seat before the next one is invited.
const INVITATION_TIMEOUT: Duration = Duration::from_secs(5);

/// How long an heir expects its term after the handover, in addition to the time for settling.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a holder without an heir waits for the start of its actor.
const START_TIMEOUT: Duration = Duration::from_secs(10);

/// The request of a holder that this node becomes its heir.
pub(super) struct Invitation {
    from: NodeId,
    accepted: Reply<bool>,
}

/// The view of a seat that the candidate's task has, for any message type.
pub(super) trait Occupant: Send + Sync {
    /// Cancel safe.
    fn next_invitation(&self) -> std::pin::Pin<Box<dyn Future<Output = Invitation> + Send + '_>>;

    /// Answers an invitation. The caller may accept only while this node can begin a term.
    fn answer(&self, invitation: Invitation, accepts: bool);

    /// Resolves when an heir should no longer expect a term.
    fn until_passed_over(&self) -> Work<'_>;

    fn set_in_term(&self, is_in_term: bool);

    /// Lets a holder invite this node although it is no candidate during its backoff.
    fn note_failure(&self);

    /// Gives up the seat, and stops the tree of the term if there is one.
    fn hand_over<'a>(&'a self, tree: Option<Tree>, deposed: &'a Deposed) -> Work<'a>;
}

pub(super) struct SingletonSeat<M> {
    pub(super) provider: Arc<Provider>,
    config: SingletonConfig,
    inheritance: Arc<Inheritance>,
    state: watch::Sender<State<M>>,
}

struct State<M> {
    reception: Option<Reception<M>>,
    invitations: Vec<Invitation>,
    is_in_term: bool,
    /// The actor of the term, from its first start on.
    actor: Option<ActorRef<M>>,
    shutdown_time: Duration,
    /// Whether that actor has started, and has got the tells of the reception.
    is_serving: bool,
    /// Present during a handover.
    outbox: Option<Arc<Outbox>>,
    /// Whether that handover has only a reception.
    is_passing_on: bool,
    /// Present once the handover knows whether it has an heir.
    cause: Option<StopCause>,
    /// Present from a failure of the tree until the next successful start.
    failure: Option<Mark>,
}

impl<M: RemoteMessage> SingletonSeat<M> {
    pub(super) fn new(provider: Arc<Provider>, config: SingletonConfig) -> Arc<Self> {
        let is_new = true;
        Arc::new(Self {
            inheritance: Inheritance::new(&provider, 0, is_new),
            provider,
            config,
            state: watch::Sender::new(State {
                reception: None,
                invitations: Vec::new(),
                is_in_term: false,
                actor: None,
                shutdown_time: Duration::ZERO,
                is_serving: false,
                outbox: None,
                is_passing_on: false,
                cause: None,
                failure: None,
            }),
        })
    }

    fn change<R>(&self, change: impl FnOnce(&mut State<M>) -> R) -> R {
        let mut result = None;
        self.state.send_modify(|state| result = Some(change(state)));
        result.expect("the function has run")
    }

    async fn until(&self, condition: impl Fn(&State<M>) -> bool) {
        let _ = self.state.subscribe().wait_for(condition).await;
    }

    // Between terms.

    /// Serves other nodes until `stopped` resolves, and then passes on what this node has accepted.
    pub(super) async fn attend(
        self: &Arc<Self>,
        ready: impl FnOnce(),
        stopped: impl Future,
    ) -> Result<(), Failure> {
        let seat = self.clone();
        let _server = self.provider.serve(move |request| seat.handle(request))?;
        let _clears = ClearOnDrop(&**self);
        self.publish();

        // The candidate starts later, so a leave stops its tree before this turn.
        let turn = self.provider.node.leave_turn();
        ready();
        tokio::select! {
            biased;
            never = self.pass_on_at_leaves(turn) => match never {},
            () = self.follow_holders(stopped) => Ok(()),
        }
    }

    /// Passes on what a failed start has left, before the links close.
    async fn pass_on_at_leaves(&self, mut turn: LeaveTurn) -> Infallible {
        while turn.next().await {
            self.begin_passing_on();
            self.until(|state| state.outbox.is_none()).await;
        }
        pending().await
    }

    async fn follow_holders(&self, stopped: impl Future) {
        let groups = self.provider.node.groups();
        let mut stopped = std::pin::pin!(stopped);
        let mut holder = None;
        loop {
            tokio::select! {
                biased;
                () = self.until(|state| state.is_passing_on) => self.pass_on().await,
                _ = &mut stopped => break,
                next = groups.next_holder(&self.provider.name, holder.as_ref()) => {
                    holder = Some(next);
                    self.yield_to_holder();
                }
            }
        }
        self.hand_over(None, &Deposed::default()).await;
    }

    fn publish(self: &Arc<Self>) {
        let node = &self.provider.node;
        let seat = Arc::downgrade(self);
        let self_call = move || {
            let Some(seat) = seat.upgrade() else {
                return SelfCall::No;
            };
            let state = seat.state.borrow();
            match state.cause {
                _ if !state.actor.as_ref().is_some_and(ActorRef::is_current) => SelfCall::No,
                None | Some(StopCause::Moved) => SelfCall::WithReception,
                Some(_) => SelfCall::WithoutReception,
            }
        };
        (node.groups()).hint_self_call(&self.provider.name, Arc::new(self_call));
    }

    fn handle(&self, request: Request) {
        let from = request.from.node.clone();
        match request.subject {
            Subject::Invite(accepted) => self.change(|state| match state.outbox {
                Some(_) => accepted.send(false),
                None => state.invitations.push(Invitation { from, accepted }),
            }),
            Subject::Claim { ended, .. } => {
                self.begin_passing_on();
                let outbox = self.state.borrow().outbox.clone();
                match outbox {
                    Some(outbox) => outbox.claim(request.from, Some(ended)),
                    None => ended.send(()),
                }
            }
            Subject::Batch(batch, taken) => {
                let state = self.state.borrow();
                let reception = state.reception.as_ref().map(|it| it.address.clone());
                drop(state);

                let take = |items: Vec<handover::Item>| {
                    for item in items {
                        match item.content {
                            Content::Tell(tell) => self.inheritance.queue(tell, reception.as_ref()),
                            Content::Stopped(Some(kept)) => {
                                _ = self.inheritance.states.keep(&key(), kept)
                            }
                            Content::Stopped(None) => {}
                        }
                    }
                };
                taken.send(reception.is_some() && self.inheritance.receive(&from, batch, take));
            }
            Subject::WhenStopped { .. } => request.decline(),
        }
    }

    /// Begins a handover if this node has only a reception.
    fn begin_passing_on(&self) {
        self.change(|state| {
            if state.reception.is_some() && !state.is_in_term && state.outbox.is_none() {
                state.outbox = Some(Outbox::new(&self.inheritance));
                state.is_passing_on = true;
            }
        });
    }

    async fn pass_on(&self) {
        self.give_up(None, &Deposed::default()).await;
    }

    /// Forgets the state if another node holds the name, and sends that node the accepted tells.
    fn yield_to_holder(&self) {
        let Provider { node, name, .. } = &*self.provider;
        let holder = node.groups().whereis(name);
        let is_elsewhere = holder.is_some_and(|holder| holder.address.node != node.id());
        if !is_elsewhere || !self.inheritance.pending().is_empty() {
            return;
        }

        let is_idle = |state: &State<M>| !state.is_in_term && state.outbox.is_none();
        let Some(reception) = self.change(|state| is_idle(state).then(|| state.reception.take()))
        else {
            return;
        };
        self.forget_state();
        if let Some(reception) = reception {
            drop(reception.empty_into(Outlet::Holder(node.groups().named(name))));
        }
    }

    fn forget_state(&self) {
        self.inheritance.states.take(&key());
        self.inheritance.states.set_whole(false);
    }

    fn open_reception(&self) -> Result<(), Failure> {
        self.change(|state| {
            let reception = match state.reception.take() {
                Some(reception) => reception,
                None => Reception::new(&self.provider)?,
            };
            reception.set_open(state.outbox.is_none());
            state.reception = Some(reception);
            Ok(())
        })
    }

    fn claim(&self, node: NodeId) {
        self.inheritance.claim(Predecessor { node, revision: 0 });
    }

    // The start of a term.

    /// Returns the place of the actor's state.
    pub(super) fn slot(&self, term: Term) -> Slot {
        Slot {
            states: self.inheritance.states.clone(),
            key: key(),
            term,
        }
    }

    pub(super) fn set_shutdown_time(&self, time: Duration) {
        self.change(|state| state.shutdown_time = time);
    }

    /// Accepts tells, and waits for those that other nodes have accepted, and for the state.
    pub(super) async fn inherit(&self) -> Result<(), Failure> {
        self.until(|state| !state.is_passing_on).await;
        self.open_reception()?;

        let Provider { node, name, .. } = &*self.provider;
        if node.groups().was_held(name) {
            self.inheritance.note_earlier_holder();
        }

        // A predecessor may give everything to an heir that it has invited earlier. The reception of
        // that heir is then claimed in a further round.
        let pending = self.inheritance.pending().into_iter();
        let mut claimed = Vec::from_iter(pending.map(|predecessor| predecessor.node));
        loop {
            for found in node.groups().addresses(&all_receptions(name)) {
                let other = found.address.node;
                if other != node.id() && !claimed.contains(&other) {
                    self.claim(other.clone());
                    claimed.push(other);
                }
            }
            if self.inheritance.pending().is_empty() {
                break;
            }
            self.inheritance.until_complete().await;
            self.inheritance.retain(|_| false);

            // A new reception may now be that of this node's own heir, which waits for it.
            if self.state.borrow().outbox.is_some() {
                break;
            }
        }
        Ok(())
    }

    pub(super) fn actor(&self) -> Option<ActorRef<M>> {
        self.state.borrow().actor.clone()
    }

    pub(super) fn set_actor(&self, actor: ActorRef<M>) {
        self.change(|state| {
            actor.set_stop_cause(state.cause);
            state.actor = Some(actor);
        });
    }

    /// Gives the actor that has started the tells of the reception, and then its name.
    pub(super) async fn serve(&self, actor: &ActorRef<M>) -> Result<(), Failure> {
        let reception = self.change(|state| state.reception.take());
        self.inheritance.states.set_whole(true);
        self.provider.mark_held();
        if let Some(reception) = reception {
            reception.empty_into(Outlet::Actor(actor.clone())).await;
        }

        self.change(|state| {
            state.is_serving = true;
            state.failure = None;
            match state.outbox {
                Some(_) => Ok(()),
                None => (self.provider.node.groups()).register(&self.provider.name, actor),
            }
        })?;
        Ok(())
    }

    pub(super) async fn until_deposed(&self) {
        self.until(|state| state.cause == Some(StopCause::Deposed))
            .await;
    }

    // The handover.

    /// Runs the handover whose outbox exists.
    async fn give_up(&self, tree: Option<Tree>, deposed: &Deposed) {
        let state = self.change(|state| {
            let invitations = std::mem::take(&mut state.invitations);
            invitations
                .into_iter()
                .for_each(|one| one.accepted.send(false));
            (state.outbox.clone(), state.shutdown_time)
        });
        let (Some(outbox), shutdown) = state else {
            return;
        };

        let leaving = Leaving {
            seat: self,
            tree,
            deposed,
            departure: Mutex::new(outbox.depart(vec![key()]).pop()),
            outbox,
            invited: Mutex::default(),
            moving: OnceLock::new(),
        };
        let times = Times {
            start: START_TIMEOUT,
            shutdown,
            is_supervised: true,
        };
        handover::run(&leaving, &leaving.outbox, times).await;
    }
}

/// The key of a singleton's only actor.
fn key() -> Arc<str> {
    Arc::from("")
}

impl<M: RemoteMessage> Occupant for SingletonSeat<M> {
    fn next_invitation(&self) -> std::pin::Pin<Box<dyn Future<Output = Invitation> + Send + '_>> {
        // A term that is beginning claims the inviter anyway, and a refusal could overtake that claim.
        let is_due = |state: &State<M>| {
            let is_inheriting = state.is_in_term && state.actor.is_none();
            !state.invitations.is_empty() && !is_inheriting
        };
        Box::pin(async move {
            loop {
                self.until(is_due).await;
                if let Some(invitation) = self.change(|state| state.invitations.pop()) {
                    return invitation;
                }
            }
        })
    }

    fn answer(&self, Invitation { from, accepted }: Invitation, accepts: bool) {
        // An invitation that has waited for a backoff can outlast its sender.
        let accepts = accepts
            && reachable_member(&self.provider.node, &from).is_some()
            && self.state.borrow().outbox.is_none()
            && self.open_reception().is_ok();
        if accepts
            && !self
                .inheritance
                .pending()
                .iter()
                .any(|one| one.node == from)
        {
            self.claim(from);
        }
        accepted.send(accepts);
    }

    fn until_passed_over(&self) -> Work<'_> {
        Box::pin(async {
            self.inheritance.until_complete().await;
            self.inheritance.retain(|_| false);

            let time = self.config.settling.saturating_add(ELECTION_TIMEOUT);
            let _ = timeout(time, self.until(|state| state.reception.is_none())).await;
            self.yield_to_holder();
        })
    }

    fn set_in_term(&self, is_in_term: bool) {
        let _ended = self.change(|state| {
            state.is_in_term = is_in_term;
            state.is_serving = false;
            state.actor.take()
        });
    }

    fn note_failure(&self) {
        let Provider { node, name, .. } = &*self.provider;
        let mark = || node.groups().mark_failed(name);
        self.change(|state| _ = state.failure.get_or_insert_with(mark));
    }

    fn hand_over<'a>(&'a self, tree: Option<Tree>, deposed: &'a Deposed) -> Work<'a> {
        Box::pin(async move {
            // A reception's handover may be under way in the task that attends the seat.
            self.until(|state| state.outbox.is_none() || tree.is_none())
                .await;
            let has_begun = self.change(|state| {
                let has_work = tree.is_some() || state.reception.is_some();
                let begins = has_work && state.outbox.is_none();
                if begins {
                    state.outbox = Some(Outbox::new(&self.inheritance));
                }
                begins
            });
            if has_begun {
                self.give_up(tree, deposed).await;
            }
        })
    }
}

/// Discards the accepted tells when the singleton's child ends.
struct ClearOnDrop<'a, M: RemoteMessage>(&'a SingletonSeat<M>);

impl<M: RemoteMessage> Drop for ClearOnDrop<'_, M> {
    fn drop(&mut self) {
        let _left = self.0.change(|state| {
            let outbox = state
                .outbox
                .take_if(|_| std::mem::take(&mut state.is_passing_on));
            (
                outbox,
                state.reception.take(),
                std::mem::take(&mut state.invitations),
                state.failure.take(),
            )
        });
        self.0.inheritance.retain(|_| false);
    }
}

/// A seat during its handover.
struct Leaving<'a, M: RemoteMessage> {
    seat: &'a SingletonSeat<M>,
    tree: Option<Tree>,
    deposed: &'a Deposed,
    outbox: Arc<Outbox>,
    departure: Mutex<Option<Arc<Departure>>>,
    invited: Mutex<Vec<NodeId>>,
    moving: OnceLock<Moving>,
}

impl<M: RemoteMessage> Leaving<'_, M> {
    fn actor(&self) -> Option<ActorRef<M>> {
        self.seat.actor().filter(|_| self.tree.is_some())
    }

    /// Returns the nodes that can become the heir, best first. After the candidates come the nodes that
    /// may be in a backoff, and answer when that has ended.
    fn possible_heirs(&self) -> Vec<NodeId> {
        let Provider { node, name, .. } = &*self.seat.provider;
        let role = self.seat.config.role.as_ref();
        let mut heirs = candidates(node, name, role);

        // A node without links would wait for each of those in vain.
        if !node.agent().metadata().is_cut_off() {
            let is_eligible = |id: &NodeId| {
                reachable_member(node, id).is_some_and(|member| has_role(&member, role))
            };
            let failed = node.groups().failed_on(name);
            heirs.extend(failed.into_iter().filter(is_eligible));
        }
        heirs
    }

    /// Invites a node, and returns if that does not claim the seat.
    async fn invite(&self, candidate: &NodeId) {
        let provider = &self.seat.provider;
        let inviting = async {
            loop {
                let there = (candidate, Lane::Control);
                match provider.ask(there, 0, Subject::Invite).await {
                    Ok(true) => pending().await,
                    Ok(false) => return,
                    Err(_) => sleep(RETRY_INTERVAL).await,
                }
            }
        };

        let Provider { node, name, .. } = &**provider;
        let groups = node.groups();
        let withdrawn = async {
            let role = self.seat.config.role.as_ref();
            let is_invited = |id: &NodeId| id == candidate;
            groups.until_not_failed_on(name, candidate).await;
            until_no_candidate(node, name, role, &is_invited).await;
        };
        tokio::select! {
            biased;
            () = inviting => {}
            () = withdrawn => {}
            () = sleep(INVITATION_TIMEOUT) => tracing::warn!(
                singleton = &*provider.name,
                %candidate,
                "a candidate has not taken over the singleton's calls; its link is broken, its starts \
                 keep failing, or it runs an earlier release of Treewarden and all nodes must be upgraded"
            ),
        }
    }

    /// Withdraws the name, and records why the actor stops.
    fn withdraw(&self, cause: StopCause) {
        let groups = self.seat.provider.node.groups();
        self.seat.change(|state| state.cause = Some(cause));
        if let Some(actor) = self.actor() {
            actor.set_stop_cause(Some(cause));
            groups.unregister(&self.seat.provider.name);
            (self.moving).get_or_init(|| groups.hint_moving(&Inspected::of(&actor)));
        }
    }

    fn bequeath(&self, address: Option<ActorRef<M>>) {
        let departure = self.departure.locked().clone();
        if let (Some(address), Some(departure)) = (address, departure) {
            address.bequeath(departure);
        }
    }

    /// Returns the actor once it has the tells of the reception, or `None` if it does not get them.
    async fn serving_actor(&self) -> Option<ActorRef<M>> {
        tokio::select! {
            biased;
            _ = self.tree.as_ref()?.wait() => None,
            () = self.seat.until(|state| state.is_serving) => self.actor(),
        }
    }

    /// Waits until the actor has no accepted call or other work left, or will not run again.
    async fn finish(&self, actor: ActorRef<M>) {
        let mut monitor = actor.monitor();
        let stopped = async {
            let may_run = || {
                matches!(
                    actor.state(),
                    AddressState::Running | AddressState::Restarting
                )
            };
            while may_run() && monitor.next().await.is_some() {}
        };
        let finished = async {
            self.seat.provider.node.groups().finish_calls(&actor).await;
            while !actor.finished(TASK_WAIT).await {}
        };
        tokio::select! {
            biased;
            () = stopped => {}
            () = finished => {}
        }
    }

    /// Sends what is left once the actor has stopped.
    async fn deliver(&self, cause: StopCause) {
        if let Some(actor) = self.actor() {
            actor.closed().await;
        }
        self.seat.inheritance.until_complete().await;

        let has_heir = cause == StopCause::Moved;
        if let Some(reception) = self
            .seat
            .change(|state| state.reception.take_if(|_| has_heir))
        {
            self.bequeath(Some(reception.address.clone()));
            reception.empty_into(Outlet::Heir).await;
        }
        *self.departure.locked() = None;
    }
}

impl<M: RemoteMessage> Seat for Leaving<'_, M> {
    fn name(&self) -> &str {
        &self.seat.provider.name
    }

    fn seek(&self, _: bool) -> Work<'_> {
        let inviting = async move {
            loop {
                let mut candidates = self.possible_heirs();
                candidates.retain(|candidate| !self.invited.locked().contains(candidate));
                let Some(candidate) = candidates.first() else {
                    return;
                };
                self.invited.locked().push(candidate.clone());
                self.invite(candidate).await;
            }
        };
        Box::pin(async { _ = timeout(SEEK_TIMEOUT, inviting).await })
    }

    fn perform(&self, step: Step, cause: StopCause) -> Work<'_> {
        Box::pin(async move {
            if let Some(reception) = &self.seat.state.borrow().reception {
                reception.set_open(false);
            }
            if !matches!(step, Step::Close | Step::Linger) {
                self.withdraw(cause);
            }

            match step {
                Step::Close | Step::Seek | Step::Kill => {}
                Step::Linger => {
                    let is_running = |actor: &ActorRef<M>| actor.state() == AddressState::Running;
                    if let Some(actor) = self.actor().filter(is_running) {
                        actor.finished(TaskWait::For(Duration::ZERO)).await;
                    }
                }
                Step::Start => drop(self.serving_actor().await),
                Step::Drain | Step::SetAside => {
                    let Some(actor) = self.serving_actor().await else {
                        return;
                    };
                    if step == Step::SetAside && self.outbox.takes_tells() {
                        self.bequeath(Some(actor.clone()));
                    }
                    self.finish(actor).await;
                }
                Step::Stop => {
                    if cause == StopCause::Moved {
                        self.bequeath(self.actor());
                    }
                    if let Some(tree) = &self.tree {
                        tree.shutdown().await;
                    }
                }
                Step::Deliver => self.deliver(cause).await,
            }
        })
    }

    fn report_overdue(&self, step: Step, cause: StopCause) {
        let singleton = &*self.seat.provider.name;
        match (step, cause) {
            (Step::Drain, StopCause::ShutDown) => tracing::warn!(
                singleton,
                "the singleton has no heir, and did not finish its calls within its shutdown timeout; \
                 its queued tells become dead letters"
            ),
            (Step::SetAside, _) => tracing::warn!(
                singleton,
                "the singleton did not finish its handler and its deferred replies in the time of a move"
            ),
            _ => {}
        }
    }

    fn deposed(&self) -> Work<'_> {
        Box::pin(self.deposed.until_set())
    }
}

impl<M: RemoteMessage> Drop for Leaving<'_, M> {
    fn drop(&mut self) {
        let provider = &self.seat.provider;
        if self.deposed.is_set() {
            tracing::warn!(
                singleton = &*provider.name,
                "the singleton stops at once, because this node has lost its majority or its lease, \
                 or was not confirmed after a pause; queued asks go to the next holder, and tells become dead letters"
            );
        }

        // Without an heir, a reception keeps its tells for the next term on any node.
        self.seat.forget_state();
        self.seat.change(|state| {
            state.outbox = None;
            state.is_passing_on = false;
            state.cause = None;
            if let Some(reception) = &state.reception {
                reception.set_open(true);
            }
        });
        provider.summarize_log();
    }
}
