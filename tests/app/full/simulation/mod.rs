//! `TestCluster` in a simulation.

mod availability;
mod eviction;
mod faults;
mod late_calls;
mod ledger;
mod majority;
mod readiness;
mod recovery;
mod repeated_keys;
mod replay;
mod replicas;
mod reply_order;
mod reply_versions;
mod rollback;
mod saga;
mod shortcuts;
mod time;
