//! Passes the doubt of a failed attempt, the fact that it may have taken effect, to the others.
//!
//! A hedge returns only its last error. It cannot inspect the errors, whose type is unknown, and it
//! cannot keep an earlier one, which may not be `Send`. A `Dependency` that gives up therefore
//! exchanges its doubt with the hedge, through a thread-local cell that is set around each poll.

use std::cell::Cell;

thread_local! {
    /// The doubt of the attempt that is being polled. Outside a hedge, `inherited` is false.
    static POLLED: Cell<Doubt> = const { Cell::new(Doubt { inherited: false, own: false }) };
}

#[derive(Clone, Copy)]
struct Doubt {
    /// Whether another attempt has failed, and may have taken effect.
    inherited: bool,
    /// Whether a call of this attempt has failed, and may have taken effect.
    own: bool,
}

/// Records the doubt of a failed call. Returns whether that call, or a failed attempt of a
/// surrounding hedge, may have taken effect.
pub(crate) fn exchange(maybe_handled: bool) -> bool {
    let mut doubt = POLLED.get();
    doubt.own |= maybe_handled;
    POLLED.set(doubt);
    maybe_handled || doubt.inherited
}

/// Polls an attempt, whose calls inherit this doubt. Sets `own` if one of them fails in doubt.
pub(super) fn scope<R>(inherited: bool, own: &mut bool, poll: impl FnOnce() -> R) -> R {
    // A hedge can run inside an attempt of another hedge.
    let outer = POLLED.get();
    POLLED.set(Doubt {
        inherited: inherited || outer.inherited,
        own: false,
    });

    let restore = Restore(outer);
    let polled = poll();
    *own |= POLLED.get().own;
    drop(restore);
    polled
}

/// Returns to the outer attempt, also after a panic, and adds the inner attempt's doubt to it.
struct Restore(Doubt);

impl Drop for Restore {
    fn drop(&mut self) {
        self.0.own |= POLLED.get().own;
        POLLED.set(self.0);
    }
}
