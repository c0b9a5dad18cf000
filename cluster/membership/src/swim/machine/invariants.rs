//! Invariants that hold after every event. In builds with debug assertions, they are checked when
//! the driver has polled the last datagram of an event.
//!
//! Each check inspects only a sample of the rows, so that simulations with thousands of members
//! stay fast.

use super::{Life, Machine};
use crate::swim::claim::State;
use crate::swim::table::RowIndex;

/// The number of rows that are checked after each event.
const ROWS: usize = 2;

impl Machine {
    /// Panics if an invariant is violated.
    pub(super) fn check_invariants(&self) {
        assert!(
            self.table.find(&self.id.name).is_none(),
            "{} has a row for itself",
            self.id.name
        );
        assert!(
            !matches!(self.life, Life::Up) || self.next_due().is_some(),
            "{} is up, but has no pending timer",
            self.id.name
        );
        self.table.check_sizes();
        for row in 0..ROWS as u64 {
            // Sample different rows each time, without adding a counter to the state.
            let random = treewarden_base::random::mix(self.now.as_nanos() as u64 ^ row);
            if let Some(slot) = self.table.some_slot(random) {
                self.check_row(slot);
            }
        }
    }

    fn check_row(&self, slot: RowIndex) {
        self.table.check_row(slot);
        let Some(member) = self.table.get(slot) else {
            return;
        };
        let id = &member.id;
        let state = member.state();
        assert_eq!(
            member.suspicion.is_some(),
            state == State::Suspect,
            "{id} is {state:?}: a suspicion runs exactly while a member is suspected"
        );
        assert!(
            !member.refused || state == State::Unreachable,
            "{id} is {state:?}, and its process is known to be gone"
        );
        assert!(
            member.since >= member.known_since,
            "{id} changed before it was known"
        );
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::partition::DownAll;
    use crate::swim::{
        BootUid, Claim, Config, Identity, Machine, Metadata, NodeId, NodeName, Update,
    };

    fn machine() -> Machine {
        let identity = Identity {
            id: NodeId {
                name: NodeName::new("a").unwrap(),
                boot: BootUid(1),
            },
            addr: "127.0.0.1:1".parse().unwrap(),
            metadata: Metadata::default(),
        };
        let policy = Box::new(DownAll::new(Duration::from_secs(1)));
        Machine::new(Duration::ZERO, Config::local(), identity, policy, 7).unwrap()
    }

    #[test]
    fn violated_invariant_panics_after_the_event() {
        let mut machine = machine();
        machine.handle_timeout(Duration::from_secs(1));
        while machine.poll_transmit().is_some() {}
        // Simulate a bug that sets a suspect claim without starting its suspicion.
        let accused = Update {
            name: NodeName::new("b").unwrap(),
            boot: BootUid(1),
            incarnation: 0,
            claim: Claim::Suspect {
                accuser: NodeName::new("c").unwrap(),
            },
            record: None,
            unknown: [].into(),
        };
        let record = machine.record.clone();
        machine.table.insert(&accused, record, machine.now);
        let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            while machine.poll_transmit().is_some() {}
        }));
        let message = found.expect_err("it goes on");
        let message = message.downcast_ref::<String>().unwrap();
        assert!(
            message.contains("exactly while a member is suspected"),
            "{message}"
        );
    }
}
