//! Runs handlers. Each is polled in place, and is suspended only if it has to wait.
//!
//! A handler's future is built in a reused box, so a handler that is ready at once needs no
//! allocation. A handler that waits keeps its box and is polled when it is woken, and the next
//! handler gets another box. The future owns the entity, and returns it when it completes.

use std::any::type_name;
use std::future::{Future, poll_fn};
use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use futures_util::stream::{FuturesUnordered, Stream, StreamExt};
use tokio::runtime::Handle;
use treewarden_runtime::plumbing::erased;
use treewarden_runtime::plumbing::guest::Guest;
use treewarden_runtime::{ActorRef, Failure, Panic, TellError};

use super::background::BackgroundWork;
use super::message::HostMessage;
use crate::contain::{self, ContainedKey};
use crate::context::{Background, EntityContext};
use crate::entity::{EndReason, Entity};
use crate::key::{Key, ShardId};

/// The number of spare boxes that are kept for handlers that wait.
const SPARE_MAX: usize = 16;

/// The next thing for an entity to do.
pub(crate) enum Task<M> {
    Start,
    Handle(M),
    /// Like `Handle`, for the message of a reminder.
    Remind(M),
    /// Recovers from a failure of its background work.
    Repair(Failure),
    End(EndReason),
}

impl<M> Task<M> {
    #[inline]
    pub(super) fn work<E: Entity<Msg = M>>(&self, cx: &EntityContext<E>) -> Work {
        let label = |message| match contain::attempt(|| E::label(message)) {
            Ok(label) => label,
            Err(panic) => {
                contain::report(&cx.path(), "`Entity::label`", &panic);
                type_name::<M>()
            }
        };
        match self {
            Self::Start => Work::Starting,
            Self::Handle(message) => Work::Handling(label(message)),
            Self::Remind(message) => Work::Reminding(label(message)),
            Self::Repair(_) => Work::Handling("restart"),
            Self::End(EndReason::Displaced) => Work::Evicting,
            Self::End(_) => Work::Ending,
        }
    }
}

/// The result of a task, with the entity and its context.
pub(crate) struct Done<E: Entity> {
    pub(super) entity: E,
    pub(super) cx: EntityContext<E>,
    pub(super) task: DoneTask,
}

/// A completed handler and its result.
pub(super) type Outcome<E> = (HandlerId<<E as Entity>::Key>, Result<Done<E>, Panic>);

/// Work that has ended while the host stops.
pub(super) enum Ended<E: Entity> {
    Handler(Outcome<E>),
    /// The background work of the entity with this hash.
    Background(u64),
}

pub(super) enum DoneTask {
    Started(Result<(), Failure>),
    Handled(Result<(), Failure>),
    Repaired,
    Ended(EndReason),
}

/// The values that a task borrows. If the task panics or is cancelled, they are dropped one at a
/// time, so that a panic in a destructor cannot abort the process.
struct Lent<E: Entity> {
    parts: Option<(E, EntityContext<E>)>,
}

impl<E: Entity> Drop for Lent<E> {
    #[inline]
    fn drop(&mut self) {
        if self.parts.is_some() {
            self.abandon();
        }
    }
}

impl<E: Entity> Lent<E> {
    #[cold]
    fn abandon(&mut self) {
        let Some((entity, cx)) = self.parts.take() else {
            return;
        };
        let path = || cx.entities.path_of(&cx.key);
        contain::drop_value(&path, entity);
        if let Some(requests) = cx.requests {
            requests.abandon(&path);
        }
        contain::drop_key(cx.key);
    }
}

/// The reason of a stop, which may hold an error of the user. It is dropped like [`Lent`].
struct Ending {
    reason: Option<EndReason>,
    path: Option<Arc<str>>,
}

impl Drop for Ending {
    fn drop(&mut self) {
        if let Some(path) = &self.path {
            contain::drop_value(&|| path.clone(), self.reason.take());
        }
    }
}

/// Returns the future of one task. An `async fn` would store its arguments twice.
pub(crate) fn run<E: Entity>(
    entity: E,
    cx: EntityContext<E>,
    task: Task<E::Msg>,
) -> impl Future<Output = Done<E>> + Send + 'static {
    const LENT: &str = "the task takes its values only when it ends";
    // The guard is created outside the future, so it also covers a future that is never polled.
    let mut lent = Lent {
        parts: Some((entity, cx)),
    };

    async move {
        let (entity, cx) = lent.parts.as_mut().expect(LENT);
        let task = match task {
            // A reminder differs only in how its failure is counted, which `Work` records.
            Task::Handle(message) | Task::Remind(message) => {
                let handled = entity.handle(message, cx).await;
                DoneTask::Handled(handled.map_err(Into::into))
            }
            Task::Start => DoneTask::Started(entity.started(cx).await.map_err(Into::into)),
            Task::Repair(failure) => {
                entity.repair(failure, cx).await;
                DoneTask::Repaired
            }
            Task::End(reason) => {
                // The error in `Failed` is a value of the user. With a path, the guard catches a
                // panic of its destructor if this future is dropped during the hook.
                let mut ending = Ending {
                    path: matches!(reason, EndReason::Failed(_)).then(|| cx.path()),
                    reason: None,
                };
                entity.stopped(ending.reason.insert(reason), cx).await;
                DoneTask::Ended(ending.reason.take().expect(LENT))
            }
        };

        let (entity, cx) = lent.parts.take().expect(LENT);
        Done { entity, cx, task }
    }
}

type FutureBox<F> = Pin<Box<Option<F>>>;

/// The handlers of one host. `F` is the future that `R`, which is [`run`], returns.
pub(super) struct Handlers<E: Entity, F, R> {
    run: R,
    /// The box in which the next handler is built.
    place: FutureBox<F>,
    spare: Vec<FutureBox<F>>,
    waiting: FuturesUnordered<Waiting<E::Key, F>>,
    /// The number of suspended handlers.
    count: usize,
    background: FuturesUnordered<BackgroundWork>,
    alarm: Arc<Alarm<E::Key, E::Msg>>,
    waker: Waker,
}

/// Identifies a suspended handler.
#[derive(Debug)]
pub(super) struct HandlerId<K> {
    pub(super) hash: u64,
    pub(super) key: ContainedKey<K>,
    pub(super) work: Work,
}

/// The kind of task that an entity was running, for failure reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    Starting,
    /// A message with this label.
    Handling(&'static str),
    /// A reminder with this label.
    Reminding(&'static str),
    /// A stop for any reason other than eviction.
    Ending,
    /// A stop that `Lifecycle::leaving` counts while it waits.
    Evicting,
}

/// A suspended handler.
struct Waiting<K, F> {
    place: Option<FutureBox<F>>,
    guest: Guest,
    handler: Option<HandlerId<K>>,
}

/// A suspended handler that has completed.
struct Finished<K, F, D> {
    place: FutureBox<F>,
    handler: HandlerId<K>,
    done: Result<D, Panic>,
}

impl<E, F, R> Handlers<E, F, R>
where
    E: Entity,
    F: Future<Output = Done<E>>,
    R: Fn(E, EntityContext<E>, Task<E::Msg>) -> F,
{
    pub(super) fn new(run: R, host: ActorRef<HostMessage<E::Key, E::Msg>>) -> Self {
        let alarm = Arc::new(Alarm {
            is_raised: AtomicBool::new(false),
            is_queued: AtomicBool::new(false),
            host,
            runtime: Handle::current(),
        });
        Self {
            run,
            place: Box::pin(None),
            spare: Vec::new(),
            waiting: FuturesUnordered::new(),
            count: 0,
            background: FuturesUnordered::new(),
            waker: alarm.clone().into(),
            alarm,
        }
    }

    /// Returns the number of suspended handlers.
    #[inline]
    pub(super) fn waiting(&self) -> usize {
        self.count
    }

    /// Starts a task. Returns `None` if it is suspended; [`next`](Self::next) then returns its
    /// result.
    #[inline]
    pub(super) fn begin(
        &mut self,
        (hash, key, work): (u64, &E::Key, Work),
        guest: Guest,
        entity: E,
        cx: EntityContext<E>,
        task: Task<E::Msg>,
    ) -> Option<Result<Done<E>, Panic>> {
        self.place.set(Some((self.run)(entity, cx, task)));
        // A suspended handler is polled again at once, with a waker that notifies the host.
        let mut once = Context::from_waker(Waker::noop());
        match guest.poll(self.place.as_mut(), &mut once, has_failed) {
            Poll::Ready(done) => Some(done),
            Poll::Pending => {
                let handler = HandlerId {
                    hash,
                    key: ContainedKey::new(key.clone()),
                    work,
                };
                self.set_aside(guest, handler);
                None
            }
        }
    }

    #[cold]
    fn set_aside(&mut self, guest: Guest, handler: HandlerId<E::Key>) {
        let next = self.spare.pop().unwrap_or_else(|| Box::pin(None));
        self.waiting.push(Waiting {
            place: Some(mem::replace(&mut self.place, next)),
            guest,
            handler: Some(handler),
        });
        self.count += 1;
        self.alarm.is_raised.store(true, Ordering::SeqCst);
    }

    /// Returns whether a suspended handler may be able to continue.
    #[inline]
    pub(super) fn is_woken(&self) -> bool {
        self.alarm.is_raised.load(Ordering::Relaxed)
    }

    /// Rearms the alarm, so that the next wake notifies the host.
    pub(super) fn lower_alarm(&self) {
        self.alarm.is_raised.store(false, Ordering::SeqCst);
    }

    /// Records that the host has received the alarm's message.
    pub(super) fn note_woken(&self) {
        self.alarm.is_queued.store(false, Ordering::SeqCst);
    }

    /// Keeps the alarm raised, and queues its message behind the current mailbox contents.
    pub(super) fn poll_later(&self) {
        self.alarm.tell_host();
    }

    /// Makes the host poll again after the messages in its mailbox.
    pub(super) fn raise_alarm(&self) {
        self.waker.wake_by_ref();
    }

    /// Polls the woken handlers, and returns the next one that has completed.
    pub(super) fn next(&mut self) -> Option<Outcome<E>> {
        let mut cx = Context::from_waker(&self.waker);
        match Pin::new(&mut self.waiting).poll_next(&mut cx) {
            Poll::Ready(Some(finished)) => Some(self.take(finished)),
            Poll::Ready(None) | Poll::Pending => None,
        }
    }

    /// Adds the background work of the entity with this hash.
    pub(super) fn add_background(&mut self, hash: u64, work: Background) {
        self.background.push(BackgroundWork::new(hash, work));
        self.alarm.is_raised.store(true, Ordering::SeqCst);
    }

    /// Polls the woken background work, and returns the hash of an entity whose work has ended.
    pub(super) fn next_background(&mut self) -> Option<u64> {
        let mut cx = Context::from_waker(&self.waker);
        match self.background.poll_next_unpin(&mut cx) {
            Poll::Ready(hash) => hash,
            Poll::Pending => None,
        }
    }

    /// Waits until a handler or background work ends. Returns `None` if no handler is suspended.
    pub(super) async fn finish_one(&mut self) -> Option<Ended<E>> {
        poll_fn(|cx| {
            if let Poll::Ready(Some(hash)) = self.background.poll_next_unpin(cx) {
                return Poll::Ready(Some(Ended::Background(hash)));
            }
            let finished = self.waiting.poll_next_unpin(cx);
            finished.map(|finished| Some(Ended::Handler(self.take(finished?))))
        })
        .await
    }

    fn take(
        &mut self,
        finished: Finished<E::Key, F, Done<E>>,
    ) -> (HandlerId<E::Key>, Result<Done<E>, Panic>) {
        self.count -= 1;
        if self.spare.len() < SPARE_MAX {
            self.spare.push(finished.place);
        }
        (finished.handler, finished.done)
    }

    /// Cancels the suspended handlers of one shard, and returns them.
    pub(super) fn cut_off(&mut self, shard: ShardId) -> Vec<HandlerId<E::Key>> {
        let mut cut_off = Vec::new();
        for mut waiting in mem::take(&mut self.waiting) {
            let is_meant =
                |handler: &mut HandlerId<E::Key>| ShardId::of_hash(handler.hash) == shard;
            match waiting.handler.take_if(is_meant) {
                Some(handler) => cut_off.push(handler),
                None => self.waiting.push(waiting),
            }
        }
        self.count = self.waiting.len();
        self.raise_alarm();
        cut_off
    }
}

impl<E: Entity, F, R> Drop for Handlers<E, F, R> {
    /// Lets the background work finish in a task, so that callers still get their results.
    fn drop(&mut self) {
        if !self.background.is_empty() {
            let Alarm { host, runtime, .. } = &*self.alarm;
            let finishing = mem::take(&mut self.background).for_each(|_| async {});
            host.system().spawn_task(runtime, erased(finishing));
        }
    }
}

fn has_failed<E: Entity>(done: &Done<E>) -> bool {
    matches!(
        done.task,
        DoneTask::Started(Err(_)) | DoneTask::Handled(Err(_))
    )
}

// The future is pinned in its box.
impl<K, F> Unpin for Waiting<K, F> {}

impl<K, F, E> Future for Waiting<K, F>
where
    F: Future<Output = Done<E>>,
    E: Entity<Key = K>,
{
    type Output = Finished<K, F, Done<E>>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        const ENDED: &str = "a handler is not polled after completion";
        let Self { place, guest, .. } = &mut *self;
        let future = place.as_mut().expect(ENDED).as_mut();
        guest.poll(future, cx, has_failed).map(|done| Finished {
            place: self.place.take().expect(ENDED),
            handler: self.handler.take().expect(ENDED),
            done,
        })
    }
}

impl<K, F> Drop for Waiting<K, F> {
    /// Cancels the handler, because its host has stopped or its shard must move.
    fn drop(&mut self) {
        if let Some(place) = &mut self.place {
            self.guest.cut_off(place.as_mut());
        }
    }
}

/// Notifies the host that a handler can continue.
struct Alarm<K, M> {
    /// Whether the host has been notified, or will poll anyway.
    is_raised: AtomicBool,
    /// Whether the notification is in the host's mailbox.
    is_queued: AtomicBool,
    host: ActorRef<HostMessage<K, M>>,
    runtime: Handle,
}

impl<K: Key, M: Send + 'static> Wake for Alarm<K, M> {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.is_raised.swap(true, Ordering::SeqCst) {
            self.tell_host();
        }
    }
}

impl<K: Key, M: Send + 'static> Alarm<K, M> {
    fn tell_host(&self) {
        if self.is_queued.swap(true, Ordering::SeqCst) {
            return;
        }
        if let Err(TellError::Full(woken)) = self.host.try_tell(HostMessage::Woken) {
            // The host checks the alarm after each message that it handles, but all messages in the
            // full mailbox may have expired.
            let host = self.host.clone();
            self.runtime
                .spawn(erased(async move { drop(host.tell(woken).await) }));
        }
    }
}
