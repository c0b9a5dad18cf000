//! Shortens names that callers choose, so that a log line or an error stays readable.

use std::fmt;

/// The number of bytes of a name that are shown.
const SHOWN: usize = 128;

/// Formats the start of a name, followed by its length if the name is longer.
pub(crate) struct Abbreviated<'a>(pub(crate) &'a str);

impl Abbreviated<'_> {
    fn start(&self) -> &str {
        &self.0[..self.0.floor_char_boundary(SHOWN)]
    }

    fn write_length(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.len() {
            ..=SHOWN => Ok(()),
            length => write!(f, "... ({length} bytes)"),
        }
    }
}

impl fmt::Display for Abbreviated<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.start())?;
        self.write_length(f)
    }
}

impl fmt::Debug for Abbreviated<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.start())?;
        self.write_length(f)
    }
}
