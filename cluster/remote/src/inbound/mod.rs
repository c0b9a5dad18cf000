//! An inbound link, which another node has dialed. Messages arrive and replies leave on the same
//! connection.
//!
//! The reader waits only for the socket, with one exception. It stops reading while the queued
//! replies exceed [`queue_bytes_max`](super::LinkConfig::queue_bytes_max), which blocks a peer that
//! sends asks without reading the replies. Fragmented replies may exceed it by the size of the
//! largest message. This cannot deadlock, because the reader at the other end never stops reading.

mod answering;
pub(crate) mod channel;
mod channels;
pub(crate) mod deliveries;
#[doc(hidden)]
pub mod endpoint;
pub(crate) mod exposed;
pub(crate) mod overdraft;
mod receipts;
mod watch;

use std::sync::{Arc, Mutex, atomic::Ordering};

use tokio::{
    task::{AbortHandle, JoinError, JoinSet, yield_now},
    time::{Instant, timeout},
};
use treewarden_base::env::HashMap;
use treewarden_runtime::wire;

use self::{deliveries::Deliveries, exposed::Exposures};
use crate::{
    codec::shared_bytes::decoding,
    config::LinkConfig,
    connection::{
        alarm::Alarm,
        handshake::Greeted,
        large::LargeIn,
        numbered::Numbered,
        pipe::{self, HasQueue, Pipe, StopReceiver},
        read_timeouts::ReadTimeouts,
    },
    counters::LinkCounters,
    error::LinkError,
    frame::{Decoder, FRAME_BYTES_MAX, Frame, RELEASES_DELIVERY, SHARED_CHANNEL},
    transport::Reader,
};
use treewarden_membership::swim::NodeId;

pub(crate) use answering::Answering;
use channels::{IncomingChannel, OwnedContext};
pub(crate) use receipts::Awaited;
pub(crate) use watch::UNKNOWN_TARGET;

/// What all links of a node share.
pub(crate) struct LinkEnvironment<'h> {
    pub(crate) site: wire::Site,
    pub(crate) exposures: &'h Arc<Exposures>,
    pub(crate) config: &'h LinkConfig,
    pub(crate) counters: &'h Arc<LinkCounters>,
    pub(crate) deliveries: &'h Arc<Mutex<Deliveries<Awaited>>>,
}

/// Serves a link until it ends, and returns the reason. All tasks of the link have stopped by then.
pub(crate) async fn serve(
    mut greeted: Greeted,
    environment: &LinkEnvironment<'_>,
    caller: &NodeId,
    stop: &mut StopReceiver,
) -> LinkError {
    let pipe = Arc::new(Pipe::new(environment.config));
    let mut link = InboundLink {
        answering: Answering::new(
            pipe.clone(),
            caller.clone(),
            environment,
            greeted.message_bytes_max,
        ),
        exposures: environment.exposures,
        config: environment.config,
        channels: Numbered::default(),
        refused_channels: 0,
        has_reported_limit: false,
        messages: LargeIn::new(),
        monitors: HashMap::default(),
        tasks: JoinSet::new(),
        forwarders: JoinSet::new(),
    };

    let reading = async {
        match link
            .read(&mut greeted.reader, greeted.decoder, greeted.opened_at)
            .await
        {
            Err(why) => why,
        }
    };

    // The callback is empty, because only an outgoing link has waiting senders to serve after each
    // batch.
    let why = pipe::run(
        &pipe,
        greeted.writer,
        environment.config,
        || {},
        stop,
        reading,
    )
    .await;

    // The forwarders must be gone before a newer link is read, or their messages could be
    // reordered.
    pipe.end();
    link.tasks.shutdown().await;
    if may_be_gone(&why) {
        link.overdraw_mailboxes().await;
    }
    link.forwarders.shutdown().await;
    pipe::linger(greeted.reader, &why, environment.config).await;
    why
}

/// Returns whether a link that has ended for this reason may have been the last of its dialer's boot.
///
/// A crash looks like a failed connection, and membership reports it only later. A backlog must not
/// wait for that, because it would then compete with the messages of its sender's successor.
fn may_be_gone(why: &LinkError) -> bool {
    matches!(
        why,
        LinkError::Goodbye
            | LinkError::NodeDown
            | LinkError::Io(_)
            | LinkError::Silent
            | LinkError::FrameTooSlow
    )
}

/// Fails if a task of the link has panicked, because its channel would stall.
fn check_task(ended: Result<(), JoinError>) -> Result<(), LinkError> {
    if ended.is_err_and(|error| error.is_panic()) {
        return Err(LinkError::Rules("a mailbox panicked"));
    }
    Ok(())
}

struct InboundLink<'a> {
    answering: Arc<Answering>,
    exposures: &'a Exposures,
    config: &'a LinkConfig,
    channels: Numbered<IncomingChannel>,
    /// How many of `channels` are refused. The dialer closes them when it learns of that.
    refused_channels: usize,
    /// Whether this link has logged that it has reached `channels_max`.
    has_reported_limit: bool,
    /// Fragmented messages that are being reassembled, by channel.
    messages: LargeIn<u32, Option<OwnedContext>>,
    monitors: HashMap<u64, AbortHandle>,
    /// Monitors, and the forwarders of Treewarden's own protocols, which recover from a lost link.
    tasks: JoinSet<()>,
    /// The forwarders of the application's channels.
    forwarders: JoinSet<()>,
}

/// The reader yields after a single read of at least this many bytes.
const TURN_BYTES: usize = 16 * 1024;

/// The reader at each end of a link yields after handling this many buffered messages or frames.
pub(crate) const TURN_MESSAGES: usize = 512;

impl InboundLink<'_> {
    /// Moves the application's backlogs into their mailboxes, beyond the capacity.
    async fn overdraw_mailboxes(&mut self) {
        self.answering.start_overdraft();

        // A forwarder now waits only for the decoder of a large message, which is user code.
        let delivered = async { while self.forwarders.join_next().await.is_some() {} };
        let _ = timeout(self.config.close_timeout, delivered).await;
    }

    /// Reads and handles frames until the link fails or the dialer closes it. The timeouts start at
    /// `opened_at`, which precedes all of the dialer's messages.
    async fn read(
        &mut self,
        half: &mut Reader,
        mut decoder: Decoder,
        opened_at: Instant,
    ) -> Result<std::convert::Infallible, LinkError> {
        let mut timeouts = ReadTimeouts::new(self.config, opened_at);
        // Bytes that arrived with the handshake count as a read.
        let mut unrecorded_read = Some(0);
        let mut has_whole_frame = false;
        let mut alarm = Alarm::default();

        loop {
            // A frame has only the time that remained when it was sent. After a pause of this
            // process, its deadline must not start again.
            let now = Instant::now();
            timeouts.check(now)?;

            // A batch of this size fits a typical mailbox, if the actor runs between batches.
            let answering = self.answering.clone();
            let may_have_more = answering.importing(|| {
                let mut handled = 0;
                while handled < TURN_MESSAGES {
                    let Some((frame, memory)) = decoder.next_with_memory(FRAME_BYTES_MAX)? else {
                        return Ok(false);
                    };
                    has_whole_frame = true;
                    handled += match &frame {
                        Frame::Tells { messages, .. } => messages.count(),
                        _ => 1,
                    };

                    // A large frame has its own buffer, which `SharedBytes` can share instead of
                    // copying from it.
                    match memory {
                        None => self.handle(frame)?,
                        Some(memory) => decoding(memory.clone(), || self.handle(frame))?,
                    }

                    // An endpoint that had to queue a message ends the batch, so that other tasks
                    // can run.
                    let is_congested = &self.answering.is_congested;
                    if is_congested.load(Ordering::Relaxed) {
                        is_congested.store(false, Ordering::Relaxed);
                        break;
                    }
                }
                Ok::<_, LinkError>(true)
            })?;
            if may_have_more {
                // The socket is not read while frames are buffered, so a batch counts as a read.
                // It counts from its start, so that a pause during the batch is still noticed.
                timeouts.record_read(now, true, false);
                self.answering.pipe.signals().note_received();
                yield_now().await;
                continue;
            }

            let has_whole_frame = std::mem::take(&mut has_whole_frame);

            // The loop also repeats when a task ends, which must not reset the timeouts.
            if let Some(bytes) = unrecorded_read.take() {
                timeouts.record_read(now, has_whole_frame, decoder.has_part());
                self.answering.pipe.signals().note_received();
                // After a large read, let the receiving actors run before reading more.
                if bytes >= TURN_BYTES {
                    yield_now().await;
                }
            }

            // A peer that does not read its replies must wait. That time does not count as its
            // silence.
            let pipe = &self.answering.pipe;
            if pipe.is_full() {
                let since = Instant::now();
                pipe.pause_reader().await;
                timeouts.extend(since.elapsed());
            }

            tokio::select! {
                read = alarm.before(|| timeouts.ends_at(), decoder.read_from(half)) => {
                    match read {
                        Some(Ok(0)) => return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into()),
                        Some(Ok(read)) => unrecorded_read = Some(read),
                        Some(Err(error)) => return Err(error.into()),
                        None => return Err(timeouts.end()),
                    }
                }
                Some(ended) = self.tasks.join_next() => check_task(ended)?,
                Some(ended) = self.forwarders.join_next() => check_task(ended)?,
            }
        }
    }

    /// Logs that a channel or a monitor was refused for `channels_max`, once for each link.
    fn report_limit(&mut self, excess: &str) {
        if !std::mem::replace(&mut self.has_reported_limit, true) {
            tracing::warn!(
                channels_max = self.config.channels_max,
                "further {excess} of another node are refused; raise channels_max on all nodes"
            );
        }
    }

    /// Handles a frame from the dialer. An error ends the link.
    fn handle(&mut self, frame: Frame<'_>) -> Result<(), LinkError> {
        match frame {
            // `messages` has the channels on which a large message is still arriving in fragments.
            Frame::Tells { channel, .. }
            | Frame::Tell { channel, .. }
            | Frame::TellWith { channel, .. }
                if self.messages.has(&channel) =>
            {
                Err(LinkError::Rules("it sent a message within a message"))
            }

            // In this frame, each message names its own channel.
            Frame::Tells {
                channel: SHARED_CHANNEL,
                messages,
            } => self.deliver_shared(messages),
            Frame::Tells { channel, messages } => {
                let bytes = || messages.iter().map(<[u8]>::len).sum();
                self.deliver_by(channel, messages.count(), bytes, |open| {
                    open.deliver_all(messages)
                })
            }
            Frame::Tell { channel, payload } => self.deliver(channel, payload, None),
            Frame::TellWith {
                channel,
                context,
                payload,
            } => {
                // On shutdown, this count tells the dialer which of its asks were never read.
                let read = &self.answering.pipe.tells_with_context;
                read.fetch_add(1, Ordering::Relaxed);
                self.deliver(channel, payload, Some(&context))
            }
            Frame::TellBegin {
                channel,
                bytes,
                context,
            } => self.begin(channel, bytes, context.as_ref()),
            Frame::Fragment { channel, payload } => self.add(channel, payload),

            Frame::Open {
                channel,
                target,
                message,
                version,
            } => self.open(channel, target, message, version),
            Frame::Close { channel } => match self.close(channel) {
                Some(IncomingChannel::Open(open)) => {
                    open.inbound.close();
                    Ok(())
                }
                // The channel was refused, so it has no backlog to deliver first.
                Some(IncomingChannel::Refused(_)) => {
                    self.answering.send(&Frame::Closed { channel });
                    Ok(())
                }
                None => Err(LinkError::Rules("it closed a channel that is not open")),
            },

            Frame::Monitor { number, target } => self.monitor(number, target),
            Frame::Demonitor { number } if number & RELEASES_DELIVERY != 0 => {
                self.answering.release(number & !RELEASES_DELIVERY);
                Ok(())
            }
            Frame::Demonitor { number } => {
                if let Some(monitor) = self.monitors.remove(&number) {
                    monitor.abort();
                }
                Ok(())
            }

            // A ping only resets the silence timeout, which `read` does for any input.
            Frame::Ping => Ok(()),
            Frame::Goodbye => Err(LinkError::Goodbye),
            Frame::Hello(_)
            | Frame::Welcome { .. }
            | Frame::Confirm { .. }
            | Frame::Refuse { .. }
            | Frame::Closed { .. }
            | Frame::Credit { .. }
            | Frame::Nack { .. }
            | Frame::OpenRefused { .. }
            | Frame::Reply { .. }
            | Frame::ReplyError { .. }
            | Frame::ReplyBegin { .. }
            | Frame::ReplyFragment { .. }
            | Frame::Down { .. } => Err(LinkError::Rules("a dialer does not send this frame")),
        }
    }
}
