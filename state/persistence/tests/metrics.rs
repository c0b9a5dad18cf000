//! Stores and outboxes that share a name are reported as their sum.

use std::time::Duration;

use tokio::time::sleep;
use treewarden_persistence::outbox::{NotDelivered, Outbox};
use treewarden_persistence::storage::{Fault, Operation, SimulatedDisk};
use treewarden_persistence::{Expected, NewEvent, Store};
use treewarden_runtime::System;
use treewarden_runtime::protection::MetricValue;

use crate::common::{Blob, figure, open_inline, start_strict};

#[tokio::test(start_paused = true)]
async fn outboxes_of_one_name_are_summed() {
    let system = System::new("test");
    let mut senders = Vec::new();
    for range in 0..19 {
        let store = open_inline(&SimulatedDisk::seeded(range));
        let outbox = Outbox::<Blob>::new(&store, "mail");
        outbox.send(Blob(0)).await.unwrap();
        outbox.send(Blob(1)).await.unwrap();
        senders.push(
            outbox.sender(format!("mail-{range}"), |delivery| async move {
                match delivery.message.0 {
                    0 => Err(NotDelivered::permanent("no such address")),
                    _ => Err(NotDelivered::transient("the server is down")),
                }
            }),
        );
    }
    let tree = start_strict(&system, senders).await;
    sleep(Duration::from_secs(60)).await;
    assert_eq!(
        figure(&system, "outbox", "waiting"),
        MetricValue::Gauge(19.0)
    );
    assert_eq!(figure(&system, "outbox", "died"), MetricValue::Count(19));

    tree.terminate_child("mail-0").await.unwrap();
    assert_eq!(
        figure(&system, "outbox", "waiting"),
        MetricValue::Gauge(18.0)
    );
    assert_eq!(figure(&system, "outbox", "died"), MetricValue::Count(19));
    tree.shutdown().await;
    assert!(system.protections().snapshot().is_empty());
}

fn samples(system: &System, name: &str) -> Vec<f64> {
    let families = system.metrics().read().into_iter();
    let named = families.filter(|family| family.name == name);
    let samples = named.flat_map(|family| family.samples);
    samples.map(|sample| sample.value).collect()
}

fn append(store: &Store) -> bool {
    let event = [NewEvent::new("added", 1, b"one")];
    let appending = store.journal("a").append(Expected::Any, &event);
    appending.wait().is_ok()
}

#[test]
fn stores_of_one_name_are_summed_and_their_counters_do_not_fall() {
    let system = System::new("test");
    let other_system = System::new("test");
    let disks = [1, 2].map(SimulatedDisk::seeded);
    let [first, second] = disks.each_ref().map(open_inline);
    for store in [&first, &second, &second] {
        store.register_metrics(&system, "orders");
        assert!(append(store));
    }
    first.register_metrics(&other_system, "orders");
    assert_eq!(samples(&system, "store_appends_total"), [3.0]);
    assert_eq!(samples(&other_system, "store_appends_total"), [1.0]);

    disks[1].inject(Operation::Sync, 0, Fault::Fails);
    assert!(!append(&second));
    assert_eq!(samples(&system, "store_writable"), [0.0]);
    drop(second);
    assert_eq!(samples(&system, "store_writable"), [1.0]);
    assert_eq!(samples(&system, "store_appends_total"), [3.0]);

    drop(first);
    assert!(system.metrics().read().is_empty());
    let reopened = open_inline(&disks[0]);
    reopened.register_metrics(&system, "orders");
    assert_eq!(samples(&system, "store_appends_total"), [0.0]);
}
