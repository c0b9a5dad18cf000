//! [`Cursor`]: the position of a reader.

use std::fmt;
use std::str::FromStr;

use crate::Store;
use crate::abbreviated::Abbreviated;
use crate::common::history;
use crate::common::identity::History;

/// The position of a reader. It converts to and from a short text, which is all that a reader needs
/// to save.
///
/// ```
/// use treewarden_persistence::follow::Cursor;
///
/// let row = Cursor::start().to_string(); // in a database, or in a request of another service
/// let cursor: Cursor = row.parse()?;
/// assert_eq!(cursor, Cursor::start());
/// # Ok::<(), treewarden_persistence::follow::ParseCursorError>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    pub(super) stage: Stage,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Stage {
    /// Nothing has been read yet.
    #[default]
    Start,
    /// The reader is reading the events that existed when it began, journal by journal.
    Existing {
        history: u64,
        /// The log position at which the reader began.
        begun: u64,
        /// The journal that is being read.
        journal: u64,
        /// The sequence number of the next event in that journal.
        sequence: u64,
    },
    /// The reader is reading the later events in log order. `position` is that of the next entry.
    Log { history: u64, position: u64 },
}

impl Cursor {
    /// Returns the cursor before the first event.
    #[must_use]
    pub fn start() -> Self {
        Self::default()
    }

    /// Returns whether the reader has passed all events that existed when it began.
    #[must_use]
    pub fn is_past_existing(&self) -> bool {
        matches!(self.stage, Stage::Log { .. })
    }

    /// Returns whether `store` has all events that the reader has seen. Otherwise a reader fails
    /// with [`OtherHistory`](super::FollowError::OtherHistory).
    #[must_use]
    pub fn belongs_to(&self, store: &Store) -> bool {
        self.is_of(&store.inner.shared.histories)
    }

    /// Returns the position after all entries that a reader of `store` can see. Not part of the
    /// public API.
    #[doc(hidden)]
    #[must_use]
    pub fn end_of(store: &Store) -> u64 {
        store.inner.shared.index().position
    }

    /// Returns the cursor at a position of the log. Not part of the public API.
    #[doc(hidden)]
    #[must_use]
    pub fn log(history: u64, position: u64) -> Self {
        Self {
            stage: Stage::Log { history, position },
        }
    }

    /// Returns whether a store with these histories has the entries that the reader has seen, at
    /// the same positions.
    pub(super) fn is_of(&self, histories: &[History]) -> bool {
        let (history, position) = match self.stage {
            Stage::Start => return true,
            Stage::Existing { history, begun, .. } => (history, begun),
            Stage::Log { history, position } => (history, position),
        };
        history::has(histories, history, position)
    }
}

impl Stage {
    /// Returns the first log position that the reader still needs.
    pub(super) fn position(self) -> u64 {
        match self {
            Self::Start => 0,
            Self::Existing { begun, .. } => begun,
            Self::Log { position, .. } => position,
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.stage {
            Stage::Start => f.write_str("start"),
            Stage::Existing {
                history,
                begun,
                journal,
                sequence,
            } => write!(f, "{history:016x}-{begun}-{journal}-{sequence}"),
            Stage::Log { history, position } => write!(f, "{history:016x}-{position}"),
        }
    }
}

impl FromStr for Cursor {
    type Err = ParseCursorError;

    fn from_str(text: &str) -> Result<Self, ParseCursorError> {
        if text == "start" {
            return Ok(Self::start());
        }
        let parse = || {
            let (history, numbers) = text.split_once('-')?;
            let history = u64::from_str_radix(history, 16).ok()?;
            let numbers: Result<Vec<u64>, _> = numbers.split('-').map(str::parse).collect();
            Some(match numbers.ok()?[..] {
                [position] => Stage::Log { history, position },
                [begun, journal, sequence] => Stage::Existing {
                    history,
                    begun,
                    journal,
                    sequence,
                },
                _ => return None,
            })
        };
        match parse() {
            Some(stage) => Ok(Self { stage }),
            None => Err(ParseCursorError(text.into())),
        }
    }
}

/// The error for text that is not a [`Cursor`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{:?} is not a cursor; expected \"start\", or the text of a cursor that a reader returned",
    Abbreviated(.0)
)]
pub struct ParseCursorError(String);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_round_trips_through_text() {
        let existing = Stage::Existing {
            history: 7,
            begun: 100,
            journal: 3,
            sequence: 9,
        };
        let log = Cursor::log(u64::MAX, 12);
        for cursor in [Cursor::start(), log, Cursor { stage: existing }] {
            assert_eq!(cursor.to_string().parse(), Ok(cursor));
        }
        for text in [
            "",
            "end",
            "-",
            "5-",
            "xy-1",
            "5-1-2",
            "5-1-99999999999999999999-3",
        ] {
            let error = text.parse::<Cursor>().expect_err(text);
            assert!(error.to_string().contains(&format!("{text:?}")), "{error}");
        }
    }

    #[test]
    fn cursor_is_refused_if_its_positions_were_reused() {
        let histories = [History { id: 1, first: 0 }, History { id: 2, first: 50 }];
        let check = |history, position, is_of| {
            let cursor = Cursor::log(history, position);
            assert_eq!(cursor.is_of(&histories), is_of, "{cursor}");
        };
        check(1, 50, true);
        check(1, 51, false);
        check(2, 51, true);
        check(3, 10, false);
    }
}
