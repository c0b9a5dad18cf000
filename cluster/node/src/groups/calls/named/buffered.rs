//! How a call by name uses the [`Buffer`] of its caller.

use std::{pin::Pin, sync::Arc, time::Duration};

use tokio::time::{Instant, sleep, timeout_at};
use treewarden_runtime::TellError;

use super::{Call, Named, NoHolder, WaitLimits, until_diverted};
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
        deadline: Instant,
    ) -> Pin<Box<dyn Future<Output = Result<(), ClusterTellError<M>>> + Send + '_>> {
        Box::pin(async move {
            let reserved =
                wait_for_buffer(&self.name, Call::Tell, deadline, buffer.reserve()).await;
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
        let found = self.wait_for_holder(deadline, Call::Tell).await;
        let goes_to_origin = matches!(found, Err(NoHolder::Deserted));
        if goes_to_origin {
            origin.close();
        }

        loop {
            let told = if goes_to_origin {
                let old_holder = self.reference_at(&origin.address);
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
            sleep(OFFER_INTERVAL).await;
        }
    }
}

/// Lets a call wait for its caller's buffer. A tell fails if the singleton waits for that caller.
async fn wait_for_buffer<T>(
    name: &str,
    call: Call,
    deadline: Instant,
    wait: impl Future<Output = T>,
) -> Result<T, NoHolder> {
    tokio::select! {
        biased;
        result = timeout_at(deadline, wait) => result.map_err(|_| NoHolder::TimedOut),
        _ = until_diverted(name, name, call) => Err(NoHolder::TooManyCalls),
    }
}

/// Keeps a call from overtaking the buffered tells of its caller.
pub(super) fn wait_for_earlier_tells(
    name: &str,
    call: Call,
    buffer: Arc<Buffer>,
    deadline: Instant,
) -> Pin<Box<dyn Future<Output = Result<(), NoHolder>> + Send + '_>> {
    Box::pin(async move { wait_for_buffer(name, call, deadline, buffer.until_sent()).await })
}
