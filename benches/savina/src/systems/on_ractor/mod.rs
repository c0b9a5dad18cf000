//! ractor, whose mailboxes are unbounded. Its supervisor only links its children, because ractor has
//! no restarts of its own.

use std::collections::VecDeque;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Instant;

use ractor::{Actor, ActorProcessingErr, ActorRef, RpcReplyPort, SupervisionEvent, call, call_t};

use crate::common::*;

type Outcome = Result<u64, ActorProcessingErr>;
type Handled = Result<(), ActorProcessingErr>;

crate::systems::define_run!();

/// The types of an actor, and a `pre_start` that takes the initial state as its argument. A user writes these seven lines for each actor.
macro_rules! starts_with {
    ($msg:ty, $state:ty) => {
        type Msg = $msg;
        type State = $state;
        type Arguments = $state;

        async fn pre_start(
            &self,
            _: ActorRef<$msg>,
            state: $state,
        ) -> Result<$state, ActorProcessingErr> {
            Ok(state)
        }
    };
}

async fn spawn<A: Actor>(actor: A, arguments: A::Arguments) -> ActorRef<A::Msg> {
    Actor::spawn(None, actor, arguments).await.unwrap().0
}

/// Counts the asks that it gets.
struct Quiet;

struct Next(RpcReplyPort<u64>);

impl Actor for Quiet {
    starts_with!(Next, u64);

    async fn handle(&self, _: ActorRef<Next>, Next(reply): Next, count: &mut u64) -> Handled {
        *count += 1;
        Ok(reply.send(*count)?)
    }
}

/// Outlives its children.
struct Parent;

impl Actor for Parent {
    starts_with!((), ());

    async fn handle_supervisor_evt(
        &self,
        _: ActorRef<()>,
        _: SupervisionEvent,
        _: &mut (),
    ) -> Handled {
        Ok(())
    }
}

// These use the macro above, so they have to follow it.
mod coordination;
mod messaging;
mod services;
