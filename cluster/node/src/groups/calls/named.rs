//! Calls to the current holder of a name.
//!
//! A call waits in its caller's task, so that a failure can return its message. While a singleton moves
//! or starts, its next holder has a *reception* in the [`reception_group`], which accepts the tells.
//!
//! A call is sent only over an established link. Otherwise, a call that follows a crash would be
//! queued for a link that never opens, and would fail although the next holder could handle it.

use std::{
    future::pending,
    pin::pin,
    sync::{Arc, Mutex, Weak},
    task::{Context, Waker},
    time::Duration,
};

use tokio::{
    sync::{RwLock, Semaphore, oneshot},
    task::yield_now,
    time::{Instant, sleep, timeout_at},
};
use treewarden_base::duration::capped;
use treewarden_base::{sync::MutexExt, task};
use treewarden_runtime::{
    AskError, MessageContext, TellError,
    plumbing::guest,
    plumbing::routing::{AskTerms, hash_of},
    wire,
};

use super::{ask::Question, hints::SelfCall};
use crate::{
    groups::{
        Address, ClusterGroups, ClusterRef, ClusterTellError, Found, drain,
        local::LocalAsks,
        watch::{Subject, Watch},
    },
    remote::{OpenRefusal, RemoteAskError, RemoteMessage, RemoteTellError, repeatable::Repeatable},
};

/// How often a waiting call requests a link to the holder. The link has its own backoff.
const REDIAL_INTERVAL: Duration = Duration::from_millis(100);

/// How long a call that found the holder stopped waits for the directory to confirm that. An actor
/// that its supervisor can start again keeps its name, and the call then fails.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(2);

/// The start of the names of all groups of receptions.
pub(in crate::groups) const RECEPTION_PREFIX: &str = "~reception/";

/// Returns the group whose members accept the tells to `name` while that has no holder.
pub fn reception_group(name: &str) -> String {
    format!("{RECEPTION_PREFIX}{:x}", hash_of(name))
}

/// The limits for calls that wait while a name has no holder. See [`ClusterGroups::named_with`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub struct WaitLimits {
    time: Duration,
    calls: usize,
}

impl WaitLimits {
    /// Sets how long a tell, or an ask without a deadline, waits for a holder.
    ///
    /// The call then fails with `NoReceiver`. The time starts again if the call loses its holder,
    /// for example while it waits for capacity. The default is 30 seconds.
    pub fn time(mut self, time: Duration) -> Self {
        self.time = capped(time);
        self
    }

    /// Sets how many calls of the handle and its clones can wait at once.
    ///
    /// Further calls fail immediately, as if the mailbox were full. The default is 10,000.
    pub fn calls(mut self, calls: usize) -> Self {
        self.calls = calls.min(Semaphore::MAX_PERMITS);
        self
    }
}

impl Default for WaitLimits {
    fn default() -> Self {
        Self {
            time: Duration::from_secs(30),
            calls: 10_000,
        }
    }
}

pub(super) struct Named<M> {
    pub(super) groups: ClusterGroups,
    pub(super) name: String,
    /// The singleton or keyed set that provides the holders, if there is one with this name.
    provider: Arc<str>,
    wait_time: Duration,
    lookup: Mutex<Lookup<M>>,
    /// Has a permit for each further call that may wait.
    capacity: Semaphore,
    /// The search that the waiting calls share, for each kind of [`Call`].
    searches: [Mutex<Weak<Search>>; 2],
}

/// A task that follows the directory until the name has a holder, so that a change of the directory
/// does not wake every waiting call. No call can do that for the others, because its caller may stop
/// polling it.
struct Search {
    /// The task holds the write lock until it ends. The readers are then woken in their order.
    outcome: Arc<RwLock<Result<(), NoHolder>>>,
    /// Ends the task when the last waiting call is dropped.
    _interest: oneshot::Sender<()>,
}

/// The result of the last lookup.
struct Lookup<M> {
    /// The directory's generation before the lookup, or `None` before the first one.
    generation: Option<u64>,
    holder: Option<Holder<M>>,
    /// Whether `holder` is only a reception, which gets no asks.
    is_reception: bool,
}

impl<M> Lookup<M> {
    fn receiver(&self, call: Call) -> Option<Holder<M>> {
        let holder = self.holder.as_ref();
        holder
            .filter(|_| call == Call::Tell || !self.is_reception)
            .cloned()
    }
}

struct Holder<M> {
    actor: ClusterRef<M>,
    address: Arc<Address>,
    /// Whether its node has announced that it is draining or stopped. A local holder refuses
    /// messages itself, so this is not set for it.
    is_stopped: bool,
    /// Present if it is local.
    asks: Option<LocalAsks>,
}

impl<M: RemoteMessage> Holder<M> {
    /// Returns the number of the current incarnation, if the holder is local.
    fn incarnation(&self) -> Option<u64> {
        match &self.actor {
            ClusterRef::Local(actor) => Some(actor.incarnation()),
            ClusterRef::Remote(_) => None,
        }
    }
}

impl<M> Clone for Holder<M> {
    fn clone(&self) -> Self {
        Self {
            actor: self.actor.clone(),
            address: self.address.clone(),
            is_stopped: self.is_stopped,
            asks: self.asks.clone(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Call {
    Tell,
    Ask,
}

/// The reason why a call was not sent to a holder.
#[derive(Clone, Copy)]
enum NoHolder {
    TimedOut,
    /// No node can become the holder, and this node stops or the last holder may wait for the caller.
    Deserted,
    TooManyCalls,
    /// The next holder starts only after the caller has stopped.
    SelfAsk,
    ShutDown,
}

impl<M: RemoteMessage> Named<M> {
    pub(super) fn new(
        groups: ClusterGroups,
        name: &str,
        provider: Arc<str>,
        limits: WaitLimits,
    ) -> Self {
        Self {
            groups,
            name: name.to_owned(),
            provider,
            wait_time: limits.time,
            lookup: Mutex::new(Lookup {
                generation: None,
                holder: None,
                is_reception: false,
            }),
            capacity: Semaphore::new(limits.calls),
            searches: Default::default(),
        }
    }

    pub(super) fn describe(&self) -> Arc<str> {
        format!(
            "the name {:?} with messages of the type {:?}",
            self.name,
            M::NAME
        )
        .into()
    }

    /// Returns the receiver of a call, unless it is known to be unreachable or stopped.
    pub(super) fn running_holder(&self, call: Call) -> Option<ClusterRef<M>> {
        let holder = self.cached(call)?;
        (!holder.is_stopped).then_some(holder.actor)
    }

    fn cached(&self, call: Call) -> Option<Holder<M>> {
        let generation = self.groups.generation();
        let lookup = self.lookup.locked();
        if lookup.generation == Some(generation) {
            return lookup.receiver(call);
        }
        drop(lookup);

        self.look_up(call)
    }

    /// Reads the holder from the directory, and caches it. A call that a change has woken cannot use
    /// the cache, because the directory publishes a change before it raises its generation.
    fn look_up(&self, call: Call) -> Option<Holder<M>> {
        let generation = Some(self.groups.generation());
        let is_reachable = |found: &Found| found.is_reachable;
        let found = self.groups.whereis(&self.name).filter(is_reachable);
        let is_reception = found.is_none();
        let found = found.or_else(|| {
            let receptions = self.groups.addresses(&reception_group(&self.name));
            receptions.into_iter().find(is_reachable)
        });

        let lookup = Lookup {
            generation,
            holder: found.and_then(|found| self.holder_at(&found)),
            is_reception,
        };
        let receiver = lookup.receiver(call);
        *self.lookup.locked() = lookup;
        receiver
    }

    fn holder_at(&self, found: &Found) -> Option<Holder<M>> {
        let address = &found.address;

        let actor = self.reference_at(address)?;

        let is_local = actor.is_local();
        Some(Holder {
            actor,
            address: Arc::new(address.clone()),
            is_stopped: !is_local && self.groups.is_stopped(address),
            asks: is_local
                .then(|| self.groups.local_asks(&address.target))
                .flatten(),
        })
    }

    fn reference_at(&self, address: &Address) -> Option<ClusterRef<M>> {
        // A local holder of another Rust type is called through a link, as from any other node. The
        // link compares the names and versions of the two types.
        self.groups.reference_at(address).or_else(|| {
            let links = self.groups.directory.links()?;
            Some(ClusterRef::Remote(
                links.remote(&address.node, &address.target),
            ))
        })
    }

    pub(super) async fn tell(self: &Arc<Self>, mut message: M) -> Result<(), ClusterTellError<M>> {
        let mut deadline = Instant::now() + self.wait_time;
        loop {
            let holder = match self.wait_for_holder(deadline, Call::Tell).await {
                Ok(holder) => holder,
                Err(reason) => return Err(self.tell_error(reason, message)),
            };

            let told = if holder.is_stopped {
                Err(ClusterTellError::Local(TellError::Stopped(message)))
            } else {
                holder.actor.tell(message).await
            };
            let Err(error) = told else {
                return Ok(());
            };

            // The time that the tell has waited for capacity does not count.
            deadline = Instant::now() + self.wait_time;
            let is_repeated = match error {
                ClusterTellError::Local(TellError::Stopped(_) | TellError::Gone(_)) => {
                    self.is_replaced(&holder, Call::Tell, deadline, || true)
                        .await
                }
                ClusterTellError::Remote(
                    RemoteTellError::Disconnected(_) | RemoteTellError::NodeDown(_),
                ) => true,
                _ => false,
            };
            if !is_repeated {
                return Err(error);
            }
            message = error.into_message();

            // A holder that was just started opens its mailbox only when its task runs.
            if holder.actor.is_local() {
                yield_now().await;
            }
        }
    }

    /// Asks the holder of the name. If the holder has not handled the request because it has
    /// stopped or has no link, waits for a holder again and repeats the request.
    ///
    /// If the ask has a deadline, `note_deadline` gets it with the message of each attempt.
    /// `note_holder` gets the receiver of each attempt.
    pub(super) async fn ask<T: Send + 'static>(
        self: &Arc<Self>,
        terms: AskTerms,
        question: Question<'_, M, T>,
        note_deadline: fn(&mut M, Instant),
        mut note_holder: impl FnMut(&ClusterRef<M>),
    ) -> Result<T, RemoteAskError> {
        // A leave waits for this ask, unless that wait has already begun.
        let _pending = self.groups.directory.asks_by_name.try_read();

        // This deadline limits only the waits for a holder. The reply is awaited under `terms`,
        // which may have no deadline.
        let own_deadline = deadline_of(&terms);
        let next_deadline = || own_deadline.unwrap_or_else(|| Instant::now() + self.wait_time);
        let mut deadline = next_deadline();
        let links = self
            .groups
            .directory
            .links()
            .ok_or(RemoteAskError::ShutDown)?;

        // An attempt consumes its message, so the request is encoded once and decoded for each
        // attempt. The links are needed only for that, and a waiting call must not keep them alive.
        let request = Repeatable::new(&links, question)?;
        drop(links);

        loop {
            let holder = self.wait_for_holder(deadline, Call::Ask).await;
            let holder = holder.map_err(|reason| self.ask_error(reason))?;
            if holder.is_stopped {
                if self
                    .is_replaced(&holder, Call::Ask, deadline, || true)
                    .await
                {
                    continue;
                }
                return Err(AskError::Dead.into());
            }

            let incarnation = holder.incarnation();

            // A local handler can tell when this attempt ends. That says nothing about other askers.
            let asker = (holder.actor.is_local() && request.can_repeat()).then(Arc::default);
            let attempt = wire::with_asker(asker.as_ref(), || request.attempt())?;
            let attempt = move |reply| {
                let mut message = attempt(reply);
                if let Some(deadline) = own_deadline {
                    note_deadline(&mut message, deadline);
                }
                message
            };

            note_holder(&holder.actor);

            // A holder that hands over waits for the asks that it has accepted.
            let pending = holder.asks.clone().map(LocalAsks::begin);
            let answer = holder.actor.ask_with(terms.clone(), attempt).await;
            drop((pending, asker));
            let error = match answer {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            deadline = next_deadline();

            // The request was not sent, and `wait_for_holder` waits for the link. A request cannot
            // be repeated if it carries the replies of other askers, because they have already
            // received the failure.
            if error == RemoteAskError::NotConnected && request.can_repeat() {
                continue;
            }

            // Other errors are safe to retry too, but they come from a running holder. A repeat
            // would fail in the same way, or add to its overload.
            let has_stopped = matches!(
                error,
                RemoteAskError::Ask(AskError::Dead)
                    | RemoteAskError::NotOpened(OpenRefusal::UnknownTarget)
                    | RemoteAskError::NodeDown
            );

            // While the stopped holder still has the name, a repeat would go to it again.
            let has_restarted = || holder.incarnation() != incarnation;
            let is_repeated = has_stopped
                && request.can_repeat()
                && self
                    .is_replaced(&holder, Call::Ask, deadline, has_restarted)
                    .await;
            if !is_repeated {
                return Err(error);
            }
        }
    }

    /// Returns a holder that is local, has an established link, or is known to be stopped.
    async fn wait_for_holder(
        self: &Arc<Self>,
        deadline: Instant,
        call: Call,
    ) -> Result<Holder<M>, NoHolder> {
        if let Some(holder) = self.cached(call).filter(needs_no_link) {
            return Ok(holder);
        }

        // The name gets no holder while this start or handler waits.
        match (self.groups.self_call(&self.name), call) {
            (SelfCall::No, _) | (SelfCall::WithReception, Call::Tell) => {}
            (SelfCall::WithoutReception, Call::Tell) => return Err(NoHolder::Deserted),
            (_, Call::Ask) => return Err(NoHolder::SelfAsk),
        }

        // Without its node, a blocking caller has no runtime for the timer below.
        self.groups.directory.links().ok_or(NoHolder::ShutDown)?;

        let Ok(_permit) = self.capacity.try_acquire() else {
            self.dial_unless_searching(call);
            return Err(NoHolder::TooManyCalls);
        };

        let is_actor = guest::current() != 0;
        let waiting = async {
            tokio::select! {
                biased;
                found = self.await_search(call) => found,
                () = self.groups.until_closing(&self.name), if is_actor => Err(NoHolder::Deserted),
            }
        };

        // The box keeps the future of a call that need not wait small.
        let found = Box::pin(timeout_at(deadline, waiting)).await;
        found.unwrap_or(Err(NoHolder::TimedOut))
    }

    /// Requests a link to the holder for later calls. If no call may wait, no search does that.
    #[cold]
    fn dial_unless_searching(&self, call: Call) {
        if self.searches[call as usize].locked().strong_count() > 0 {
            return;
        }
        if let Some(ClusterRef::Remote(holder)) = self.running_holder(call) {
            // The first poll starts the dial.
            let _ = pin!(holder.connect()).poll(&mut Context::from_waker(Waker::noop()));
        }
    }

    async fn await_search(self: &Arc<Self>, call: Call) -> Result<Holder<M>, NoHolder> {
        loop {
            let search = self.join_search(call).ok_or(NoHolder::ShutDown)?;
            (*search.outcome.read().await)?;

            // The holder may have been lost again before this call was polled.
            if let Some(holder) = self.cached(call).filter(needs_no_link) {
                return Ok(holder);
            }
        }
    }

    /// Returns the running search, or starts one. Returns `None` if the node was dropped.
    fn join_search(self: &Arc<Self>, call: Call) -> Option<Arc<Search>> {
        let links = self.groups.directory.links()?;
        let mut current = self.searches[call as usize].locked();
        let is_running = |search: &Arc<Search>| search.outcome.try_read().is_err();
        if let Some(search) = current.upgrade().filter(is_running) {
            return Some(search);
        }

        let (interest, abandoned) = oneshot::channel();
        let search = Arc::new(Search {
            outcome: Arc::new(RwLock::new(Err(NoHolder::ShutDown))),
            _interest: interest,
        });
        let outcome = search.outcome.clone().try_write_owned();
        let mut outcome = outcome.expect("the lock is new");
        *current = Arc::downgrade(&search);
        drop(current);

        let named = self.clone();
        task::detach_on(links.runtime(), async move {
            tokio::select! {
                biased;
                _ = abandoned => {}
                found = named.follow_directory(call) => *outcome = found,
            }
        });
        Some(search)
    }

    /// Waits until the name has a holder that needs no new link.
    async fn follow_directory(&self, call: Call) -> Result<(), NoHolder> {
        let mut name = self.watch_holders();
        loop {
            let unconnected = match self.look_up(call) {
                Some(holder) if needs_no_link(&holder) => return Ok(()),
                holder => holder,
            };
            let connect = async {
                match unconnected.as_ref().map(|holder| &holder.actor) {
                    Some(ClusterRef::Remote(holder)) => holder.connect().await,
                    _ => pending().await,
                }
            };

            tokio::select! {
                biased;
                () = connect => {}
                change = name.changed() => change.ok_or(NoHolder::ShutDown)?,
                () = sleep(REDIAL_INTERVAL), if unconnected.is_some() => {}
                () = self.until_deserted(), if unconnected.is_none() => return Err(NoHolder::Deserted),
            }
        }
    }

    /// Resolves when the name gets no further holder. That depends on membership, so it is polled.
    async fn until_deserted(&self) {
        loop {
            match self.groups.is_deserted(&self.provider) {
                Some(true) => return,
                Some(false) => sleep(REDIAL_INTERVAL).await,
                None => pending().await,
            }
        }
    }

    /// Waits until a stopped `holder` has lost the name or is announced to run again, and returns
    /// whether that happened in time.
    ///
    /// A local holder may already run again. `had_stopped` then tells whether the refusal came from
    /// a stop, and not from a handler.
    async fn is_replaced(
        &self,
        holder: &Holder<M>,
        call: Call,
        deadline: Instant,
        had_stopped: impl FnOnce() -> bool,
    ) -> bool {
        // A holder cannot stop while its own handler waits.
        if matches!(&holder.actor, ClusterRef::Local(actor) if actor.is_current()) {
            return false;
        }

        let address = &holder.address;
        let mut name = self.watch_holders();
        let mut stop = self.watch(Subject::Stop(Address::clone(address)));
        let deadline = deadline.min(Instant::now() + CONFIRMATION_TIMEOUT);

        // A lookup does not show the stop of a local holder, so its actor is read. The stop is
        // announced now, or else a quick restart would not change the directory.
        let directory = &self.groups.directory;
        let is_stopped_here =
            || !directory.with(|state| state.is_serving(&self.name, &address.target));
        let was_stopped_here = holder.actor.is_local() && (is_stopped_here() || had_stopped());
        if was_stopped_here {
            directory.announce(&address.target);
        }
        let is_unchanged = |now: &Holder<M>, was_announced: bool| {
            let has_restarted = if was_stopped_here {
                !is_stopped_here()
            } else {
                was_announced && !now.is_stopped
            };
            now.actor == holder.actor && !has_restarted
        };

        // A handler can refuse an ask with `Dead` too, and then the directory never changes.
        let mut is_serving = Box::pin(async {
            if was_stopped_here || !drain::is_serving(directory, &self.name, address).await {
                pending().await
            }
        });

        // The announcement of a stop usually arrives after the refusal that this stop has caused.
        let mut was_announced = holder.is_stopped;
        while let Some(now) = self
            .look_up(call)
            .filter(|now| is_unchanged(now, was_announced))
        {
            was_announced |= now.is_stopped;
            let changed = async {
                tokio::select! {
                    biased;
                    change = name.changed() => change,
                    change = stop.changed() => change,
                    () = &mut is_serving, if !was_announced => None,
                }
            };
            if !matches!(timeout_at(deadline, changed).await, Ok(Some(()))) {
                return false;
            }
        }
        true
    }

    fn watch(&self, subject: Subject) -> Watch {
        self.groups.directory.watches.watch(subject)
    }

    fn watch_holders(&self) -> Holders {
        Holders {
            name: self.watch(Subject::Name(self.name.clone())),
            receptions: self.watch(Subject::Group(reception_group(&self.name))),
        }
    }

    fn tell_error(&self, reason: NoHolder, message: M) -> ClusterTellError<M> {
        ClusterTellError::Remote(match reason {
            NoHolder::TimedOut | NoHolder::Deserted | NoHolder::SelfAsk => {
                RemoteTellError::NoReceiver {
                    message,
                    target: self.describe(),
                }
            }
            NoHolder::TooManyCalls => RemoteTellError::Full(message),
            NoHolder::ShutDown => RemoteTellError::ShutDown(message),
        })
    }

    fn ask_error(&self, reason: NoHolder) -> RemoteAskError {
        match reason {
            NoHolder::TimedOut | NoHolder::Deserted => RemoteAskError::NoReceiver {
                target: self.describe(),
            },
            NoHolder::TooManyCalls => AskError::Refused.into(),
            NoHolder::SelfAsk => AskError::SelfAsk.into(),
            NoHolder::ShutDown => RemoteAskError::ShutDown,
        }
    }
}

/// Follows the actors that can receive the calls to one name.
struct Holders {
    name: Watch,
    receptions: Watch,
}

impl Holders {
    /// Like [`Watch::changed`].
    async fn changed(&mut self) -> Option<()> {
        tokio::select! {
            biased;
            change = self.name.changed() => change,
            change = self.receptions.changed() => change,
        }
    }
}

/// Returns whether a call can proceed without waiting for a new link.
fn needs_no_link<M>(holder: &Holder<M>) -> bool {
    match &holder.actor {
        ClusterRef::Local(_) => true,
        ClusterRef::Remote(actor) => holder.is_stopped || actor.is_connected(),
    }
}

/// Returns the deadline that an ask with these terms has, which may come from its inherited context.
pub(super) fn deadline_of(terms: &AskTerms) -> Option<Instant> {
    match terms.context.clone().or_else(MessageContext::inherited) {
        Some(context) => context.deadline_of_ask(terms.deadline),
        None => terms.deadline,
    }
}
