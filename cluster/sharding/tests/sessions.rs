//! A node whose session has expired serves no stale read.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use futures_util::future::join;
use tokio::sync::{mpsc, oneshot};
use treewarden_entities::Entities;
use treewarden_runtime::{AskError, Reply, TellError};
use treewarden_sharding::range_of;

use crate::lab::{CounterMsg, Lab, Part, SAFETY_NET, soon, until};

const KEY: u64 = 7;

/// Starts the owner of [`KEY`], and a node that has no session until it [`takes_over`].
async fn start(lab: &Lab) -> (Part, Part) {
    let start = async |name, seeds: &[&Part], is_cut| {
        let is_cut = Arc::new(AtomicBool::new(is_cut));
        let config = lab.config(&is_cut).balance_after(100 * SAFETY_NET);
        let part = lab.start_with(name, seeds, config, is_cut).await;
        until(async || part.counters.ask(&KEY, CounterMsg::Where).await.ok()).await;
        part
    };
    let a = start("a", &[], false).await;
    let b = start("b", &[&a], true).await;
    (a, b)
}

/// Lets `part` take over [`KEY`], and returns its fencing token.
async fn takes_over(part: &Part) -> u64 {
    part.cut_off(false);
    let name = part.node.id().name.to_string();
    until(async || (part.sharding.locate(&KEY).owner.as_ref() == Some(&name)).then_some(())).await;
    until(async || part.counters.ask(&KEY, CounterMsg::Token).await.ok()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_paused_owner_does_not_handle_the_requests_that_wait_for_it() {
    let (old, new) = start(&Lab::with_session(Duration::from_secs(2))).await;
    let resume = old.pause().await;
    let token = takes_over(&new).await;

    // A reply inside a tell has no guard, so only the check before the handler protects it.
    let (replies, replied) = oneshot::channel();
    let reply = Reply::from_fn(move |token| replies.send(token).unwrap());
    soon(old.counters.tell(&KEY, CounterMsg::Token(reply)))
        .await
        .unwrap();
    drop(resume);
    let read = soon(replied).await.unwrap();
    assert!(
        read.is_err() || read.is_ok_and(|read| read >= token),
        "{read:?} after {token}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reply_that_is_released_after_the_session_is_an_error() {
    let lab = Lab::with_session(Duration::from_secs(2));
    let (old, new) = start(&lab).await;
    let asks = join(
        old.counters.ask(&KEY, CounterMsg::Defer),
        new.counters.ask(&KEY, CounterMsg::Defer),
    );
    let releases = async {
        let replies = until(async || lab.record.take_deferred(2)).await;
        old.cut_off(true);
        takes_over(&new).await;
        replies.into_iter().for_each(|reply| reply.send(()));
    };
    let ((local, remote), ()) = soon(join(asks, releases)).await;
    assert_eq!([local, remote], [Err(AskError::Disconnected); 2]);
}

/// Sends a message from inside its wake-up, like a thread that runs before its waker continues.
struct Repeater {
    counters: Entities<u64, CounterMsg>,
    results: mpsc::UnboundedSender<Result<(), TellError<CounterMsg>>>,
}

impl Wake for Repeater {
    fn wake(self: Arc<Self>) {
        let result = self.counters.try_tell(&KEY, CounterMsg::Nap);
        assert!(self.results.send(result).is_ok());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_call_that_a_failover_wakes_does_not_go_to_the_lost_owner() {
    let (old, new) = start(&Lab::with_session(Duration::from_secs(2))).await;
    new.cut_off(false);
    until(async || new.sharding.report().has_session.then_some(())).await;

    // The first call may precede the invalidation for the new session. The second caches the route.
    for _ in 0..2 {
        until(async || new.counters.ask(&KEY, CounterMsg::Where).await.ok()).await;
    }
    let _resume = old.pause().await;

    let (results, mut repeated) = mpsc::unbounded_channel();
    let counters = new.counters.clone();
    let waker = Waker::from(Arc::new(Repeater { counters, results }));
    let mut failover = new.sharding.failover(range_of(&KEY));
    let polled = failover.as_mut().poll(&mut Context::from_waker(&waker));
    assert!(polled.is_pending());

    // The next owner has not opened the range yet, so only the lost one could take the message.
    let result = soon(repeated.recv()).await.unwrap();
    assert!(matches!(result, Err(TellError::Full(_))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn release_without_a_response_does_not_stop_the_next_coordinator() {
    let mut lab = Lab::with_session(Duration::from_secs(2));
    lab.hangs_in_releases = true;
    let (old, new) = start(&lab).await;
    old.kill();
    takes_over(&new).await;
}
