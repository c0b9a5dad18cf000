//! The faults and operations that can be applied to nodes and to the network.

use std::fmt;
use std::time::Duration;

/// One fault or operation. Nodes are identified by index.
#[derive(Clone, Debug)]
pub enum Fault {
    /// The process exits without notifying its peers.
    Crash(usize),
    /// A new process starts, unless the node already has one.
    Start(usize),
    /// SIGSTOP.
    Stop(usize),
    /// SIGCONT.
    Continue(usize),
    /// The process's I/O is blocked, but its timers still run.
    BlockIo(usize),
    /// The process's I/O resumes.
    UnblockIo(usize),
    /// Every action of the process is delayed by up to this duration.
    SlowDown(usize, Duration),
    /// Ends a `SlowDown`.
    SpeedUp(usize),
    /// The node leaves the cluster gracefully.
    Leave(usize),
    /// An operator at the first node declares the second node down.
    DownByOperator(usize, usize),
    /// The node changes its metadata.
    ChangeMetadata(usize),
    /// The node posts a notice under a name.
    Post(usize, &'static str),
    /// Datagrams to and from the node are dropped; streams pass.
    BlockDatagrams(usize),
    /// Links are cut, each in one direction.
    Cut(Vec<(usize, usize)>),
    /// Sets the loss probability of one link.
    LinkLoss((usize, usize), f64),
    /// Restores one link that was cut.
    Mend((usize, usize)),
    /// Each packet is lost with this probability.
    Loss(f64),
    /// Each packet is duplicated with this probability.
    Duplicate(f64),
    /// Clears all network faults.
    Heal,
}

impl Fault {
    /// Cuts everything between the two sides, in both directions.
    pub fn split(one_side: &[usize], other_side: &[usize]) -> Self {
        Self::Cut(
            pairs(one_side, other_side)
                .chain(pairs(other_side, one_side))
                .collect(),
        )
    }

    /// Cuts the links from `from` to `to`. The reverse direction still works.
    pub fn one_way(from: &[usize], to: &[usize]) -> Self {
        Self::Cut(pairs(from, to).collect())
    }
}

fn pairs<'a>(from: &'a [usize], to: &'a [usize]) -> impl Iterator<Item = (usize, usize)> + 'a {
    from.iter()
        .flat_map(move |from| to.iter().map(move |to| (*from, *to)))
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Crash(node) => write!(f, "n{node} crashes"),
            Self::Start(node) => write!(f, "n{node} starts"),
            Self::Stop(node) => write!(f, "n{node} is stopped"),
            Self::Continue(node) => write!(f, "n{node} is continued"),
            Self::BlockIo(node) => write!(f, "n{node} loses its input and output"),
            Self::UnblockIo(node) => write!(f, "n{node} regains its input and output"),
            Self::SlowDown(node, late) => write!(f, "n{node} becomes slow, by up to {late:?}"),
            Self::SpeedUp(node) => write!(f, "n{node} is no longer slow"),
            Self::Leave(node) => write!(f, "n{node} leaves"),
            Self::DownByOperator(by, node) => {
                write!(f, "an operator at n{by} declares n{node} down")
            }
            Self::ChangeMetadata(node) => write!(f, "n{node} changes its metadata"),
            Self::Post(node, name) => write!(f, "n{node} posts a notice about {name:?}"),
            Self::BlockDatagrams(node) => {
                write!(f, "datagrams of n{node} are blocked, streams pass")
            }
            Self::Cut(links) => write!(f, "links are cut: {links:?}"),
            Self::LinkLoss((from, to), loss) => write!(
                f,
                "the link from n{from} to n{to} loses {:.0} %",
                loss * 100.0
            ),
            Self::Mend((from, to)) => write!(f, "the link from n{from} to n{to} is mended"),
            Self::Loss(loss) => write!(f, "the network loses {:.0} %", loss * 100.0),
            Self::Duplicate(share) => write!(f, "the network doubles {:.0} %", share * 100.0),
            Self::Heal => write!(f, "the network heals"),
        }
    }
}
