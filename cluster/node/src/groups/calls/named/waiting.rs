//! Waits until a name has a holder that can receive a call, or until a stopped holder is replaced.

use std::{
    future::pending,
    pin::pin,
    sync::Arc,
    task::{Context, Waker},
    time::Duration,
};

use tokio::{
    sync::{RwLock, oneshot},
    time::{Instant, sleep, timeout_at},
};
use treewarden_base::{sync::MutexExt, task};
use treewarden_runtime::plumbing::guest;

use super::{Call, Holder, Named, reception_group};
use crate::{
    groups::{
        Address, ClusterRef,
        calls::hints::SelfCall,
        drain,
        watch::{Subject, Watch},
    },
    remote::RemoteMessage,
};

/// How often a waiting call requests a link to the holder. The link has its own backoff.
const REDIAL_INTERVAL: Duration = Duration::from_millis(100);

/// How long a call that found the holder stopped waits for the directory to confirm that. An actor
/// that its supervisor can start again keeps its name, and the call then fails.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(2);

/// A task that follows the directory until the name has a holder, so that a change of the directory
/// does not wake every waiting call. No call can do that for the others, because its caller may stop
/// polling it.
pub(super) struct Search {
    /// The task holds the write lock until it ends. The readers are then woken in their order.
    outcome: Arc<RwLock<Result<(), NoHolder>>>,
    /// Ends the task when the last waiting call is dropped.
    _interest: oneshot::Sender<()>,
}

/// The reason why a call was not sent to a holder.
#[derive(Clone, Copy)]
pub(super) enum NoHolder {
    TimedOut,
    /// No node can become the holder, and this node stops or the last holder may wait for the caller.
    Deserted,
    TooManyCalls,
    /// The next holder starts only after the caller has stopped.
    SelfAsk,
    ShutDown,
}

impl<M: RemoteMessage> Named<M> {
    /// Returns a holder that is local, has an established link, or is known to be stopped.
    pub(super) async fn wait_for_holder(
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
    pub(super) async fn is_replaced(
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
