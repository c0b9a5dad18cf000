//! [`RecentChanges`], from which routers update their lists of members.
//!
//! A router reads the changes when it is next used, so an idle router costs nothing.

use std::{collections::VecDeque, sync::Mutex};

use treewarden_base::sync::MutexExt;

use super::{
    change::Change,
    drain::{STOPPED, WHOLE_NODE},
    entry::Address,
};

/// A router that has missed more changes reads its whole group again.
const CHANGES_MAX: usize = 4096;

/// The latest joins and leaves of all groups. No other lock is taken under this one.
#[derive(Default)]
pub(super) struct RecentChanges(Mutex<State>);

#[derive(Default)]
struct State {
    /// The group and the member of each change, the newest last.
    changes: VecDeque<(String, Address)>,
    /// The position after the newest change.
    end: u64,
}

impl RecentChanges {
    pub(super) fn note(&self, change: &Change) {
        let (group, member) = match change {
            Change::Name { .. } | Change::NameLost { .. } => return,
            Change::Unreachable { .. } | Change::Reachable { .. } => return self.invalidate(),
            Change::Joined { group, member } | Change::Left { group, member } => (group, member),
        };
        if group == STOPPED && member.target == WHOLE_NODE {
            return self.invalidate();
        }

        let mut state = self.0.locked();
        if state.changes.len() == CHANGES_MAX {
            state.changes.pop_front();
        }
        state.changes.push_back((group.clone(), member.clone()));
        state.end += 1;
    }

    /// Makes all routers read their groups again, after a change that concerns a whole node.
    pub(super) fn invalidate(&self) {
        let mut state = self.0.locked();
        state.changes.clear();
        state.end += 1;
    }

    /// Returns the actors that have joined or left `group`, or have stopped or started, and
    /// advances `position`. Returns `None` if not all changes since that position are known.
    pub(super) fn read(&self, position: &mut u64, group: &str) -> Option<Vec<Address>> {
        let state = self.0.locked();
        let missed = state.end - std::mem::replace(position, state.end);
        let first = state.changes.len().checked_sub(missed.try_into().ok()?)?;

        let changes = state.changes.range(first..);
        let changes = changes.filter(|(changed, _)| changed == group || changed == STOPPED);
        Some(changes.map(|(_, member)| member.clone()).collect())
    }
}
