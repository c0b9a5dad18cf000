//! Lets the creator of a span learn that span's own `traceparent`. A subscriber layer that assigns
//! span IDs [announces](announce) it while the span is being created. Without such a layer, there
//! is no announcement.

use std::{
    cell::{Cell, RefCell},
    sync::Arc,
};

thread_local! {
    static LISTENS: Cell<bool> = const { Cell::new(false) };
    static ANNOUNCED: RefCell<Option<Arc<str>>> = const { RefCell::new(None) };
}

/// Announces the W3C `traceparent` for calls made inside the span that is being created. Layers
/// call this. `own` is called only if the span's creator needs the value.
pub fn announce(own: impl FnOnce() -> Arc<str>) {
    if LISTENS.get() {
        ANNOUNCED.set(Some(own()));
    }
}

/// Calls `make`, which creates one span, and returns its result and the announced `traceparent`.
pub fn announced<R>(make: impl FnOnce() -> R) -> (R, Option<Arc<str>>) {
    LISTENS.set(true);
    let made = make();
    LISTENS.set(false);
    (made, ANNOUNCED.take())
}
