//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.

#![allow(clippy::disallowed_methods, reason = "tests spawn as programs do")]

mod alone;
mod driver;
mod machines;
mod members;
mod metadata;
