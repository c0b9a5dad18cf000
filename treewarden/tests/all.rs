//! The integration tests of this crate. They share one binary, because each further binary would
//! compile the generic code again.
#![allow(missing_docs)]

mod actor;
#[path = "../../tests/app/full/mod.rs"]
mod app;
mod exclusive;
mod http;
mod placement;
mod protection;
mod released_placement;
mod runtime_schedules;
mod singleton;
mod steps;
mod stored;
