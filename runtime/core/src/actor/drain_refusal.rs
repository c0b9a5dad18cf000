//! Tells a retry whether [`AskError::Dead`](crate::AskError::Dead) is final.
//!
//! A draining actor refuses asks with the same error as a stopped one, although its supervisor may
//! restart it. The ask notes that case in its thread, where [`noting_drains`] reads it after each
//! poll.

use std::{cell::Cell, future::poll_fn, pin::pin};

use treewarden_base::local::LocalExt;

use crate::actor::{cell::Core, reference::AddressState};

thread_local! {
    static MAY_RESTART: Cell<bool> = const { Cell::new(false) };
}

/// The output of [`noting_drains`].
#[derive(Debug)]
pub struct Noted<T> {
    /// The output of the future.
    pub output: T,
    /// Whether a local actor has refused an ask while it drained, and may be restarted.
    pub may_restart: bool,
}

/// Runs `asking`, and notes whether a draining actor has refused one of its asks.
pub async fn noting_drains<F: Future>(asking: F) -> Noted<F::Output> {
    let mut asking = pin!(asking);
    let mut may_restart = false;
    let output = poll_fn(|cx| {
        MAY_RESTART.store(false);
        let polled = asking.as_mut().poll(cx);
        may_restart |= MAY_RESTART.load();
        polled
    })
    .await;
    Noted {
        output,
        may_restart,
    }
}

/// Records that the closed mailbox of this address has refused an ask.
pub(super) fn note(core: &Core) {
    let is_live = matches!(
        core.state(),
        AddressState::Running | AddressState::Restarting
    );
    if is_live && core.is_supervised() {
        MAY_RESTART.store(true);
    }
}
