//! Tests the facade without the durable layer: the macros, placement, singletons and protection.
#![allow(missing_docs)]

mod actor;
mod classify;
mod examples;
mod exclusive;
mod extreme_settings;
mod forms;
mod layers;
mod placement;
mod placement_wire;
mod protection;
mod runtime_schedules;
mod singleton;
mod steps;
mod test_cluster;
