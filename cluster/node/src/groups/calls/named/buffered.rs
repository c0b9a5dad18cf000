//! How a call by name uses the [`Buffer`] of its caller.

use std::{pin::Pin, sync::Arc, time::Duration};

use tokio::time::{Instant, sleep, sleep_until};
use treewarden_runtime::TellError;

use super::{Call, Named, NoHolder, REDIAL_INTERVAL, WaitLimits, needs_no_link, until_diverted};
use crate::{
    groups::{
        ClusterRef, ClusterTellError,
        calls::buffer::{Buffer, Delivery, Origin},
    },
    remote::{RemoteMessage, RemoteTellError},
};

/// How often a buffered tell is offered to a local mailbox that refuses it.
const OFFER_INTERVAL: Duration = Duration::from_millis(1);

impl<M: RemoteMessage> Named<M> {
    pub(super) fn own_buffer(&self) -> Option<Arc<Buffer>> {
        self.groups.directory.buffers.of_caller(&self.name)
    }

    /// Returns the caller's buffer, or a new one if the name's other callers on this node have one.
    #[cold]
    pub(super) fn buffer_without_search(&self) -> Option<Arc<Buffer>> {
        let must_wait = || self.cached().is_none() && self.calling_singleton().is_none();
        let buffers = &self.groups.directory.buffers;
        (self.own_buffer()).or_else(|| must_wait().then(|| buffers.join(&self.name))?)
    }

    /// Adds a tell to the caller's buffer. The box keeps the future of other tells small.
    pub(super) fn tell_later(
        &self,
        buffer: Arc<Buffer>,
        message: M,
    ) -> Pin<Box<dyn Future<Output = Result<(), ClusterTellError<M>>> + Send + '_>> {
        Box::pin(async move {
            if buffer.origin.has_no_successor(&self.groups) {
                return Err(self.tell_error(NoHolder::Deserted, message));
            }
            let reserved = tokio::select! {
                biased;
                permit = buffer.reserve() => Ok(permit),
                reason = self.until_in_vain(&buffer, Call::Tell, None) => Err(reason),
            };
            let permit = match reserved {
                Ok(permit) => permit,
                Err(reason) => return Err(self.tell_error(reason, message)),
            };
            if self.groups.directory.links().is_none() {
                return Err(self.tell_error(NoHolder::ShutDown, message));
            }
            let delivery = self.delivery(message, buffer.origin.clone());
            buffer.push(&self.groups, permit, delivery);
            Ok(())
        })
    }

    /// Returns the sending of a buffered tell. It has no time limit, because its message cannot be
    /// returned.
    fn delivery(&self, message: M, origin: Arc<Origin>) -> Delivery {
        let limits = WaitLimits::default().time(Duration::MAX);
        let named = Self::new(
            self.groups.clone(),
            &self.name,
            self.provider.clone(),
            limits,
        );
        Box::pin(Arc::new(named).send_buffered(message, origin))
    }

    async fn send_buffered(
        self: Arc<Self>,
        mut message: M,
        origin: Arc<Origin>,
    ) -> Result<(), String> {
        loop {
            let old_holder = tokio::select! {
                biased;
                old_holder = self.until_only_origin_is_left(&origin) => Some(old_holder),
                () = self.until_holder_or_shutdown() => None,
            };
            let told = match &old_holder {
                Some(old_holder) => old_holder.tell(message).await,
                None => self.tell(message).await,
            };

            message = match told {
                Ok(()) => return Ok(()),
                // A mailbox that refuses does not signal free capacity.
                Err(ClusterTellError::Local(TellError::Full(refused))) => {
                    origin.refusals.notify_waiters();
                    sleep(OFFER_INTERVAL).await;
                    refused
                }
                // A later holder may still accept it.
                Err(error) if old_holder.is_some() || is_without_receiver(&error) => {
                    sleep(REDIAL_INTERVAL).await;
                    error.into_message()
                }
                Err(error) => return Err(error.to_string()),
            };
        }
    }

    /// Unlike other calls, a buffered tell keeps waiting while the name has no candidate.
    async fn until_holder_or_shutdown(self: &Arc<Self>) {
        let deadline = Instant::now() + self.wait_time;
        while let Err(NoHolder::Deserted) = self.wait_for_holder(deadline, Call::Tell).await {
            sleep(REDIAL_INTERVAL).await;
        }
    }

    /// Returns the old holder once it has no successor, provided that it still handles its backlog.
    async fn until_only_origin_is_left(&self, origin: &Origin) -> ClusterRef<M> {
        let address = &origin.singleton.address;
        loop {
            if origin.takes_tells_back(&self.groups)
                && let Some(old_holder) = self.reference_at(address)
            {
                return old_holder;
            }
            sleep(REDIAL_INTERVAL).await;
        }
    }

    /// Keeps a call from overtaking the buffered tells of its caller.
    pub(super) fn wait_for_earlier_tells(
        &self,
        buffer: Arc<Buffer>,
        call: Call,
        own_deadline: Option<Instant>,
    ) -> Pin<Box<dyn Future<Output = Result<(), NoHolder>> + Send + '_>> {
        Box::pin(async move {
            tokio::select! {
                biased;
                () = buffer.until_sent() => Ok(()),
                reason = self.until_in_vain(&buffer, call, own_deadline) => Err(reason),
            }
        })
    }

    /// Resolves when a call must stop waiting for its caller's buffer.
    ///
    /// A tell fails if the singleton waits for its sender. It also fails if the holder's mailbox
    /// refuses, because no sender waits for such a mailbox, and so no search would find a cycle.
    async fn until_in_vain(
        &self,
        buffer: &Buffer,
        call: Call,
        own_deadline: Option<Instant>,
    ) -> NoHolder {
        tokio::select! {
            biased;
            reason = self.until_overdue(&buffer.origin, own_deadline) => reason,
            _ = until_diverted(&self.name, &self.name, call) => NoHolder::TooManyCalls,
            () = buffer.origin.refusals.notified(), if call == Call::Tell => NoHolder::TooManyCalls,
        }
    }

    /// Resolves at the call's own deadline, or else once the name has lacked a holder for too long, or
    /// gets none. With a holder, the buffer waits for capacity, which has no time limit.
    async fn until_overdue(&self, origin: &Origin, own_deadline: Option<Instant>) -> NoHolder {
        let mut had_holder_at = Instant::now();
        loop {
            let now = Instant::now();
            let has_holder = self.cached().filter(needs_no_link).is_some();
            if has_holder {
                had_holder_at = now;
            } else if origin.has_no_successor(&self.groups) {
                return NoHolder::Deserted;
            }

            let deadline = own_deadline.unwrap_or(had_holder_at + self.wait_time);
            if now >= deadline && !has_holder {
                return NoHolder::TimedOut;
            }
            if own_deadline.is_some_and(|deadline| now >= deadline) {
                return NoHolder::Expired;
            }

            let next_check = now + REDIAL_INTERVAL;
            sleep_until(own_deadline.map_or(next_check, |deadline| deadline.min(next_check))).await;
        }
    }
}

fn is_without_receiver<M>(error: &ClusterTellError<M>) -> bool {
    matches!(
        error,
        ClusterTellError::Remote(RemoteTellError::NoReceiver { .. })
    )
}
