//! Load shedding by waiting time, for mailboxes that receive more than their actor can handle.
//!
//! A queue that is briefly full absorbs a burst, but one that never empties only adds latency.
//! CoDel distinguishes the two by the time that messages spend in the queue, not by its length.
//! Requests differ from CoDel's packets in three ways: senders do not slow down when a request is
//! shed, a request is useless after its deadline, and some requests are more critical than others.
//! There are therefore two disciplines:
//!
//! | file | subject |
//! |---|---|
//! | `config` | [`Shedding`], the user's configuration |
//! | `codel` | RFC 8289's control law; sans-I/O |
//! | `codel_queue` | the *codel* discipline: FIFO with that control law |
//! | `standing` | detection of a standing (congested) queue; sans-I/O |
//! | `adaptive_queue` | the *adaptive* discipline: by criticality, LIFO and shedding if standing |
//!
//! The time is passed in with each push and pop. This module never reads a clock, takes a lock or
//! runs foreign code. A shed message is returned like any other, together with the reason.
//!
//! Standard CoDel drops an occasional packet, and TCP then halves its rate. Independent callers do
//! not slow down after one refusal. At twice the sustainable load, the queue therefore stays full,
//! and the worker serves requests whose callers have given up. Use *adaptive* for requests. These
//! variations of it perform worse:
//!
//! - Applying priorities only once a queue is standing. The backlog of the first 100 ms makes
//!   critical requests miss their deadlines.
//! - Shedding from a standing queue only after the whole interval. Askers whose deadline is about
//!   one interval get no definite response before it.
//! - Shedding as soon as the target is exceeded. The state flaps, and p99 at ten times the load
//!   rises from 5 to 86 ms.
//! - Leaving the standing state based on the waiting time of served messages. With LIFO, that time
//!   is always short.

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
    pub(super) fn queue(self) -> QueueDiscipline {
        match self.discipline {
            config::Discipline::Codel => QueueDiscipline::Codel(CodelQueue::new(self)),
            config::Discipline::Adaptive => QueueDiscipline::Adaptive(AdaptiveQueue::new(self)),
        }
    }
}
