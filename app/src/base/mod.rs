//! Errors, the configuration, the data directory, ranges and format levels.

pub(crate) mod backups;
mod call_error;
mod config;
mod config_values;
pub(crate) mod data_dir;
mod error;
mod formats;
mod gauge;
mod kill_order;
pub(crate) mod memory;
mod monitors;
mod ranges;
mod read_model_error;
mod std_error;
mod subscription_error;
mod time;
mod typed_paths;

pub use self::{
    call_error::*, config::*, error::*, read_model_error::*, std_error::*, subscription_error::*,
};
pub(crate) use self::{formats::*, gauge::*, kill_order::*, monitors::*, ranges::*, time::*};
