//! The linearizability check of a recorded history.
//!
//! Linearizability is local, so each key is checked separately. No search is needed, because every
//! write has a unique value and the reads reveal the order of the writes: a list contains that
//! order, and each value of a register names its predecessor. The history of a key is linearizable
//! if and only if all results agree with that order and the order agrees with real time. The check
//! therefore stays fast with thousands of operations of unknown outcome, which a general search
//! cannot handle.

use std::collections::{BTreeMap, HashMap};
use std::fmt;

use serde::Serialize;

use super::protocol::{Call, Key, Outcome};

/// One call of a client.
#[derive(Clone, Debug, Serialize)]
pub struct Operation {
    /// The object.
    pub key: Key,
    /// The node that received the call.
    pub node: usize,
    /// The read or write.
    pub call: Call,
    /// The result. It is [`Outcome::Unknown`] until the reply arrives.
    pub outcome: Outcome,
    /// A time before the request was sent, in microseconds since the start of the run.
    pub invoked_us: u64,
    /// A time after the reply arrived, on the same clock.
    pub completed_us: Option<u64>,
}

impl Operation {
    /// Returns whether the operation is a write that the cluster acknowledged.
    pub fn is_acknowledged_write(&self) -> bool {
        matches!(self.outcome, Outcome::Appended(_) | Outcome::Swapped)
    }

    /// Returns whether the operation observed a state. A failed comparison is a read, too.
    pub fn is_read(&self) -> bool {
        matches!(self.outcome, Outcome::List(_) | Outcome::Value(_))
    }

    fn written(&self) -> Option<u64> {
        match self.call {
            Call::Read => None,
            Call::Append(value) | Call::Swap { to: value, .. } => Some(value),
        }
    }

    /// Returns the latest time at which the operation can have taken effect.
    fn deadline_us(&self) -> u64 {
        match self.outcome {
            Outcome::Unknown(_) => u64::MAX,
            _ => self.completed_us.unwrap_or(u64::MAX),
        }
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = |us: u64| us as f64 / 1e6;
        write!(f, "[{:.3}s, ", seconds(self.invoked_us))?;
        match self.completed_us {
            Some(us) => write!(f, "{:.3}s]", seconds(us))?,
            None => f.write_str("no reply]")?,
        }
        write!(f, " {} at n{:02}: {:?} -> ", self.key, self.node, self.call)?;
        match &self.outcome {
            Outcome::List(values) if values.len() > 4 => {
                let last = &values[values.len() - 4..];
                write!(f, "{} values, ending with {last:?}", values.len())
            }
            outcome => write!(f, "{outcome:?}"),
        }
    }
}

/// The ways in which a history can be wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AnomalyKind {
    /// An acknowledged write is missing from a later read.
    LostWrite,
    /// A write took effect more than once.
    Duplicate,
    /// A read returned a value that no client wrote to this key.
    UnwrittenValue,
    /// A write took effect although it was reported to have had none.
    RejectedWriteApplied,
    /// Two results contradict each other about the order of the writes.
    Divergence,
    /// A read returned a state that had been replaced before the read started.
    StaleRead,
    /// An operation completed before a write that precedes it was invoked.
    Reordered,
    /// An acknowledged write was never followed by a read, so it could not be checked.
    Unchecked,
}

/// A violation of linearizability.
#[derive(Clone, Debug)]
pub struct Anomaly {
    /// The type of the violation.
    pub kind: AnomalyKind,
    /// The operations that show it.
    pub evidence: String,
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.kind, self.evidence)
    }
}

/// Returns the anomalies of a history. The history is linearizable if there are none.
pub fn check(history: &[Operation]) -> Vec<Anomaly> {
    let mut by_key: BTreeMap<Key, Vec<&Operation>> = BTreeMap::new();
    for operation in history {
        by_key.entry(operation.key).or_default().push(operation);
    }
    let mut anomalies = Vec::new();
    for operations in by_key.values() {
        let mut report = |kind, evidence| anomalies.push(Anomaly { kind, evidence });
        let order = KeyHistory::new(operations).order(&mut report);
        check_real_time(&order, &mut report);
    }
    anomalies
}

struct KeyHistory<'h> {
    reads: Vec<&'h Operation>,
    /// All writes by value, whatever their outcome.
    writes: BTreeMap<u64, &'h Operation>,
}

impl<'h> KeyHistory<'h> {
    fn new(operations: &[&'h Operation]) -> Self {
        let all = || operations.iter().copied();
        Self {
            reads: all().filter(|operation| operation.is_read()).collect(),
            writes: all()
                .filter_map(|operation| Some((operation.written()?, operation)))
                .collect(),
        }
    }

    /// Returns the values that were written up to the state that a read observed, oldest first.
    fn versions(&self, read: &Operation) -> Vec<u64> {
        let mut value = match &read.outcome {
            Outcome::List(values) => return values.clone(),
            Outcome::Value(value) => *value,
            _ => unreachable!("the operation is a read"),
        };
        let mut versions = Vec::new();
        while value != 0 && versions.len() <= self.writes.len() {
            versions.push(value);
            value = match self.writes.get(&value).map(|write| write.call) {
                Some(Call::Swap { from, .. }) => from,
                _ => 0,
            };
        }
        versions.reverse();
        versions
    }

    /// Returns the only order in which the operations can have taken effect, and reports the
    /// results that fit into no order.
    fn order(&self, report: &mut impl FnMut(AnomalyKind, String)) -> Vec<&'h Operation> {
        let versions = self.reads.iter().map(|read| self.versions(read));
        let longest = versions.max_by_key(Vec::len).unwrap_or_default();

        // The write that creates version N has the rank 2N - 1, and the reads of it have 2N.
        let mut ranked = Vec::new();
        let mut seen = HashMap::new();
        for (version, value) in (1..).zip(&longest) {
            let Some(&write) = self.writes.get(value) else {
                let key = self.reads[0].key;
                report(AnomalyKind::UnwrittenValue, format!("{value} in {key}"));
                continue;
            };
            if let Some(first) = seen.insert(*value, version) {
                let evidence = format!("{write} is at the positions {first} and {version}");
                report(AnomalyKind::Duplicate, evidence);
                continue;
            }
            match write.outcome {
                Outcome::Appended(length) if length != version => {
                    let evidence = format!("{write} was read at position {version}");
                    report(AnomalyKind::Divergence, evidence);
                }
                Outcome::Appended(_) | Outcome::Swapped | Outcome::Unknown(_) => {
                    ranked.push((2 * version - 1, write));
                }
                _ => report(AnomalyKind::RejectedWriteApplied, write.to_string()),
            }
        }

        let last_read = self.reads.iter().max_by_key(|read| read.invoked_us);
        for (value, write) in &self.writes {
            if write.is_acknowledged_write() && !seen.contains_key(value) {
                match last_read.filter(|read| read.invoked_us > write.deadline_us()) {
                    Some(read) => {
                        let evidence = format!("{write}; the last read is {read}");
                        report(AnomalyKind::LostWrite, evidence);
                    }
                    None => report(AnomalyKind::Unchecked, write.to_string()),
                }
            }
        }

        for &read in &self.reads {
            let versions = self.versions(read);
            let declined_wrongly = matches!(
                (read.call, &read.outcome),
                (Call::Swap { from, .. }, Outcome::Value(value)) if from == *value
            );
            if longest.starts_with(&versions) && !declined_wrongly {
                ranked.push((2 * versions.len(), read));
            } else {
                report(AnomalyKind::Divergence, read.to_string());
            }
        }
        // Reads of one version commute, and the order of invocation never contradicts real time.
        ranked.sort_by_key(|(rank, operation)| (*rank, operation.invoked_us));
        ranked.into_iter().map(|(_, operation)| operation).collect()
    }
}

/// Reports each operation that was invoked after a successor in the order had completed.
fn check_real_time(order: &[&Operation], report: &mut impl FnMut(AnomalyKind, String)) {
    let mut first_completed: Option<&Operation> = None;
    for &operation in order.iter().rev() {
        if let Some(successor) = first_completed
            && successor.deadline_us() < operation.invoked_us
        {
            let kind = if operation.is_read() {
                AnomalyKind::StaleRead
            } else {
                AnomalyKind::Reordered
            };
            report(kind, format!("{operation} started after {successor}"));
        }
        if first_completed.is_none_or(|first| operation.deadline_us() < first.deadline_us()) {
            first_completed = Some(operation);
        }
    }
}

#[cfg(test)]
mod tests;
