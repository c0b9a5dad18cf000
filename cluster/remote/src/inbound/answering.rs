//! The return path of an inbound link, which carries replies, credit and other control frames.

use std::sync::{
    Arc, Mutex, Weak,
    atomic::{AtomicBool, Ordering},
};

use tokio::sync::Notify;
use treewarden_base::log_limit::LogLimit;
use treewarden_base::sync::MutexExt;
use treewarden_runtime::{
    AskError,
    wire::{self, Import, ReplySource, Site},
};

use super::{
    LinkEnvironment,
    channel::{defer_dropped, is_deferring_dropped, verdict_over},
    deliveries::Deliveries,
    exposed::Exposures,
    receipts::Awaited,
};
use treewarden_membership::swim::NodeId;

use crate::{
    codec::CodecError,
    connection::{
        large::LargeKey,
        pipe::{HasQueue, Pipe},
        queue::Queue,
    },
    counters::{InHand, LinkCount, LinkCounters, warning_limit},
    credit::Window,
    frame::{FRAGMENT_BYTES, Frame, NoAnswer, SHARED_CHANNEL},
    message::error_to_wire,
};

/// The return path of an inbound link. Channels, forwarders and replies hold it.
pub(crate) struct Answering {
    pub(super) myself: Weak<Self>,
    pub(super) pipe: Arc<Pipe>,
    /// The node that dialed the link.
    pub(crate) caller: NodeId,
    pub(super) counters: Arc<LinkCounters>,
    pub(super) deliveries: Arc<Mutex<Deliveries<Awaited>>>,
    pub(super) exposures: Arc<Exposures>,
    site: Site,
    /// It is dropped with the link, which marks the link's replies as abandoned.
    asker: Arc<()>,
    undecodable_warnings: Mutex<LogLimit<&'static str>>,
    window: Window,
    /// The largest message that this node accepts, in bytes.
    pub(super) message_bytes_max: usize,
    /// The largest reply that the peer accepts, in bytes.
    answer_bytes_max: usize,
    /// A reply is not sent if the queue would then exceed this many bytes.
    queue_bytes_max: usize,
    has_invited: AtomicBool,
    /// Set by a channel whose endpoint needs the reader to yield.
    pub(crate) is_congested: AtomicBool,
    /// Set when the link has ended, and its backlogs must enter their mailboxes without waiting.
    must_overdraw: AtomicBool,
    /// Notified when `must_overdraw` is set.
    pub(super) overdraft_started: Notify,
}

/// The limit for queued replies, as a multiple of the larger of the queue limit and the message
/// size limit.
const ANSWERS_PILE_MAX: usize = 16;

impl Answering {
    pub(super) fn new(
        pipe: Arc<Pipe>,
        caller: NodeId,
        environment: &LinkEnvironment<'_>,
        message_bytes_max: usize,
    ) -> Arc<Self> {
        let config = environment.config;
        Arc::new_cyclic(|myself| Self {
            myself: myself.clone(),
            pipe,
            caller,
            counters: environment.counters.clone(),
            deliveries: environment.deliveries.clone(),
            exposures: environment.exposures.clone(),
            site: environment.site,
            asker: Arc::default(),
            undecodable_warnings: Mutex::new(warning_limit()),
            window: config.window,
            message_bytes_max: config.message_bytes_max,
            answer_bytes_max: message_bytes_max,
            queue_bytes_max: config
                .queue_bytes_max
                .max(config.message_bytes_max)
                .saturating_mul(ANSWERS_PILE_MAX),
            has_invited: AtomicBool::new(false),
            is_congested: AtomicBool::new(false),
            must_overdraw: AtomicBool::new(false),
            overdraft_started: Notify::new(),
        })
    }

    /// Ends the waits of this link's forwarders for mailbox capacity.
    pub(super) fn start_overdraft(&self) {
        self.must_overdraw.store(true, Ordering::SeqCst);
        self.overdraft_started.notify_waiters();
    }

    pub(super) fn must_overdraw(&self) -> bool {
        self.must_overdraw.load(Ordering::SeqCst)
    }

    /// Runs `decode`, and routes the replies that it decodes to this link.
    pub(super) fn importing<R>(self: &Arc<Self>, decode: impl FnOnce() -> R) -> R {
        wire::with_asker(&self.asker, || wire::receive(self.clone(), decode))
    }

    pub(crate) fn window(&self) -> Window {
        self.window
    }

    pub(crate) fn counters(&self) -> &LinkCounters {
        &self.counters
    }

    /// Logs why a message for the actor at `receiver` failed to decode, at a limited rate.
    pub(crate) fn log_undecodable(
        &self,
        receiver: &str,
        message_type: &'static str,
        error: &CodecError,
    ) {
        let now = tokio::time::Instant::now().into_std();
        if !self.undecodable_warnings.locked().admits(message_type, now) {
            return;
        }

        // The cause can quote a value of any length from the message.
        let error: String = error.to_string().chars().take(500).collect();
        tracing::warn!(
            sender = %self.caller, receiver, message_type, error,
            "failed to decode a message from another node; it was not handled"
        );
    }

    /// Sends a frame, if the link has not ended.
    pub(crate) fn send(&self, frame: &Frame<'_>) {
        self.pipe.push(frame);
    }

    /// Tells the dialer, once, that this side reads frames for [`SHARED_CHANNEL`].
    pub(crate) fn invite_shared_frames(&self) {
        if !self.has_invited.swap(true, Ordering::Relaxed) {
            self.send(&Frame::Credit {
                channel: SHARED_CHANNEL,
                messages: 0,
                bytes: 0,
            });
        }
    }

    /// Returns whether a reply of this size fits both the peer's limit and the queue.
    fn is_sendable(&self, bytes: usize, queue: &Queue) -> bool {
        bytes <= self.answer_bytes_max
            && queue.bytes() + queue.large_bytes() + bytes <= self.queue_bytes_max
    }

    /// Queues the reply to the ask with this number, or the error that takes its place.
    fn answer(&self, number: u64, answer: Result<Vec<u8>, AskError>) {
        let is_answer = answer.is_ok();
        let is_queued = self.pipe.with_queue(|queue| match answer {
            // The asker gets an error instead, so that it does not keep waiting. A full queue is
            // also reported as `TooLarge`.
            Ok(payload) if !self.is_sendable(payload.len(), queue) => {
                self.counters.add(LinkCount::RepliesUnsent, 1);
                queue.push(&Frame::ReplyError {
                    number,
                    error: NoAnswer::TooLarge {
                        bytes: payload.len() as u64,
                    },
                })
            }
            Ok(payload) if payload.len() > FRAGMENT_BYTES => {
                let bytes = u32::try_from(payload.len()).expect("answers are bounded");
                let begin = Frame::ReplyBegin { number, bytes };
                queue.push_large(&begin, LargeKey::Answer(number), payload)
            }
            Ok(payload) => queue.push(&Frame::Reply {
                number,
                payload: &payload,
            }),
            // If a channel is discarding the message, `verdict_over` replaces `NoReply` with the
            // reason.
            Err(error) => queue.push(&Frame::ReplyError {
                number,
                error: error_to_wire(verdict_over(error)),
            }),
        });

        // A reply that could not be encoded arrives here as an error, but is lost all the same.
        let is_unsent = if is_answer {
            !is_queued
        } else {
            wire::is_answer_unencodable()
        };
        if is_unsent {
            self.counters.add(LinkCount::RepliesUnsent, 1);
        }
    }
}

impl Import for Answering {
    fn site(&self) -> Site {
        self.site
    }

    fn import(&self, number: u64) -> ReplySource {
        let myself = self.myself.clone();
        let in_hand = InHand::new(self.counters.clone());
        Box::new(move |answer| {
            // The ask counts as pending until its reply is queued for the link.
            let in_hand = in_hand;
            match myself.upgrade() {
                Some(answering) if answer.is_err() && is_deferring_dropped() => {
                    defer_dropped(Box::new(move || answering.answer(number, answer)));
                }
                Some(answering) => answering.answer(number, answer),
                None if answer.is_ok() => in_hand.counters().add(LinkCount::RepliesUnsent, 1),
                None => {}
            }
        })
    }
}
