//! Tests of the order in which waiting senders are woken.

use std::sync::atomic::{AtomicU32, Ordering};
use std::task::{Poll, Wake, Waker};

use super::*;

/// The woken senders as decimal digits: 12 means the first sender and then the second.
#[derive(Default)]
struct Woken(AtomicU32);

struct Sender(u32, Arc<Woken>);

impl Wake for Sender {
    fn wake(self: Arc<Self>) {
        let woken = &self.1.0;
        woken.store(10 * woken.load(Ordering::SeqCst) + self.0, Ordering::SeqCst);
    }
}

/// Fills a queue, adds three waiting senders, and pops without pausing until they are served.
fn check(then: impl FnOnce(&Queue<u32>, &mut Consumer<'_, u32>, [WaitKey; 3], &dyn Fn() -> u32)) {
    const CAPACITY: u32 = 100;
    let queue = queue_of(&Mailbox::bounded(CAPACITY as usize));
    for value in 0..CAPACITY {
        assert_eq!(queue.try_push(value), Ok(Pushed::Queued));
    }
    let woken = Arc::<Woken>::default();
    let keys = [1, 2, 3].map(|number| {
        let waker = Waker::from(Arc::new(Sender(number, woken.clone())));
        match queue.join_wait(CAPACITY + number, &waker) {
            Ok(Joined::Waiting(key)) => key,
            other => panic!("expected to wait, got {other:?}"),
        }
    });
    let mut consumer = queue.consume().expect("no other consumer");
    while woken.0.load(Ordering::SeqCst) == 0 {
        assert!(consumer.pop().is_some(), "nobody was served");
    }
    then(&queue, &mut consumer, keys, &|| {
        woken.0.load(Ordering::SeqCst)
    });
}

#[test]
fn served_sender_wakes_the_next_when_polled_or_cancelled() {
    check(|queue, _, [first, second, third], woken| {
        assert_eq!(woken(), 1);
        assert_eq!(queue.poll_wait(&first, Waker::noop()), Poll::Ready(Ok(())));
        assert_eq!(woken(), 12);
        assert_eq!(queue.cancel_wait(&second), None, "its message is queued");
        assert_eq!(woken(), 123);
        assert_eq!(queue.poll_wait(&third, Waker::noop()), Poll::Ready(Ok(())));
        assert_eq!(woken(), 123);
    });
}

#[test]
fn pausing_consumer_wakes_all_remaining_served_senders() {
    check(|_, consumer, _, woken| {
        consumer.publish();
        assert_eq!(woken(), 123);
    });
    check(|_, consumer, _, woken| {
        while consumer.pop().is_some() {}
        assert!(consumer.park());
        assert_eq!(woken(), 123);
    });
}

#[test]
fn close_wakes_all_served_senders() {
    check(|queue, _, _, woken| {
        queue.close();
        assert_eq!(woken(), 123);
    });
}
