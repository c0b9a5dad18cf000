//! Keeps the ranges where they were after an outage of a database that is the authority.
//!
//! Such an outage ends all sessions and the coordinator's term. The first node with a new session
//! would otherwise get all ranges, only to hand most of them over.

use treewarden_cluster::membership::NodeName;

use super::Term;
use crate::allocator::View;
use crate::table::{Change, Table, To, Why};

impl Term<'_> {
    /// Returns whether a node without a session responds, and still has time to get a new one.
    pub(super) fn is_returning(&self, node: &NodeName) -> bool {
        let config = &self.shared.state.config;
        config.is_on_database()
            && self.since.elapsed() < config.session
            && self.roster.reports.contains_key(node)
    }

    /// Gives each lost range to the new session of its previous owner, if there is one.
    pub(super) fn return_to_owners(&self, table: &Table, view: &View, changes: &mut [Change]) {
        if !self.shared.state.config.is_on_database() {
            return;
        }
        for change in changes.iter_mut().filter(|change| change.why == Why::Lost) {
            if let Some(previous) = &table.place(change.range).owner
                && let Some(same) = view
                    .members()
                    .find(|member| member.owner.node == previous.node)
                && same.takes_ranges()
                && !same.refuses(change.range)
            {
                change.to = To::New(same.owner.clone());
            }
        }
    }
}
