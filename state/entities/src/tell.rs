//! The future of [`Entities::tell`](crate::Entities::tell).

use std::cell::Cell;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::task::coop;
use treewarden_runtime::TellError;

use crate::handle::Inner;
use crate::host::Order;

/// The future of [`Entities::tell`](crate::Entities::tell).
#[must_use = "an entity without room makes the sender wait: await it"]
pub struct Tell<'a, K, M>(Way<'a, K, M>);

enum Way<'a, K, M> {
    /// With the hash of its key.
    Direct(
        treewarden_runtime::Tell<'a, Order<K, M>>,
        &'a Inner<K, M>,
        u64,
    ),
    Later(Sending<'a, M>),
    /// It has gone elsewhere. Whoever never waits has to give others a turn now and then: the writer of the link first.
    Sent {
        is_charged: bool,
    },
}

/// So many messages that go elsewhere cost a task one unit of its budget, as remote tells do. With fewer, each write to the link would have fewer.
const MESSAGES_A_UNIT: u8 = 8;

thread_local! {
    static SENT: Cell<u8> = const { Cell::new(0) };
}

/// A message that has to wait, or to go elsewhere.
pub(crate) type Sending<'a, M> =
    Pin<Box<dyn Future<Output = Result<(), TellError<M>>> + Send + 'a>>;

impl<'a, K: Send + 'static, M: Send + 'static> Tell<'a, K, M> {
    #[inline(always)]
    pub(crate) fn direct(
        tell: treewarden_runtime::Tell<'a, Order<K, M>>,
        entities: &'a Inner<K, M>,
        hash: u64,
    ) -> Self {
        // It is queued already if there was room.
        entities.look_again(hash);
        Self(Way::Direct(tell, entities, hash))
    }

    pub(crate) fn sent() -> Self {
        let sent = (SENT.get() + 1) % MESSAGES_A_UNIT;
        SENT.set(sent);
        Self(Way::Sent {
            is_charged: sent == 0,
        })
    }

    #[cold]
    pub(crate) fn too_heavy(message: M) -> Self {
        let rejected = std::future::ready(Err(TellError::TooHeavy(message)));
        Self::later(Box::pin(rejected))
    }

    pub(crate) fn later(sending: Sending<'a, M>) -> Self {
        Self(Way::Later(sending))
    }
}

impl<K: Send + 'static, M: Send + 'static> Future for Tell<'_, K, M> {
    type Output = Result<(), TellError<M>>;

    #[inline(always)]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Way::Direct(tell, entities, hash) => {
                let polled = Pin::new(tell).poll(cx);
                entities.look_again(*hash);
                polled.map_err(|error| error.map(Order::into_message))
            }
            Way::Later(sending) => sending.as_mut().poll(cx),
            Way::Sent { is_charged } => {
                if *is_charged {
                    ready!(coop::poll_proceed(cx)).made_progress();
                }
                Poll::Ready(Ok(()))
            }
        }
    }
}

impl<K, M> fmt::Debug for Tell<'_, K, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Way::Direct(tell, ..) => tell.fmt(f),
            Way::Later(_) | Way::Sent { .. } => f.write_str("Tell(on its way)"),
        }
    }
}
