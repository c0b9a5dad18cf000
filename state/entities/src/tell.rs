//! The future of [`Entities::tell`](crate::Entities::tell).

use std::cell::Cell;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::task::coop;
use treewarden_runtime::TellError;

use crate::handle::Inner;
use crate::host::HostMessage;

/// The future of [`Entities::tell`](crate::Entities::tell).
#[must_use = "if the queue is full, the message is sent only when this is awaited"]
pub struct Tell<'a, K, M>(Route<'a, K, M>);

enum Route<'a, K, M> {
    /// Includes the hash of the key.
    Direct(
        treewarden_runtime::Tell<'a, HostMessage<K, M>>,
        &'a Inner<K, M>,
        u64,
    ),
    Later(Sending<'a, M>),
    /// The message was sent to another node. A sender that never waits must yield occasionally, so
    /// that the link's writer can run.
    Sent {
        is_charged: bool,
    },
}

/// This many remote messages cost one unit of the task's budget, as with remote references. A
/// smaller number would make the link's writes smaller.
const MESSAGES_A_UNIT: u8 = 8;

thread_local! {
    static SENT: Cell<u8> = const { Cell::new(0) };
}

/// The future of a message that must wait or go to another node.
pub(crate) type Sending<'a, M> =
    Pin<Box<dyn Future<Output = Result<(), TellError<M>>> + Send + 'a>>;

impl<'a, K: Send + 'static, M: Send + 'static> Tell<'a, K, M> {
    #[inline(always)]
    pub(crate) fn direct(
        tell: treewarden_runtime::Tell<'a, HostMessage<K, M>>,
        entities: &'a Inner<K, M>,
        hash: u64,
    ) -> Self {
        // If the mailbox had capacity, the message is already queued.
        entities.check_straggler(hash);
        Self(Route::Direct(tell, entities, hash))
    }

    pub(crate) fn sent() -> Self {
        let sent = (SENT.get() + 1) % MESSAGES_A_UNIT;
        SENT.set(sent);
        Self(Route::Sent {
            is_charged: sent == 0,
        })
    }

    #[cold]
    pub(crate) fn too_heavy(message: M) -> Self {
        let rejected = std::future::ready(Err(TellError::TooHeavy(message)));
        Self::later(Box::pin(rejected))
    }

    pub(crate) fn later(sending: Sending<'a, M>) -> Self {
        Self(Route::Later(sending))
    }
}

impl<K: Send + 'static, M: Send + 'static> Future for Tell<'_, K, M> {
    type Output = Result<(), TellError<M>>;

    #[inline(always)]
    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut self.0 {
            Route::Direct(tell, entities, hash) => {
                let polled = Pin::new(tell).poll(cx);
                entities.check_straggler(*hash);
                polled.map_err(|error| error.map(HostMessage::into_message))
            }
            Route::Later(sending) => sending.as_mut().poll(cx),
            Route::Sent { is_charged } => {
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
            Route::Direct(tell, ..) => tell.fmt(f),
            Route::Later(_) | Route::Sent { .. } => f.write_str("Tell(..)"),
        }
    }
}
