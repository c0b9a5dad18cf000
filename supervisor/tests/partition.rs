//! Partitions: routing by key, restarts, resizes.

use std::time::Duration;

use crate::common::{Log, Order, faulty, puppet, settle, system};
use treewarden_supervisor::{PartitionSupervisor, Partitions, Restart, Supervisor, Tree};
use treewarden_testkit::FaultPlan;

const IDS: [&str; 8] = ["0", "1", "2", "3", "4", "5", "6", "7"];

async fn start(log: &Log, partitions: usize) -> (Tree, Partitions<Order>) {
    let log = log.clone();
    let plan = PartitionSupervisor::new("parts", partitions, move |number| {
        puppet(IDS[number], &log).drain(true)
    })
    .with(|supervisor| supervisor.intensity(0, Duration::from_secs(5)));
    let tree = Supervisor::one_for_one("app")
        .intensity(10, Duration::from_secs(5))
        .child(plan.child())
        .start(&system())
        .await
        .expect("the tree starts");
    let partitions = plan.find(&tree).expect("they are there");
    (tree, partitions)
}

#[tokio::test(start_paused = true)]
async fn a_key_belongs_to_one_partition_also_after_a_crash() {
    let log = Log::default();
    let (_tree, partitions) = start(&log, 4).await;
    assert_eq!(log.take(), "+0 +1 +2 +3");
    let of = |key: &str| partitions.of(key).id();
    for key in ["a", "b", "c"] {
        assert_eq!(of(key), of(key));
    }
    let distinct: std::collections::HashSet<_> =
        (0..100).map(|key| partitions.of(&key).id()).collect();
    assert_eq!(distinct.len(), 4);
    let a = partitions.of("a");
    a.tell(Order::Fail).await.expect("it runs");
    settle().await;
    assert_eq!(partitions.of("a").id(), a.id());
    assert_eq!(a.ask(Order::Count).await.expect("it runs again"), 1);
}

#[tokio::test(start_paused = true)]
async fn resize_starts_and_drains_partitions_and_survives_a_restart() {
    let log = Log::default();
    let (tree, partitions) = start(&log, 2).await;
    log.take();
    partitions.resize(5).await.expect("they start");
    assert_eq!(log.take(), "+2 +3 +4");
    assert_eq!(partitions.count(), 5);
    let last = partitions.all()[4].clone();
    last.tell(Order::Note("drained")).await.expect("it runs");
    partitions.resize(3).await.expect("they stop");
    assert_eq!(log.take(), "drained -4 -3");
    assert!(last.is_gone());
    for key in 0..100 {
        assert!(partitions.all().contains(&partitions.of(&key)));
    }
    // The supervisor gives up at the first failure, and restarts with three partitions.
    partitions.of("a").tell(Order::Fail).await.expect("it runs");
    settle().await;
    let restarted = log.take();
    assert!(restarted.ends_with("+0 +1 +2"), "{restarted}");
    let counts = tree.supervisor("parts").expect("it is there");
    assert_eq!(counts.count_children().await.expect("it runs").active, 3);
    assert_eq!(
        partitions.of("a").ask(Order::Count).await.expect("it runs"),
        1
    );
    partitions.resize(0).await.expect("they stop");
    assert_eq!(partitions.count(), 1, "there is always one");
}

#[tokio::test(start_paused = true)]
async fn failed_resize_keeps_the_existing_partitions() {
    let log = Log::default();
    let faults = FaultPlan::seeded(1).fail_starts(2..=2);
    let plan =
        PartitionSupervisor::new("parts", 1, move |number| faulty(IDS[number], &log, &faults));
    let tree = Supervisor::one_for_one("app")
        .child(plan.child())
        .start(&system())
        .await
        .expect("the tree starts");
    let partitions = plan.find::<Order>(&tree).expect("they are there");
    assert!(partitions.resize(3).await.is_err());
    assert_eq!(partitions.count(), 1);
    let sub = tree.supervisor("parts").expect("it is there");
    assert_eq!(sub.count_children().await.expect("it runs").specs, 1);
    partitions.resize(3).await.expect("now they start");
    assert_eq!(partitions.count(), 3);
}

#[tokio::test(start_paused = true)]
async fn resize_reuses_partitions_left_by_a_cancelled_resize() {
    let log = Log::default();
    let plan = PartitionSupervisor::new("parts", 3, move |number| puppet(IDS[number], &log));
    let tree = Supervisor::one_for_one("app")
        .child(plan.child())
        .start(&system())
        .await
        .expect("the tree starts");
    let partitions = plan.find::<Order>(&tree).expect("they are there");
    let busy = Order::Busy(Duration::from_secs(1));
    partitions.all()[2].tell(busy).await.expect("it runs");
    let soon = Duration::from_millis(100);
    let shrink = tokio::time::timeout(soon, partitions.resize(1)).await;
    assert!(shrink.is_err(), "it waits for the last one");
    assert_eq!(partitions.count(), 1);
    partitions.resize(3).await.expect("they run");
    for partition in partitions.all() {
        partition.ask(Order::Count).await.expect("it runs");
    }
    assert_eq!(partitions.count(), 3);
}

#[tokio::test(start_paused = true)]
async fn resize_also_stops_temporary_partitions() {
    let log = Log::default();
    let notes = log.clone();
    let plan = PartitionSupervisor::new("parts", 3, move |number| {
        puppet(IDS[number], &notes).restart(Restart::Temporary)
    });
    let tree = Supervisor::one_for_one("app").child(plan.child());
    let tree = tree.start(&system()).await.expect("the tree starts");
    let partitions = plan.find::<Order>(&tree).expect("they are there");
    log.take();
    partitions.resize(1).await.expect("they stop");
    assert_eq!(log.take(), "-2 -1");
}
