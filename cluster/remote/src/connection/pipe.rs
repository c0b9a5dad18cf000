//! The writing half of a link: the task that writes what is queued.
//!
//! The [`Queue`] of an inbound link is stored in a [`Pipe`], under a dedicated lock. The queue of
//! an outgoing link is under the lock of its [peer](crate::outbound::peer), so that a message is
//! charged and queued atomically.

use std::{
    future::poll_fn,
    io::{self, IoSlice},
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use tokio::{
    io::{AsyncWrite, AsyncWriteExt},
    sync::{Notify, watch},
    time::timeout,
};
use treewarden_base::task;

use super::{
    alarm::{Alarm, after},
    coalescing::Coalescing,
    outbox::Batch,
    queue::Queue,
};
use crate::{
    config::LinkConfig,
    error::LinkError,
    frame::{FRAGMENT_BYTES, Frame, HAS_COUNT, SHUTDOWN_CHANNEL},
    transport::{Reader, Writer},
};
use treewarden_base::sync::MutexExt;
use treewarden_runtime::plumbing::YieldNow;

/// The maximum number of slices in one vectored write. The operating system accepts up to 1024, but
/// the benefit levels off much earlier.
const SLICES_AT_ONCE: usize = 64;

/// The number of fragments in the largest send buffer that Linux gives a socket by default.
const SEND_BUFFER_FRAGMENTS: u32 = (4 * 1024 * 1024 / FRAGMENT_BYTES) as u32;

/// The longest wait for a peer to close its end of a link.
const LINGER_MAX: Duration = Duration::from_secs(1);

/// Tells a link to end, and why.
pub(crate) type StopSender = watch::Sender<Option<LinkError>>;
pub(crate) type StopReceiver = watch::Receiver<Option<LinkError>>;

/// The owner of a link's queue.
pub(crate) trait HasQueue: Send + Sync + 'static {
    /// Changes the queue under its lock, and then wakes the writer if there is new data.
    fn with_queue<R>(&self, change: impl FnOnce(&mut Queue) -> R) -> R;

    fn signals(&self) -> &Signals;

    /// Closes the queue because this node shuts down. The link reads no more frames by then.
    fn close(&self) {
        self.with_queue(Queue::close);
    }
}

/// Notifications to and from the writer of a link.
#[derive(Debug, Default)]
pub(crate) struct Signals {
    /// There is something to write.
    pub(crate) work: Notify,
    /// Something was written.
    drained: Notify,
    /// Whether anything has arrived since a write began to wait.
    has_received: AtomicBool,
    /// Whether the reader waits for the queue to drain, and so cannot notice the peer's pings.
    is_reader_paused: AtomicBool,
}

impl Signals {
    /// Records that the peer is writing, if only pings. A write that waits is then no sign of a
    /// failure, because a peer that receives nothing closes the link itself.
    pub(crate) fn note_received(&self) {
        self.has_received.store(true, Ordering::Relaxed);
    }
}

/// The queue of an inbound link.
#[derive(Debug)]
pub(crate) struct Pipe {
    queue: Mutex<Queue>,
    signals: Signals,
    /// The queue is full above this many bytes of frames.
    bytes_max: usize,
    /// It is also full above this many bytes of large replies. One reply alone never fills it.
    large_bytes_max: usize,
    /// The number of `TellWith` frames that the link has read.
    pub(crate) tells_with_context: AtomicU64,
    /// The number of whole messages that the link has read.
    messages_read: AtomicU64,
}

impl HasQueue for Pipe {
    fn with_queue<R>(&self, change: impl FnOnce(&mut Queue) -> R) -> R {
        let mut queue = self.queue.locked();
        let result = change(&mut queue);
        let has_news = queue.take_news();
        drop(queue);
        if has_news {
            self.signals.work.notify_one();
        }
        result
    }

    fn signals(&self) -> &Signals {
        &self.signals
    }

    fn close(&self) {
        self.push(&Frame::Credit {
            channel: SHUTDOWN_CHANNEL,
            messages: self.messages_read.load(Ordering::Relaxed) as u32 | HAS_COUNT,
            bytes: self.tells_with_context.load(Ordering::Relaxed),
        });
        self.with_queue(Queue::close);
    }
}

impl Pipe {
    pub(crate) fn new(config: &LinkConfig) -> Self {
        let bytes_max = config.queue_bytes_max;
        Self {
            queue: Mutex::default(),
            signals: Signals::default(),
            bytes_max,
            large_bytes_max: bytes_max.saturating_add(config.message_bytes_max),
            tells_with_context: AtomicU64::new(0),
            messages_read: AtomicU64::new(0),
        }
    }

    /// Counts messages. Only the link's reader calls this, so it needs no atomic addition.
    #[inline]
    pub(crate) fn note_read(&self, messages: usize) {
        let read = self.messages_read.load(Ordering::Relaxed) + messages as u64;
        self.messages_read.store(read, Ordering::Relaxed);
    }

    /// Queues a frame. Returns `false` and drops the frame if the link has ended.
    pub(crate) fn push(&self, frame: &Frame<'_>) -> bool {
        self.with_queue(|queue| queue.push(frame))
    }

    pub(crate) fn is_full(&self) -> bool {
        let queue = self.queue.locked();
        queue.bytes() > self.bytes_max || queue.large_bytes() > self.large_bytes_max
    }

    /// Pauses the link's reader until the queue is not full.
    pub(crate) async fn pause_reader(&self) {
        let signals = &self.signals;
        signals.is_reader_paused.store(true, Ordering::Relaxed);

        // A write that is already waiting starts its timeout again, and gets the longer one.
        signals.note_received();
        self.capacity().await;
        signals.is_reader_paused.store(false, Ordering::Relaxed);
    }

    /// Waits until the queue is not full.
    pub(crate) async fn capacity(&self) {
        loop {
            let mut drained = std::pin::pin!(self.signals.drained.notified());
            drained.as_mut().enable();
            if !self.is_full() {
                return;
            }
            drained.await;
        }
    }

    /// Discards the queue of an ended link, and wakes the tasks that wait for it to drain.
    pub(crate) fn end(&self) {
        self.with_queue(Queue::end);
        self.signals.drained.notify_waiters();
    }
}

/// Waits for the next batch. Returns whether it is the last one.
async fn next_batch(of: &impl HasQueue, batch: &mut Batch, coalescing: &mut Coalescing) -> bool {
    loop {
        if let Some(is_last) = of.with_queue(|queue| queue.take(batch)) {
            return is_last;
        }
        of.signals().work.notified().await;
        if coalescing.should_yield() {
            let before = of.with_queue(|queue| queue.bytes());
            YieldNow::default().await;
            coalescing.yielded(of.with_queue(|queue| queue.bytes()) > before);
        }
    }
}

/// How long a write may wait without any sign of the peer.
struct WriteTimeouts {
    while_reading: Duration,
    /// Only the socket can then show progress. This is the time that its buffer takes to drain on the
    /// slowest link that `frame_timeout` allows.
    while_paused: Duration,
}

impl WriteTimeouts {
    fn new(config: &LinkConfig) -> Self {
        let draining = config.frame_timeout.saturating_mul(SEND_BUFFER_FRAGMENTS);
        Self {
            while_reading: config.silence_max,
            while_paused: config.silence_max.max(draining),
        }
    }
}

/// Writes until the queue is closed or nothing can be written. `on_batch_taken` is called after
/// each batch was taken.
///
/// Returns [`LinkError::Goodbye`] after the last batch, and otherwise the reason for the failure.
async fn write(
    of: Arc<impl HasQueue>,
    mut half: Writer,
    ping_interval: Duration,
    timeouts: WriteTimeouts,
    on_batch_taken: impl Fn() + Send,
) -> LinkError {
    let mut batch = Batch::default();
    let mut coalescing = Coalescing::default();
    let mut alarm = Alarm::default();
    let has_received = &of.signals().has_received;
    let silent = || {
        has_received.store(false, Ordering::Relaxed);
        if of.signals().is_reader_paused.load(Ordering::Relaxed) {
            after(timeouts.while_paused)
        } else {
            after(timeouts.while_reading)
        }
    };

    loop {
        batch.clear();
        let next = next_batch(&*of, &mut batch, &mut coalescing);
        let is_last = match alarm.before(|| after(ping_interval), next).await {
            Some(is_last) => is_last,
            None => {
                // The link is idle. Without a ping, the peer would close it as silent.
                batch.push(&Frame::Ping);
                false
            }
        };
        on_batch_taken();

        // A contiguous batch needs no allocated list of slices. An empty one needs no write, whose
        // result of 0 would count as an error.
        let mut rest: &mut [IoSlice<'_>] = match batch.as_slice() {
            Some([]) => &mut [],
            Some(all) => &mut [IoSlice::new(all)],
            None => &mut batch.slices(),
        };
        while !rest.is_empty() {
            let next = &rest[..rest.len().min(SLICES_AT_ONCE)];
            let written = poll_fn(|cx| match next {
                // A plain write is cheaper than a vectored one.
                [only] => Pin::new(&mut half).poll_write(cx, only),
                _ => Pin::new(&mut half).poll_write_vectored(cx, next),
            });

            // A socket accepts more only after a large part of its buffer has drained, which takes
            // long on a slow link. The timeout therefore also starts again if the peer has written.
            match alarm.before(silent, written).await {
                Some(Ok(0)) => return io::Error::from(io::ErrorKind::WriteZero).into(),
                Some(Ok(written)) => IoSlice::advance_slices(&mut rest, written),
                Some(Err(error)) => return error.into(),
                None if has_received.load(Ordering::Relaxed) => {}
                None => return LinkError::Silent,
            }
        }

        // A transport such as TLS may buffer data until it is flushed.
        loop {
            match alarm.before(silent, half.flush()).await {
                Some(Ok(())) => break,
                Some(Err(error)) => return error.into(),
                None if has_received.load(Ordering::Relaxed) => {}
                None => return LinkError::Silent,
            }
        }

        // Until here, the batch's messages count as unsent if the link ends.
        of.with_queue(Queue::batch_is_written);
        of.signals().drained.notify_waiters();
        if is_last {
            // The link ends whether or not the shutdown succeeds.
            let _ = half.shutdown().await;
            return LinkError::Goodbye;
        }
    }
}

/// Runs both halves of a link until one ends or a stop is requested. Returns the reason.
pub(crate) async fn run(
    of: &Arc<impl HasQueue>,
    half: Writer,
    config: &LinkConfig,
    on_batch_taken: impl Fn() + Send + 'static,
    stop: &mut StopReceiver,
    reading: impl Future<Output = LinkError>,
) -> LinkError {
    let ping_interval = config.ping_interval;
    let timeouts = WriteTimeouts::new(config);

    // The writer has its own task, so that it continues while the reader is busy.
    let writing = write(of.clone(), half, ping_interval, timeouts, on_batch_taken);
    let mut writing = task::spawn(writing);

    let why = tokio::select! {
        why = reading => why,
        why = &mut writing => {
            return why.unwrap_or(LinkError::Rules("the writer ended"));
        }
        why = stopped(stop) => why,
    };

    // On a shutdown of this node, the writer may still send the remaining frames and a goodbye.
    // For any other reason, it is aborted at once.
    if let LinkError::ShutDown = why {
        of.close();
        // A peer that does not read within the timeout misses the goodbye.
        let _ = timeout(config.close_timeout, &mut writing).await;
    }

    writing.abort();

    // The timeout above may have taken the task's result, and a second await would panic.
    if !writing.is_finished() {
        // The socket is closed when the task is gone.
        let _ = writing.await;
    }
    why
}

/// After a shutdown, discards the input until the peer has read the last frame and closed its end.
///
/// Otherwise the last frames could be lost in two ways. A closed socket answers input with a reset,
/// and the gossip that this node has left can overtake them.
pub(crate) async fn linger(mut reader: Reader, why: &LinkError, config: &LinkConfig) {
    if let LinkError::ShutDown = why {
        let limit = LINGER_MAX.min(config.close_timeout / 2);
        // The link ends in any case.
        let _ = timeout(limit, tokio::io::copy(&mut reader, &mut tokio::io::sink())).await;
    }
}

/// Resolves when the link is told to stop.
pub(crate) async fn stopped(stop: &mut StopReceiver) -> LinkError {
    match stop.wait_for(Option::is_some).await {
        Ok(why) => why.clone().unwrap_or(LinkError::ShutDown),
        Err(_) => LinkError::ShutDown,
    }
}
