//! The simulated process of one node: its machine, its buffers and its fault state.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::Duration;

use treewarden_cluster::membership::{Machine, NodeName};

/// The capacity of a socket's receive buffer, in packets. Further packets are lost.
pub const RECEIVE_BUFFER_PACKETS: usize = 256;

/// The fault state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// It runs.
    Running,
    /// It has not started, or has exited.
    Dead,
    /// It is stopped (SIGSTOP). Packets wait in the buffer and timers do not run, so on resumption
    /// it has both overdue timers and buffered packets.
    Stopped,
    /// Its input and output are blocked while its timers run.
    Blocked,
    /// Each of its actions is delayed by up to this duration.
    Slow(Duration),
}

impl Condition {
    /// Whether the process exists, in whatever state.
    pub fn exists(self) -> bool {
        self != Self::Dead
    }
}

/// A process.
#[derive(Debug)]
pub struct Process {
    /// The node's name, the same for all its processes.
    pub name: NodeName,
    /// Its address.
    pub addr: SocketAddr,
    /// Its fault state.
    pub condition: Condition,
    /// The machine of the current process, or of the last one.
    pub machine: Option<Machine>,
    /// Packets in the receive buffer.
    pub inbox: VecDeque<(SocketAddr, Vec<u8>)>,
    /// Packets that could not be sent.
    pub outbox: VecDeque<(SocketAddr, Vec<u8>)>,
    /// The time of the current wake-up. Other scheduled wake-ups are stale.
    pub wake_at: Option<Duration>,
    /// True once it was stopped or slow.
    pub disturbed: bool,
    /// True once it has left the cluster gracefully.
    pub left: bool,
    /// Increases with each process, so that events for an earlier one are ignored.
    pub generation: u64,
}

impl Process {
    /// The machine, if the process exists.
    pub fn alive(&self) -> Option<&Machine> {
        self.machine.as_ref().filter(|_| self.condition.exists())
    }

    /// Puts a packet into the receive buffer. Returns `false` if the buffer is full.
    pub fn buffer(&mut self, from: SocketAddr, bytes: Vec<u8>) -> bool {
        let room = self.inbox.len() < RECEIVE_BUFFER_PACKETS;
        if room {
            self.inbox.push_back((from, bytes));
        }
        room
    }
}
