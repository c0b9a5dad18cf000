//! [`Policy`]: the decisions and the state that depend on the kind of a queue's work.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use treewarden_persistence::actor::CodecError;

use super::{Pending, Round};
use crate::base::Now;

use crate::protocol::{Progress, Tag, unknown_format};

/// An event of a queue's journal.
#[derive(Clone, Copy)]
pub(crate) struct QueueEvent<'a> {
    pub(crate) sequence: u64,
    pub(crate) name: &'a str,
    pub(crate) version: u32,
    pub(crate) payload: &'a [u8],
    /// When it is applied.
    pub(crate) now: Now,
}

pub(crate) type Applied = Result<(), CodecError>;

/// The general rules that apply to a kind of work.
#[derive(Clone, Copy, Default)]
pub(crate) struct Terms {
    /// An attempt calls an outside system. It is then drained at a stop and handed over at a move,
    /// its failures are stored, and an operator pauses the whole queue.
    pub(crate) is_external: bool,
    /// An attempt can run for hours. An error of the queue must not drop it, and it ends when its
    /// entity writes an event.
    pub(crate) is_long: bool,
    /// Records with the same ordering key are sent in [rounds](super::rounds).
    pub(crate) is_pipelined: bool,
    /// The receiver stores the end of a record with its own events.
    pub(crate) is_ended_by_receiver: bool,
    pub(crate) has_dead_letters: bool,
}

/// Most kinds need few of these methods. The defaults are those of an outbox.
#[allow(unused_variables)]
pub(crate) trait Policy: Any + Send {
    fn terms(&self) -> Terms;

    /// Adds the record of a `queued` event.
    fn add(&mut self, pending: &mut Pending, id: u64, event: QueueEvent<'_>) -> Applied {
        pending.records.queued(event.sequence, event.payload);
        Ok(())
    }

    /// Applies an event that only this kind has.
    fn apply(&mut self, pending: &mut Pending, event: QueueEvent<'_>) -> Applied {
        Err(unknown_format(event.name, event.version))
    }

    /// Notes a `done` event, whether or not its record is pending.
    fn done(&mut self, id: u64) {}

    /// Forgets a record that is about to be removed.
    fn remove(&mut self, pending: &mut Pending, id: u64, now: Instant) {}

    /// Returns the oldest event that the policy still needs.
    fn first_needed(&self) -> Option<u64> {
        None
    }

    /// Returns the name and the tag under which a record counts toward the backlog.
    fn account<'a>(&self, pending: &'a Pending, id: u64) -> Option<(&'a Arc<str>, Tag)> {
        Some((&pending.name, Tag::default()))
    }

    /// Returns the entity that receives a record.
    fn entity<'a>(&'a self, pending: &'a Pending, id: u64) -> Option<&'a Arc<str>> {
        None
    }

    /// Moves the records that follow the wall clock, and returns whether there are any.
    fn follow_clock(&mut self, pending: &mut Pending, now: Now) -> bool {
        false
    }

    /// Returns whether an attempt may begin. Otherwise it has scheduled the record again.
    fn admit(&mut self, pending: &mut Pending, id: u64, now: Instant) -> bool {
        true
    }

    /// Notes an attempt, and returns whether an earlier owner can have started an inherited record.
    fn begin(&mut self, pending: &Pending, id: u64) -> bool {
        true
    }

    /// Returns what the receiver should record for the first record of a round, and for the others.
    fn progress(&self, pending: &Pending, first: u64, round: &Round) -> (Progress, Vec<Progress>) {
        (
            Progress::default(),
            vec![Progress::default(); round.ahead.len()],
        )
    }

    /// Notes that an attempt has ended without delivering its record.
    fn release(&mut self, pending: &mut Pending, id: u64, now: Instant) {}

    /// Makes a record ready after a pause.
    fn resume(&mut self, pending: &mut Pending, id: u64, now: Instant) {
        pending.records.schedule(id, now);
    }

    /// Names a record for an operator.
    fn target(&self, pending: &Pending, id: u64) -> String {
        format!("message in {}", pending.name)
    }

    /// Returns the record whose key has this lower half, if the policy keeps that index.
    fn id_of_tag(&self, tag: u64) -> Option<u64> {
        None
    }

    /// Returns `false` if the attempt of a record that is in flight is only waiting.
    fn is_running(&self, pending: &Pending, id: u64) -> bool {
        true
    }

    /// Returns the last error of a record, if the policy has a newer one than the scheduler.
    fn last_error(&self, pending: &Pending, id: u64) -> Option<String> {
        None
    }

    /// Returns the steps of a record that have started on this node, and have not finished. Returns
    /// `None` if its function has not run here.
    fn open_steps(&self, pending: &Pending, id: u64) -> Option<Vec<String>> {
        None
    }

    /// Returns since when the most delayed record has been waiting, in Unix milliseconds.
    fn oldest_ms(&self, pending: &Pending) -> Option<u64> {
        pending.records.oldest_ms()
    }
}
