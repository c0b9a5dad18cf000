//! Runs nodes as processes, mostly in network namespaces with separate interfaces and addresses.
//! Those tests need root and iproute2, and are skipped otherwise.

use std::time::Duration;

use treewarden_test_support::skip;
use treewarden_tests::netns::Lab;
use treewarden_tests::nodes::{Cluster, Hosts, Record, Said};

const LIMIT: Duration = Duration::from_secs(60);
const NODES: usize = 5;

/// Starts a cluster of five nodes. Returns `None` if namespaces are unavailable.
fn five(name: &str) -> Option<Cluster> {
    if let Some(missing) = Lab::missing() {
        skip(&missing);
        return None;
    }
    let hosts = Hosts::Netns(Lab::new(NODES).expect("namespaces can be made"));
    let command = vec![env!("CARGO_BIN_EXE_test_node").to_owned(), "lab".to_owned()];
    let mut cluster = Cluster::new(hosts, command, name).expect("certificates can be made");
    for node in 0..NODES {
        cluster.start(node).expect("a node can be started");
        let is_up =
            |record: &Record| record.node == node && matches!(record.said, Said::Started { .. });
        assert!(cluster.watch_until(LIMIT, |log| log.iter().any(is_up)));
    }
    all_agree(&mut cluster, "at the start");
    Some(cluster)
}

fn all_agree(cluster: &mut Cluster, when: &str) {
    if let Err(views) = cluster.watch_until_all_agree(LIMIT) {
        panic!("{when}, not within {LIMIT:?}:\n{views}");
    }
}

#[test]
fn five_nodes_join_by_address_are_cut_and_agree_again_when_it_heals() {
    let Some(mut cluster) = five("namespaces-cut") else {
        return;
    };
    let minority = [3, 4];
    let lab = cluster.hosts().lab().expect("they are in namespaces");
    lab.part(&minority).expect("the switch obeys");
    let begun = cluster.log().len();
    // The majority declares the minority down, and the minority downs itself.
    let decided = cluster.watch_until(LIMIT, |log| {
        let since = &log[begun..];
        let by_the_others = (0..3).all(|node| {
            minority.iter().all(|lost| {
                since.iter().any(|r| {
                    r.node == node
                        && matches!(&r.said, Said::Down { node, .. } if *node == format!("n{lost:02}"))
                })
            })
        });
        let by_themselves = minority.iter().all(|lost| {
            let mut said = since.iter().filter(|r| r.node == *lost);
            said.any(|r| r.said == Said::SelfDown)
        });
        by_the_others && by_themselves
    });
    assert!(decided, "{:#?}", &cluster.log()[begun..]);
    let lab = cluster.hosts().lab().expect("they are in namespaces");
    lab.join(&minority).expect("the switch obeys");
    all_agree(&mut cluster, "after the heal");
    for lost in minority {
        let mut since = cluster.log()[begun..].iter().filter(|r| r.node == lost);
        assert!(since.any(|r| matches!(r.said, Said::Rejoined { .. })));
    }
}

#[test]
fn a_node_whose_cable_is_pulled_and_one_that_is_killed_are_found_and_come_back() {
    let Some(mut cluster) = five("namespaces-cable") else {
        return;
    };
    let begun = cluster.log().len();
    let lab = cluster.hosts().lab().expect("they are in namespaces");
    lab.set_cable(2, false).expect("the switch obeys");
    cluster.kill(4).expect("it runs");
    let both_are_down = cluster.watch_until(LIMIT, |log| {
        ["n02", "n04"].iter().all(|lost| {
            [0, 1, 3].iter().all(|by| {
                log[begun..].iter().any(|r| {
                    r.node == *by && matches!(&r.said, Said::Down { node, .. } if node == lost)
                })
            })
        })
    });
    assert!(both_are_down, "{:#?}", &cluster.log()[begun..]);
    let lab = cluster.hosts().lab().expect("they are in namespaces");
    lab.set_cable(2, true).expect("the switch obeys");
    cluster.start(4).expect("a node can be started");
    all_agree(&mut cluster, "after they are back");
}

/// The host of a killed process refuses connections, so the suspicion does not have to time out.
#[test]
fn on_loopback_a_killed_node_is_known_to_be_gone_and_its_work_is_begun_elsewhere() {
    let command = [
        "env",
        "TREEWARDEN_ENDLESS_SUSPICION=1",
        env!("CARGO_BIN_EXE_test_node"),
        "lab",
    ];
    let command = command.map(str::to_owned).into();
    let hosts = Hosts::Loopback { nodes: 3 };
    let mut cluster = Cluster::new(hosts, command, "killed").expect("certificates can be made");
    for node in 0..3 {
        cluster.start(node).expect("a node can be started");
    }
    all_agree(&mut cluster, "at the start");
    let has_begun = |record: &Record| matches!(record.said, Said::Begun { .. });
    assert!(cluster.watch_until(LIMIT, |log| log.iter().any(has_begun)));
    let host = cluster.log().iter().rfind(|record| has_begun(record));
    let host = host.expect("one has begun").node;
    let begun = cluster.log().len();
    cluster.kill(host).expect("it runs");
    let elsewhere = |record: &Record| record.node != host && has_begun(record);
    assert!(cluster.watch_until(LIMIT, |log| log[begun..].iter().any(elsewhere)));
}
