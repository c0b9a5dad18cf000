//! Nodes whose disks are faulty.

use std::fs;

use treewarden_consensus::disks::{DiskFault, publish};

use super::damage::{entries, filled_cluster};
use super::*;

#[test]
fn a_node_reopens_its_replicas_after_a_disk_error() {
    let scratch = temp_dir();
    let parts = filled_cluster(&scratch);
    // Opening a store creates a file, which fails while the directories are missing.
    for replica in entries(&scratch.path().join("c/volumes/files"), "") {
        fs::remove_dir_all(replica).unwrap();
    }
    parts[0].assert_has_all_events();
    let c = &parts[2];
    c.sees(|_| c.metric("volumes_reopened_total") > 0.0);
    c.sees(|report| is_well(report) && c.problems().is_empty());
    c.assert_has_all_events();
}

#[test]
fn a_node_leads_no_volume_while_it_reports_a_faulty_disk() {
    let scratch = temp_dir();
    let parts = start_with(&scratch, &["a", "b", "c"], PATIENT);
    parts[0].sees(is_well);
    let leads = |part: &Part| part.metric("volumes_led") > 0.0;
    let part = parts.iter().max_by_key(|part| leads(part)).unwrap();
    part.run(publish(&part.node, Some(DiskFault::Full)))
        .unwrap();
    part.sees(|report| is_well(report) && !leads(part));
    part.run(publish(&part.node, None)).unwrap();
    part.sees(|_| leads(part));
}

/// A named pipe in place of a lock file makes the opening of its replica hang.
#[cfg(unix)]
#[test]
fn node_whose_replicas_do_not_open_leaves_the_planning_to_others() {
    let scratch = temp_dir();
    let only_replica = Setup {
        copies: 1,
        ..PATIENT
    };
    let voter = Setup {
        has_copies: false,
        ..only_replica
    };
    let voters = start_with(&scratch, &["b", "c"], voter);
    let first = Part::start("a", scratch.path(), &voters, only_replica);
    first.sees(|report| {
        let led = report.volumes.values().filter(|one| one.leader.is_some());
        led.count() == usize::from(VOLUMES)
    });
    first.kill();

    let replicas = std::fs::read_dir(scratch.path().join("a/volumes/files")).unwrap();
    let locks: Vec<_> = (replicas.map(|replica| replica.unwrap().path().join("LOCK"))).collect();
    for lock in &locks {
        std::fs::remove_file(lock).unwrap();
        let made = std::process::Command::new("mkfifo").arg(lock).status();
        assert!(made.unwrap().success());
    }

    let leases = voters[0].consensus.leases();
    let name = "volumes/test/planner";
    let acquire = || voters[0].run(leases.acquire(name, "test", DEADLINE));
    let mut token = None;
    treewarden_test_support::until_blocking("the planner's lease expires", || {
        token = acquire().ok();
        token.is_some()
    });
    let releasing = leases.release(name, "test", token.unwrap());
    voters[0].run(releasing).unwrap();

    // A node that asked for the lease at its start would have it after these later requests.
    let hanging = Part::start("a", scratch.path(), &voters, only_replica);
    let own_leases = hanging.consensus.leases();
    for other in ["one", "two", "three"] {
        treewarden_test_support::until_blocking("the node gets another lease", || {
            hanging
                .run(own_leases.acquire(other, "test", DEADLINE))
                .is_ok()
        });
    }
    assert!(acquire().is_ok());

    // This ends the hanging call.
    for lock in &locks {
        let mut both_ends = std::fs::OpenOptions::new();
        both_ends.read(true).write(true).open(lock).unwrap();
    }
}
