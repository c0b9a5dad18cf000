//! Shares the [`Attempts`] of a hedge with the calls that it runs.
//!
//! A hedge returns the error of its last attempt, whose type it does not know. A `Dependency` that
//! gives up therefore builds its error from its own attempts and those of the hedge, which it finds
//! in a thread-local cell that is set around each poll.

use std::cell::Cell;

use treewarden_base::attempts::Attempts;

thread_local! {
    static POLLED: Cell<Polled> = const {
        Cell::new(Polled { others: Attempts::NONE, own: Attempts::NONE })
    };
}

/// The attempt of a hedge that is being polled.
#[derive(Clone, Copy)]
struct Polled {
    /// The failed calls of the attempts that have ended. Outside a hedge, there are none.
    others: Attempts,
    /// The failed calls of this attempt.
    own: Attempts,
}

/// Adds a failed call to a surrounding hedge. Returns its attempts together with those of the
/// hedge's attempts that have failed.
pub(crate) fn exchange(call: Attempts) -> Attempts {
    let mut polled = POLLED.get();
    polled.own = polled.own.and(call);
    POLLED.set(polled);
    call.and(polled.others)
}

/// Polls an attempt, and adds the calls that fail in the meantime to `own`.
pub(super) fn scope<R>(others: Attempts, own: &mut Attempts, poll: impl FnOnce() -> R) -> R {
    // A hedge can run inside an attempt of another hedge.
    let outer = POLLED.get();
    POLLED.set(Polled {
        others: others.and(outer.others),
        own: Attempts::NONE,
    });

    let restore = Restore(outer);
    let polled = poll();
    *own = own.and(POLLED.get().own);
    drop(restore);
    polled
}

/// Returns to the outer attempt, also after a panic, and adds the inner attempt's calls to it.
struct Restore(Polled);

impl Drop for Restore {
    fn drop(&mut self) {
        self.0.own = self.0.own.and(POLLED.get().own);
        POLLED.set(self.0);
    }
}
