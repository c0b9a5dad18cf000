//! What is wrong with a setting, and where it was said.

use std::{error::Error, fmt, path::Path, sync::Arc};

/// Where a setting was said.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Origin {
    /// In a file.
    File {
        /// Which; empty for a text.
        path: Arc<Path>,
        /// The line, from 1; 0 for the file as a whole.
        line: usize,
    },
    /// In a variable of the environment.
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

/// A setting that cannot be used. Nothing was started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    place: Origin,
    field: String,
    wrong: String,
}

impl ConfigError {
    /// `field` is empty for the whole, and for variables, which have its name.
    pub(super) fn new(place: Origin, field: impl Into<String>, wrong: impl Into<String>) -> Self {
        Self {
            place,
            field: field.into(),
            wrong: wrong.into(),
        }
    }

    /// Where it was said.
    #[must_use]
    pub fn place(&self) -> &Origin {
        &self.place
    }

    /// Which one, with the sections that it lies in, as `bank.timeout`; empty if it is the whole file, or a variable.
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
