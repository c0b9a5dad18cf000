//! The mailbox: the queue between the senders and the one consumer of an actor.
//!
//! | file | subject |
//! |---|---|
//! | `answer` | the slot that the answer of an ask goes through; unsafe code |
//! | `spare_box` | the memory of the last such slot, for the next; unsafe code |
//! | `message_header` | what lies beside a message: its context, or a hint; unsafe code |
//! | `config` | [`Mailbox`]: capacity, weight and policy, as the user says them |
//! | `policy` | [`Overflow`], [`OverflowPolicy`]: what a full mailbox does |
//! | `queue` | `Queue` and `Consumer`: the interface that the run loop and the references use; one unsafe read |
//! | `fifo/` | the block-linked queue without locks, for all that is first in, first out; unsafe code |
//! | `locked` | the queue behind a lock, for the rest |
//! | `peek_slot` | where its consumer looks at a message; unsafe code |
//! | `discipline` | in which order messages wait in it, and which have to go |
//! | `sojourn/` | [`Shedding`]: by waiting time and class |
//! | `fair` | turns for keys |
//! | `wait` | the line of senders that wait for room |
//! | `id_map` | the map that `fair` and `wait` keep messages in |
//! | `signal` | the wake-up flag of the consumer |
//! | `claim` | the right to consume |
//! | `prefetch` | having the processor fetch memory early; unsafe code |
//! | `sync` | `std`, `loom` or `shuttle` |
//!
//! Each file states its rules before its code. This folder knows nothing of actors, tasks or tokio.
//!
//! # How it is tested
//!
//! | what | where | finds |
//! |---|---|---|
//! | semantics as a table | `tests/semantics` | each rule of each kind of queue, in one thread |
//! | queues that choose | `tests/choosing` | the rules of shedding and fairness; one fate for each message, bounds, no starvation |
//! | random operations against a plain deque | `tests/random_operations` | sequences nobody thought of; leaks and double drops |
//! | real threads | `tests/stress` | lost, doubled or reordered messages, exceeded capacity, a sleeper that nobody wakes |
//! | loom models, one for each primitive | `loom_tests` | every schedule up to a number of preemptions, and every value that the memory model lets a load return |
//! | shuttle models | `shuttle_tests` | random schedules of more threads and messages than loom can exhaust |
//! | the same unit tests under Miri and under ThreadSanitizer | | undefined behaviour, also in weak memory; data races at full speed |
//!
//! `CONTRIBUTING.md` has the commands. Under loom and shuttle a block has 3 slots and not 31, so that short schedules cross from one to the next.
//!
//! Each of these bugs makes at least one of them fail: the mark of a slot stored without release; any mark taken for that of the next
//! message; a consumer that parks without release, or with a message in its queue; a sender that takes the parked flag and wakes nobody;
//! either fence of Dekker's pattern left out; WAITERS not reset by the last sender that gives up; no second look for room when joining the
//! line; a close that leaves senders in line; the tail moved before its block; no link to the next block; a claim without acquire; a
//! returned block that the consumer still points to.
//!
//! Limits: loom bounds the number of preemptions (1 to 3, stated in each model) and has no sequentially consistent loads and stores; under
//! loom alone, explicit fences replace them (`sync::dekker`). Shuttle knows only sequential consistency. ThreadSanitizer and the stress
//! tests see only the schedules that the machine happens to produce.

pub(crate) mod answer;
mod claim;
mod config;
mod discipline;
mod fair;
mod fifo;
mod id_map;
mod locked;
mod message_header;
mod peek_slot;
mod policy;
mod prefetch;
mod queue;
mod signal;
mod sojourn;
mod spare_box;
mod sync;
mod wait;

#[cfg(all(test, treewarden_loom))]
mod loom_tests;
#[cfg(all(test, treewarden_shuttle))]
mod shuttle_tests;
#[cfg(all(test, not(any(treewarden_loom, treewarden_shuttle))))]
mod tests;

pub use config::{Mailbox, WeighsOtherMessages};
pub use policy::{ByClass, MailboxLoad, OnFull, Overflow, OverflowPolicy};
pub use sojourn::{Shedding, Standing};

pub(crate) use config::Accessors;
pub(crate) use message_header::MessageHeader;
pub(crate) use prefetch::{prefetch, prefetch_all, prefetch_all_to_write};
pub(crate) use queue::{Consumer, Joined, Pushed, Queue, Rejected, Stop};
pub(crate) use signal::take_has_woken;
pub(crate) use wait::{WaitKey, WaitersView};
