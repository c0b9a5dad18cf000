//! Tests that share one program, because a program for each takes several times as long to build.
#![allow(missing_docs)]

mod actors;
mod common;
#[cfg(feature = "persistence")]
mod containment;
#[cfg(feature = "persistence")]
mod durable;
mod failures;
mod fates;
mod floods;
#[cfg(feature = "persistence")]
mod light;
mod limits;
mod messages;
#[cfg(feature = "persistence")]
mod outages;
mod panics;
#[cfg(feature = "persistence")]
mod reminders;
mod seen;
mod shards;
mod sleep;
#[cfg(feature = "persistence")]
mod stored_data;
mod stragglers;
mod suspension;
#[cfg(feature = "persistence")]
mod timers;
