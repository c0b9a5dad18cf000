//! The record of a call's attempts, from which every layer that retries builds its error.

use std::error::Error;
use std::fmt;

/// What is known about the effect of an attempt that has failed or was abandoned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The attempt was not delivered, or its receiver has declared that it refused it.
    None,
    /// Anything else.
    Possible,
}

impl Effect {
    /// Returns [`None`](Self::None) if the attempt is known to be unhandled.
    #[must_use]
    pub fn possible_unless(is_unhandled: bool) -> Self {
        if is_unhandled {
            Self::None
        } else {
            Self::Possible
        }
    }
}

/// The attempts of one call so far, and whether any of them may have run.
///
/// Nothing clears that doubt, because a later refusal says nothing about an earlier attempt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Attempts {
    started: u32,
    may_have_run: bool,
}

impl Attempts {
    /// The record of a call that has made no attempt.
    pub const NONE: Self = Self {
        started: 0,
        may_have_run: false,
    };

    /// Records the start of an attempt, and returns its number. The first is 1.
    pub fn start(&mut self) -> u32 {
        self.started += 1;
        self.started
    }

    /// Records that an attempt has failed or was abandoned.
    pub fn fail(&mut self, effect: Effect) {
        self.may_have_run |= effect == Effect::Possible;
    }

    /// Returns the record of a call that consists of these attempts and the `others`.
    #[must_use]
    pub fn and(self, others: Self) -> Self {
        Self {
            started: self.started.saturating_add(others.started),
            may_have_run: self.may_have_run || others.may_have_run,
        }
    }

    /// Returns the number of attempts that have started.
    #[must_use]
    pub fn count(self) -> u32 {
        self.started
    }

    /// Returns whether an attempt that has failed or was abandoned may have taken effect.
    #[must_use]
    pub fn may_have_run(self) -> bool {
        self.may_have_run
    }
}

/// The source of the error of a call that may have taken effect.
///
/// The error of the last attempt is not the source of such a call. It could be a refusal, from
/// which code that walks the chain would conclude that nothing was done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MayHaveRun;

impl fmt::Display for MayHaveRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an attempt may have taken effect")
    }
}

impl Error for MayHaveRun {}

/// Returns the source of a call's error, whose last attempt has failed with `last`.
#[must_use]
pub fn source<E: Error + 'static>(
    may_have_run: bool,
    last: Option<&E>,
) -> Option<&(dyn Error + 'static)> {
    if may_have_run {
        Some(&MayHaveRun)
    } else {
        last.map(|error| error as _)
    }
}
