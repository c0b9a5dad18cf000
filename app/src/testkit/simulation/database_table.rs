//! [`ClusterTable`]: the simulated counterpart of the SQL function `cluster_exchange`.
//!
//! Its revisions do not follow a clock, so after a failover they behave like those of a standby
//! whose clock is far behind.

use std::collections::BTreeMap;
use std::time::Duration;

use treewarden_persistence::storage::cluster_table::{Entry, Request, Verb};

#[derive(Clone)]
struct Row {
    revision: u64,
    value: Vec<u8>,
    ends: Option<Duration>,
    timeline: u64,
}

#[derive(Clone, Default)]
pub(super) struct ClusterTable(BTreeMap<String, Row>);

impl ClusterTable {
    pub(super) fn execute(
        &mut self,
        now: Duration,
        request: Request,
        timeline: u64,
        highest: u64,
    ) -> Vec<Entry> {
        let Request {
            verb,
            name,
            value,
            revision,
            ttl,
        } = request;
        let ends = (verb != Verb::Write).then_some(now + ttl);
        let entry = |name: &str, revision, value: &[u8]| Entry {
            name: name.into(),
            revision,
            value: value.into(),
        };
        let is_valid = |row: &Row| row.ends > Some(now);
        let changed = match (verb, self.0.get_mut(&name)) {
            (Verb::List, _) => {
                self.0
                    .retain(|_, row| row.ends.is_none_or(|ends| ends + ttl >= now));
                let valid = self
                    .0
                    .iter()
                    .filter(|(key, row)| key.starts_with(&name) && is_valid(row));
                return valid
                    .map(|(name, row)| entry(name, row.revision, &row.value))
                    .collect();
            }
            (Verb::Read, Some(row)) if revision == Some(row.revision) => Some(row.revision),
            (Verb::Read, Some(row)) => return vec![entry(&name, row.revision, &row.value)],
            (Verb::Release, Some(row)) if revision == Some(row.revision) => {
                row.ends = Some(now);
                revision
            }
            (Verb::Announce, Some(row)) => {
                (row.value, row.ends) = (value, ends);
                Some(row.revision)
            }
            (Verb::Acquire, Some(row)) if is_valid(row) => {
                (row.value == value && row.timeline == timeline).then(|| {
                    row.ends = row.ends.max(ends);
                    row.revision
                })
            }
            (Verb::Read | Verb::Release, _) => None,
            (Verb::Acquire, _) if revision.is_some() => None,
            (Verb::Write, row) if row.as_ref().map(|row| row.revision) != revision => None,
            (Verb::Write | Verb::Acquire | Verb::Announce, _) => {
                let revision = 1 + self
                    .0
                    .values()
                    .map(|row| row.revision)
                    .fold(highest, u64::max);
                self.0.insert(
                    name.clone(),
                    Row {
                        revision,
                        value,
                        ends,
                        timeline,
                    },
                );
                Some(revision)
            }
        };
        changed
            .map(|revision| entry(&name, revision, &[]))
            .into_iter()
            .collect()
    }
}
