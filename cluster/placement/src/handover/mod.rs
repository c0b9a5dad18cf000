//! The move of a singleton or of a bucket of keys to another node, which is its *heir*.
//!
//! Both are a [`Seat`], and take the same [steps](machine). The heir accepts tells at once, but starts an
//! actor only when its [predecessors](Inheritance) are done with it. The old seat's [`Outbox`] sends the
//! state of each actor, and the tells that it has not handled, which go to the head of the heir's queue.
//! An unhandled ask fails with `Dead`, so its caller repeats it.
//!
//! # Invariants
//!
//! * Exclusion stays with the elections and the coordinator. A mailbox without an actor is no work.
//! * A seat ends only after its predecessors. It passes on what they send, so the order of tells holds
//!   through several moves in a row.
//! * A batch that an heir may have taken goes to no other heir, so no tell is handled twice.

mod inheritance;
mod machine;
mod outbox;
mod protocol;
mod state;

use std::{
    future::pending,
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::time::sleep;
use treewarden_base::sync::MutexExt;
use treewarden_cluster::{
    Node,
    remote::{LinksShared, RemoteMessage},
};
use treewarden_runtime::{
    Actor, ActorRef, DeadLetterReason, Init, MetricFamily, SpawnError, StopCause, System,
    host::{HostHandle, HostSpec, Life, Observer, TaskWait},
    plumbing::guest::{self, Travelling},
};

use self::machine::{Input, Machine};
pub use self::state::{Handoff, Origin, Start};
pub(crate) use self::{
    inheritance::{Inheritance, Predecessor},
    machine::{Step, Times},
    outbox::{Departure, Outbox},
    protocol::{Batch, Content, Item, Request, Subject},
    state::Slot,
};
use crate::log_limit::LogLimit;

/// The tasks that a moving actor waits for once it has no other work. An actor that polls must not use
/// up the time of the actors that wait for its successor.
pub(crate) const TASK_WAIT: TaskWait = TaskWait::For(Duration::from_secs(2));

/// How long a seat that must end waits for an heir. It outlasts the failover of a coordinator.
pub(crate) const SEEK_TIMEOUT: Duration = Duration::from_secs(15);

/// The pause before a request is repeated that a link has lost.
pub(crate) const RETRY_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) type Work<'a> = Pin<Box<dyn Future<Output = ()> + Send + 'a>>;

/// A singleton or a bucket on the node that gives it up.
pub(crate) trait Seat: Sync {
    /// Returns the cluster-wide name under which callers find the seat.
    fn name(&self) -> &str;

    /// Makes other nodes claim the seat. It resolves when none will, and is cancelled by a claim.
    fn seek(&self, is_first: bool) -> Work<'_>;

    /// Performs a step other than [`Step::Seek`]. It is cancelled when its time is over.
    fn perform(&self, step: Step, cause: StopCause) -> Work<'_>;

    /// Logs that a step has exceeded its time.
    fn report_overdue(&self, step: Step, cause: StopCause);

    /// Resolves when the node may no longer run the actors, so that no successor waits for them.
    fn deposed(&self) -> Work<'_>;
}

/// Gives up a seat. If the future is dropped, the tells that were not sent become dead letters.
pub(crate) async fn run(seat: &dyn Seat, outbox: &Outbox, times: Times) {
    struct EndOnDrop<'a>(&'a Outbox);
    impl Drop for EndOnDrop<'_> {
        fn drop(&mut self) {
            self.0.end();
        }
    }
    let _ends = EndOnDrop(outbox);

    let sending = async {
        tokio::select! {
            biased;
            () = seat.deposed() => {}
            () = outbox.send(seat) => {}
        }
        pending().await
    };
    tokio::select! {
        biased;
        () = take_steps(seat, outbox, times) => {}
        () = sending => {}
    }
}

async fn take_steps(seat: &dyn Seat, outbox: &Outbox, times: Times) {
    let mut machine = Machine::new(times);
    while let Some(step) = machine.step() {
        let cause = machine.cause();
        let work = async {
            match step {
                Step::Seek => seat.seek(true).await,
                step => seat.perform(step, cause).await,
            }
            if step == Step::Deliver {
                outbox.close().await;
            }
        };
        let closing = async {
            sleep_for(machine.time_until_closing()).await;
            let _mark = outbox.provider.node.groups().mark_closing(seat.name());
            pending().await
        };

        let input = tokio::select! {
            biased;
            () = seat.deposed(), if cause != StopCause::Deposed => Input::Deposed,
            () = outbox.claimed(), if step == Step::Seek => Input::Claimed,
            () = work => Input::Done,
            () = sleep_for(machine.time()) => Input::Overdue,
            never = closing => never,
        };
        match input {
            Input::Claimed => outbox.accept_heir(),
            Input::Overdue => seat.report_overdue(step, cause),
            Input::Deposed => outbox.abandon_heir(),
            Input::Done => {}
        }
        machine.advance(input);
    }
}

async fn sleep_for(time: Option<Duration>) {
    match time {
        Some(time) => sleep(time).await,
        None => pending().await,
    }
}

/// What the seats of one singleton or keyed set on this node share.
pub(crate) struct Provider {
    pub(crate) node: Arc<Node>,
    pub(crate) name: Arc<str>,
    /// Whether the actors implement [`Handoff`].
    pub(crate) has_states: bool,
    pub(crate) log: LogLimit,
    pub(crate) dead_letters: AtomicU64,
    lost_states: AtomicU64,
    messages: (&'static str, u32),
    links: Arc<LinksShared>,
}

impl Provider {
    pub(crate) fn new<M: RemoteMessage>(
        node: &Arc<Node>,
        name: &str,
        has_states: bool,
    ) -> Arc<Self> {
        Arc::new(Self {
            node: node.clone(),
            name: name.into(),
            has_states,
            log: LogLimit::default(),
            dead_letters: AtomicU64::new(0),
            lost_states: AtomicU64::new(0),
            messages: (M::NAME, M::VERSION),
            links: (node.links().weak().upgrade()).expect("a node owns its links"),
        })
    }

    /// Returns the metric of the states that a move has lost, if the actors have states.
    pub(crate) fn lost_states(&self) -> Option<MetricFamily> {
        let help = "States that a move could not encode, send or decode.";
        let family = MetricFamily::counter("handoff_failures_total", help);
        let labels = [("name", self.name.to_string().into())];
        let count = self.lost_states.load(Ordering::Relaxed);
        self.has_states.then(|| family.sample(labels, count as f64))
    }

    /// Lets each later holder know that a state may have been lost, even if it never meets this node.
    pub(crate) fn mark_held(&self) {
        if self.has_states {
            self.node.groups().mark_held(&self.name);
        }
    }

    /// Counts a tell that has been taken from its mailbox, and will not reach another one.
    fn count_dead_letter(&self) {
        self.dead_letters.fetch_add(1, Ordering::Relaxed);
        let path = || format!("/{}", self.name).into();
        let reason = DeadLetterReason::Stopped;
        guest::discard(self.node.system(), path, (), Travelling::default(), reason);
    }

    /// Logs how many lines were omitted, and begins the next period of the log's limit.
    pub(crate) fn summarize_log(&self) {
        for (event, omitted) in self.log.take_omitted() {
            let name = &*self.name;
            tracing::warn!(name, omitted, "further lines were omitted: {event}");
        }
    }
}

/// Starts an actor that has one incarnation. Unlike a spawned one, it is not stopped by a shutdown of
/// the system, which could precede the handover.
pub(crate) fn start_hosted<A, Fut>(
    system: &System,
    spec: HostSpec,
    factory: impl FnMut(Init<A::Msg>) -> Fut + Send + 'static,
) -> Result<ActorRef<A::Msg>, SpawnError>
where
    A: Actor,
    Fut: Future<Output = Result<Option<A>, A::Error>> + Send + 'static,
{
    let observer = Arc::new(RetireOnExit::default());
    let (actor, host) = system.host(spec, factory, observer.clone())?;
    *observer.0.locked() = Some(host.clone());
    host.start();
    Ok(actor)
}

#[derive(Default)]
struct RetireOnExit(Mutex<Option<HostHandle>>);

impl Observer for RetireOnExit {
    fn on_life(&self, event: Life) {
        if let Life::Exited { .. } | Life::StartFailed { .. } | Life::Ignored { .. } = event
            && let Some(host) = self.0.locked().take()
        {
            host.retire();
        }
    }
}
