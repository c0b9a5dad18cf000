//! The driver task, which owns the state machine. It passes packets, commands and timeouts to the
//! state machine in the required order.

mod commands;

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::{broadcast, mpsc};
use tokio::time::Instant;
use treewarden_base::clock::Clock;

use super::config::Rejoin;
use super::fresh_boot;
use super::handle::AgentStats;
use super::lease::LeaseDesk;
use super::refusals::PortChecks;
use super::socket::SocketsGuard;
use super::solitude::Solitude;
use super::streams::Streams;
use super::transport::DatagramTransport;
use super::view::{DownOnPanic, SharedView, lock};
use crate::datagram::{Keyring, Opened, SecureSessions};
use crate::swim::{DownReason, Event, Machine, NodeName, Notice, State, canonical};

use commands::Answer;
pub(super) use commands::Command;

/// The maximum number of datagrams that are handled before commands and timers get a turn.
const BATCH: usize = 64;
/// The maximum number of datagrams that are handled before overdue timers run. It covers a socket
/// buffer that has filled up during a pause.
const BATCH_BEFORE_TIMERS: usize = 4096;
/// The maximum size of a datagram.
const DATAGRAM_BYTES_MAX: usize = 65_536;
/// How long the transport is left alone after it has failed, so that the task does not spin.
const RECEIVE_PAUSE: Duration = Duration::from_millis(20);
/// How long to sleep when nothing is due.
const IDLE: Duration = Duration::from_secs(3600);

/// The driver's components for sockets, streams, leases, rejoining and isolation warnings.
pub(super) struct Conduct {
    pub(super) sockets: SocketsGuard,
    pub(super) rejoin: Rejoin,
    pub(super) lease: LeaseDesk,
    pub(super) streams: Streams,
    pub(super) port_checks: PortChecks,
    pub(super) solitude: Solitude,
}

pub(super) struct Driver<T> {
    transport: T,
    machine: Machine,
    sessions: Option<SecureSessions>,
    clock: Clock,
    events: broadcast::Sender<Event>,
    notices: broadcast::Sender<Notice>,
    view: SharedView,
    conduct: Conduct,
    leaving: Vec<Answer>,
    ended: bool,
    /// When to wait for datagrams again, after the transport has failed.
    receives_again_at: Option<Instant>,
    stats: AgentStats,
    buffer: Vec<u8>,
}

impl<T: DatagramTransport> Driver<T> {
    pub(super) fn new(
        transport: T,
        machine: Machine,
        sessions: Option<SecureSessions>,
        clock: Clock,
        (events, notices): (broadcast::Sender<Event>, broadcast::Sender<Notice>),
        view: SharedView,
        conduct: Conduct,
    ) -> Self {
        Self {
            transport,
            machine,
            sessions,
            clock,
            events,
            notices,
            view,
            conduct,
            leaving: Vec::new(),
            ended: false,
            receives_again_at: None,
            stats: AgentStats::default(),
            buffer: vec![0; DATAGRAM_BYTES_MAX],
        }
    }

    /// Runs until the member has left, the agent is shut down, or all handles are dropped.
    pub(super) async fn run(mut self, mut commands: mpsc::Receiver<Command>) {
        let _down_on_panic = DownOnPanic(self.view.clone());
        loop {
            // The flush comes first, because it sends the last packets and can itself set `ended`.
            self.flush();
            let stats = self.stats();
            lock(&self.view).update(&self.machine, stats);
            if self.ended {
                break;
            }

            // This only logs a warning if the node has found no other member for too long.
            self.look_around();

            let due = [self.machine.poll_timeout(), self.conduct.solitude.due()];
            let due = due
                .into_iter()
                .flatten()
                .min()
                .map_or_else(|| Instant::now() + IDLE, |due| self.clock.instant(due));

            // Commands precede datagrams, so that a flood of packets cannot delay a shutdown.
            tokio::select! {
                biased;

                // The sockets were closed from outside. A closed socket never wakes this task.
                () = self.conduct.sockets.0.closed.notified() => break,
                command = commands.recv() => match command {
                    Some(command) => self.obey(command),
                    // The last handle was dropped.
                    None => break,
                },
                readable = readable(&self.transport, self.receives_again_at) => {
                    self.handle_readable(readable);
                }
                // This only wakes the loop. `run_timers` and `look_around` do the work.
                () = tokio::time::sleep_until(due) => {}
            }

            // Timers run after every step, so that a flood of packets cannot starve them.
            self.run_timers();
        }

        // Close the sockets before replying to callers, so that they can reuse the address.
        let leaving = std::mem::take(&mut self.leaving);
        drop(self.transport);
        drop(self.conduct.sockets);
        self.conduct.streams.end().await;
        for waiting in leaving {
            let _ = waiting.send(Ok(()));
        }

        // The queue closes last, because callers then stop waiting for their replies.
        drop(commands);
    }

    /// Runs due timers, after handling the received packets, which may refute a suspicion.
    fn run_timers(&mut self) {
        if self
            .machine
            .poll_timeout()
            .is_some_and(|due| due <= self.clock.now())
        {
            self.receive(BATCH_BEFORE_TIMERS);
            self.machine.handle_timeout(self.clock.now());
        }
    }

    /// Logs why this node has found no other member, once that has lasted too long.
    fn look_around(&mut self) {
        let now = self.clock.now();
        if self.conduct.solitude.due().is_some_and(|due| due <= now)
            && let Some(reason) = self.conduct.solitude.look(now, self.stats())
        {
            tracing::warn!(node = %self.machine.id(), %reason, "this node has not found any other member");
        }
    }

    fn stats(&self) -> AgentStats {
        let refusals = self.sessions.as_ref().map(SecureSessions::refusals);
        AgentStats {
            membership: self.machine.stats(),
            refusals: refusals.unwrap_or_default(),
            streams_refused: self.conduct.streams.refused(),
            ..self.stats
        }
    }

    /// Receives a batch of datagrams, and starts a pause if the transport yields only errors.
    fn handle_readable(&mut self, readable: io::Result<()>) {
        let errors_before = self.stats.receive_errors;
        match readable {
            Ok(()) => self.receive(BATCH),
            Err(_) => self.stats.receive_errors += 1,
        }

        // Single errors are normal, because some systems report an undeliverable datagram that way.
        let errors = self.stats.receive_errors - errors_before;
        let has_failed = readable.is_err() || errors == BATCH as u64;
        self.receives_again_at = has_failed.then(|| Instant::now() + RECEIVE_PAUSE);
    }

    fn receive(&mut self, datagrams_max: usize) {
        for _ in 0..datagrams_max {
            let (length, from) = match self.transport.try_recv_from(&mut self.buffer) {
                Ok(received) => received,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return,
                Err(_) => {
                    self.stats.receive_errors += 1;
                    continue;
                }
            };
            self.take_in(canonical(from), length);
        }
    }

    fn take_in(&mut self, from: SocketAddr, length: usize) {
        let now = self.clock.now();
        let datagram = &self.buffer[..length.min(self.buffer.len())];
        // The state machine counts rejected packets, so its errors need no other handling.
        let Some(sessions) = &mut self.sessions else {
            let handled = self.machine.handle_packet(now, from, datagram);
            self.conduct.solitude.note_packet(handled);
            self.tell_notices();
            return;
        };
        let answers = match sessions.open(now, from, datagram) {
            Ok(Opened::Payload(payload)) => {
                let handled = self.machine.handle_packet(now, from, &payload);
                self.conduct.solitude.note_packet(handled);
                self.flush_transmits();
                self.tell_notices();
                return;
            }
            Ok(Opened::Answer(answers)) => answers,
            Err((_, answer)) => answer.into_iter().collect(),
        };
        for answer in answers {
            self.send(from, &answer);
        }
    }

    fn send(&mut self, to: SocketAddr, datagram: &[u8]) {
        if let Err(error) = self.transport.try_send_to(datagram, to) {
            self.stats.send_errors += 1; // Treated like any lost datagram.
            self.conduct.solitude.send_error = Some(format!("{error} (to {to})"));
        }
    }

    fn keyring(&self) -> Option<Keyring> {
        self.sessions
            .as_ref()
            .map(|sessions| sessions.keyring().clone())
    }

    fn flush(&mut self) {
        self.flush_transmits();
        while let Some(event) = self.machine.poll_event() {
            self.tell(event);
            self.flush_transmits();
        }
        self.tell_notices();
    }

    fn tell_notices(&mut self) {
        while let Some(notice) = self.machine.poll_notice() {
            let _ = self.notices.send(notice); // There may be no subscribers.
        }
    }

    fn flush_transmits(&mut self) {
        if let Some(sessions) = &mut self.sessions
            && sessions.boot() != self.machine.id().boot
        {
            sessions.begin_boot(self.machine.id().boot);
        }
        while let Some(transmit) = self.machine.poll_transmit() {
            let datagram = match &mut self.sessions {
                Some(sessions) => sessions.seal(self.clock.now(), transmit.to, transmit.bytes),
                None => transmit.bytes,
            };
            self.send(transmit.to, &datagram);
        }
        while let Some(call) = self.machine.poll_call() {
            if !self.transport.is_open(call.to) {
                continue; // Dropped, as a datagram would be.
            }
            let keyring = self.keyring();
            self.conduct.streams.call(call, keyring);
        }
        while let Some(addr) = self.machine.poll_port_check() {
            if self.transport.is_open(addr) {
                self.conduct.port_checks.start(addr, self.clock.now());
            }
        }
    }

    /// Updates the shared view, then publishes the event to subscribers.
    fn tell(&mut self, event: Event) {
        match &event {
            Event::MemberJoined(info) | Event::MemberUpdated(info) => {
                self.refresh(&info.id.name.clone())
            }
            Event::MemberSuspected { id, .. }
            | Event::SuspicionRefuted { id }
            | Event::MemberUnreachable { id, .. }
            | Event::MemberReachable { id }
            | Event::MemberDown { id, .. }
            | Event::MemberForgotten { id } => self.refresh(&id.name.clone()),
            Event::SelfDown { reason, .. } => {
                let state = self.machine.state();
                let mut view = lock(&self.view);
                view.my_state = state;
                view.stays_down =
                    state.is_down() && *reason != DownReason::Left && !self.wants_to_rejoin();
            }
            Event::RejoinPossible => self.rejoin_if_wanted(),
            Event::LeaveComplete => self.ended = true,
            Event::Rejoined { id } => {
                let mut view = lock(&self.view);
                view.me = id.clone();
                view.my_state = self.machine.state();

                // A new boot starts with an empty member table, and the state machine emits no
                // events for the members that it has discarded.
                view.clear();
                drop(view);
                self.conduct.solitude.begin(self.clock.now(), self.stats());
            }

            // `solitude` is the timer of the warning that this node has found no other member.
            Event::Joined { .. } => self.conduct.solitude.end(),
            Event::Paused { late } => self.conduct.solitude.pause(*late),
            // The result returns to the state machine later, as `Command::Lease`.
            Event::LeaseWanted { number, owner } => self.conduct.lease.ask(*number, owner.clone()),
            // These events change nothing that the view contains.
            Event::Refuted { .. }
            | Event::PredecessorAhead { .. }
            | Event::PartitionUndecided { .. }
            | Event::AnsweredByStreamAlone { .. } => {}
        }

        // A subscriber that reacts to the event must find it in the view, so the event comes last.
        super::log::log(&event);
        let _ = self.events.send(event); // There may be no subscribers.
    }

    fn refresh(&mut self, name: &NodeName) {
        let row = self.machine.member(name);
        let mut view = lock(&self.view);
        view.epoch_seen = self.machine.epoch_seen();
        view.has_quorum_of_seeds = self.machine.has_quorum_of_seeds();
        view.set(name, row);
    }

    fn wants_to_rejoin(&self) -> bool {
        match self.machine.state() {
            State::Down(DownReason::Policy) => self.conduct.rejoin == Rejoin::Automatically,
            // This process never joined, and the process that kept it out is gone.
            _ => self.machine.is_kept_out(),
        }
    }

    fn rejoin_if_wanted(&mut self) {
        if self.wants_to_rejoin()
            && let Ok(boot) = fresh_boot(self.machine.boot_seen())
        {
            let rejoined = self.machine.rejoin(self.clock.now(), boot);
            debug_assert!(rejoined.is_ok(), "it is down, and the boot is greater");
        }
    }
}

/// Waits until `not_before`, and then until a datagram may be available. Cancel safe.
async fn readable(
    transport: &impl DatagramTransport,
    not_before: Option<Instant>,
) -> io::Result<()> {
    if let Some(at) = not_before {
        tokio::time::sleep_until(at).await;
    }
    transport.readable().await
}
