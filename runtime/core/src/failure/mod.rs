//! [`Failure`]: the error that ends an incarnation.
//!
//! Like `anyhow::Error`, it can be created from any standard error with `?`. Unlike that type, it
//! is cheap to clone, because the supervisor, the monitors, the child's history and the log share
//! one failure. It does not implement [`std::error::Error`], which is what allows the blanket
//! conversion.

pub(crate) mod exit;
pub(crate) mod panics;

use std::{
    any::{Any, type_name},
    backtrace::Backtrace,
    error::Error,
    fmt, io,
    mem::needs_drop,
    panic::Location,
    sync::Arc,
};

use crate::failure::panics::Contained;

/// Why something failed: an error, its chain of causes, and where it entered Treewarden.
///
/// `?` creates a failure from a standard error or an `anyhow::Error`, and converts a failure into an
/// `anyhow::Error` or a boxed error. To add anyhow's context to a failure, convert it first.
///
/// Cloning costs one increment. A backtrace is captured when the environment enables backtraces
/// (`RUST_BACKTRACE` or `RUST_LIB_BACKTRACE`), and costs nothing otherwise.
///
/// A supervisor keeps the last failures of a child, so a [`Reply`](crate::Reply) in an error would
/// keep its asker waiting. A failure therefore keeps only the text of an error that returns a message,
/// such as [`TellError`](crate::TellError) or a channel's `SendError`.
///
/// The error of a handler is likewise replaced with its text at the actor's exit, if its type could own
/// a reply. [`Actor::stopped`](crate::Actor::stopped) can still downcast it. Monitors and supervisors
/// can downcast a type without a destructor, such as an enum of `Copy` values, and the errors of the
/// standard library and of Treewarden.
///
/// ```
/// use treewarden_runtime::Failure;
///
/// fn parse(text: &str) -> Result<u32, Failure> {
///     Ok(text.parse()?)
/// }
///
/// let failure = parse("twelve").unwrap_err();
/// assert_eq!(failure.to_string(), "invalid digit found in string");
/// ```
#[derive(Clone)]
pub struct Failure {
    inner: Arc<Inner>,
}

struct Inner {
    error: Contained<Box<dyn Error + Send + Sync>, &'static str>,
    /// The text that is displayed instead of the error.
    text: Option<Box<str>>,
    location: &'static Location<'static>,
    /// Whether `location` is a line of Treewarden that only passed the error on.
    is_location_ours: bool,
    backtrace: Backtrace,
    is_permanent: bool,
    /// Whether the error is a value of the program that could have a `Reply` in it.
    may_own_reply: bool,
}

impl Failure {
    /// Creates a failure from a message.
    ///
    /// # Examples
    ///
    /// ```
    /// # use treewarden_runtime::Failure;
    /// let failure = Failure::msg("the total overflows");
    /// assert_eq!(failure.to_string(), "the total overflows");
    /// ```
    #[track_caller]
    pub fn msg(text: impl Into<String>) -> Self {
        Self::new(text.into().into(), None, false)
    }

    /// Creates a failure from a boxed error.
    #[track_caller]
    pub fn boxed(error: Box<dyn Error + Send + Sync>) -> Self {
        match error.downcast::<AsError>() {
            Ok(failure) => {
                let AsError(failure) = *failure;
                failure
            }
            Err(error) => Self::new(error, None, false).of_type::<Box<dyn Error>>(),
        }
    }

    /// Creates a failure that is displayed as `text`, which can be more specific than the error.
    #[track_caller]
    pub fn with_text<E: Error + Send + Sync + 'static>(
        error: E,
        text: impl Into<Box<str>>,
    ) -> Self {
        Self::new(Box::new(error), Some(text.into()), false).of_type::<E>()
    }

    /// Creates a failure that a retry would meet again, such as unreadable data. A child whose
    /// restart fails with it stays stopped until it is restarted explicitly, or its supervisor is.
    #[track_caller]
    pub fn permanent<E: Into<Box<dyn Error + Send + Sync>>>(error: E) -> Self {
        Self::new(error.into(), None, true).of_type::<E>()
    }

    #[track_caller]
    fn new(
        error: Box<dyn Error + Send + Sync>,
        text: Option<Box<str>>,
        is_permanent: bool,
    ) -> Self {
        Self {
            inner: Arc::new(Inner {
                error: Contained::new(error, "the error of a failure"),
                text,
                location: Location::caller(),
                is_location_ours: false,
                backtrace: Backtrace::capture(),
                is_permanent,
                may_own_reply: false,
            }),
        }
    }

    /// Converts an error that Treewarden passes on. Unless the error already has a location, the
    /// failure shows none.
    #[doc(hidden)]
    #[track_caller]
    pub fn passed_on(error: impl Into<Self>) -> Self {
        error.into().without_location(Location::caller())
    }

    /// Like `passed_on`, for a boxed error.
    #[doc(hidden)]
    #[track_caller]
    pub fn passed_on_boxed(error: Box<dyn Error + Send + Sync>) -> Self {
        Self::boxed(error).without_location(Location::caller())
    }

    fn without_location(mut self, ours: &Location<'_>) -> Self {
        if let Some(inner) = Arc::get_mut(&mut self.inner)
            && inner.location == ours
        {
            inner.is_location_ours = true;
        }
        self
    }

    /// Gives a new failure that shows no location this line of the user's code.
    #[doc(hidden)]
    #[must_use]
    pub fn or_at(mut self, location: &'static Location<'static>) -> Self {
        if let Some(inner) = Arc::get_mut(&mut self.inner)
            && inner.is_location_ours
        {
            inner.location = location;
            inner.is_location_ours = false;
        }
        self
    }

    /// Returns the location to show, or `None` if Treewarden only passed the error on.
    #[doc(hidden)]
    pub fn user_location(&self) -> Option<&'static Location<'static>> {
        (!self.inner.is_location_ours).then_some(self.inner.location)
    }

    /// Whether it was made as [permanent](Self::permanent).
    pub fn is_permanent(&self) -> bool {
        self.inner.is_permanent
    }

    /// The error itself, for example to look for a type with [`downcast_ref`](Self::downcast_ref).
    pub fn error(&self) -> &(dyn Error + Send + Sync + 'static) {
        &**self.inner.error
    }

    /// The error as a value of type `E`, if that is what it is.
    pub fn downcast_ref<E: Error + 'static>(&self) -> Option<&E> {
        self.inner.error.downcast_ref()
    }

    /// The line at which the error became a failure: the `?` or the call of [`Failure::msg`]. For
    /// another error of a spawned future, it is the line that spawned the future.
    pub fn location(&self) -> &'static Location<'static> {
        self.inner.location
    }

    /// Returns the backtrace. Its status shows whether one was captured.
    pub fn backtrace(&self) -> &Backtrace {
        &self.inner.backtrace
    }

    /// The error and its causes, outermost first.
    pub fn chain(&self) -> impl Iterator<Item = &(dyn Error + 'static)> {
        let first: &(dyn Error + 'static) = &**self.inner.error;
        std::iter::successors(Some(first), |&error| error.source())
    }

    /// Records whether the error of a new failure, which had the type `E`, may own a `Reply`.
    fn of_type<E>(self) -> Self {
        if needs_drop::<E>() {
            self.of_type_named(type_name::<E>())
        } else {
            self
        }
    }

    fn of_type_named(mut self, name: &str) -> Self {
        // These two types of the libraries can contain any other error.
        let of_io = self.downcast_ref::<io::Error>();
        let of_failure = self.downcast_ref::<AsError>();
        let may_own_reply = !has_only_library_types(name)
            || of_io.is_some_and(|error| error.get_ref().is_some())
            || of_failure.is_some_and(|AsError(failure)| failure.inner.may_own_reply);

        if let Some(inner) = Arc::get_mut(&mut self.inner) {
            inner.may_own_reply = may_own_reply;
        }
        self
    }

    /// Replaces an error that may own a `Reply` with its text, because only the drop of that error
    /// could end the ask. An I/O error keeps its kind.
    pub(crate) fn without_reply(mut self) -> Self {
        if !self.inner.may_own_reply {
            return self;
        }

        // The error's `Display` and `source` are the user's code.
        let text = panics::contain(|| format!("{self:#}"))
            .unwrap_or_else(|_| "the `Display` of the error panicked".into());
        let error: Box<dyn Error + Send + Sync> = match self.downcast_ref::<io::Error>() {
            Some(error) => Box::new(io::Error::new(error.kind(), text)),
            None => text.into(),
        };

        // A failure that the program still shares keeps its backtrace.
        let backtrace = match Arc::get_mut(&mut self.inner) {
            Some(inner) => std::mem::replace(&mut inner.backtrace, Backtrace::disabled()),
            None => Backtrace::disabled(),
        };
        Self {
            inner: Arc::new(Inner {
                error: Contained::new(error, "the error of a failure"),
                text: None,
                backtrace,
                may_own_reply: false,
                ..*self.inner
            }),
        }
    }

    /// Appends a remark to the text. A failure that is already shared stays as it is.
    pub(crate) fn with_remark(mut self, remark: &str) -> Self {
        // The error's `Display` is the user's code.
        if let Ok(text) = panics::contain(|| format!("{self} ({remark})"))
            && let Some(inner) = Arc::get_mut(&mut self.inner)
        {
            inner.text = Some(text.into());
        }
        self
    }
}

/// A standard error or an `anyhow::Error`.
pub trait StdOrAnyhowError: Into<Box<dyn Error + Send + Sync>> + fmt::Display {}

// A separate `From<anyhow::Error>` would conflict with the conversion of all standard errors. But
// anyhow implements `Context` for the results of exactly these errors, and so not for a `Failure`.
#[diagnostic::do_not_recommend]
impl<E> StdOrAnyhowError for E
where
    E: Into<Box<dyn Error + Send + Sync>> + fmt::Display,
    Result<(), E>: anyhow::Context<(), E>,
{
}

impl<E: Send + Sync + StdOrAnyhowError + 'static> From<E> for Failure {
    #[track_caller]
    fn from(error: E) -> Self {
        // A supervisor keeps a failure for long. A `Reply` in it would keep its asker waiting.
        if needs_drop::<E>() && returns_a_message(type_name::<E>()) {
            return Self::msg(error.to_string());
        }

        // The usual box of anyhow hides the type of the error, which may be a permanent failure.
        let mut error = Some(error);
        let of_anyhow = (&mut error as &mut dyn Any).downcast_mut::<Option<anyhow::Error>>();
        if let Some(error) = of_anyhow.and_then(Option::take) {
            return Self::boxed(error.reallocate_into_boxed_dyn_error_without_backtrace());
        }

        let error = error.expect("only an error of anyhow is taken");
        Self::new(error.into(), None, false).of_type::<E>()
    }
}

impl From<Failure> for anyhow::Error {
    /// Converts a failure into an error of anyhow. Converting it back yields the same [`Failure`],
    /// unless context was added.
    fn from(failure: Failure) -> Self {
        Self::new(AsError(failure))
    }
}

/// Returns whether a type and all its parameters are those of the standard library or of Treewarden.
fn has_only_library_types(type_name: &str) -> bool {
    const LIBRARIES: [&str; 4] = ["std::", "core::", "alloc::", "treewarden"];
    let is_known = |path: &str| LIBRARIES.iter().any(|library| path.starts_with(library));
    let mut words = type_name.split(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
    words.all(|word| word != "dyn" && (!word.contains("::") || is_known(word)))
}

/// Returns whether the type with this name is an error of Treewarden that returns a message to its
/// sender. These errors are generic, so neither a downcast nor a second `From` can select them.
fn returns_a_message(error_type: &str) -> bool {
    const GENERIC_TYPES: [&str; 5] = [
        "TellError<",
        "TellAllError<",
        "RouteError<",
        "PushError<",
        "StashFull<",
    ];
    const OF_CHANNELS: [&str; 3] = ["SendError<", "SendTimeoutError<", "::Reply<"];
    let is_among = |names: &[&str]| names.iter().any(|name| error_type.contains(name));
    is_among(&OF_CHANNELS) || (error_type.starts_with("treewarden") && is_among(&GENERIC_TYPES))
}

impl From<Failure> for Box<dyn Error> {
    fn from(failure: Failure) -> Self {
        Box::new(AsError(failure))
    }
}

/// Wraps a failure as a standard error.
struct AsError(Failure);

impl Error for AsError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.0.error().source()
    }
}

impl fmt::Display for AsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for AsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl From<Failure> for Box<dyn Error + Send + Sync> {
    /// Converts a failure into a boxed error. Converting it back yields the same [`Failure`].
    fn from(failure: Failure) -> Self {
        Box::new(AsError(failure))
    }
}

impl fmt::Display for Failure {
    /// The outermost error; with `{:#}` the whole chain on one line.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let error = self.error();
        let outermost: &dyn fmt::Display = match &self.inner.text {
            Some(text) => text,
            None => &error,
        };
        if f.alternate() {
            f.write_str(&treewarden_base::text::with_sources(
                outermost.to_string(),
                error,
            ))
        } else {
            write!(f, "{outermost}")
        }
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self:#}")?;
        match self.user_location() {
            Some(location) => write!(f, " (at {location})"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cause_that_its_error_quotes_is_printed_once() {
        #[derive(Debug)]
        struct Reading(&'static str, std::io::Error);
        impl fmt::Display for Reading {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.0)
            }
        }
        impl Error for Reading {
            fn source(&self) -> Option<&(dyn Error + 'static)> {
                Some(&self.1)
            }
        }
        let printed = |message| {
            let error = Reading(message, std::io::Error::other("gone"));
            format!("{:#}", Failure::from(error))
        };

        assert_eq!(
            printed("cannot read a.toml: gone; create it"),
            "cannot read a.toml: gone; create it"
        );
        assert_eq!(printed("cannot read a.toml"), "cannot read a.toml: gone");
    }

    #[test]
    fn keeps_the_chain_of_causes_and_the_line_of_the_question_mark() {
        fn read() -> Result<(), Failure> {
            let source = std::io::Error::other("disk on fire");
            Err(std::io::Error::other(source))?
        }
        let failure = read().unwrap_err();
        assert!(failure.location().file().ends_with("mod.rs"));
        assert_eq!(format!("{failure}"), "disk on fire");
        assert!(failure.downcast_ref::<std::io::Error>().is_some());
        assert!(failure.chain().count() >= 1);
    }

    #[test]
    fn a_failure_that_was_boxed_is_the_same_one_again() {
        let failure = Failure::permanent("no");
        let boxed: Box<dyn Error + Send + Sync> = failure.clone().into();
        assert_eq!(boxed.to_string(), "no");
        let again = Failure::boxed(boxed);
        assert!(std::ptr::eq(again.error(), failure.error()) && again.is_permanent());
    }

    #[test]
    fn a_clone_is_the_same_failure() {
        let failure = Failure::msg("no");
        assert!(std::ptr::eq(failure.clone().error(), failure.error()));
    }
}
