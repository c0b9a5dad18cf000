//! Machines, their network and their DNS name. Packets arrive at once or never.

use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use treewarden_cluster::membership::{DownReason, Event, NodeId, Resolved, State};

use super::process::Process;

pub(super) const SECOND: Duration = Duration::from_secs(1);
const LOOKUP_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Seeds {
    /// The addresses of this many machines, from the first one on.
    First(usize),
    /// A name that lists the pods. Each start has a new name and address, and replaces the machine's
    /// previous pod. A killed pod stays listed until then, and its address is silent.
    Name,
}

/// An operation or a fault. The ranges are machines.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    Start(Range<usize>),
    Stop(Range<usize>),
    Kill(Range<usize>),
    /// A kill and a start in the same instant.
    Restart(Range<usize>),
    /// Separates these machines from the others, instead of any earlier partition.
    Cut(Range<usize>),
    /// The same with a firewall, which resets the links and rejects connections.
    Reject(Range<usize>),
    Heal,
}

/// The time between a step and the next.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Wait {
    For(Duration),
    /// Until a member has declared another down, and has not gossiped that yet.
    Verdict,
}

#[derive(Default)]
struct Host {
    process: Option<Process>,
    /// The address that the name lists for this machine.
    listed: Option<SocketAddr>,
    is_cut_off: bool,
}

pub(super) struct World {
    seeds: Seeds,
    hosts: Vec<Host>,
    rejects: bool,
    starts: u16,
    pub(super) now: Duration,
    /// The number of instants at which the holders were counted.
    pub(super) states: u64,
}

fn addr(port: u16) -> SocketAddr {
    ([10, 0, 0, 1], port).into()
}

impl World {
    pub(super) fn new(machines: usize, seeds: Seeds) -> Self {
        Self {
            seeds,
            hosts: (0..machines).map(|_| Host::default()).collect(),
            rejects: false,
            starts: 0,
            now: SECOND,
            states: 0,
        }
    }

    pub(super) fn apply(&mut self, step: &Step) {
        match step.clone() {
            Step::Start(machines) => machines.for_each(|machine| self.start(machine)),
            Step::Stop(machines) => machines.for_each(|machine| self.stop(machine)),
            Step::Kill(machines) => machines.for_each(|machine| self.kill(machine)),
            Step::Restart(machines) => {
                self.apply(&Step::Kill(machines.clone()));
                self.apply(&Step::Start(machines));
            }
            Step::Cut(machines) => self.cut(machines, false),
            Step::Reject(machines) => self.cut(machines, true),
            Step::Heal => self.cut(0..0, false),
        }
    }

    fn start(&mut self, machine: usize) {
        self.starts += 1;
        let port = match self.seeds {
            Seeds::First(_) => machine as u16,
            Seeds::Name => self.starts,
        };
        let mut process = Process::start(self.now, addr(port));
        if let Seeds::First(count) = self.seeds {
            let seeds = Vec::from_iter((0..count as u16).map(addr));
            process.membership.join(self.now, &seeds).unwrap();
        }
        self.hosts[machine].listed = Some(process.addr);
        self.hosts[machine].process = Some(process);
    }

    fn stop(&mut self, machine: usize) {
        let process = self.hosts[machine].process.as_mut().unwrap();
        if !process.leave(self.now) {
            self.exit(machine);
        }
    }

    fn exit(&mut self, machine: usize) {
        self.hosts[machine].process = None;
        self.hosts[machine].listed = None;
    }

    fn kill(&mut self, machine: usize) {
        let victim = self.hosts[machine].process.take().unwrap();
        for other in 0..self.hosts.len() {
            self.check_port(other, victim.membership.id());
        }
    }

    fn cut(&mut self, machines: Range<usize>, rejects: bool) {
        self.rejects = rejects;
        for (machine, host) in self.hosts.iter_mut().enumerate() {
            host.is_cut_off = machines.contains(&machine);
        }

        let processes = self.hosts.iter().flat_map(|host| &host.process);
        let ids = Vec::from_iter(processes.map(|process| process.membership.id().clone()));
        for id in ids {
            (0..self.hosts.len()).for_each(|machine| self.check_port(machine, &id));
        }
    }

    /// Returns the machine that has an address now.
    fn machine_at(&self, to: SocketAddr) -> Option<usize> {
        let has_it = |host: &Host| host.process.as_ref().is_some_and(|pod| pod.addr == to);
        match self.seeds {
            Seeds::First(_) => Some(usize::from(to.port())),
            Seeds::Name => self.hosts.iter().position(has_it),
        }
    }

    fn is_connected(&self, one: usize, other: usize) -> bool {
        self.hosts[one].is_cut_off == self.hosts[other].is_cut_off
    }

    fn refuses(&self, from: usize, to: SocketAddr) -> bool {
        self.machine_at(to).is_some_and(|to| {
            if self.is_connected(from, to) {
                self.hosts[to].process.is_none()
            } else {
                self.rejects
            }
        })
    }

    /// Tries the port of a member, as a node does after a broken link or a suspicion.
    fn check_port(&mut self, machine: usize, id: &NodeId) {
        let process = self.hosts[machine].process.as_ref();
        let member = process.and_then(|process| process.membership.member(&id.name));
        if member.is_some_and(|member| self.refuses(machine, member.record.addr)) {
            let process = self.hosts[machine].process.as_mut().unwrap();
            process.membership.handle_refused(self.now, id);
        }
    }

    /// Lets time pass.
    ///
    /// # Errors
    ///
    /// Fails as soon as there are two holders.
    pub(super) fn run(&mut self, wait: Wait) -> Result<(), String> {
        let (span, ends_at_verdict) = match wait {
            Wait::For(span) => (span, false),
            Wait::Verdict => (15 * SECOND, true),
        };
        let end = self.now + span;
        loop {
            for machine in 0..self.hosts.len() {
                self.run_timers(machine);
                if self.handle_events(machine) && ends_at_verdict {
                    return Ok(());
                }
            }
            while self.deliver() {}

            self.states += 1;
            if self.holders().count() > 1 {
                let holders = Vec::from_iter(self.holders());
                return Err(format!("{holders:?} both hold at {:?}", self.now));
            }
            if self.now >= end {
                return Ok(());
            }
            self.now = self.next_due().clamp(self.now, end);
        }
    }

    fn next_due(&self) -> Duration {
        let mut due = Duration::MAX;
        for process in self.hosts.iter().flat_map(|host| &host.process) {
            let of_membership = process.membership.poll_timeout().unwrap_or(due);
            due = due.min(of_membership).min(process.check_at);
        }
        due
    }

    fn run_timers(&mut self, machine: usize) {
        let now = self.now;
        let is_due = |process: &Process| process.look_up_at <= now;
        let looks_up =
            self.seeds == Seeds::Name && self.hosts[machine].process.as_ref().is_some_and(is_due);
        let listed =
            looks_up.then(|| Vec::from_iter(self.hosts.iter().flat_map(|host| host.listed)));
        let Some(process) = &mut self.hosts[machine].process else {
            return;
        };

        if let Some(addrs) = listed {
            process.look_up_at = now + LOOKUP_INTERVAL;
            let resolved = Resolved {
                changing: addrs.clone(),
                addrs,
                unresolved: 0,
            };
            // A member that is down keeps the addresses too.
            let _ = process.membership.join_resolved(now, resolved);
        }
        if process
            .membership
            .poll_timeout()
            .is_some_and(|due| due <= now)
        {
            process.membership.handle_timeout(now);
        }
        if process.check_at <= now {
            process.check(now);
        }
    }

    /// Handles the events of a process, and returns whether it has declared a member down.
    fn handle_events(&mut self, machine: usize) -> bool {
        let mut has_decided = false;
        while let Some(process) = &mut self.hosts[machine].process
            && let Some(event) = process.membership.poll_event()
        {
            process.handle(self.now, &event);
            match event {
                Event::MemberSuspected { id, .. } => self.check_port(machine, &id),
                Event::LeaveComplete => self.exit(machine),
                Event::MemberDown { reason, .. } => has_decided |= reason == DownReason::Policy,
                _ => {}
            }
        }
        has_decided
    }

    /// Delivers the packets and the results of port checks, and returns whether there were any.
    fn deliver(&mut self) -> bool {
        let mut has_delivered = false;
        for from in 0..self.hosts.len() {
            while let Some(sender) = &mut self.hosts[from].process
                && let Some(packet) = sender.membership.poll_transmit()
            {
                let source = sender.addr;
                let to = self.machine_at(packet.to);
                let to = to.filter(|to| self.is_connected(from, *to));
                if let Some(receiver) = to.and_then(|to| self.hosts[to].process.as_mut()) {
                    let membership = &mut receiver.membership;
                    membership
                        .handle_packet(self.now, source, &packet.bytes)
                        .unwrap();
                    has_delivered = true;
                }
            }

            while let Some(process) = &mut self.hosts[from].process
                && let Some(seed) = process.membership.poll_port_check()
            {
                if self.refuses(from, seed) {
                    let membership = &mut self.hosts[from].process.as_mut().unwrap().membership;
                    membership.handle_vacant(self.now, seed, Duration::ZERO);
                }
            }

            // A stream takes the same path as a datagram, so it would add nothing.
            if let Some(process) = &mut self.hosts[from].process {
                while process.membership.poll_call().is_some() {}
            }
            self.handle_events(from);
        }
        has_delivered
    }

    fn holders(&self) -> impl Iterator<Item = usize> {
        let holds = |process: &Process| process.holds(self.now);
        (0..self.hosts.len())
            .filter(move |machine| self.hosts[*machine].process.as_ref().is_some_and(holds))
    }

    /// Returns the running machines of the side that has a majority of the seeds, if there is one
    /// with at least two of them.
    fn side_with_majority(&self) -> Option<Vec<usize>> {
        let is_seed = |machine: &usize| match self.seeds {
            Seeds::First(count) => *machine < count,
            Seeds::Name => self.hosts[*machine].listed.is_some(),
        };
        let machines = 0..self.hosts.len();
        let seeds = machines.clone().filter(is_seed).count();

        [false, true].into_iter().find_map(|is_cut_off| {
            let side = Vec::from_iter(machines.clone().filter(|machine| {
                let host = &self.hosts[*machine];
                host.is_cut_off == is_cut_off && host.process.is_some()
            }));
            let votes = side.iter().copied().filter(is_seed).count();
            (side.len() >= 2 && votes * 2 > seeds).then_some(side)
        })
    }

    /// Returns whether a side with a majority of the seeds is one cluster, and has the holder.
    pub(super) fn serves_if_it_can(&self) -> bool {
        let Some(side) = self.side_with_majority() else {
            return true;
        };
        let is_member = |machine: &usize| {
            let process = self.hosts[*machine].process.as_ref().unwrap();
            let membership = &process.membership;
            let is_whole =
                membership.live_count() == side.len() && membership.unreachable_count() == 0;
            process.has_joined && membership.state() == State::Alive && is_whole
        };
        side.iter().all(is_member) && self.holders().any(|holder| side.contains(&holder))
    }
}
