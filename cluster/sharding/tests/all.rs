//! The guarantees of sharding, with real nodes on loopback.

mod backups;
#[cfg(unix)]
mod cycles;
mod deletion;
mod durable;
mod failures;
mod floods;
mod forwarding;
mod health;
mod input;
mod lab;
mod ledger;
mod missing_stores;
mod moves;
mod names;
mod newcomers;
mod reminders;
mod replicated;
mod seen;
mod sessions;
mod shared_stores;
mod timers;
mod upgrades;
