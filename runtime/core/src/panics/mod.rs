//! Turning a caught panic into a [`Panic`], and the hook that knows where it happened.
//!
//! The hook is installed only by [`record_panic_locations`]; without it a panic has its message alone.
//!
//! A panic in an actor is *held*: the hook that was there before, which would print it with all frames of the executor, is not called.
//! Instead it is reported at the end of the poll, where the path is known. It may be that the process does not come so far, because a
//! second panic aborts it: so that one has the first reported at once, and prints itself as ever.
//!
//! `frames`: which of them are of use.

mod frames;

use std::{
    any::Any,
    backtrace::{Backtrace, BacktraceStatus},
    cell::{Cell, RefCell},
    env, fmt,
    panic::{self, PanicHookInfo},
    sync::{Arc, Once},
};

use crate::{exit::Panic, scope};

#[derive(Clone)]
struct PanicSite {
    location: String,
    backtrace: Option<Arc<Backtrace>>,
}

/// A panic that nobody has been told of.
struct Held {
    message: String,
    site: Option<PanicSite>,
}

thread_local! {
    static LAST: RefCell<Option<PanicSite>> = const { RefCell::new(None) };
    static HELD: Cell<Option<Held>> = const { Cell::new(None) };
}

/// Records where each panic of this process happens, so that exit reasons include the location.
///
/// This installs a panic hook, which is process-wide, in front of the existing hook. Calling it
/// again does nothing. Backtraces are captured only if the standard library's own switch
/// (`RUST_BACKTRACE`) asks for them.
///
/// A panic in an actor is then reported once: by an event of `tracing` (level `ERROR`) with the
/// path of the actor and, if there is a backtrace, those of its frames that are neither of the
/// standard library nor of tokio nor of Treewarden. If no subscriber wants that event, the same is
/// printed to standard error. The previous hook is not called for it.
///
/// It is still called for panics outside of actors, and for all if `RUST_BACKTRACE` is `full`.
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
            // A panic while the thread's locals are torn down has no actor to tell.
            let _ = LAST.try_with(|last| last.replace(site.clone()));
            if !(holds && hold(info, site)) {
                next(info);
            }
        }));
    });
}

/// Keeps a panic until the poll of its actor ends. False: it is to be printed now.
fn hold(info: &PanicHookInfo<'_>, site: Option<PanicSite>) -> bool {
    if !scope::is_inside() {
        return false;
    }
    let message = text(info.payload()).to_owned();
    let held = Held { message, site };
    let before = HELD.try_with(|slot| slot.replace(Some(held)));
    match before {
        Ok(None) => scope::defer(|core| report_held(Some(&core.path()))),
        // This may be the last that the process does.
        Ok(Some(first)) => {
            eprintln!("{first}");
            HELD.set(None);
            false
        }
        Err(_) => false,
    }
}

/// Tells of the panic that was held, if one was.
fn report_held(path: Option<&str>) {
    let Some(held) = HELD.take() else {
        return;
    };
    match tracing::enabled!(tracing::Level::ERROR) {
        true => tracing::error!(path, "{held}"),
        false => eprintln!("{}: {held}", path.unwrap_or_default()),
    }
}

impl fmt::Display for Held {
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
    let _ = panic::catch_unwind(panic::AssertUnwindSafe(move || drop(payload)));
    panic
}
