//! The settings of a child that contain the user's code: its dependencies, and when it is recycled.

mod need;
mod recycle;

pub use self::need::Need;
pub(crate) use self::recycle::Memory;
pub use self::recycle::{Due, Recycle};
