//! Keeps the timers of activities and of the app's schedules apart from those of handlers.
//!
//! A handler may use every name of up to [`TIMER_NAME_BYTES_MAX`] bytes, so internal names are longer.

pub(crate) const TIMER_NAME_BYTES_MAX: usize = 255;

/// Returns `text`, a slash, and as many spaces as an internal name needs.
pub(super) fn internal(text: &str) -> String {
    [
        text,
        "/",
        &" ".repeat(TIMER_NAME_BYTES_MAX.saturating_sub(text.len())),
    ]
    .concat()
}

pub(super) fn is_internal(timer: &str) -> bool {
    timer.len() > TIMER_NAME_BYTES_MAX
}

/// Returns the text of an [`internal`] name, or `None` for a name that a handler has chosen.
pub(super) fn text_of(timer: &str) -> Option<&str> {
    Some(is_internal(timer).then_some(timer)?.rsplit_once('/')?.0)
}
