//! kameo, with its default mailbox of 64 messages. Only the teller's is unbounded, because `banking`
//! otherwise deadlocks.

mod coordination;
mod messaging;
mod services;

use std::collections::VecDeque;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Instant;

use kameo::error::Infallible;
use kameo::prelude::*;
use kameo::supervision::RestartPolicy;

use crate::common::*;

type Outcome = u64;

crate::systems::define_run!();

/// Counts the asks that it gets.
#[derive(Actor)]
struct Quiet(u64);

struct Next;

impl Message<Next> for Quiet {
    type Reply = u64;

    async fn handle(&mut self, _: Next, _: &mut Context<Self, u64>) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[derive(Actor)]
struct Parent;
