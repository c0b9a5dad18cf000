//! actix with its defaults: all actors share one thread, and `do_send` ignores the capacity of a
//! mailbox. Nothing is supervised.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Instant;

use actix::prelude::*;
use tokio::sync::oneshot;

use crate::common::*;

type Outcome = u64;

crate::systems::define_run!();

/// A user writes these three lines for each actor.
macro_rules! actor {
    ($actor:ty) => {
        impl Actor for $actor {
            type Context = Context<Self>;
        }
    };
}

/// Counts the asks that it gets.
struct Quiet(u64);
actor!(Quiet);

#[derive(Message)]
#[rtype(result = "u64")]
struct Next;

impl Handler<Next> for Quiet {
    type Result = u64;

    fn handle(&mut self, _: Next, _: &mut Context<Self>) -> u64 {
        self.0 += 1;
        self.0
    }
}

/// A message without content or reply.
#[derive(Message)]
#[rtype(result = "()")]
struct Signal;

// These use the macros above, so they have to follow them.
mod coordination;
mod messaging;
mod services;
