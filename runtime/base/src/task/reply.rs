//! Waiting for the reply of a task that receives its requests through a tokio channel.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;

use tokio::sync::oneshot;

/// Waits for the reply to a queued request. Returns `None` if the task ends without sending it.
///
/// `closed` is the `closed()` future of the queue's sender. The task must send its replies before it
/// drops the queue's receiver.
///
/// Awaiting `reply` alone can hang. A request that races with the end of the task can enter the
/// queue after the receiver has been dropped. That request, and with it the sender of the reply,
/// then lives as long as the caller's own handle of the queue.
pub async fn reply_unless_closed<T>(
    mut reply: oneshot::Receiver<T>,
    closed: impl Future<Output = ()>,
) -> Option<T> {
    let mut closed = pin!(closed);
    poll_fn(|cx| {
        if let Poll::Ready(reply) = Pin::new(&mut reply).poll(cx) {
            return Poll::Ready(reply.ok());
        }

        // The task may have replied and ended since the reply was polled.
        closed.as_mut().poll(cx).map(|()| reply.try_recv().ok())
    })
    .await
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Waker};

    use tokio::sync::mpsc;

    use super::*;

    fn poll_once<T>(future: impl Future<Output = T>) -> Poll<T> {
        pin!(future).poll(&mut Context::from_waker(Waker::noop()))
    }

    #[test]
    fn request_that_enters_a_dropped_queue_gets_no_reply() {
        let (queue, requests) = mpsc::channel(1);
        let (request, mut reply) = oneshot::channel::<u8>();
        let slot = queue.try_reserve().unwrap();
        drop(requests);
        slot.send(request);

        assert_eq!(poll_once(&mut reply), Poll::Pending);
        let outcome = poll_once(reply_unless_closed(reply, queue.closed()));
        assert_eq!(outcome, Poll::Ready(None));
    }

    #[test]
    fn reply_that_is_sent_as_the_queue_closes_is_returned() {
        let (request, reply) = oneshot::channel();
        let closed = async { request.send(7).unwrap() };

        let outcome = poll_once(reply_unless_closed(reply, closed));
        assert_eq!(outcome, Poll::Ready(Some(7)));
    }
}
