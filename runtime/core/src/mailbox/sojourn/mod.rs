//! Shedding by waiting time: what leaves the queue when more comes in than can be handled.
//!
//! A queue that is full for a moment is a good queue; one that never empties only adds waiting to everything. What tells the
//! two apart is not length but the time that messages spend in it, which is the discovery of CoDel. A queue of requests
//! differs from CoDel's queue of packets in three ways: nobody slows down because a request was shed, a request has a
//! deadline after which handling it is a waste, and some requests matter more than others. So there are two disciplines:
//!
//! | file | subject |
//! |---|---|
//! | `config` | [`Shedding`], as the user says it |
//! | `codel` | RFC 8289's control law; pure |
//! | `codel_queue` | the discipline *codel*: first in, first out, under that law |
//! | `standing` | whether a queue stands; pure |
//! | `adaptive_queue` | the discipline *adaptive*: the critical first, newest first where a queue stands, what waited too long is shed |
//!
//! Time comes in with each message and each look; nothing here reads a clock, takes a lock or runs foreign code. What is
//! shed is handed out like a message, with the reason.
//!
//! Published CoDel drops one packet now and then, and TCP halves its rate. Independent callers do not slow down after one refusal, so at
//! twice the load the queue stays full, and the worker serves requests that nobody waits for any more. That is why *adaptive* is the one to
//! use for requests. What was tried for it and is worse:
//!
//! - priorities only once a queue stands: the backlog of the first 100 ms would cost critical requests their deadline;
//! - in a standing queue, shedding only after the whole interval: askers whose deadline is about the interval would get no certain answer before it;
//! - shedding after the target alone: the state flaps, and p99 at ten times the load rises from 5 to 86 ms;
//! - leaving the standing state by the waiting time of served messages: with newest first, that is always short.

mod adaptive_queue;
mod codel;
mod codel_queue;
mod config;
mod standing;

pub(super) use adaptive_queue::AdaptiveQueue;
pub(super) use codel_queue::CodelQueue;
pub use config::Shedding;
pub use standing::Standing;

use super::discipline::QueueDiscipline;

impl Shedding {
    pub(super) fn queue<T>(self) -> QueueDiscipline<T> {
        match self.discipline {
            config::Discipline::Codel => QueueDiscipline::Codel(CodelQueue::new(self)),
            config::Discipline::Adaptive => QueueDiscipline::Adaptive(AdaptiveQueue::new(self)),
        }
    }
}
