//! The mailbox: the queue between the senders and the one consumer of an actor.
//!
//! | file | subject |
//! |---|---|
//! | `answer` | the reply slot of an ask; unsafe code |
//! | `spare_box` | reuse of the last reply slot's allocation; unsafe code |
//! | `message_header` | a message's context or prefetch hint; unsafe code |
//! | `config` | [`Mailbox`]: the user's choice of capacity, weight and policy |
//! | `policy` | [`Overflow`], [`OverflowPolicy`]: the behavior of a full mailbox |
//! | `queue` | `Queue` and `Consumer`, used by references and the run loop; one unsafe read |
//! | `fifo/` | the lock-free, block-linked queue for plain FIFO mailboxes; unsafe code |
//! | `locked` | the lock-based queue for all other mailboxes |
//! | `peek_slot` | holds the message that the locked queue's consumer has peeked at; unsafe code |
//! | `discipline` | the order of messages in the locked queue, and which ones are dropped |
//! | `sojourn/` | [`Shedding`] by waiting time and class |
//! | `fair` | fair queuing by key |
//! | `reserved` | when a fair or adaptive queue serves timer, monitor and work messages |
//! | `wait` | the list of senders that wait for capacity |
//! | `signal` | the consumer's waker |
//! | `claim` | the exclusive right to consume |
//! | `prefetch` | memory prefetching; unsafe code |
//! | `sync` | primitives from `std`, `loom` or `shuttle` |
//!
//! Each file states its rules before its code. This module does not depend on actors, tasks or
//! tokio.
//!
//! # How it is tested
//!
//! * `tests/semantics` checks each rule of each queue type on one thread.
//! * `tests/choosing` checks the rules of shedding and fairness: one outcome for each message,
//!   bounds, and no starvation.
//! * `tests/random_operations` compares random operations with a plain deque. It finds unforeseen
//!   sequences, leaks and double drops.
//! * `tests/stress` uses real threads. It finds lost, duplicated or reordered messages, exceeded
//!   capacity and lost wake-ups.
//! * `loom_tests` has a model for each primitive. It covers every schedule up to a number of
//!   preemptions, and every value that the memory model lets a load return.
//! * `shuttle_tests` runs random schedules with more threads and messages than loom can exhaust.
//! * Miri and ThreadSanitizer run the same unit tests. They find undefined behavior, including
//!   under weak memory ordering, and data races at full speed.
//!
//! `CONTRIBUTING.md` has the commands. Under loom and shuttle, a block has 3 slots instead of 31,
//! so that short schedules cross block boundaries.
//!
//! Each of these bugs makes at least one test fail:
//!
//! * A slot's mark is stored without release ordering, or any mark is accepted as the next one.
//! * The consumer parks without release ordering, or with a message in its queue.
//! * A sender clears the parked flag but does not wake the consumer.
//! * Either fence of Dekker's pattern is missing.
//! * The last sender that cancels does not clear WAITERS.
//! * A sender does not recheck the capacity when it joins the wait list.
//! * Closing leaves senders in the wait list.
//! * The tail advances before its block is set, or the next block is not linked.
//! * A claim is taken without acquire ordering.
//! * The consumer still points to a block that was released.
//!
//! Limits: loom bounds the number of preemptions (1 to 3, stated in each model). It has no
//! sequentially consistent loads and stores, so explicit fences replace them under loom only
//! (`sync::dekker`). Shuttle models only sequential consistency. ThreadSanitizer and the stress
//! tests cover only the schedules that the machine happens to produce.

pub(crate) mod answer;
mod claim;
mod config;
mod discipline;
mod fair;
mod fifo;
mod locked;
mod message_header;
mod peek_slot;
mod policy;
mod prefetch;
mod queue;
mod reserved;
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
pub(crate) use policy::OVERDRAFT_MAX;
pub(crate) use prefetch::{prefetch, prefetch_all, prefetch_all_to_write};
pub(crate) use queue::{Consumer, Joined, Pushed, Queue, Rejected, Stop};
pub(crate) use signal::take_has_woken;
pub(crate) use wait::{WaitKey, WaitersView};
