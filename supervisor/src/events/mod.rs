//! What a tree reports: its events, their log lines and system events, and the report of a shutdown.

pub(crate) mod occurrence;
pub(crate) mod repeats;
pub(crate) mod report;
pub(crate) mod tree_log;
