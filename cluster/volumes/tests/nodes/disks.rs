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
