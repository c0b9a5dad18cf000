//! How a call by name uses the [`Buffer`] of its caller.

use std::{pin::Pin, sync::Arc, time::Duration};

use tokio::time::{Instant, sleep, sleep_until};
use treewarden_runtime::TellError;

use super::{Call, Named, NoHolder, REDIAL_INTERVAL, WaitLimits, needs_no_link, until_diverted};
use crate::{
    groups::{
        ClusterTellError,
        calls::buffer::{Buffer, Delivery, Origin},
    },
    remote::RemoteMessage,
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
        // Without a further holder, the old one may still be handling its backlog.
        let deadline = Instant::now() + self.wait_time;
        let goes_to_origin = tokio::select! {
            biased;
            found = self.wait_for_holder(deadline, Call::Tell) => matches!(found, Err(NoHolder::Deserted)),
            () = self.until_deserted(origin.singleton.retiring_node()) => self.cached().is_none(),
        };
        if goes_to_origin {
            origin.close();
        }

        loop {
            let told = if goes_to_origin {
                let old_holder = self.reference_at(&origin.singleton.address);
                old_holder
                    .ok_or("the node has shut down")?
                    .tell(message)
                    .await
            } else {
                self.tell(message).await
            };

            // A mailbox that refuses does not signal free capacity.
            let Err(ClusterTellError::Local(TellError::Full(refused))) = told else {
                return told.map_err(|error| error.to_string());
            };
            message = refused;
            origin.refusals.notify_waiters();
            sleep(OFFER_INTERVAL).await;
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
            () = self.until_overdue(own_deadline) => NoHolder::TimedOut,
            _ = until_diverted(&self.name, &self.name, call) => NoHolder::TooManyCalls,
            () = buffer.origin.refusals.notified(), if call == Call::Tell => NoHolder::TooManyCalls,
        }
    }

    /// Resolves at the call's own deadline, or else once the name has lacked a holder for too long.
    /// With a holder, the buffer waits for capacity, which has no time limit.
    async fn until_overdue(&self, own_deadline: Option<Instant>) {
        if let Some(deadline) = own_deadline {
            return sleep_until(deadline).await;
        }

        let mut had_holder_at = Instant::now();
        loop {
            if self.cached().filter(needs_no_link).is_some() {
                had_holder_at = Instant::now();
            } else if had_holder_at.elapsed() >= self.wait_time {
                return;
            }
            sleep(REDIAL_INTERVAL).await;
        }
    }
}
