//! Tests which addresses a lone member tries after its seeds have changed many times.

use std::{collections::BTreeSet, net::SocketAddr, time::Duration};

use treewarden_membership::{
    agent::Preset,
    partition::KeepMajority,
    swim::{BootUid, Config, Identity, Machine, Metadata, NodeId, NodeName, Resolved},
};

fn lone_member() -> Machine {
    let identity = Identity {
        id: NodeId {
            name: NodeName::new("lone").unwrap(),
            boot: BootUid(1),
        },
        addr: addr(0),
        metadata: Metadata::default(),
    };
    let policy = Box::new(KeepMajority::new(Preset::Local.stable_after()));
    Machine::new(Duration::ZERO, Config::local(), identity, policy, 7).unwrap()
}

fn addr(number: u16) -> SocketAddr {
    let [high, low] = number.to_be_bytes();
    ([10, 0, high, low], 7946).into()
}

/// Runs the state machine until `until`, and returns the addresses that it sent to.
fn tried(machine: &mut Machine, until: Duration) -> BTreeSet<SocketAddr> {
    let mut tried = BTreeSet::new();
    while let Some(due) = machine.poll_timeout().filter(|due| *due <= until) {
        machine.handle_timeout(due);
        while let Some(transmit) = machine.poll_transmit() {
            tried.insert(transmit.to);
        }
    }
    tried
}

#[test]
fn resolved_addresses_replace_the_previous_ones() {
    let mut machine = lone_member();
    machine.join(Duration::ZERO, &[addr(1)]).unwrap();
    for number in 2..3000 {
        let now_stands_for = [addr(number), addr(number + 1)];
        machine
            .join_resolved(
                Duration::ZERO,
                Resolved {
                    addrs: now_stands_for.to_vec(),
                    ..Resolved::default()
                },
            )
            .unwrap();
    }
    let tried = tried(&mut machine, Duration::from_secs(10));
    assert_eq!(tried, BTreeSet::from([addr(1), addr(2999), addr(3000)]));
}

#[test]
fn beyond_the_limit_the_oldest_addresses_are_forgotten_and_not_the_newest() {
    let mut machine = lone_member();
    for number in 1..=2000 {
        machine.join(Duration::ZERO, &[addr(number)]).unwrap();
    }
    let tried = tried(&mut machine, Duration::from_secs(600));
    assert_eq!(tried, (2000 - 1023..=2000).map(addr).collect());
}
