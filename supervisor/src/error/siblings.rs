//! The error for a dependency that cannot be resolved.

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
        /// Up to ten candidate names, nearest first. It is empty if they are unknown.
        present: Vec<Arc<str>>,
    },
    /// The dependency starts after the child.
    StartsLater {
        /// Its name.
        name: Arc<str>,
    },
    /// The dependency is the child itself, or one of its ancestors.
    Itself {
        /// Its name.
        name: Arc<str>,
    },
    /// The dependency has another message type, or is not the expected actor or supervisor.
    OtherType {
        /// Its name.
        name: Arc<str>,
        /// The expected message type, or the expected kind of child.
        expected: &'static str,
        /// The actual message type, or the actual kind of child.
        found: &'static str,
    },
}

impl SiblingError {
    /// The maximum number of names that an error lists.
    pub(crate) const PRESENT_MAX: usize = 10;

    pub(crate) fn missing(name: impl Into<Arc<str>>) -> Self {
        let name = name.into();
        let present = Vec::new();
        SiblingError::Missing { name, present }
    }
}

impl fmt::Display for SiblingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SiblingError::Missing { name, present } => {
                write!(f, "it uses {name:?}, and nothing before it has this name")?;
                match present.len() {
                    0 => Ok(()),
                    Self::PRESENT_MAX => write!(f, "; the nearest are {present:?}"),
                    _ => write!(f, "; there are {present:?}"),
                }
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
