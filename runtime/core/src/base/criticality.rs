//! [`Criticality`]: the class of a message under overload.

/// How important a message is when not all can be served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Criticality {
    /// Dropped first.
    Sheddable,
    /// The default.
    #[default]
    Default,
    /// Dropped last.
    Critical,
}
