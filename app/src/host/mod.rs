//! Runs the commands of an active entity.

pub(crate) mod blueprint;
mod guard;
mod history;
mod hosted;
mod incarnation;

pub(crate) use self::{blueprint::*, hosted::*};
