//! What one process has in any deployment: its shared state, its disk, and calls to range owners.

mod agreement;
pub(crate) mod disk;
mod range_calls;
mod shared;

pub(crate) use self::{agreement::*, disk::*, range_calls::*, shared::*};
