//! Fault injection: the [`Chaos`] modes, and the [`Schedule`] that times their faults.
//!
//! This module does no I/O. Worker crashes are spread over the whole job, and alternate between a
//! panic and an error.
//!
//! One node, the victim, is killed when about a third of the work is done. To ensure that it has
//! unfinished work, it is sent one chunk with an instruction to hold it. In a long job, that chunk
//! is sent just before the kill. In a short job it is sent first, because all chunks may be
//! dispatched before a third of them are counted.
//!
//! The coordinator's own node is killed when a third is done, or two thirds if another node is
//! killed first. The coordinator waits for the kill, so that it cannot finish the job first.
//!
//! Two rules ensure that the job finishes. Faults affect only a chunk's first delivery, and a
//! successor coordinator requests no more kills once a node is missing.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use super::ledger::{Delivery, HOME, NodeIndex};

/// A job with less input is short.
const SHORT_JOB_BYTES: u64 = 16 << 20;

/// The faults to inject while the job runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Chaos {
    /// No faults.
    None,
    /// Workers crash.
    Actors,
    /// One node other than the coordinator's is killed.
    Node,
    /// The coordinator's node is killed.
    Coordinator,
    /// One node other than the coordinator's is temporarily cut off from the others.
    Partition,
    /// The coordinator's process is paused once it has the result, until another coordinator takes
    /// over. It then submits its stale result.
    Pause,
    /// Workers crash and the coordinator's node is killed. If a majority survives the loss of two
    /// nodes, another node is killed first. If the next coordinator keeps a majority without one
    /// more node, that node is cut off.
    All,
}

/// The smallest cluster in which a majority survives two deaths.
const NODES_FOR_TWO_DEATHS: u32 = 5;

/// The smallest cluster that keeps a majority when one node is dead and another is cut off.
const NODES_FOR_A_DEATH_AND_A_CUT: u32 = 4;

/// A fault that hits a node while it holds a chunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strike {
    /// The node is killed.
    Kill,
    /// The node is temporarily cut off from the others.
    Cut,
}

impl Chaos {
    /// Whether workers crash.
    pub fn crashes_actors(self) -> bool {
        matches!(self, Self::Actors | Self::All)
    }

    /// Whether a node is killed.
    pub fn kills_a_node(self) -> bool {
        matches!(self, Self::Node | Self::Coordinator | Self::All)
    }

    /// Returns whether the job can finish only if a majority of the nodes remains.
    pub fn needs_a_majority(self) -> bool {
        self.kills_a_node() || matches!(self, Self::Partition | Self::Pause)
    }

    /// Returns whether a coordinator is paused before it submits its result.
    pub fn halts_a_coordinator(self) -> bool {
        self == Self::Pause
    }

    /// Returns the fault that the first coordinator requests for another node.
    fn first_strike(self, nodes: u32) -> Option<Strike> {
        match self {
            Self::Node => Some(Strike::Kill),
            Self::All if nodes >= NODES_FOR_TWO_DEATHS => Some(Strike::Kill),
            Self::Partition => Some(Strike::Cut),
            _ => None,
        }
    }

    /// Returns the fault that a successor coordinator requests for another node.
    fn next_strike(self, nodes: u32) -> Option<Strike> {
        (self == Self::All && nodes >= NODES_FOR_A_DEATH_AND_A_CUT).then_some(Strike::Cut)
    }

    fn kills_the_coordinators(self) -> bool {
        matches!(self, Self::Coordinator | Self::All)
    }
}

impl fmt::Display for Chaos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "none",
            Self::Actors => "actors",
            Self::Node => "node",
            Self::Coordinator => "coordinator",
            Self::Partition => "partition",
            Self::Pause => "pause",
            Self::All => "all",
        })
    }
}

/// The mode is not one of `none`, `actors`, `node`, `coordinator`, `partition`, `pause` or `all`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnknownChaos;

impl FromStr for Chaos {
    type Err = UnknownChaos;

    fn from_str(text: &str) -> Result<Self, UnknownChaos> {
        match text {
            "none" => Ok(Self::None),
            "actors" => Ok(Self::Actors),
            "node" => Ok(Self::Node),
            "coordinator" => Ok(Self::Coordinator),
            "partition" => Ok(Self::Partition),
            "pause" => Ok(Self::Pause),
            "all" => Ok(Self::All),
            _ => Err(UnknownChaos),
        }
    }
}

/// The fault to inject after a worker has counted a chunk and before it replies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The worker replies normally.
    None,
    /// The worker panics.
    Panic,
    /// The worker fails with an error.
    Fail,
    /// The worker holds the chunk and never replies, because its node is about to be killed.
    Hold,
}

/// The fault schedule for one coordinator term.
#[derive(Debug)]
pub struct Schedule {
    chaos: Chaos,
    nodes: u32,
    strike: Option<Strike>,
    kills_home: bool,
    input_bytes: u64,
    crash_every: u64,
    victim: Option<NodeIndex>,
    sent_bytes: u64,
    counted_bytes: u64,
    is_holding: bool,
    is_struck: bool,
}

impl Schedule {
    /// Creates a schedule with about `crashes` worker crashes, for a job of `chunks` chunks on
    /// `nodes` nodes.
    pub fn new(chaos: Chaos, nodes: u32, input_bytes: u64, chunks: u64, crashes: u64) -> Self {
        Self {
            chaos,
            nodes,
            strike: chaos.first_strike(nodes),
            kills_home: chaos.kills_the_coordinators(),
            input_bytes,
            crash_every: (chunks / crashes.max(1)).max(2),
            victim: None,
            sent_bytes: 0,
            counted_bytes: 0,
            is_holding: false,
            is_struck: false,
        }
    }

    /// Disables further kills. Called when this coordinator is a successor and a node is missing.
    pub fn follow(&mut self) {
        self.strike = self.chaos.next_strike(self.nodes);
        self.kills_home = false;
    }

    /// Records that a node joined. The victim is the last node to join before a chunk is held,
    /// excluding the coordinator's node.
    pub fn joined(&mut self, node: NodeIndex) {
        if node != HOME && !self.is_holding {
            self.victim = Some(node);
        }
    }

    /// Records that a node has left the job.
    pub fn lost(&mut self, node: NodeIndex) {
        if self.victim == Some(node) {
            self.victim = None;
            self.is_holding = false;
        }
    }

    /// Returns the victim if the next chunk, of `input_bytes` bytes, should go to it so that it
    /// holds a chunk when it is killed.
    pub fn prefers(&self, input_bytes: u64) -> Option<NodeIndex> {
        self.victim
            .filter(|_| self.is_time_to_hold(self.sent_bytes + input_bytes))
    }

    /// Returns the fault for this delivery of a chunk of `input_bytes` bytes. Call it once per
    /// delivery.
    pub fn fault(&mut self, delivery: &Delivery, input_bytes: u64) -> Fault {
        if delivery.attempt > 1 {
            return Fault::None;
        }
        self.sent_bytes += input_bytes;
        let is_for_victim = Some(delivery.worker.node) == self.victim;
        if is_for_victim && self.is_time_to_hold(self.sent_bytes) {
            self.is_holding = true;
            return Fault::Hold;
        }
        let number = delivery.chunk.0;
        if self.chaos.crashes_actors() && number % self.crash_every == self.crash_every / 2 {
            let panics = (number / self.crash_every).is_multiple_of(2);
            return if panics { Fault::Panic } else { Fault::Fail };
        }
        Fault::None
    }

    /// Records that another `input_bytes` bytes of input were counted.
    pub fn counted(&mut self, input_bytes: u64) {
        self.counted_bytes += input_bytes;
    }

    /// Returns the victim and its fault when the fault is due, at most once.
    ///
    /// The fault is due when the victim holds a chunk, and either a third of the input is counted
    /// or `is_all_that_is_left` reports that the victim has all remaining chunks.
    pub fn strike(
        &mut self,
        is_all_that_is_left: impl FnOnce(NodeIndex) -> bool,
    ) -> Option<(NodeIndex, Strike)> {
        let victim = self.victim?;
        let strike = self.strike?;
        if self.is_struck || !self.is_holding {
            return None;
        }
        if !self.is_a_third(self.counted_bytes) && !is_all_that_is_left(victim) {
            return None;
        }
        self.is_struck = true;
        Some((victim, strike))
    }

    /// Returns `true`, at most once, when the coordinator's own node should be killed. `is_all_out`
    /// means that all remaining chunks have been sent to workers.
    pub fn kill_home(&mut self, is_all_out: bool) -> bool {
        let part = if self.strike.is_some() { 2 } else { 1 };
        let is_time = self.counted_bytes.saturating_mul(3) >= self.input_bytes.saturating_mul(part);
        let is_next = self.strike.is_none() || self.is_struck;
        let is_now = self.kills_home && is_next && self.input_bytes > 0 && (is_time || is_all_out);
        self.kills_home &= !is_now;
        is_now
    }

    fn is_time_to_hold(&self, sent_bytes: u64) -> bool {
        let is_time = self.input_bytes < SHORT_JOB_BYTES || self.is_a_third(sent_bytes);
        self.strike.is_some() && !self.is_struck && !self.is_holding && is_time
    }

    fn is_a_third(&self, bytes: u64) -> bool {
        bytes.saturating_mul(3) >= self.input_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ledger::{ChunkId, WorkerId};

    fn delivery(chunk: u64, node: usize, attempt: u32) -> Delivery {
        Delivery {
            chunk: ChunkId(chunk),
            attempt,
            worker: WorkerId {
                node: NodeIndex(node),
                number: 1,
            },
        }
    }

    /// Simulates `chunks` chunks of `bytes` bytes, sent round-robin to three nodes. Each chunk is
    /// counted `window` steps later, unless it is held. Returns the faults by chunk and the step of
    /// the kill.
    fn run(chaos: Chaos, chunks: u64, bytes: u64, window: u64) -> (Vec<(u64, Fault)>, Option<u64>) {
        let mut schedule = Schedule::new(chaos, NODES_FOR_TWO_DEATHS, chunks * bytes, chunks, 4);
        (0..3).for_each(|node| schedule.joined(NodeIndex(node)));
        let mut faults = Vec::new();
        let mut killed = None;
        for step in 0..chunks + window {
            if step < chunks {
                let chosen = schedule.prefers(bytes).map(|node| node.0);
                let node = chosen.unwrap_or(step as usize % 3);
                let fault = schedule.fault(&delivery(step, node, 1), bytes);
                if fault != Fault::None {
                    faults.push((step, fault));
                }
            }
            if step >= window && !faults.contains(&(step - window, Fault::Hold)) {
                schedule.counted(bytes);
            }
            if let Some(struck) = schedule.strike(|_| step + 1 == chunks + window) {
                let (node, strike) = struck;
                assert_eq!((node, killed), (NodeIndex(2), None));
                assert_eq!(strike, Strike::Kill);
                killed = Some(step);
                schedule.lost(node);
            }
        }
        (faults, killed)
    }

    const SHORT: u64 = 1000;
    const LONG: u64 = 1 << 20;

    #[test]
    fn chaos_none_injects_no_faults() {
        assert_eq!(run(Chaos::None, 100, LONG, 10), (vec![], None));
    }

    #[test]
    fn worker_crashes_are_spread_and_alternate_panic_and_error() {
        let expected = vec![
            (12, Fault::Panic),
            (37, Fault::Fail),
            (62, Fault::Panic),
            (87, Fault::Fail),
        ];
        assert_eq!(run(Chaos::Actors, 100, SHORT, 10), (expected, None));
    }

    #[test]
    fn last_joined_node_is_killed_holding_a_chunk_after_a_third() {
        let (faults, killed) = run(Chaos::Node, 90, LONG, 10);
        assert_eq!(faults, [(29, Fault::Hold)], "just before");
        assert_eq!(killed, Some(40), "thirty, and the one that is held");
    }

    #[test]
    fn in_a_short_job_the_victim_holds_a_chunk_from_the_beginning() {
        let (faults, killed) = run(Chaos::Node, 30, SHORT, 15);
        assert_eq!((faults, killed), (vec![(0, Fault::Hold)], Some(25)));
    }

    #[test]
    fn victim_is_killed_when_it_holds_the_last_chunk() {
        let (faults, killed) = run(Chaos::Node, 1, SHORT, 1);
        assert_eq!((faults, killed), (vec![(0, Fault::Hold)], Some(1)));
    }

    #[test]
    fn chaos_all_crashes_workers_and_kills_a_node() {
        let (faults, killed) = run(Chaos::All, 100, LONG, 10);
        assert_eq!(faults.len(), 5, "{faults:?}");
        assert!(killed.is_some());
    }

    #[test]
    fn redeliveries_get_no_faults() {
        let mut schedule = Schedule::new(Chaos::All, 3, 10, 10, 10);
        schedule.joined(NodeIndex(1));
        for chunk in 0..10 {
            let fault = schedule.fault(&delivery(chunk, 1, 2), 1);
            assert_eq!(fault, Fault::None);
        }
        assert_eq!(schedule.strike(|_| true), None);
    }

    #[test]
    fn the_coordinators_node_is_never_the_victim() {
        let mut schedule = Schedule::new(Chaos::Node, 3, 1, 1, 1);
        schedule.joined(HOME);
        assert_eq!(schedule.prefers(1), None);
        assert_eq!(schedule.fault(&delivery(0, 0, 1), 1), Fault::None);
        assert_eq!(schedule.strike(|_| true), None);
    }

    #[test]
    fn lost_victim_is_replaced_by_the_next_node_to_join() {
        let mut schedule = Schedule::new(Chaos::Node, 3, 100, 100, 1);
        schedule.joined(NodeIndex(1));
        assert_eq!(schedule.fault(&delivery(0, 1, 1), 1), Fault::Hold);
        schedule.lost(NodeIndex(1));
        assert_eq!(schedule.strike(|_| true), None);
        schedule.joined(NodeIndex(2));
        assert_eq!(schedule.fault(&delivery(1, 2, 1), 1), Fault::Hold);
        assert_eq!(
            schedule.strike(|_| true),
            Some((NodeIndex(2), Strike::Kill))
        );
        assert_eq!(schedule.strike(|_| true), None, "once");
    }

    #[test]
    fn coordinator_is_killed_once_after_a_third_or_when_all_is_sent() {
        let mut schedule = Schedule::new(Chaos::Coordinator, 3, 90, 9, 1);
        assert!(!schedule.kill_home(false));
        schedule.counted(30);
        assert!(schedule.kill_home(false));
        assert!(!schedule.kill_home(true), "once");
        let mut schedule = Schedule::new(Chaos::All, 4, 90, 9, 1);
        assert!(schedule.kill_home(true), "a short job");
        assert_eq!(schedule.prefers(90), None, "nobody else is killed");
        let mut schedule = Schedule::new(Chaos::Coordinator, 3, 90, 9, 1);
        schedule.follow();
        schedule.counted(90);
        assert!(!schedule.kill_home(true), "it follows one that was killed");
        let mut schedule = Schedule::new(Chaos::Coordinator, 3, 0, 0, 1);
        assert!(!schedule.kill_home(true), "there is nothing to do");
    }

    #[test]
    fn with_five_nodes_another_node_is_killed_before_the_coordinator() {
        let mut schedule = Schedule::new(Chaos::All, 5, 90, 9, 1);
        schedule.joined(NodeIndex(1));
        assert_eq!(schedule.fault(&delivery(0, 1, 1), 10), Fault::Hold);
        schedule.counted(80);
        assert!(!schedule.kill_home(true));
        assert_eq!(
            schedule.strike(|_| false),
            Some((NodeIndex(1), Strike::Kill))
        );
        assert!(schedule.kill_home(false));
    }

    #[test]
    fn partition_cuts_off_a_node_that_holds_a_chunk() {
        for (chaos, nodes, follows) in [(Chaos::Partition, 3, false), (Chaos::All, 4, true)] {
            let mut schedule = Schedule::new(chaos, nodes, 90, 9, 1);
            schedule.joined(NodeIndex(1));
            if follows {
                schedule.follow();
            }
            assert_eq!(schedule.prefers(10), Some(NodeIndex(1)), "{chaos}");
            assert_eq!(schedule.fault(&delivery(0, 1, 1), 10), Fault::Hold);
            let struck = Some((NodeIndex(1), Strike::Cut));
            assert_eq!(schedule.strike(|_| true), struck);
            assert_eq!(schedule.strike(|_| true), None, "once");
        }
    }

    #[test]
    fn modes_round_trip_through_display_and_parse() {
        for chaos in [
            Chaos::None,
            Chaos::Actors,
            Chaos::Node,
            Chaos::Coordinator,
            Chaos::Partition,
            Chaos::All,
        ] {
            assert_eq!(chaos.to_string().parse(), Ok(chaos));
        }
        assert_eq!("some".parse::<Chaos>(), Err(UnknownChaos));
    }
}
