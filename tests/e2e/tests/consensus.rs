//! Kills and partitions voter processes. Acknowledged grants must survive, and fencing tokens must
//! only increase.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use treewarden_test_support::skip;
use treewarden_test_support::soak;
use treewarden_tests::netns::Lab;
use treewarden_tests::nodes::{Cluster, Hosts, Said};
use treewarden_tests::voters::VOTERS;

const LIMIT: Duration = Duration::from_secs(60);
/// The index of a node that is only a client.
const CLIENT: usize = VOTERS.len();

struct Store {
    cluster: Cluster,
    /// The acknowledged grants: each lease with its fencing token.
    granted: BTreeMap<String, u64>,
    highest: u64,
}

impl Store {
    fn start(hosts: Hosts, name: &str) -> Self {
        let command = vec![
            env!("CARGO_BIN_EXE_test_node").to_owned(),
            "voter".to_owned(),
        ];
        let cluster = Cluster::new(hosts, command, name).expect("certificates can be made");
        let mut store = Self {
            cluster,
            granted: BTreeMap::new(),
            highest: 0,
        };
        for node in 0..=CLIENT {
            store.cluster.start(node).expect("a node can be started");
            store.said(node, 0, |said| {
                matches!(said, Said::Started { .. }).then_some(())
            });
        }
        store.grant("first");
        store
    }

    /// Waits for output of the node, from log position `since` on, that `find` accepts.
    fn said<T>(&mut self, node: usize, since: usize, find: impl Fn(&Said) -> Option<T>) -> T {
        let of_node = |log: &[treewarden_tests::nodes::Record]| {
            let mut lines = log[since..].iter().filter(|line| line.node == node);
            lines.find_map(|line| find(&line.said))
        };
        assert!(
            self.cluster
                .watch_until(LIMIT, |log| of_node(log).is_some())
        );
        of_node(self.cluster.log()).expect("it was just there")
    }

    fn order(&mut self, node: usize, order: &str) -> Result<String, String> {
        let since = self.cluster.log().len();
        self.cluster.order(node, order).expect("the node runs");
        self.said(node, since, |said| match said {
            Said::Answer { order: of, answer } if of == order => Some(answer.clone()),
            _ => None,
        })
    }

    /// Acquires a new lease, with retries.
    fn grant(&mut self, name: &str) {
        let begun = Instant::now();
        loop {
            match self.order(CLIENT, &format!("acquire {name} me 600000")) {
                Ok(token) => {
                    let token = token.parse().expect("a token is a number");
                    assert!(
                        token > self.highest,
                        "{name}: {token} after {}",
                        self.highest
                    );
                    self.highest = token;
                    self.granted.insert(name.to_owned(), token);
                    return;
                }
                Err(why) => assert!(begun.elapsed() < LIMIT, "{name}: {why}"),
            }
        }
    }

    /// Asserts that each granted lease keeps its owner and token, and is refused to another owner.
    fn check(&mut self) {
        for (name, token) in self.granted.clone() {
            let begun = Instant::now();
            let kept = loop {
                match self.order(CLIENT, &format!("acquire {name} me 600000")) {
                    Ok(kept) => break kept,
                    Err(why) => assert!(begun.elapsed() < LIMIT, "{name}: {why}"),
                }
            };
            assert_eq!(kept, token.to_string(), "{name}");
            self.refused(CLIENT, &format!("acquire {name} other 600000"), |why| {
                why == "another owner holds the lease"
            });
        }
    }

    /// Repeats a command that must fail until it has the expected error. An election may cause
    /// other errors first.
    fn refused(&mut self, node: usize, order: &str, is_expected: impl Fn(&str) -> bool) {
        let begun = Instant::now();
        loop {
            let why = self.order(node, order).expect_err(order);
            if is_expected(&why) {
                return;
            }
            assert!(begun.elapsed() < LIMIT, "{order}: {why}");
        }
    }

    fn leader(&mut self) -> usize {
        let begun = Instant::now();
        loop {
            if let Ok(leader) = self.order(CLIENT, "leader") {
                return VOTERS
                    .iter()
                    .position(|voter| *voter == leader)
                    .expect("a voter leads");
            }
            assert!(begun.elapsed() < LIMIT);
        }
    }
}

#[test]
fn acknowledged_grants_survive_killing_the_leader_and_all_voters() {
    let mut store = Store::start(Hosts::Loopback { nodes: CLIENT + 1 }, "consensus-killed");
    for round in 0..soak(1, 3) {
        store.grant(&format!("before-{round}"));
        let leader = store.leader();
        store.cluster.kill(leader).expect("it runs");
        store.grant(&format!("without-{round}"));
        store.check();
        store.cluster.start(leader).expect("a node can be started");
    }
    for round in 0..soak(1, 2) {
        for voter in 0..VOTERS.len() {
            store.cluster.kill(voter).expect("it runs");
        }
        for voter in 0..VOTERS.len() {
            store.cluster.start(voter).expect("a node can be started");
        }
        store.check();
        store.grant(&format!("after-all-{round}"));
    }
}

#[test]
fn partitioned_leader_grants_nothing_and_the_majority_continues() {
    if let Some(missing) = Lab::missing() {
        skip(&missing);
        return;
    }
    let lab = Lab::new(CLIENT + 1).expect("namespaces can be made");
    let mut store = Store::start(Hosts::Netns(lab), "consensus-cut");
    let leader = store.leader();
    let cable = |store: &Store, is_in| {
        let lab = store.cluster.hosts().lab().expect("they are in namespaces");
        lab.set_cable(leader, is_in).expect("the switch obeys");
    };
    cable(&store, false);
    store.grant("without-it");
    // The old leader may first wait for an election, and then reports that it has no majority.
    store.refused(leader, "acquire alone me 600000", |why| {
        why.contains("no majority of the voters") && why.contains("waiting for")
    });
    cable(&store, true);
    store.check();
    store.grant("together");
}
