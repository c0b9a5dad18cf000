//! Why a child is not given what it names.

use std::error::Error;
use std::fmt;
use std::sync::Arc;

/// The reason why a [dependency](crate::Child::using) of a child cannot be resolved. It is the
/// error in [`StartError::Impossible`](crate::StartError::Impossible) when a tree is built, and in
/// the exit reason when a child starts later.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SiblingError {
    /// Nothing that starts before the child has this name.
    Missing {
        /// The name.
        name: Arc<str>,
        /// The candidate names, nearest first. It is empty if they are unknown.
        present: Vec<Arc<str>>,
    },
    /// It starts after the child.
    StartsLater {
        /// Its name.
        name: Arc<str>,
    },
    /// It is the child itself, or a supervisor above it.
    Itself {
        /// Its name.
        name: Arc<str>,
    },
    /// The dependency has another message type, or is not the expected actor or supervisor.
    OtherType {
        /// Its name.
        name: Arc<str>,
        /// The type of messages that the child would send, or what it should be.
        expected: &'static str,
        /// The type of messages that it takes, or what it is.
        found: &'static str,
    },
}

impl SiblingError {
    pub(super) fn missing(name: impl Into<Arc<str>>) -> Self {
        let (name, present) = (name.into(), Vec::new());
        SiblingError::Missing { name, present }
    }
}

impl fmt::Display for SiblingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SiblingError::Missing { name, present } if present.is_empty() => {
                write!(f, "it uses {name:?}, and nothing before it has this name")
            }
            SiblingError::Missing { name, present } => {
                write!(
                    f,
                    "it uses {name:?}, and nothing before it has this name; there are {present:?}"
                )
            }
            SiblingError::StartsLater { name } => {
                write!(
                    f,
                    "it uses {name:?}, which starts after it; add {name:?} first"
                )
            }
            SiblingError::Itself { name } => {
                write!(
                    f,
                    "it uses {name:?}, which is itself or the supervisor that it belongs to"
                )
            }
            SiblingError::OtherType {
                name,
                expected,
                found,
            } => write!(
                f,
                "it uses {name:?} as {expected}, but that is {found}; change what the factory takes"
            ),
        }
    }
}

impl Error for SiblingError {}
