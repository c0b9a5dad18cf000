//! The guarantees of sharding, with real nodes on loopback.

mod cycles;
mod durable;
mod failures;
mod floods;
mod health;
mod input;
mod lab;
mod missing_stores;
mod moves;
mod names;
#[cfg(unix)]
mod processes;
mod reminders;
mod replicated;
mod seen;
mod sessions;
