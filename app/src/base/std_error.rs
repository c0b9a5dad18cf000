//! [`StdErrorExt`]: lets `?` accept errors that do not implement [`Error`].

use std::error::Error;
use std::fmt;

/// Converts errors such as `anyhow::Error`, `eyre::Report`, `Box<dyn Error + Send + Sync>` and
/// `String`, which do not implement [`Error`].
pub trait StdErrorExt<T> {
    /// Wraps the error, so that `?` converts it into a [`Failure`](treewarden_runtime::Failure) or
    /// a [`NotDelivered`](crate::NotDelivered). It keeps its message and its causes.
    ///
    /// # Errors
    ///
    /// Fails if `self` is an error.
    fn std_err(self) -> Result<T, StdError>;
}

impl<T, E: Into<Box<dyn Error + Send + Sync>>> StdErrorExt<T> for Result<T, E> {
    fn std_err(self) -> Result<T, StdError> {
        self.map_err(|error| StdError(error.into()))
    }
}

/// The error of [`StdErrorExt::std_err`].
#[derive(Debug)]
pub struct StdError(Box<dyn Error + Send + Sync>);

impl fmt::Display for StdError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Error for StdError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.0.source()
    }
}
