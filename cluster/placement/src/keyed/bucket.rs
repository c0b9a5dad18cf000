//! [`Bucket`]: one bucket on one host, from its opening until its [handover](crate::handover) has ended.
//!
//! It closes by withdrawing its name and draining its ingress actor, which includes the calls that other
//! nodes have accepted. The coordinator then assigns it to a host, and that host claims it.

use std::{
    convert::Infallible,
    future::ready,
    sync::{Arc, Mutex},
};

use tokio::{
    sync::{oneshot, watch},
    time::timeout,
};
use treewarden_base::{sync::MutexExt, task};
use treewarden_cluster::{
    internal::{KeyedCall, bucket_name},
    remote::RemoteMessage,
    singleton::Term,
};
use treewarden_runtime::{
    Actor, ActorRef, Context, Failure, StopCause, host::HostSpec, plumbing::guest::Travelling,
};

use super::{
    Settings,
    actors::{Actors, Spawner},
    protocol::{Order, only},
};
use crate::{
    handover::{
        self, Inheritance, Outbox, Predecessor, Request, SEEK_TIMEOUT, Seat, Step, Subject, Times,
        Work,
    },
    log_limit::log_limited,
    succession::until_no_candidate,
};

/// Why a bucket closes. A later variant overrides an earlier one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Closing {
    /// The coordinator moves it, and returns it if no other host takes it.
    Reassigned,
    HostStops,
    /// Another host has it open too, and will not claim it.
    Duplicate,
    Deposed,
}

pub(super) struct Bucket<M: RemoteMessage> {
    settings: Arc<Settings>,
    /// The cluster-wide name of the ingress actor.
    name: String,
    /// The revision of the host at which it opened this bucket.
    pub(super) opened_at: u64,
    pub(super) actors: Arc<Actors<M>>,
    pub(super) outbox: Arc<Outbox>,
    ingress: ActorRef<KeyedCall<M>>,
    closing: watch::Sender<Option<Closing>>,
    /// Dropping it cancels the handover.
    handover: Mutex<Option<oneshot::Sender<Infallible>>>,
}

impl<M: RemoteMessage> Bucket<M> {
    pub(super) fn open(
        settings: &Arc<Settings>,
        spawner: &Spawner<M>,
        (number, opened_at): (usize, u64),
        order: &Order,
        term: Term,
    ) -> Result<Arc<Self>, Failure> {
        settings.provider.mark_held();
        let is_new = order.unused & only(number) != 0;
        let inheritance = Inheritance::new(&settings.provider, number, is_new);
        let actors = Actors::new(settings, spawner, &inheritance, term);

        // A call can arrive as soon as the name exists, and must find the predecessors.
        let predecessors = order.predecessors.iter();
        for host in predecessors.filter(|host| host.buckets & only(number) != 0) {
            inheritance.claim(Predecessor {
                node: host.node.clone(),
                revision: host.revision,
            });
        }
        Self::with_actors(settings, actors, number, opened_at)
    }

    /// Returns a bucket that takes the place of this [unclaimed](Self::is_unclaimed) one.
    pub(super) fn reopen(&self, number: usize, opened_at: u64) -> Result<Arc<Self>, Failure> {
        let bucket = Self::with_actors(&self.settings, self.actors.clone(), number, opened_at)?;
        *self.handover.locked() = None;
        self.actors.set_seeking(false);
        Ok(bucket)
    }

    fn with_actors(
        settings: &Arc<Settings>,
        actors: Arc<Actors<M>>,
        number: usize,
        opened_at: u64,
    ) -> Result<Arc<Self>, Failure> {
        let spec = HostSpec::new(format!("{}/{number}", ingress_parent(&settings.name)));
        let for_ingress = actors.clone();
        let factory = move |_| ready(Ok(Some(Ingress(for_ingress.clone()))));
        let ingress = handover::start_hosted(settings.node.system(), spec, factory)?;

        let name = bucket_name(&settings.name, number);
        if let Err(error) = settings.node.groups().register(&name, &ingress) {
            ingress.kill();
            return Err(error.into());
        }
        Ok(Arc::new(Self {
            settings: settings.clone(),
            name,
            opened_at,
            outbox: Outbox::new(&actors.inheritance),
            actors,
            ingress,
            closing: watch::Sender::default(),
            handover: Mutex::default(),
        }))
    }

    pub(super) fn is_open(&self) -> bool {
        self.closing.borrow().is_none() && !self.ingress.is_gone()
    }

    /// Returns whether it has been reassigned, and its actors only wait for an heir.
    pub(super) fn is_unclaimed(&self) -> bool {
        *self.closing.borrow() == Some(Closing::Reassigned)
            && self.ingress.is_gone()
            && !self.outbox.is_claimed()
            && self.actors.is_seeking()
    }

    /// Starts the handover, unless it is under way.
    pub(super) fn close(self: &Arc<Self>, reason: Closing) {
        let mut was_open = false;
        self.closing.send_modify(|closing| {
            was_open = closing.is_none();
            *closing = Some(reason).max(*closing);
        });
        if was_open {
            self.settings.node.groups().unregister(&self.name);
            self.ingress.drain();
            self.actors.set_seeking(true);
            self.hand_over();
        }
        if reason == Closing::Deposed {
            self.ingress.kill();
            self.actors.interrupt(StopCause::Deposed);
        }
    }

    fn hand_over(self: &Arc<Self>) {
        let (handover, cancelled) = oneshot::channel();
        *self.handover.locked() = Some(handover);

        let bucket = self.clone();
        let times = Times {
            start: self.settings.start_timeout,
            shutdown: self.settings.shutdown_timeout,
            is_supervised: false,
        };
        task::detach(async move {
            tokio::select! {
                biased;
                _ = cancelled => {}
                () = handover::run(&*bucket, &bucket.outbox, times) => {}
            }
        });
    }

    pub(super) fn kill(self: &Arc<Self>) {
        self.close(Closing::Deposed);
        self.actors.kill();
    }

    async fn until_closing(&self, reason: Closing) {
        let mut closing = self.closing.subscribe();
        let _ = closing.wait_for(|closing| *closing >= Some(reason)).await;
    }

    /// Handles the request of a predecessor or a successor.
    pub(super) fn handle(self: Arc<Self>, Request { from, subject, .. }: Request) {
        match subject {
            Subject::Invite(accepted) => accepted.send(false),
            Subject::Claim { ended, .. } => self.outbox.claim(from, Some(ended)),
            Subject::Batch(batch, taken) => taken.send(self.actors.inherit(&from.node, batch)),
            Subject::WhenStopped { key, stopped, .. } => {
                let asker = from.node.clone();
                self.outbox.claim(from, None);
                task::detach(async move {
                    let has_left = async {
                        self.actors.inheritance.wait_for(&key, None).await;
                        self.outbox.has_left(&key).await;
                    };
                    tokio::select! {
                        biased;
                        () = self.outbox.ended() => {}
                        () = has_left => {}
                    }
                    stopped.send(self.outbox.is_whole_for(&asker));
                });
            }
        }
    }
}

impl<M: RemoteMessage> Seat for Bucket<M> {
    fn name(&self) -> &str {
        &self.name
    }

    fn seek(&self, is_first: bool) -> Work<'_> {
        Box::pin(async move {
            if is_first {
                self.until_closing(Closing::HostStops).await;
            }
            let is_duplicate = *self.closing.borrow() == Some(Closing::Duplicate);
            if is_duplicate || (is_first && self.actors.have_nothing_to_move()) {
                return;
            }

            // Each host runs a coordinator, and stops it first.
            let Settings {
                name, node, config, ..
            } = &*self.settings;
            let deserted = until_no_candidate(node, name, config.role.as_ref(), &|_| true);
            if timeout(SEEK_TIMEOUT, deserted).await.is_err() {
                log_limited!(
                    self.settings.provider,
                    warn,
                    "no other host has taken over a bucket in time, so its keys stop without an heir",
                    keyed = &**name
                );
            }
        })
    }

    fn perform(&self, step: Step, cause: StopCause) -> Work<'_> {
        let actors = &self.actors;
        Box::pin(async move {
            match step {
                Step::Close | Step::Seek => _ = self.ingress.closed().await,
                // The coordinator needs the name withdrawn before it can find an heir.
                Step::Linger => {}
                Step::Start => {
                    actors.leave(&self.outbox, cause);
                    actors.inheritance.until_complete().await;
                    actors.until_started().await;
                }
                Step::Drain => {
                    actors.leave(&self.outbox, cause);
                    actors.until_empty().await;
                }
                Step::SetAside => {
                    actors.set_aside();
                    actors.until_stopped().await;
                }
                Step::Stop => {
                    actors.interrupt(cause);
                    actors.until_stopped().await;
                }
                Step::Kill => {
                    actors.kill_running();
                    actors.until_stopped().await;
                }
                Step::Deliver => {
                    actors.inheritance.until_complete().await;
                    actors.give_up_waiting();
                }
            }
        })
    }

    fn report_overdue(&self, step: Step, cause: StopCause) {
        let provider = &self.settings.provider;
        let (keyed, actors) = (&*provider.name, self.actors.count());
        match (step, cause) {
            (Step::Drain, StopCause::ShutDown) => log_limited!(
                provider,
                warn,
                "actors without an heir did not finish their calls within the `shutdown_timeout`; \
                 their queued tells become dead letters",
                keyed,
                actors
            ),
            (Step::SetAside, _) => log_limited!(
                provider,
                warn,
                "actors did not finish their handlers and deferred replies in the time of a move",
                keyed,
                actors
            ),
            (Step::Stop, _) => log_limited!(
                provider,
                warn,
                "actors did not stop within the `shutdown_timeout` of a handover, and are killed",
                keyed,
                actors
            ),
            _ => {}
        }
    }

    fn deposed(&self) -> Work<'_> {
        Box::pin(self.until_closing(Closing::Deposed))
    }
}

/// Returns the path above the ingress actors of the keyed set `name`. No other actor is below it.
pub(super) fn ingress_parent(name: &str) -> String {
    format!("/$keyed/{name}/buckets")
}

/// The actor that has the name of a bucket, and passes each call to the actor of its key.
struct Ingress<M: RemoteMessage>(Arc<Actors<M>>);

impl<M: RemoteMessage> Actor for Ingress<M> {
    type Msg = KeyedCall<M>;
    type Error = Infallible;

    async fn handle(&mut self, call: Self::Msg, cx: &mut Context<Self>) -> Result<(), Infallible> {
        let travelling = Travelling::take(cx);
        self.0.deliver(call, travelling, || cx.myself());
        Ok(())
    }
}
