//! The key that identifies an operation across its attempts.

use std::fmt;

/// Names one operation across all of its attempts, so that the receiver can tell a repetition from
/// a new request.
///
/// The caller generates the 128 bits once per operation, and not per attempt. They must be unique,
/// as those of a UUID are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct IdempotencyKey(u128);

impl IdempotencyKey {
    /// Creates a key from its bits.
    #[must_use]
    pub const fn new(bits: u128) -> Self {
        Self(bits)
    }

    /// Returns the bits, for example to send them with a request.
    #[must_use]
    pub const fn bits(self) -> u128 {
        self.0
    }
}

impl fmt::Display for IdempotencyKey {
    /// Formats the key as 32 hexadecimal digits.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}
