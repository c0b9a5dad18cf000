//! Every operation on a population takes time in proportion to the size of that population.
//!
//! Each test is a scenario, which [`meter`] runs at two sizes. To cover a new operation, add it to
//! the scenario of its population, or add a scenario to a `linear!` list.

mod actors;
mod children;
mod groups;
mod members;
mod meter;
mod routing;
mod topics;
mod waiters;
mod waits;
