//! Calls whose deadline passes while they wait for credit.

use std::{
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};

use tokio::{
    runtime::{Builder, Runtime},
    time::sleep,
};
use treewarden_remote::{DeliveryError, RemoteRef};
use treewarden_runtime::{Actor, AskError, Failure};

use super::support::*;

const TIMEOUT: Duration = Duration::from_secs(3600);

/// Counts its messages, and never replies.
struct Counter {
    handled: Arc<AtomicU64>,
    held: Vec<Msg>,
}

impl Actor for Counter {
    type Msg = Msg;
    type Error = Failure;

    async fn handle(
        &mut self,
        msg: Msg,
        _: &mut treewarden_runtime::Context<Self>,
    ) -> Result<(), Failure> {
        self.handled.fetch_add(1, Ordering::SeqCst);
        self.held.push(msg);
        Ok(())
    }
}

/// A channel without credit. The nodes and the caller's clock advance only when the test runs them.
struct Congested {
    remote: RemoteRef<Msg>,
    handled: Arc<AtomicU64>,
    /// The number of messages that the actor has handled once it has received all tells.
    handled_before_call: u64,
    _nodes: [Node; 2],
    network: Runtime,
    /// The paused runtime that has the caller's timers.
    clock: Runtime,
}

impl Congested {
    fn new() -> Arc<Self> {
        let runtime = |is_paused| {
            let mut builder = Builder::new_current_thread();
            builder.enable_all().start_paused(is_paused);
            builder.build().unwrap()
        };
        let network = runtime(false);
        let handled = Arc::<AtomicU64>::default();
        let (nodes, remote) = network.block_on(async {
            let world = World::default();
            let a = Node::start(&world, "a").await;
            let b = Node::start(&world, "b").await;
            let counter = b.system.spawn(Counter {
                handled: handled.clone(),
                held: Vec::new(),
            });
            b.links.expose("counter", &counter).unwrap();
            let remote = a.remote(&b, "counter");
            soon(remote.deliver(Msg::Note(0))).await.unwrap();
            ([a, b], remote)
        });

        let mut handled_before_call = 1;
        while remote.try_tell(Msg::Note(0)).is_ok() {
            handled_before_call += 1;
        }
        Arc::new(Self {
            remote,
            handled,
            handled_before_call,
            _nodes: nodes,
            network,
            clock: runtime(true),
        })
    }

    /// Returns whether the actor has handled a message after the tells.
    fn has_handled_call(&self) -> bool {
        self.handled.load(Ordering::SeqCst) > self.handled_before_call
    }

    /// Polls `call` as on a thread that is preempted after it has found its message waiting, and
    /// before it checks its timer. In between, the message is handled and the deadline passes.
    fn preempt<T>(self: &Arc<Self>, call: impl Future<Output = T>) -> T {
        let _entered = self.clock.enter();
        let mut call = pin!(call);
        let mut poll = |waker: &Waker| call.as_mut().poll(&mut Context::from_waker(waker));

        // The second poll replaces the first waker in the wait queue, and then in the timer.
        let preemption = Waker::from(Arc::new(Preemption(self.clone())));
        assert!(poll(&preemption).is_pending());
        drop(preemption);
        match poll(Waker::noop()) {
            Poll::Ready(outcome) => outcome,
            Poll::Pending => panic!("the deadline has not passed during the poll"),
        }
    }
}

/// A waker that lets the nodes and the clock run when its last clone is dropped.
struct Preemption(Arc<Congested>);

#[allow(clippy::manual_noop_waker, reason = "its drop matters")]
impl Wake for Preemption {
    fn wake(self: Arc<Self>) {}
}

impl Drop for Preemption {
    fn drop(&mut self) {
        let channel = &self.0;
        channel
            .network
            .block_on(until(|| channel.has_handled_call()));
        channel.clock.block_on(async { sleep(2 * TIMEOUT).await });
    }
}

#[test]
fn ask_that_is_sent_as_it_times_out_is_not_safe_to_retry() {
    let channel = Congested::new();
    let answer = channel.preempt(async { channel.remote.ask(Msg::Hold).timeout(TIMEOUT).await });
    assert!(channel.has_handled_call());
    assert_eq!(answer, Err(AskError::Timeout.into()));
}

#[test]
fn delivery_that_is_sent_as_it_times_out_is_not_safe_to_retry() {
    let channel = Congested::new();
    let outcome =
        channel.preempt(async { channel.remote.deliver(Msg::Note(1)).timeout(TIMEOUT).await });
    assert!(channel.has_handled_call());
    assert!(
        matches!(outcome, Ok(()) | Err(DeliveryError::Unknown { .. })),
        "{outcome:?}"
    );
}

#[test]
fn calls_that_still_wait_at_their_deadline_are_withdrawn() {
    let channel = Congested::new();
    channel.clock.block_on(async {
        let answer = channel.remote.ask(Msg::Hold).timeout(TIMEOUT).await;
        assert_eq!(answer, Err(AskError::Expired.into()));

        let outcome = channel.remote.deliver(Msg::Note(1)).timeout(TIMEOUT).await;
        let reason = AskError::Expired.into();
        assert_eq!(
            outcome,
            Err(DeliveryError::NotHandled {
                attempts: 1,
                reason
            })
        );
    });

    // A further message would arrive after those of the calls.
    let delivered = channel.remote.deliver(Msg::Note(2));
    channel
        .network
        .block_on(async { soon(delivered).await.unwrap() });
    assert_eq!(
        channel.handled.load(Ordering::SeqCst),
        channel.handled_before_call + 1
    );
}
