//! Converts a caught panic into a [`Panic`], and provides the hook that records its location.
//!
//! Only [`record_panic_locations`] installs the hook. Without it, a panic has only its message.
//!
//! A panic in an actor is *deferred*. The previous hook, which would print all the executor's frames,
//! is not called. The panic is instead reported at the end of the poll, where the actor's path is
//! known. A second panic may abort the process before that. It therefore prints the first panic
//! immediately, and is then printed as usual.
//!
//! The `frames` module selects the useful frames of a backtrace, and `contain` isolates the values
//! of users.

pub(crate) mod contain;
mod frames;

use std::{
    any::Any,
    backtrace::{Backtrace, BacktraceStatus},
    cell::{Cell, RefCell},
    env, fmt,
    panic::{self, PanicHookInfo},
    sync::{Arc, Once},
};

pub(crate) use self::contain::{Contained, Owner, contain};
use crate::{failure::exit::Panic, message::scope};

#[derive(Clone)]
struct PanicSite {
    location: String,
    backtrace: Option<Arc<Backtrace>>,
}

/// A panic that has not been reported yet.
struct Deferred {
    message: String,
    site: Option<PanicSite>,
}

thread_local! {
    static LAST: RefCell<Option<PanicSite>> = const { RefCell::new(None) };
    static DEFERRED: Cell<Option<Deferred>> = const { Cell::new(None) };
}

/// Records where each panic of this process happens, so that exit reasons include the location.
///
/// This installs a panic hook, which is process-wide, in front of the existing hook. Calling it
/// again does nothing. Backtraces are captured only if the standard library's own switch
/// (`RUST_BACKTRACE`) asks for them.
///
/// A panic in an actor is then reported once, as a `tracing` event at level `ERROR` with the path
/// of the actor. If there is a backtrace, the event includes its frames, except those of the
/// standard library, tokio and Treewarden. If no subscriber enables the event, the same text is
/// printed to standard error. The previous hook is not called for such a panic.
///
/// The previous hook is still called for panics outside actors, and for all panics if
/// `RUST_BACKTRACE` is `full`.
pub fn record_panic_locations() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let next = panic::take_hook();
        let holds = cfg!(panic = "unwind")
            && env::var_os("RUST_BACKTRACE").is_none_or(|switch| switch != "full");
        panic::set_hook(Box::new(move |info| {
            let backtrace = Backtrace::capture();
            let is_captured = backtrace.status() == BacktraceStatus::Captured;
            let backtrace = is_captured.then(|| Arc::new(backtrace));
            let site = info.location().map(|location| PanicSite {
                location: location.to_string(),
                backtrace,
            });
            // While the thread's locals are being destroyed, there is no actor to report to.
            let _ = LAST.try_with(|last| last.replace(site.clone()));
            if !(holds && hold(info, site)) {
                next(info);
            }
        }));
    });
}

/// Holds a panic until the poll of its actor ends. Returns `false` if it must be printed now.
fn hold(info: &PanicHookInfo<'_>, site: Option<PanicSite>) -> bool {
    if !scope::is_inside() {
        return false;
    }
    let message = text(info.payload()).to_owned();
    let deferred = Deferred { message, site };
    let before = DEFERRED.try_with(|slot| slot.replace(Some(deferred)));
    match before {
        Ok(None) => scope::defer(|core| report_deferred(Some(&core.path()))),
        // The process may be about to abort, so print the first panic now.
        Ok(Some(first)) => {
            eprintln!("{first}");
            DEFERRED.set(None);
            false
        }
        Err(_) => false,
    }
}

/// Reports the deferred panic, if there is one.
fn report_deferred(path: Option<&str>) {
    let Some(deferred) = DEFERRED.take() else {
        return;
    };
    if tracing::enabled!(tracing::Level::ERROR) {
        tracing::error!(path, "{deferred}");
    } else {
        eprintln!("{}: {deferred}", path.unwrap_or_default());
    }
}

impl fmt::Display for Deferred {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "panicked: {}", self.message)?;
        let Some(PanicSite {
            location,
            backtrace,
        }) = &self.site
        else {
            return Ok(());
        };
        write!(f, " (at {location})")?;
        match backtrace {
            Some(backtrace) => write!(f, "\n{}", frames::useful(&backtrace.to_string())),
            None => Ok(()),
        }
    }
}

fn text(payload: &(dyn Any + Send)) -> &str {
    payload
        .downcast_ref::<&'static str>()
        .copied()
        .or_else(|| payload.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("(a payload that is not a string)")
}

/// Describes a payload that was caught on this thread just now.
pub(crate) fn describe(payload: Box<dyn Any + Send>) -> Panic {
    let site = LAST.try_with(RefCell::take).ok().flatten();
    let (location, backtrace) = match site {
        Some(site) => (Some(site.location), site.backtrace),
        None => (None, None),
    };
    let panic = Panic::new(text(&*payload).to_owned(), location, backtrace);
    // A payload's own drop may panic; that must not reach the run loop.
    if let Err(second) = panic::catch_unwind(panic::AssertUnwindSafe(move || drop(payload)))
        && !second.is::<String>()
    {
        // Dropping this payload could panic again, without end.
        std::mem::forget(second);
    }
    panic
}
