//! The receiving side of acknowledged messages: drops duplicates and sends acknowledgements.

use std::sync::Weak;

use tokio::time::Instant;
use treewarden_runtime::Receipt;

use super::{
    Answering,
    deliveries::{Attempt, DeliveryId},
};
use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::BootUid;

use crate::{
    counters::LinkCount,
    frame::{Frame, NoAnswer, WireDelivery},
};

/// The link and reply number on which a delivery attempt is acknowledged.
#[derive(Debug)]
pub(crate) struct Awaited {
    answering: Weak<Answering>,
    number: u64,
}

impl Awaited {
    fn tell(&self, handled: bool) {
        if let Some(answering) = self.answering.upgrade() {
            answering.acknowledge(self.number, handled);
        }
    }
}

impl Answering {
    /// Records a delivery attempt. Returns a receipt if the message should enter the mailbox.
    ///
    /// Otherwise the attempt is answered here, or when an earlier attempt has finished.
    pub(crate) fn receive(&self, attempt: WireDelivery, deadline: Instant) -> Option<Receipt> {
        let WireDelivery {
            boot,
            delivery,
            number,
        } = attempt;

        // All attempts share `boot` and `delivery`. `number` identifies the reply to this attempt.
        let id = DeliveryId {
            boot: BootUid(boot),
            number: delivery,
        };
        let awaited = Awaited {
            answering: self.myself.clone(),
            number,
        };

        // Only the first attempt enters the mailbox. Its outcome is reported to the latest attempt.
        let now = Instant::now();
        let arrived =
            self.deliveries
                .locked()
                .arrive(now, &self.caller.name, id, deadline, awaited);
        match arrived {
            Attempt::Fresh => {
                let deliveries = self.deliveries.clone();
                let sender = self.caller.name.clone();

                // The closure runs later, when the handler has returned or the message is dropped.
                return Some(Receipt::new(move |handled| {
                    let now = Instant::now();
                    let awaited = deliveries.locked().settle(now, &sender, id, handled);
                    if let Some(awaited) = awaited {
                        awaited.tell(handled);
                    }
                }));
            }
            // No reply is sent yet. The receipt of the earlier attempt sends it.
            Attempt::InHands => self.counters.add(LinkCount::DuplicatesDropped, 1),
            Attempt::Handled => {
                self.counters.add(LinkCount::DuplicatesDropped, 1);
                self.acknowledge(number, true);
            }
            // Too many deliveries of this sender are remembered. It retries after a backoff.
            Attempt::Refused => {
                self.pipe.push(&Frame::ReplyError {
                    number,
                    error: NoAnswer::Refused,
                });
            }
        }
        None
    }

    /// Forgets the caller's delivery with this number. One that an earlier boot of the caller has
    /// started is not found, and expires instead.
    pub(super) fn release(&self, number: u64) {
        let boot = self.caller.boot;
        let id = DeliveryId { boot, number };
        self.deliveries.locked().release(&self.caller.name, id);
    }

    fn acknowledge(&self, number: u64, handled: bool) {
        self.pipe.push(&if handled {
            Frame::Reply {
                number,
                payload: &[],
            }
        } else {
            Frame::ReplyError {
                number,
                error: NoAnswer::NoReply,
            }
        });
    }
}
