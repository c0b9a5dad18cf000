//! The life of a peer's link: its opening, its loss, and the permanent end of the peer.

use std::{sync::atomic::Ordering, time::Duration};

use tokio::time::Instant;
use treewarden_base::sync::MutexExt;

use super::{
    Peer,
    leaving::AtStake,
    state::{Aftermath, Phase},
};
use crate::{
    connection::{handshake::Greeted, pipe::StopReceiver, queue::Queue},
    counters::LinkCount,
    error::LinkError,
    outbound::ticket::Unsent,
};

impl Peer {
    pub(crate) fn stop_receiver(&self) -> StopReceiver {
        self.stop.subscribe()
    }

    /// Returns whether monitors or messages of the application wait for a dial that follows no
    /// failure.
    pub(crate) fn has_first_calls(&self) -> bool {
        let state = self.locked();
        let slots = state.slot_of_number.values();
        let mut open = slots.filter_map(|slot| state.channels.get(*slot));
        !state.is_broken
            && (!state.monitors.is_empty() || open.any(|channel| channel.key.is_of_application()))
    }

    /// Records that the link is established.
    pub(crate) fn opened(&self, link: &Greeted) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let message_bytes_max = link.message_bytes_max.min(self.config.message_bytes_max);
        self.payload_bytes_max
            .store(message_bytes_max, Ordering::Relaxed);
        state.message_bytes_max = message_bytes_max;
        let oversized = state.withdraw_oversized(&self.config, &mut aftermath);

        state.repeat_releases();
        state.read_at_shutdown = None;
        if std::mem::take(&mut state.is_broken) {
            self.counters.note_link_change();
        }
        if let Phase::Dialing = state.phase {
            state.phase = Phase::Open {
                since: Instant::now(),
            };
        }
        for inbox in state.monitors.values() {
            inbox.reachable();
        }
        drop(state);

        if oversized > 0 {
            self.counters.add(LinkCount::MessagesUnsent, oversized);
            tracing::warn!(
                node = %self.id, messages = oversized, message_bytes_max,
                "messages were not sent: they exceed the size limit of the other node"
            );
        }
        aftermath.settle();
    }

    /// Serves waiting senders after the writer has taken the queued frames.
    pub(crate) fn serve_waiting_senders(&self) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        for channel in state.queue.take_finished() {
            state.resume_after_large(channel, &self.config, &mut aftermath);
        }
        state.serve_those_who_wait_for_room(&self.config, &mut aftermath);
        drop(state);
        aftermath.settle();
    }

    /// Fails all pending operations after the link has ended or failed to connect.
    pub(crate) fn lost(&self, why: &LinkError) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        let unread = state.take_unread(why);

        // `end` has already failed the operations, but may have left the queue to the link.
        if let Phase::Ended(_) = state.phase {
            let messages = unread + state.queue.end();
            let at_stake = state.at_stake_at_end;
            let is_ending = true;
            drop(state);
            self.note_unsent(messages, why, at_stake, is_ending);
            return;
        }

        // An acceptor can refuse a link after the dialer has opened it.
        let has_worked =
            matches!(state.phase, Phase::Open { .. }) && !matches!(why, LinkError::WasRefused(_));

        // Only a link that has lasted resets the backoff, so that one that fails right after it
        // opens is not dialed in a tight loop.
        state.failures = match state.phase {
            Phase::Open { since } if since.elapsed() >= self.config.backoff_max => 0,
            _ => state.failures.saturating_add(1),
        };
        state.failed_at = Some(Instant::now());

        // The phase shows whether the asks were ever written, so they are returned before it
        // changes.
        state.return_unread(&mut aftermath);
        state.return_unsent_asks(&mut aftermath);
        state.phase = Phase::Idle;
        state.is_broken = true;
        self.counters.note_link_change();

        // The possible loss is read from the channels, so that happens before `clear` resets them.
        let at_stake = state.at_stake();
        let is_ending = state.is_peer_ending();
        let messages = unread + state.queue.end();
        state.queue = Queue::default();
        let monitors = state.clear(Unsent::Disconnected, &mut aftermath);

        // Reset the signal under the lock, so that a stop request for the next link is not lost.
        self.stop.send_replace(None);

        // Failing an ask can run user code, which must not run under the lock.
        drop(state);
        self.note_unsent(messages, why, at_stake, is_ending);
        aftermath.settle();
        for inbox in monitors {
            inbox.link_lost(has_worked);
        }
        tracing::debug!(node = %self.id, %why, "a link was closed or failed to connect");
    }

    /// Ends the peer permanently, because its boot is down or this node is shutting down. On
    /// shutdown, queued frames may still be written.
    pub(crate) fn end(&self, cause: Unsent) {
        let mut aftermath = Aftermath::default();
        let mut state = self.locked();
        if let Phase::Ended(_) = state.phase {
            return;
        }

        // The phase shows whether the asks were ever written, so they are returned before it
        // changes.
        if cause == Unsent::NodeDown {
            state.return_unread(&mut aftermath);
            state.return_unsent_asks(&mut aftermath);
        }

        // On shutdown, an existing link still writes the queue, and `lost` counts what remains.
        // Otherwise the queue is discarded here.
        let had_link = !matches!(state.phase, Phase::Idle);
        state.phase = Phase::Ended(cause);
        let unsent_messages = if cause == Unsent::NodeDown || !had_link {
            state.queue.end()
        } else {
            0
        };
        let at_stake = state.at_stake();
        state.at_stake_at_end = at_stake;
        let monitors = state.clear(cause, &mut aftermath);
        let why = match cause {
            Unsent::NodeDown => LinkError::NodeDown,
            _ => LinkError::ShutDown,
        };
        self.stop.send_replace(Some(why.clone()));

        // Failing an ask can run user code, which must not run under the lock.
        drop(state);
        let is_ending = true;
        self.note_unsent(unsent_messages, &why, at_stake, is_ending);
        aftermath.settle();
        for inbox in monitors {
            inbox.ended(cause);
        }
    }

    /// Counts and logs queued messages that the other node will not read. `is_ending` says that one
    /// of the two nodes is known to end.
    fn note_unsent(&self, messages: u64, why: &LinkError, at_stake: AtStake, is_ending: bool) {
        if messages == 0 {
            return;
        }
        if at_stake > AtStake::OwnProtocols {
            self.counters.add(LinkCount::MessagesUnsent, messages);
        }

        // Without the warning, only counters would reveal a link that never connects. A member that
        // only gossips has no address.
        let is_expected = match at_stake {
            AtStake::OwnProtocols => is_ending || matches!(why, LinkError::Unlocated),
            AtStake::Asks => is_ending,
            AtStake::Tells => false,
        };

        // Every failed dial ends here, so a lost node would fill the log.
        const WARN_EVERY: Duration = Duration::from_secs(60);
        const TEXT: &str = "messages were not sent: there is no link";
        let mut warned_at = self.warned_at.locked();
        let is_due = !is_expected && warned_at.is_none_or(|at| at.elapsed() >= WARN_EVERY);
        if is_due {
            *warned_at = Some(Instant::now());
        }
        drop(warned_at);
        if is_due {
            tracing::warn!(node = %self.id, messages, %why, "{TEXT}");
        } else {
            tracing::debug!(node = %self.id, messages, %why, "{TEXT}");
        }
    }

    /// Closes the current link, if there is one.
    pub(crate) fn break_link(&self) {
        let state = self.locked();
        match state.phase {
            Phase::Dialing | Phase::Open { .. } => {
                self.stop.send_replace(Some(LinkError::Replaced));
            }
            Phase::Idle | Phase::Ended(_) => {}
        }
    }

    /// Notifies the monitors that membership cannot reach the node. The link relies on its own
    /// timeouts.
    pub(crate) fn unreachable(&self) {
        let monitors: Vec<_> = self.locked().monitors.values().cloned().collect();
        for inbox in monitors {
            inbox.unreachable();
        }
    }

    /// Notifies the monitors that membership can reach the node again.
    pub(crate) fn reachable(&self) {
        for inbox in self.locked().monitors.values() {
            inbox.reachable();
        }
    }
}
