//! These are unit tests so that each case can have its own environment and home directory.

mod addresses;
mod certificates;
