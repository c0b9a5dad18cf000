//! How whoever makes a span learns which trace parent the span itself is: a layer of the subscriber that gives identities to spans
//! [announces](announce) it while the span is made. Without such a layer nobody does.

use std::{
    cell::{Cell, RefCell},
    sync::Arc,
};

thread_local! {
    static LISTENS: Cell<bool> = const { Cell::new(false) };
    static ANNOUNCED: RefCell<Option<Arc<str>>> = const { RefCell::new(None) };
}

/// For layers, while a span is made: what that span calls has this W3C `traceparent`. `own` is called only if somebody wants to know.
pub fn announce(own: impl FnOnce() -> Arc<str>) {
    if LISTENS.get() {
        ANNOUNCED.set(Some(own()));
    }
}

/// Calls `make`, which makes one span, and returns what was announced of it.
pub fn announced<R>(make: impl FnOnce() -> R) -> (R, Option<Arc<str>>) {
    LISTENS.set(true);
    let made = make();
    LISTENS.set(false);
    (made, ANNOUNCED.take())
}
