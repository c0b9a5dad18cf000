//! What users are promised, with real nodes on loopback.

mod durable;
mod floods;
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
