//! [`Bucket`]: one bucket on one host, from its opening until its last actor has stopped.
//!
//! A handover has these steps:
//!
//! 1. The bucket withdraws its name, so that further calls wait for the next holder.
//! 2. Its ingress actor drains, which includes the calls that other nodes have accepted.
//! 3. Each actor stops when its mailbox and its stash are empty, and its asks are answered. The next
//!    holder can then start that key.

use std::{
    convert::Infallible,
    future::ready,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use tokio::time::{Instant, sleep};
use treewarden_base::{sync::MutexExt, task};
use treewarden_cluster::{
    internal::{KeyedCall, bucket_name},
    remote::RemoteMessage,
};
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, Reply,
    host::{HostHandle, HostSpec, Life, Observer},
    plumbing::guest::Travelling,
};

use super::{
    Settings,
    actors::{Actors, Spawner},
    predecessors::Predecessors,
    protocol::Order,
};
use crate::log_limit::log_limited;

/// How often a handover checks its progress.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// How long a handover waits for the accepted calls.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct Bucket<M: RemoteMessage> {
    settings: Arc<Settings>,
    /// The cluster-wide name of the ingress actor.
    name: String,
    /// The revision of the host at which it opened this bucket.
    pub(super) opened_at: u64,
    pub(super) predecessors: Arc<Predecessors>,
    pub(super) actors: Arc<Actors<M>>,
    ingress: ActorRef<KeyedCall<M>>,
    is_closed: AtomicBool,
    /// The keys for which successors wait. It is `None` when the bucket has ended.
    awaited: Mutex<Option<Vec<AwaitedStop>>>,
}

struct AwaitedStop {
    key: String,
    stopped: Reply<()>,
}

impl<M: RemoteMessage> Bucket<M> {
    pub(super) fn open(
        settings: &Arc<Settings>,
        spawner: &Spawner<M>,
        number: usize,
        opened_at: u64,
        order: &Order,
    ) -> Result<Arc<Self>, Failure> {
        let predecessors = Predecessors::new(settings, number, &order.predecessors);
        let actors = Actors::new(settings, spawner, &predecessors);
        let ingress = Ingress::start(settings, number, actors.clone())?;

        let name = bucket_name(&settings.name, number);
        if let Err(error) = settings.node.groups().register(&name, &ingress) {
            ingress.kill();
            return Err(error.into());
        }
        Ok(Arc::new(Self {
            settings: settings.clone(),
            name,
            opened_at,
            predecessors,
            actors,
            ingress,
            is_closed: AtomicBool::new(false),
            awaited: Mutex::new(Some(Vec::new())),
        }))
    }

    pub(super) fn is_open(&self) -> bool {
        !self.is_closed.load(Ordering::Relaxed) && !self.ingress.is_gone()
    }

    pub(super) fn has_ended(&self) -> bool {
        self.awaited.locked().is_none()
    }

    /// Withdraws the name, and returns whether the bucket had it.
    fn withdraw(&self) -> bool {
        let was_open = !self.is_closed.swap(true, Ordering::Relaxed);
        if was_open {
            self.settings.node.groups().unregister(&self.name);
        }
        was_open
    }

    /// Starts the handover, unless it is under way.
    pub(super) fn close(self: &Arc<Self>) {
        if self.withdraw() {
            self.ingress.drain();
            task::detach(self.clone().hand_over());
        }
    }

    /// Stops the actors after their current messages.
    pub(super) fn interrupt(self: &Arc<Self>) {
        self.close();
        self.ingress.kill();
        self.actors.interrupt();
    }

    pub(super) fn kill(&self) {
        self.withdraw();
        self.ingress.kill();
        self.actors.kill();
    }

    async fn hand_over(self: Arc<Self>) {
        let keyed = &*self.settings.name;
        if !self.finish_within(DRAIN_TIMEOUT).await {
            log_limited!(
                self.settings,
                warn,
                "actors did not finish their calls in the time of a handover; their queued tells \
                 become dead letters, and their queued asks are repeated if there is another host",
                keyed,
                actors = self.actors.count()
            );
            self.interrupt();

            if !self.finish_within(self.settings.shutdown_timeout).await {
                log_limited!(
                    self.settings,
                    warn,
                    "actors did not stop within the `shutdown_timeout` of a handover, and are killed",
                    keyed,
                    actors = self.actors.count()
                );
                self.actors.kill_running();

                // Like a supervisor, this waits for code that does not yield.
                while !self.finish_within(DRAIN_TIMEOUT).await {}
            }
        }

        let awaited = self.awaited.locked().take();
        for AwaitedStop { stopped, .. } in awaited.into_iter().flatten() {
            stopped.send(());
        }
    }

    /// Stops each actor that has finished, and returns whether none was left in time. The time
    /// in which an actor starts does not count, up to one start timeout in all.
    async fn finish_within(&self, timeout: Duration) -> bool {
        let mut deadline = Instant::now() + timeout;
        let latest = deadline + self.settings.start_timeout;
        while Instant::now() < deadline {
            // Until the ingress actor has exited, each key can get further calls.
            if self.ingress.is_gone() {
                if self.actors.count() == 0 {
                    return true;
                }
                self.actors.stop_finished();
                self.report_stops();
            }

            let checked_at = Instant::now();
            sleep(CHECK_INTERVAL).await;
            if self.actors.is_any_starting() {
                deadline = latest.min(deadline + checked_at.elapsed());
            }
        }
        false
    }

    /// Answers `stopped` when the key has no actor here, and gets none.
    pub(super) fn report_stop(&self, key: String, stopped: Reply<()>) {
        let mut awaited = self.awaited.locked();
        match &mut *awaited {
            Some(awaited) => awaited.push(AwaitedStop { key, stopped }),
            None => {
                drop(awaited);
                stopped.send(());
            }
        }
    }

    fn report_stops(&self) {
        let has_stopped = |stop: &mut AwaitedStop| !self.actors.contains(&stop.key);
        let stops: Vec<_> = match &mut *self.awaited.locked() {
            Some(awaited) => awaited.extract_if(.., has_stopped).collect(),
            None => Vec::new(),
        };
        for AwaitedStop { stopped, .. } in stops {
            stopped.send(());
        }
    }
}

/// Returns the path above the ingress actors of the keyed set `name`. No other actor is below it.
pub(super) fn ingress_parent(name: &str) -> String {
    format!("/$keyed/{name}/buckets")
}

/// The actor that has the name of a bucket, and passes each call to the actor of its key.
struct Ingress<M: RemoteMessage>(Arc<Actors<M>>);

impl<M: RemoteMessage> Ingress<M> {
    /// Starts the actor as a hosted address, so that a shutdown of the system does not stop it ahead
    /// of the handover.
    fn start(
        settings: &Settings,
        number: usize,
        actors: Arc<Actors<M>>,
    ) -> Result<ActorRef<KeyedCall<M>>, Failure> {
        let spec = HostSpec::new(format!("{}/{number}", ingress_parent(&settings.name)));
        let factory = move |_| ready(Ok(Some(Self(actors.clone()))));
        let observer = Arc::new(RetireOnExit::default());
        let system = settings.node.system();
        let (ingress, host) = system.host(spec, factory, observer.clone())?;
        *observer.0.locked() = Some(host.clone());
        host.start();
        Ok(ingress)
    }
}

impl<M: RemoteMessage> Actor for Ingress<M> {
    type Msg = KeyedCall<M>;
    type Error = Infallible;

    async fn handle(&mut self, call: Self::Msg, cx: &mut Context<Self>) -> Result<(), Infallible> {
        let travelling = Travelling::take(cx);
        self.0.deliver(call, travelling, || cx.myself());
        Ok(())
    }
}

#[derive(Default)]
struct RetireOnExit(Mutex<Option<HostHandle>>);

impl Observer for RetireOnExit {
    fn on_life(&self, event: Life) {
        if let Life::Exited { .. } | Life::StartFailed { .. } = event
            && let Some(host) = self.0.locked().take()
        {
            host.retire();
        }
    }
}
