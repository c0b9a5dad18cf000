//! Full and hanging disks in a simulated cluster.

use std::fs::{self, File};
use std::process::Command as Program;

use crate::app::fixtures::uploads::*;
use treewarden::testkit::{NodeFault, TestCluster, TestClusterBuilder};
use treewarden_test_support::{until, until_async};
const SIMULATED: usize = 64 << 20;

async fn start_cluster() -> Service {
    start(TestClusterBuilder::new(3).disk_size(SIMULATED as u64)).await
}

#[test]
fn full_cluster_restarts_deletes_and_purges() {
    crate::app::simulate_small(async || {
        let fill =
            |app: &mut Service| (0..3).for_each(|node| app.inject(node, NodeFault::DiskFull));
        full_service_restarts_deletes_and_purges(start_cluster().await, SIMULATED, &fill).await;
    });
}

#[test]
fn full_node_gives_up_its_work_and_gets_it_back() {
    crate::app::simulate_small(async || {
        const KEYS: u64 = 24;
        let mut app = TestCluster::start(3, build).await.unwrap();
        let leads = |app: &Service, node, name| metric(app, node, name) != Some(0.0);
        let full = (0..3)
            .find(|&node| leads(&app, node, "consensus_leading"))
            .unwrap();
        let owns = |app: &Service| (0..KEYS).any(|key| app.owner(key) == Some(full));
        let mut round = 0;
        until_async("the handover", async || {
            for key in 0..KEYS {
                app.inject(full, NodeFault::DiskFull);
                assert_eq!(call(&app, key, Command::Upload(1)).await, Ok(round));
            }
            round += 1;
            !owns(&app)
                && !leads(&app, full, "volumes_led")
                && !leads(&app, full, "consensus_leading")
        })
        .await;
        app.repair(full).await.unwrap();
        until("the return", || {
            owns(&app) && leads(&app, full, "volumes_led")
        })
        .await;
    });
}

#[tokio::test]
async fn process_is_unready_while_its_disk_hangs() {
    let app = TestCluster::start(1, build).await.unwrap();
    // Opening a named pipe blocks until it has a reader.
    let pipe = app.data_dir(0).join("pipe");
    let probe = app.data_dir(0).join("disk.probe");
    assert!(
        Program::new("mkfifo")
            .arg(&pipe)
            .status()
            .unwrap()
            .success()
    );
    fs::rename(pipe, &probe).unwrap();
    until("a report", || reports(&app, 0, "the disk hangs")).await;
    assert!(!app.system(0).health().is_ready());

    // A pipe cannot be synced.
    let _reader = File::open(&probe).unwrap();
    until("a report", || reports(&app, 0, "the disk returns errors")).await;
    fs::remove_file(probe).unwrap();
    until("readiness", || app.system(0).health().is_ready()).await;
}

#[test]
fn cluster_that_filled_its_disks_recovers_by_deleting() {
    crate::app::simulate_small(async || {
        service_recovers_from_its_own_data(start_cluster().await, SIMULATED).await;
    });
}
