//! Treewarden, with `#[treewarden::actor]` and the default mailbox of 1024 messages.

mod coordination;
mod messaging;
mod services;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use treewarden::prelude::*;
use treewarden::runtime::{MissedTicks, SlowSubscriber, Timer};

use crate::common::*;

type Outcome = Result<u64, Failure>;

crate::systems::define_run!();

/// Counts the asks that it gets.
struct Quiet(u64);

#[treewarden::actor]
impl Quiet {
    #[ask]
    fn next(&mut self) -> u64 {
        self.0 += 1;
        self.0
    }
}
