//! The entries of the ledger, and the rules that they must satisfy.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use treewarden_base::sync::MutexExt;
use treewarden_cluster::remote::RemoteAskError;
use treewarden_runtime::AskError;

use super::actors::Handling;
use super::callers::Route;
use crate::simulation::process::now;

/// The worst that happens in a run, which determines what may be lost.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub(super) enum Severity {
    /// All stops drain, so only a reference to a stopped actor loses tells.
    Graceful,
    /// Actors also stop at once or crash, and mailboxes drop messages. Each loss is counted.
    Abrupt,
    /// Processes also die, and take their messages and counters with them.
    Fatal,
}

/// How a call has ended for its sender.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum End {
    Accepted,
    Returned,
    Answered,
    Failed(RemoteAskError),
    /// The sender's process has ended first.
    Abandoned,
}

#[derive(Debug)]
pub(super) struct Entry {
    /// The task or the actor that has sent the message.
    pub(super) sender: usize,
    pub(super) route: Route,
    pub(super) handling: Handling,
    pub(super) is_ask: bool,
    pub(super) has_timeout: bool,
    pub(super) end: Option<End>,
    /// When each handler began.
    pub(super) handled_at: Vec<Duration>,
    /// Whether an actor has sent the reply.
    pub(super) was_answered: bool,
    /// Whether the ask was under way while a node left before its actors, or while its own left.
    pub(super) has_lost_its_node: bool,
    /// Whether it went through a reference to an actor that kept running while its node left.
    pub(super) has_running_receiver: bool,
    /// Whether it was under way when a worker of its process with a small mailbox began to stop.
    pub(super) may_wait_for_capacity: bool,
    sent_at: Duration,
}

pub(super) struct Book {
    severity: Severity,
    entries: Mutex<Vec<Entry>>,
    /// The last tell that an address has handled, by sender, route and address.
    last_tells: Mutex<BTreeMap<(usize, Route, usize), usize>>,
    /// The violations that were noticed during the run.
    noticed: Mutex<Vec<String>>,
    /// The dead letters and the losses of the links, of all processes.
    counted: AtomicU64,
    parties: AtomicU64,
}

impl Book {
    pub(super) fn new(severity: Severity) -> Self {
        Self {
            severity,
            entries: Mutex::default(),
            last_tells: Mutex::default(),
            noticed: Mutex::default(),
            counted: AtomicU64::new(0),
            parties: AtomicU64::new(0),
        }
    }

    /// Returns a new number for a sender or an address.
    pub(super) fn new_party(&self) -> usize {
        self.parties.fetch_add(1, Ordering::Relaxed) as usize
    }

    /// Adds the entry of a message that is about to be sent, and returns its ID.
    pub(super) fn open(
        &self,
        sender: usize,
        route: Route,
        handling: Handling,
        is_ask: bool,
    ) -> usize {
        let mut entries = self.entries.locked();
        entries.push(Entry {
            sender,
            route,
            handling,
            is_ask,
            has_timeout: false,
            end: None,
            handled_at: Vec::new(),
            was_answered: false,
            has_lost_its_node: false,
            has_running_receiver: false,
            may_wait_for_capacity: false,
            sent_at: now(),
        });
        entries.len() - 1
    }

    pub(super) fn change(&self, id: usize, change: impl FnOnce(&mut Entry)) {
        change(&mut self.entries.locked()[id]);
    }

    pub(super) fn route_of(&self, id: usize) -> Route {
        self.entries.locked()[id].route
    }

    pub(super) fn change_from(&self, first: usize, change: impl FnMut(&mut Entry)) {
        self.entries.locked()[first..].iter_mut().for_each(change);
    }

    /// Returns the ID that the next call gets.
    pub(super) fn next_id(&self) -> usize {
        self.entries.locked().len()
    }

    /// Returns the ID of the oldest call that has not ended, or else that of the next call.
    pub(super) fn first_open_call(&self) -> usize {
        let entries = self.entries.locked();
        let open = entries.iter().position(|entry| entry.end.is_none());
        open.unwrap_or(entries.len())
    }

    /// Records that a handler of `address` has begun, and checks the order of tells.
    pub(super) fn record_handling(&self, id: usize, address: usize) {
        let entry = &mut self.entries.locked()[id];
        entry.handled_at.push(now());

        // Each ask has its own task, so only tells have an order.
        if !entry.is_ask {
            // A key keeps the order when it moves, unless its previous holder was paused.
            let spans_moves =
                matches!(entry.route, Route::Key(_)) && self.severity < Severity::Fatal;
            let address = if spans_moves { 0 } else { address };
            let pair = (entry.sender, entry.route, address);
            let earlier = self.last_tells.locked().insert(pair, id);
            if earlier > Some(id) {
                self.notice(format!("out of order: {id} after {earlier:?}: {entry:?}"));
            }
        }
    }

    pub(super) fn notice(&self, violation: String) {
        self.noticed.locked().push(violation);
    }

    pub(super) fn add_counted(&self, losses: u64) {
        self.counted.fetch_add(losses, Ordering::Relaxed);
    }

    /// Returns whether more tells are unhandled than the ended and the running processes have counted.
    pub(super) fn has_uncounted_tells(&self, counted_by_running: u64) -> bool {
        let entries = self.entries.locked();
        let lost = entries.iter().filter(|entry| entry.is_lost_tell()).count() as u64;
        self.exceeds_count(
            lost,
            self.counted.load(Ordering::Relaxed) + counted_by_running,
        )
    }

    /// A killed process cannot count its losses.
    fn exceeds_count(&self, lost: u64, counted: u64) -> bool {
        self.severity < Severity::Fatal && lost > counted
    }

    pub(super) fn has_open_calls(&self) -> bool {
        self.entries
            .locked()
            .iter()
            .any(|entry| entry.end.is_none())
    }

    pub(super) fn handled(&self) -> usize {
        let entries = self.entries.locked();
        entries.iter().map(|entry| entry.handled_at.len()).sum()
    }

    pub(super) fn violations(&self) -> Vec<String> {
        let entries = self.entries.locked();
        let mut violations = self.noticed.locked().clone();
        for (id, entry) in entries.iter().enumerate() {
            if let Some(rule) = entry.broken_rule(self.severity) {
                violations.push(format!("{rule}: {id} at {:?}: {entry:?}", entry.sent_at));
            }
        }

        let lost = entries.iter().filter(|entry| entry.is_lost_tell()).count() as u64;
        let counted = self.counted.load(Ordering::Relaxed);
        if self.exceeds_count(lost, counted) {
            violations.push(format!("uncounted: {lost} tells lost, {counted} counted"));
        }
        if !entries.iter().any(|entry| entry.end == Some(End::Answered)) {
            violations.push("no ask was answered".to_owned());
        }
        violations
    }
}

impl Entry {
    fn is_lost_tell(&self) -> bool {
        self.end == Some(End::Accepted) && self.handled_at.is_empty()
    }

    fn broken_rule(&self, severity: Severity) -> Option<&'static str> {
        let was_handled = !self.handled_at.is_empty();
        let finds_a_receiver = self.route.avoids_stopped_actors() || self.has_running_receiver;
        let loses_nothing = severity == Severity::Graceful && finds_a_receiver;
        let Some(end) = &self.end else {
            return Some("never ended");
        };

        match end {
            _ if self.handled_at.len() > 1 => Some("handled twice"),
            End::Returned if was_handled => Some("returned although handled"),
            End::Failed(error) if was_handled && error.is_safe_to_retry() => {
                Some("safe to retry although handled")
            }
            End::Failed(error) if self.was_answered && !may_lose_a_reply(error) => {
                Some("reply lost")
            }
            End::Accepted if loses_nothing && !was_handled => Some("tell lost in a graceful stop"),
            End::Failed(error) if loses_nothing && !self.may_fail_gracefully(error) => {
                Some("ask failed in a graceful stop")
            }
            _ => None,
        }
    }

    fn may_fail_gracefully(&self, error: &RemoteAskError) -> bool {
        let is_awaited = match self.handling {
            Handling::Answer | Handling::Busy(_) | Handling::Relay(_) => true,
            Handling::Delegate(_) | Handling::Report | Handling::Stop | Handling::Drain => true,
            // A handover waits for deferred replies, but a drain only empties the mailbox.
            Handling::Defer(_) => matches!(self.route, Route::Singleton | Route::Key(_)),
            Handling::Forward(_) | Handling::Drop | Handling::Crash => false,
        };
        let has_no_receiver = match error {
            // Without a timeout, a call to a key waits longer than any graceful move takes.
            RemoteAskError::NoReceiver { .. } => {
                self.has_timeout || !matches!(self.route, Route::Key(_))
            }
            // The holder of a name can stay stopped, and keep the name. An ask stays with the worker
            // that a local router has chosen, whose drain refuses the senders that still wait.
            RemoteAskError::Ask(AskError::Dead) => match self.route {
                Route::Name(_) => true,
                Route::Router => self.may_wait_for_capacity,
                _ => false,
            },
            _ => false,
        };
        let has_timed_out = matches!(
            error,
            RemoteAskError::Ask(AskError::Timeout | AskError::Expired)
        );
        !is_awaited || has_no_receiver || has_timed_out || self.has_lost_its_node
    }
}

/// Returns whether an ask can end with this error although its reply was sent.
fn may_lose_a_reply(error: &RemoteAskError) -> bool {
    matches!(
        error,
        RemoteAskError::Ask(AskError::Timeout | AskError::Disconnected)
    )
}
