//! Closes a connection from outside the task that serves it.
//!
//! axum runs each connection in a task that the caller cannot abort. The task ends when its I/O
//! fails, so the connection's stream checks an [`Abort`] in every read and write.

use std::{
    io,
    sync::atomic::{AtomicBool, Ordering},
    task::{Context, Poll},
};

use futures_util::task::AtomicWaker;

/// The abort signal of one connection.
#[derive(Debug, Default)]
pub(crate) struct Abort {
    is_set: AtomicBool,
    /// The halves of an upgraded connection may be in different tasks.
    wakers: [AtomicWaker; 2],
}

/// The half of a connection that is polled.
#[derive(Clone, Copy)]
pub(crate) enum Half {
    Read,
    Write,
}

impl Abort {
    /// Makes all current and later I/O on the connection fail.
    pub(crate) fn abort(&self) {
        self.is_set.store(true, Ordering::SeqCst);
        self.wakers.iter().for_each(AtomicWaker::wake);
    }

    /// Polls an I/O operation, unless the connection was aborted.
    pub(crate) fn poll<T>(
        &self,
        half: Half,
        cx: &mut Context<'_>,
        operation: impl FnOnce(&mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if !self.is_set.load(Ordering::SeqCst) {
            if let ready @ Poll::Ready(_) = operation(cx) {
                return ready;
            }
            self.wakers[half as usize].register(cx.waker());
            if !self.is_set.load(Ordering::SeqCst) {
                return Poll::Pending;
            }
        }
        Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()))
    }
}
