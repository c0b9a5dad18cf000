//! Stores whose disk is full, slow or broken.

use std::time::Duration;

use treewarden_persistence::{AppendError, Expected, NewEvent, Store, storage::SimulatedDisk};

use crate::common::Service;

#[tokio::test]
async fn a_full_disk_refuses_appends_and_loses_nothing() {
    let service = Service::start().await;
    let disk = SimulatedDisk::seeded(7);
    let storage = service.chaos.storage("orders", disk.storage());
    let store = Store::open(storage).await.expect("it opens");
    let journal = store.journal("cart");
    let event = [NewEvent::new("added", 1, b"apples")];
    journal
        .append(Expected::At(0), &event)
        .await
        .expect("there is room");

    service
        .begin("disk-full name=orders for=5m")
        .expect("it begins");
    let refused = journal.append(Expected::At(1), &event).await;
    assert!(matches!(refused, Err(AppendError::Full(..))), "{refused:?}");
    assert_eq!(journal.last_sequence(), 1, "reading goes on");
    service.chaos.end_all();
    journal
        .append(Expected::At(1), &event)
        .await
        .expect("there is room again");

    service
        .begin("disk-slow name=orders by=5m for=5m")
        .expect("it begins");
    let mut slow = tokio::spawn(journal.append(Expected::At(2), &event));
    let early = tokio::time::timeout(Duration::from_millis(100), &mut slow).await;
    assert!(early.is_err(), "it waits");
    service.chaos.end_all();
    slow.await
        .expect("no panic")
        .expect("it is written at once");
    assert_eq!(journal.last_sequence(), 3);
    let unknown = service
        .begin("disk-full name=carts for=1m")
        .expect_err("there is none");
    assert!(
        unknown.to_string().contains("there are orders"),
        "{unknown}"
    );
}
