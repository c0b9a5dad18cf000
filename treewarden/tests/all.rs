//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.
#![allow(missing_docs)]

#[path = "../../tests/app/full/mod.rs"]
mod app;
mod http;
mod prelude;
mod stored;
