//! Errors in a node's configuration file.

use std::{
    fmt, io,
    path::{Path, PathBuf},
};

use treewarden_base::config::{self, Problem};

use crate::{
    datagram::KeyError, membership::ConfigError, node::NodeError, remote::LinkConfigError,
    transport::CredentialsError,
};

/// An invalid node configuration file. Nothing was started.
#[derive(Debug)]
pub struct NodeFileError {
    /// The file's path, or `None` for [`NodeConfig::from_toml`](crate::NodeConfig::from_toml).
    pub file: Option<PathBuf>,
    /// The field's full name, such as `links.ping_interval`. It is empty for the whole file.
    pub field: String,
    /// The cause.
    pub wrong: Wrong,
}

/// The cause of a [`NodeFileError`].
#[derive(Debug)]
#[non_exhaustive]
pub enum Wrong {
    /// The file, or one that the field names, cannot be read.
    Unreadable {
        /// The file's path.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file is not valid TOML.
    Syntax {
        /// The line, from 1.
        line: usize,
        /// The parser's message.
        message: String,
    },
    /// The field does not exist.
    Unknown {
        /// The fields of the same section.
        known: Vec<&'static str>,
    },
    /// A required field is missing.
    Missing,
    /// The value has the wrong type.
    Type {
        /// The expected type.
        wanted: &'static str,
        /// The actual type.
        found: &'static str,
    },
    /// The value is not allowed.
    Value {
        /// The value in the file.
        found: String,
        /// The allowed values.
        bound: String,
    },
    /// The field conflicts with another field.
    Conflict {
        /// The other field's name.
        other: &'static str,
    },
    /// The key file does not contain a key.
    Key {
        /// The key file's path.
        path: PathBuf,
        /// The reason why its contents are not a key.
        source: KeyError,
    },
    /// The certificates are invalid.
    Credentials(CredentialsError),
    /// The membership settings contradict each other.
    Membership(ConfigError),
    /// The link settings contradict each other.
    Links(LinkConfigError),
    /// The configuration as a whole is invalid.
    Node(NodeError),
}

impl NodeFileError {
    pub(super) fn new(field: impl Into<String>, wrong: Wrong) -> Self {
        Self {
            file: None,
            field: field.into(),
            wrong,
        }
    }

    pub(super) fn in_file(mut self, file: &Path) -> Self {
        self.file = Some(file.to_owned());
        self
    }
}

#[doc(hidden)]
impl From<config::Error> for NodeFileError {
    fn from(error: config::Error) -> Self {
        let field = error.field();
        let wrong = match error.problem {
            Problem::Unknown { known } => Wrong::Unknown { known },
            Problem::Type { wanted, found } => Wrong::Type { wanted, found },
            Problem::Value { found, bound } => Wrong::Value { found, bound },
            Problem::Other(message) => Wrong::Syntax {
                line: error.place.line().unwrap_or(1),
                message,
            },
        };
        Self::new(field, wrong)
    }
}

impl fmt::Display for NodeFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(f, "{}: ", file.display())?;
        }
        if !self.field.is_empty() {
            write!(f, "{}: ", self.field)?;
        }
        match &self.wrong {
            Wrong::Unknown { known } => {
                let name = self.field.rsplit('.').next().unwrap_or_default();
                f.write_str(&config::no_such("field", name, known.iter().copied()))
            }
            wrong => wrong.fmt(f),
        }
    }
}

impl fmt::Display for Wrong {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable { path, source } => {
                write!(f, "cannot read {}: {source}", path.display())
            }
            Self::Syntax { line, message } => write!(f, "line {line}: {message}"),
            Self::Unknown { known } => {
                write!(f, "there is no such field; there are: {}", known.join(", "))
            }
            Self::Missing => f.write_str("this field is needed"),
            Self::Type { wanted, found } => {
                f.write_str(&Problem::Type { wanted, found }.message(""))
            }
            Self::Value { found, bound } => write!(f, "it is {found}; it has to be {bound}"),
            Self::Conflict { other } => write!(f, "it cannot be set together with {other}"),
            Self::Key { path, source } => write!(f, "{}: {source}", path.display()),
            Self::Credentials(error) => error.fmt(f),
            Self::Membership(error) => error.fmt(f),
            Self::Links(error) => error.fmt(f),
            Self::Node(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for NodeFileError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.wrong {
            Wrong::Unreadable { source, .. } => Some(source),
            Wrong::Key { source, .. } => Some(source),
            Wrong::Credentials(error) => Some(error),
            Wrong::Membership(error) => Some(error),
            Wrong::Links(error) => Some(error),
            Wrong::Node(error) => Some(error),
            Wrong::Syntax { .. }
            | Wrong::Unknown { .. }
            | Wrong::Missing
            | Wrong::Type { .. }
            | Wrong::Value { .. }
            | Wrong::Conflict { .. } => None,
        }
    }
}
