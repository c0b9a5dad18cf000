//! The second pass of a publish, which waits concurrently for the subscribers that were full.

use std::future::poll_fn;
use std::ops::ControlFlow;
use std::pin::pin;
use std::task::Poll;
use std::{mem, vec};

use super::cleanup::clean_up;
use super::offer::{Offered, Owed, SLICE, WHOLE_MAX};
use super::{Published, Topic};
use crate::message::error::TellError;
use crate::patterns::router::FanOut;

/// The result of a tell to a full subscriber.
struct Waited<T> {
    owed: Owed<T>,
    /// `None` if the subscription has ended first.
    told: Option<Result<(), TellError<()>>>,
}

/// The waits of one publish. Dropping it withdraws them.
struct Waits<T: Send + 'static, A: Send + 'static> {
    untold: vec::IntoIter<Owed<T>>,
    tells: FanOut<(), A>,
}

impl<T: Send + 'static, A: Send + 'static> Drop for Waits<T, A> {
    fn drop(&mut self) {
        if self.untold.len() + self.tells.pending() <= WHOLE_MAX {
            return;
        }
        let mut untold = mem::take(&mut self.untold);
        let mut tells = mem::take(&mut self.tells);
        clean_up(Box::new(move || {
            tells.drop_slice(SLICE) || untold.nth(SLICE - 1).is_some()
        }));
    }
}

impl<T: Clone + Send + 'static> Topic<T> {
    /// Waits for the full subscribers of the first pass, and adds them to its counts.
    pub(super) async fn wait_for_full(&self, offered: Offered<T>, message: T) -> Published {
        let mut published = offered.published;
        let mut waits = Waits {
            untold: offered.full.into_iter(),
            tells: FanOut::default(),
        };

        poll_fn(move |cx| {
            let Waits { untold, tells } = &mut waits;
            let unstarted = untold.map(|owed| ((), tell(owed, message.clone())));
            let polled = tells.poll(cx, unstarted, |(), waited| {
                self.count(waited, &mut published);
                ControlFlow::Continue(())
            });
            polled.map(|()| published)
        })
        .await
    }

    fn count(&self, Waited { mut owed, told }: Waited<T>, published: &mut Published) {
        owed.is_settled = true;
        let subscriber = &owed.subscriber;
        match told {
            // It counts nowhere, like a subscriber that has left before the first pass.
            None => {}
            Some(Ok(())) => published.delivered += 1,
            Some(Err(TellError::Gone(()))) => {
                self.inner.remove(subscriber.number);
                published.unsubscribed += 1;
                self.miss(subscriber);
            }
            Some(Err(_)) => {
                published.missed += 1;
                self.miss(subscriber);
            }
        }
    }
}

/// Tells a subscriber, and waits for capacity until its subscription ends.
async fn tell<T: Send + 'static>(owed: Owed<T>, message: T) -> Waited<T> {
    let told = {
        let mut telling = owed.subscriber.recipient.tell(message);
        let mut ended = pin!(owed.subscriber.status.ended());
        poll_fn(|cx| match telling.as_mut().poll(cx) {
            Poll::Ready(told) => Poll::Ready(Some(told)),
            Poll::Pending => ended.as_mut().poll(cx).map(|()| None),
        })
        .await
    };
    Waited { owed, told }
}
