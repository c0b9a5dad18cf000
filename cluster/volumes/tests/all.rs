//! The integration tests of volumes, as one binary.

mod nodes;
