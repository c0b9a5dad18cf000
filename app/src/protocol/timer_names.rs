//! Keeps the timers of activities and of the app's schedules apart from those of handlers.
//!
//! A handler may use every name of up to [`TIMER_NAME_BYTES_MAX`] bytes, so internal names are longer.

pub(crate) const TIMER_NAME_BYTES_MAX: usize = 255;

/// The start of the names of the app's schedules.
const DECLARED: &str = "$schedule/";

/// Returns `text`, a slash, and as many spaces as an internal name needs.
pub(crate) fn internal(text: &str) -> String {
    [
        text,
        "/",
        &" ".repeat(TIMER_NAME_BYTES_MAX.saturating_sub(text.len())),
    ]
    .concat()
}

pub(crate) fn is_internal(timer: &str) -> bool {
    timer.len() > TIMER_NAME_BYTES_MAX
}

/// Returns the text of an [`internal`] name, or `None` for a name that a handler has chosen.
pub(crate) fn text_of(timer: &str) -> Option<&str> {
    Some(is_internal(timer).then_some(timer)?.rsplit_once('/')?.0)
}

/// Returns the name of the app's schedule that a timer stands for.
pub(crate) fn declared_name(timer: &str) -> Option<&str> {
    text_of(timer)?.strip_prefix(DECLARED)
}

/// Returns the timer of one of the app's schedules.
pub(crate) fn declared_timer(schedule: &str) -> String {
    internal(&[DECLARED, schedule].concat())
}
