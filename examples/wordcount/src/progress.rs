//! [`Progress`]: the launcher's state for a running job.
//!
//! It takes the nodes' events, writes log lines, and may return an [`Order`] for the launcher to
//! carry out.

use std::{collections::BTreeSet, io::Write, net::SocketAddr, process::ExitStatus, time::Duration};

use tokio::time::Instant;

use super::{
    cuts::Cuts,
    job_error::JobError,
    protocol::{Control, Event, Standing},
    pulse::Pulse,
    report::{Bytes, Counted},
    results::{Results, TooLate, Totals},
    standstill::Standstill,
    story::Story,
};

/// Timeout for the survivors to detect a killed node, once all input is counted.
const DETECTION_TIME_MAX: Duration = Duration::from_secs(30);

/// How long to wait for the other survivors after the first has declared a node down. Their reports
/// only complete the log. A survivor that was itself declared down in the meantime never reports.
const AGREEMENT_TIME_MAX: Duration = Duration::from_secs(5);

/// The node that the others join.
const FOUNDER: usize = 0;

/// An action for the launcher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Nothing.
    Nothing,
    /// Start the other nodes with this address as their seed.
    Invite(SocketAddr),
    /// Cut this node off from the others.
    Cut {
        /// The node's index, from 0.
        node: usize,
        /// How many chunks are on it.
        chunks: usize,
    },
    /// Kill this node.
    Kill {
        /// The node's index, from 0.
        node: usize,
        /// How many chunks are on it.
        chunks: usize,
    },
    /// Stop the process of this node (SIGSTOP).
    Halt(usize),
    /// Resume the process of this node, and send it `Control::GoOn`.
    GoOn(usize),
}

/// A killed node, and how long the survivors took to detect its death.
#[derive(Clone, Debug)]
pub struct Victim {
    node: usize,
    killed_at: Instant,
    /// From the kill until the first survivor could not reach it.
    pub unreachable_after: Option<Duration>,
    /// From the kill until the first survivor declared it down.
    pub down_after: Option<Duration>,
    seen_down_by: BTreeSet<usize>,
}

impl Victim {
    fn agreement_ends(&self) -> Option<Instant> {
        Some(self.killed_at + self.down_after? + AGREEMENT_TIME_MAX)
    }
}

/// The launcher's state for a running job.
pub struct Progress<W> {
    story: Story<W>,
    nodes: u32,
    input_bytes: u64,
    began: Instant,
    pulse: Pulse,
    ended: BTreeSet<usize>,
    victims: Vec<Victim>,
    cuts: Cuts,
    standstill: Standstill,
    restarts: u64,
    coordinators: u32,
    results: Results,
    done: Option<Instant>,
}

impl<W: Write> Progress<W> {
    /// Creates the state for a job that starts now.
    pub fn new(story: Story<W>, nodes: u32, input_bytes: u64) -> Self {
        let now = Instant::now();
        Self {
            story,
            nodes,
            input_bytes,
            began: now,
            pulse: Pulse::new(),
            ended: BTreeSet::new(),
            victims: Vec::new(),
            cuts: Cuts::default(),
            standstill: Standstill::default(),
            restarts: 0,
            coordinators: 0,
            results: Results::default(),
            done: None,
        }
    }

    // Queries.

    /// The name of a node, by its number from 0.
    pub fn name(node: usize) -> String {
        format!("node-{}", node + 1)
    }

    /// Returns the job's log.
    pub fn story(&mut self) -> &mut Story<W> {
        &mut self.story
    }

    /// Writes the rest of the log to `story`.
    pub fn tell_on(&mut self, story: Story<W>) {
        self.story.go_on_as(story);
    }

    /// Returns whether the job is complete. The result must have arrived. Each killed node must
    /// have been declared down by one survivor, and the others must have had time to do the same.
    pub fn is_complete(&self) -> bool {
        let is_noticed = |victim: &Victim| {
            let know = victim.seen_down_by.union(&self.ended).count();
            let enough = victim.agreement_ends();
            victim.down_after.is_some()
                && (know >= self.nodes as usize
                    || enough.is_some_and(|enough| Instant::now() >= enough))
        };
        self.done.is_some()
            && self.cuts.waits_for().is_none()
            && self.standstill.waits_for().is_none()
            && self.victims.iter().all(is_noticed)
    }

    /// Returns when the job completes or times out, unless another event arrives first.
    pub fn deadline(&self) -> Instant {
        if let Some(until) = self.cuts.deadline() {
            return until;
        }
        let (_, since, max) = self.waits_for();
        if self.standstill.waits_for().is_some() {
            return since + max;
        }
        let agreements: Option<Vec<Instant>> =
            self.victims.iter().map(Victim::agreement_ends).collect();
        match (self.done, agreements) {
            (Some(done), Some(agreements)) if !agreements.is_empty() => {
                agreements.into_iter().fold(done, Instant::max)
            }
            _ => since + max,
        }
    }

    /// Returns the error for a job that is not complete at the [`deadline`](Self::deadline).
    pub fn overdue(&self) -> JobError {
        let (what, _, waited) = self.waits_for();
        JobError::Overdue { what, waited }
    }

    fn waits_for(&self) -> (&'static str, Instant, Duration) {
        if let Some((since, max)) = self.cuts.waits_for() {
            let what = "the node that was cut off was not missed and seen again";
            return (what, since, max);
        }
        if let Some(waits_for) = self.standstill.waits_for() {
            return waits_for;
        }
        match self.done {
            None => self.pulse.waits_for(),
            Some(done) => (
                "the survivors did not notice that a node is dead",
                done,
                DETECTION_TIME_MAX,
            ),
        }
    }

    /// Returns the killed nodes, in the order of their kills.
    pub fn victims(&self) -> &[Victim] {
        &self.victims
    }

    /// Returns the number of successive coordinators that started work.
    pub fn coordinators(&self) -> u32 {
        self.coordinators
    }

    /// How often workers were restarted.
    pub fn restarts(&self) -> u64 {
        self.restarts
    }

    /// Returns the accepted result, if any, and the number of rejected results.
    pub fn results(&self) -> &Results {
        &self.results
    }

    // Events.

    /// Handles an event from a node.
    ///
    /// # Errors
    ///
    /// Fails if the event means that the job cannot be completed.
    pub fn on_event(&mut self, node: usize, event: Event) -> Result<Order, JobError> {
        let from = Self::name(node);
        match event {
            Event::Listening(address) if node == FOUNDER => {
                self.cuts.listens(node, address);
                self.story.tell(format_args!("{from} listens at {address}"));
                return Ok(Order::Invite(address));
            }
            Event::Listening(address) => {
                self.cuts.listens(node, address);
                self.story.tell(format_args!("{from} listens at {address}"));
            }
            Event::Member { name, standing } => self.on_member(node, &name, standing),
            Event::Restarted {
                worker,
                incarnation,
                reason,
            } => {
                self.restarts += 1;
                self.story.tell(format_args!(
                    "{from}/{worker} {reason}; its supervisor restarted it (incarnation {incarnation})"
                ));
            }
            Event::Office { epoch } => {
                if self.results.show(epoch)
                    && let Some(node) = self.standstill.relieved()
                {
                    let name = Self::name(node);
                    self.story.tell(format_args!(
                        "{name} goes on (SIGCONT) where it stood still"
                    ));
                    return Ok(Order::GoOn(node));
                }
            }
            Event::Begun { workers, found } => self.on_begun(&from, workers, found),
            Event::Progress { bytes } => {
                self.pulse.counts();
                self.story.progress(bytes, self.input_bytes.max(bytes));
            }
            Event::Kill { name, chunks } => {
                if let Some(node) = self.number(&name) {
                    return Ok(Order::Kill { node, chunks });
                }
            }
            Event::Cut { name, chunks } => {
                if let Some(node) = self.number(&name) {
                    return Ok(Order::Cut { node, chunks });
                }
            }
            Event::Moved { name, chunks: 1 } => {
                self.story
                    .tell(format_args!("the chunk of {name} is reassigned"));
            }
            Event::Moved { name, chunks } => {
                self.story
                    .tell(format_args!("the {chunks} chunks of {name} are reassigned"));
            }
            Event::Halt { epoch } => {
                if !self.standstill.halts(node, self.results.show(epoch)) {
                    return Ok(Order::GoOn(node));
                }
                self.story.tell(format_args!(
                    "{from} has the result, and stands still (SIGSTOP) until another node coordinates"
                ));
                return Ok(Order::Halt(node));
            }
            // If a coordinator dies while submitting, its successor submits the whole result again.
            Event::Counted {
                epoch,
                chunks,
                redeliveries,
                taken_over,
                bytes,
            } => {
                let totals = Totals {
                    chunks,
                    redeliveries,
                    taken_over,
                    bytes,
                    elapsed: self.began.elapsed(),
                };
                self.pulse.hands_over();
                if let Err(late) = self.results.begin(node, epoch, totals) {
                    self.refuse(node, late);
                }
            }
            Event::Result(counts) => {
                self.pulse.hands_over();
                let added = self.results.add(node, &counts);
                added.map_err(JobError::Malformed)?;
            }
            Event::Done => self.on_done(node),
            Event::Failed(cause) => {
                return Err(JobError::NodeFailed { name: from, cause });
            }
        }
        Ok(Order::Nothing)
    }

    fn number(&self, name: &str) -> Option<usize> {
        (0..self.nodes as usize).find(|&node| Self::name(node) == name)
    }

    fn on_begun(&mut self, from: &str, workers: u32, found: Option<u64>) {
        self.coordinators += 1;
        self.pulse.counts();
        let workers = Counted(workers.into(), "worker");
        match found {
            None => self.story.tell(format_args!(
                "{} with {workers} have joined: the work begins, coordinated by {from}",
                Counted(self.nodes.into(), "node"),
            )),
            Some(found) => self.story.tell(format_args!(
                "{from} takes over as coordinator, with {workers} that kept the counts of {}",
                Counted(found, "chunk")
            )),
        }
    }

    fn refuse(&mut self, node: usize, TooLate { token, highest }: TooLate) {
        self.standstill.end(node);
        self.story.tell(format_args!(
            "the result of {} is refused: its token is {token}, and {highest} was shown before",
            Self::name(node)
        ));
    }

    /// Commits a fully received result. Every result is exact, so the first one is kept.
    fn on_done(&mut self, node: usize) {
        let totals = match self.results.commit(node) {
            Ok(Some(totals)) => totals,
            Ok(None) => return,
            Err(late) => return self.refuse(node, late),
        };
        self.done = Some(Instant::now());
        let seconds = totals.elapsed.as_secs_f64().max(0.001);
        let each_second = (totals.bytes as f64 / seconds) as u64;
        self.story.tell(format_args!(
            "all chunks are counted: {} ({} per second)",
            Bytes(totals.bytes),
            Bytes(each_second)
        ));
    }

    fn on_member(&mut self, observer: usize, name: &str, standing: Standing) {
        let from = Self::name(observer);
        let number = self.number(name);
        let is_killed = |victim: &Victim| Some(victim.node) == number;
        if !self.victims.iter().any(is_killed)
            && (self.standstill.explains(observer, number)
                || self.cuts.explains(observer, number, standing))
        {
            let how = match standing {
                Standing::Joined => "join under a new boot".to_string(),
                standing => standing.to_string(),
            };
            self.story.tell(format_args!("{from} sees {name} {how}"));
            return;
        }
        let victim = self
            .victims
            .iter_mut()
            .find(|victim| Self::name(victim.node) == name);
        match (standing, victim) {
            (Standing::Unreachable, Some(victim)) => {
                let after = victim.killed_at.elapsed();
                if victim.unreachable_after.is_none() {
                    victim.unreachable_after = Some(after);
                    self.story.tell(format_args!(
                        "{from} cannot reach {name}, {} ms after the kill",
                        after.as_millis()
                    ));
                }
            }
            (Standing::Down, Some(victim)) => {
                let after = victim.killed_at.elapsed();
                let is_first = victim.seen_down_by.is_empty();
                victim.seen_down_by.insert(observer);
                victim.down_after.get_or_insert(after);
                let too = if is_first { "" } else { ", too" };
                self.story.tell(format_args!(
                    "{from} declares {name} down{too}, {} ms after the kill",
                    after.as_millis()
                ));
            }
            // Log only the founder's view of ordinary joins, to avoid duplicate lines.
            (Standing::Joined, _) if observer == FOUNDER => {
                self.story.tell(format_args!("{name} joined"));
            }
            (Standing::Back, _) => self.story.tell(format_args!("{from} reaches {name} again")),
            (Standing::Unreachable | Standing::Down, None) => {
                self.story.tell(format_args!(
                    "{from} sees {name} {standing}, although nobody killed it"
                ));
            }
            (Standing::Joined | Standing::Left, _) => {}
        }
    }

    /// Records that a node is being cut off from the others. Returns the control message for each
    /// node, or nothing if another node is already cut off.
    pub fn on_cut(&mut self, node: usize, chunks: usize) -> Vec<(usize, Control)> {
        let controls = self.cuts.cut(node, &self.ended);
        if !controls.is_empty() {
            self.story.tell(format_args!(
                "{} was cut off from the others, with {} in progress",
                Self::name(node),
                Counted(chunks as u64, "chunk")
            ));
        }
        controls
    }

    /// Heals the cut if it is due, and returns the nodes to notify.
    pub fn heal(&mut self) -> Option<Vec<usize>> {
        if !self.cuts.is_time_to_heal() {
            return None;
        }
        self.heal_now()
    }

    /// Heals the cut immediately. Returns the nodes to notify, or `None` if there is no cut.
    pub fn heal_now(&mut self) -> Option<Vec<usize>> {
        let node = self.cuts.heal()?;
        let name = Self::name(node);
        self.story.tell(format_args!("{name} is connected again"));
        let is_left = |node: &usize| !self.ended.contains(node);
        Some((0..self.nodes as usize).filter(is_left).collect())
    }

    /// How often a node was cut off.
    pub fn partitions(&self) -> u32 {
        self.cuts.count()
    }

    /// Returns whether a result has been accepted.
    pub fn is_done(&self) -> bool {
        self.done.is_some()
    }

    /// Records that the launcher has killed a node.
    pub fn on_kill(&mut self, node: usize, pid: u32, chunks: usize, killed_at: Instant) {
        self.story.tell(format_args!(
            "{} (process {pid}) was killed with SIGKILL, with {} in progress",
            Self::name(node),
            Counted(chunks as u64, "chunk")
        ));
        self.ended.insert(node);
        self.cuts.ended(node);
        self.standstill.end(node);
        self.victims.push(Victim {
            node,
            killed_at,
            unreachable_after: None,
            down_after: None,
            seen_down_by: BTreeSet::new(),
        });
    }

    /// Records that a node has exited, which is unexpected unless the launcher killed it.
    ///
    /// # Errors
    ///
    /// Fails if the job cannot be completed without the node.
    pub fn on_end(&mut self, node: usize, status: Option<ExitStatus>) -> Result<(), JobError> {
        self.cuts.ended(node);
        self.standstill.end(node);
        if !self.ended.insert(node) {
            return Ok(());
        }
        let name = Self::name(node);
        let how = status.map_or_else(
            || "it closed its output".to_string(),
            |status| status.to_string(),
        );
        if !self.pulse.has_begun() || self.ended.len() == self.nodes as usize {
            return Err(JobError::NodeEnded { name, how });
        }
        self.story.tell(format_args!(
            "{name} ended, although nobody killed it: {how}"
        ));
        Ok(())
    }
}

#[cfg(test)]
#[path = "progress_tests.rs"]
mod tests;
