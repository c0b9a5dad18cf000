//! Creates the data that the tests of the format levels 1 and 2, and of their upgrade, start from.

use crate::base::{AppConfig, Formats};

impl AppConfig {
    /// Makes a new or restored service start at this format level. Not part of the public API.
    #[doc(hidden)]
    pub fn format_level_for_tests(mut self, level: u32) -> Self {
        self.formats = Formats::new(level);
        self
    }
}
