//! Configuration errors and their locations.

use std::{error::Error, fmt, path::Path, sync::Arc};

/// The location of a setting.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Origin {
    /// A configuration file.
    File {
        /// The file's path. It is empty for [`Sources::text`](super::Sources::text).
        path: Arc<Path>,
        /// The line, from 1; 0 for the file as a whole.
        line: usize,
    },
    /// An environment variable, by name.
    Variable(Arc<str>),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File { path, line } => match (path.as_os_str().is_empty(), line) {
                (true, 0) => f.write_str("settings"),
                (true, line) => write!(f, "line {line}"),
                (false, 0) => path.display().fmt(f),
                (false, line) => write!(f, "{}:{line}", path.display()),
            },
            Self::Variable(name) => f.write_str(name),
        }
    }
}

/// An invalid setting. Nothing was started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    place: Origin,
    field: String,
    wrong: String,
}

impl ConfigError {
    /// `field` is empty for the whole file, and where a variable's name already identifies the
    /// field.
    pub(super) fn new(place: Origin, field: impl Into<String>, wrong: impl Into<String>) -> Self {
        Self {
            place,
            field: field.into(),
            wrong: wrong.into(),
        }
    }

    /// Returns the location of the setting.
    #[must_use]
    pub fn place(&self) -> &Origin {
        &self.place
    }

    /// Returns the field's full name, such as `bank.timeout`. It is empty if the error is about the
    /// whole file, or about a variable that configures the tree.
    #[must_use]
    pub fn field(&self) -> &str {
        &self.field
    }
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: ", self.place)?;
        if !self.field.is_empty() {
            write!(f, "{}: ", self.field)?;
        }
        f.write_str(&self.wrong)
    }
}

impl Error for ConfigError {}
