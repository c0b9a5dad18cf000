//! [`Receipts`]: the messages that a range has handled.

use std::collections::BTreeMap;

use treewarden_persistence::Event;
use treewarden_persistence::actor::CodecError;

use super::Table;
use crate::base::Now;
use crate::protocol::{Progress, Received, Record};

/// What one range has received, by the sending range.
#[derive(Default)]
pub(crate) struct Receipts(pub(crate) BTreeMap<u16, Progress>);

impl Receipts {
    pub(crate) fn has(&self, from: u16, receiver: &str, id: u64) -> bool {
        let progress = self.0.get(&from);
        progress.is_some_and(|progress| progress.is_finished(receiver, id))
    }
}

/// A handled message whose receipt is not in the table yet.
pub(crate) struct Receiving {
    pub(crate) from: u16,
    pub(crate) id: u64,
    /// The number of messages that its handler has sent or queued in an outbox.
    pub(crate) sent: usize,
}

impl Table for Receipts {
    type Mark = Receiving;

    fn apply(&mut self, event: &Event<'_>, _: Now) -> Result<(), CodecError> {
        let Received { from, progress } = Received::of_event(event)?;
        self.0.entry(from).or_default().merge(&progress);
        Ok(())
    }
}
