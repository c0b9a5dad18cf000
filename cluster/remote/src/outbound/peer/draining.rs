//! Delivers the accepted messages to actors of the other node that are about to stop.
//!
//! A channel is [closed](super::closing) only after the senders that were already waiting for it, so none
//! of them gets an error.

use std::{collections::BTreeSet, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{Peer, channel::ChannelId, state::State};
use crate::outbound::ticket::Ticket;

/// A sender may have chosen its receiver just before the first pass, and send just after it.
const PASSES: usize = 2;

/// What [`deliver_accepted`](crate::LinksShared::deliver_accepted) waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Awaiting {
    /// The messages are in their mailboxes.
    Arrival,
    /// Their asks have also ended.
    Replies,
}

/// The progress of one channel.
enum Step {
    /// These senders are ahead of the close.
    Waiting(ChannelId, Vec<Arc<Ticket>>),
    /// The channel with this number awaits its confirmation.
    Closing(u32),
}

impl Peer {
    /// Waits for the messages to the actors with these names, or with `None` to all actors of the
    /// application. It also returns if the link is lost.
    pub(crate) async fn deliver_accepted(&self, names: Option<&[String]>, awaiting: Awaiting) {
        for _ in 0..PASSES {
            let mut steps = self.locked().first_steps(names);
            self.until(|state| {
                steps.retain_mut(|step| !state.advance(step));
                steps.is_empty()
            })
            .await;
        }

        // This includes the channels that were closed before this call, for example by a flush.
        if awaiting == Awaiting::Replies {
            let names = names.map(|names| BTreeSet::from_iter(names.iter().map(String::as_str)));
            let mut closed = self.locked().asks.closed_channels(|target| match &names {
                Some(names) => !target.is_endpoint && names.contains(&*target.name),
                None => target.is_of_application(),
            });
            self.until(|state| {
                closed.retain(|channel| state.asks.has_any_on(*channel));
                closed.is_empty()
            })
            .await;
        }
    }
}

impl State {
    fn first_steps(&mut self, names: Option<&[String]>) -> Vec<Step> {
        let slots: Vec<_> = match names {
            Some(names) => names
                .iter()
                .flat_map(|name| self.slots_of_name(name.as_str().into()))
                .collect(),
            // A sender may still be waiting to open its channel.
            None => {
                let open = self.slot_of_number.values();
                open.chain(&self.waiting_for_room).copied().collect()
            }
        };

        let step = |slot| {
            let channel = self.channels.get(slot)?;
            let ahead = channel.line.iter().map(|waiting| waiting.ticket.clone());
            let is_meant = names.is_some() || channel.key.is_of_application();
            is_meant.then(|| Step::Waiting(slot, ahead.collect()))
        };
        slots.into_iter().filter_map(step).collect()
    }

    /// Takes the next step if it can, and returns whether the channel is done.
    fn advance(&mut self, step: &mut Step) -> bool {
        let (slot, ahead) = match step {
            Step::Waiting(slot, ahead) => (*slot, ahead),
            Step::Closing(number) => return !self.slot_of_number.contains_key(number),
        };
        let Some(channel) = self.channels.get(slot) else {
            return true;
        };

        let is_ahead = |first: &Arc<Ticket>| ahead.iter().any(|ticket| Arc::ptr_eq(ticket, first));
        if channel
            .line
            .front()
            .is_some_and(|first| is_ahead(&first.ticket))
        {
            return false;
        }
        let Some(number) = channel.number else {
            return true;
        };

        self.close_after_queued(slot);
        *step = Step::Closing(number);
        false
    }
}
