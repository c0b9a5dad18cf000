//! The receiving side of acknowledged messages: drops duplicates and sends acknowledgements.

use std::sync::{
    Arc, Mutex, Weak,
    atomic::{AtomicBool, Ordering},
};

use tokio::time::Instant;
use treewarden_runtime::{Receipt, TellError};

use super::{
    Answering,
    deliveries::{Attempt, Deliveries, DeliveryId},
};
use treewarden_base::sync::MutexExt;
use treewarden_membership::swim::{BootUid, NodeName};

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
    fn tell(&self, result: Result<(), NoAnswer>) {
        if let Some(answering) = self.answering.upgrade() {
            answering.acknowledge(self.number, result);
        }
    }
}

/// The outcome of a pending delivery, which is reported when its last holder drops it.
///
/// A receipt cannot distinguish a rejected message from a failed handler. The channel therefore
/// also holds the outcome, until the mailbox has accepted or rejected the message.
pub(crate) struct Outcome {
    deliveries: Arc<Mutex<Deliveries<Awaited>>>,
    sender: NodeName,
    id: DeliveryId,
    result: Mutex<Result<(), NoAnswer>>,
    /// The reply number of the attempt that has brought the message.
    number: u64,
    /// Whether a nack ends that attempt.
    is_nacked: AtomicBool,
}

impl Outcome {
    /// Returns the receipt that travels with the message, and records whether it was handled.
    pub(crate) fn receipt(self: &Arc<Self>) -> Receipt {
        let outcome = self.clone();
        Receipt::new(move |handled| {
            if handled {
                *outcome.result.locked() = Ok(());
            }
        })
    }

    /// Records that a nack ends the attempt, if the message has one. The sender would count a
    /// further reply as late.
    pub(crate) fn nacked(outcome: Option<Arc<Self>>) {
        if let Some(outcome) = outcome {
            outcome.is_nacked.store(true, Ordering::Relaxed);
        }
    }

    /// Records that the mailbox has rejected the message, so that no handler has seen it.
    pub(crate) fn reject<M>(self: Arc<Self>, error: &TellError<M>) {
        *self.result.locked() = Err(match error {
            TellError::Full(_) | TellError::TooHeavy(_) => NoAnswer::Refused,
            TellError::Stopped(_) | TellError::Gone(_) => NoAnswer::Dead,
        });
    }
}

impl Drop for Outcome {
    fn drop(&mut self) {
        let result = *self.result.locked();
        let mut deliveries = self.deliveries.locked();
        let awaited = deliveries.settle(Instant::now(), &self.sender, self.id, result.is_ok());
        drop(deliveries);

        // A later attempt is not covered by the nack.
        let nacked = self.is_nacked.get_mut().then_some(self.number);
        if let Some(awaited) = awaited.filter(|awaited| Some(awaited.number) != nacked) {
            awaited.tell(result);
        }
    }
}

impl Answering {
    /// Records a delivery attempt. Returns its outcome if the message should enter the mailbox.
    ///
    /// Otherwise the attempt is answered here, or when an earlier attempt has finished.
    pub(crate) fn receive(&self, attempt: WireDelivery, deadline: Instant) -> Option<Arc<Outcome>> {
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
                return Some(Arc::new(Outcome {
                    deliveries: self.deliveries.clone(),
                    sender: self.caller.name.clone(),
                    id,
                    result: Mutex::new(Err(NoAnswer::NoReply)),
                    number,
                    is_nacked: AtomicBool::new(false),
                }));
            }
            // No reply is sent yet. The outcome of the earlier attempt sends it.
            Attempt::InHands => self.counters.add(LinkCount::DuplicatesDropped, 1),
            Attempt::Handled => {
                self.counters.add(LinkCount::DuplicatesDropped, 1);
                self.acknowledge(number, Ok(()));
            }
            // Too many deliveries of this sender are remembered. It retries after a backoff.
            Attempt::Refused => self.acknowledge(number, Err(NoAnswer::Refused)),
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

    fn acknowledge(&self, number: u64, result: Result<(), NoAnswer>) {
        self.pipe.push(&match result {
            Ok(()) => Frame::Reply {
                number,
                payload: &[],
            },
            Err(error) => Frame::ReplyError { number, error },
        });
    }
}
