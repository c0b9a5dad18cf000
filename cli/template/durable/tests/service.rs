//! The service in one process, on three nodes of which one is killed, and under simulated faults.

use std::time::Duration;

use treewarden::app::Subscribe;
use treewarden::prelude::Failure;
use treewarden::testkit::{Simulation, TestCluster};

use my_durable_service::Shop;
use my_durable_service::order::{Carrier, Order};

/// Waits until an order is no longer pending.
async fn settled(shop: &Shop, order: u64) -> Result<Order, Failure> {
    let order = shop.orders.of(order);
    let settling = order.wait_until(|order| *order != Order::Pending);
    Ok(tokio::time::timeout(Duration::from_secs(300), settling).await??)
}

#[tokio::test]
async fn orders_are_accepted_while_there_is_stock() -> Result<(), Failure> {
    let app = TestCluster::start(1, Shop::new).await?;
    let shop = app.node(0);
    shop.stock.of("tea").add(3).await?;

    shop.orders.of(1).place("tea".into(), 2).await?;
    assert_eq!(settled(shop, 1).await?, Order::Accepted);
    shop.orders.of(2).place("tea".into(), 2).await?;
    assert_eq!(settled(shop, 2).await?, Order::OutOfStock);

    shop.all_orders.caught_up().await?;
    let page = shop.all_orders.list(None, 10).await?;
    assert_eq!(page.rows, [(1, Order::Accepted), (2, Order::OutOfStock)]);
    Ok(())
}

#[tokio::test]
async fn restocking_takes_effect_once_although_its_node_dies() -> Result<(), Failure> {
    let mut cluster = TestCluster::start(3, Shop::new).await?;
    let owner = cluster.owner("tea").expect("the cluster is ready");
    let shop = cluster.node((owner + 1) % 3).clone();
    let restock = || shop.stock.of("tea").add(5).idempotency_key("delivery-1");
    assert_eq!(restock().await?, 5);

    cluster.kill(owner);
    cluster.ready().await;

    assert_eq!(restock().await?, 5);
    Ok(())
}

/// A simulation has virtual time, so the hours pass at once.
#[test]
fn shipping_gives_up_after_an_hour_and_can_be_repeated() {
    Simulation::new().run(async || {
        let starting = TestCluster::start(1, |app| {
            let shop = Shop::new(app)?;
            app.provide(Carrier { is_down: true });
            Ok(shop)
        });
        let mut app = starting.await.unwrap();
        let order = app.node(0).orders.of(1);
        app.node(0).stock.of("tea").add(1).await.unwrap();
        order.place("tea".into(), 1).await.unwrap();

        app.advance(Duration::from_secs(3000)).await;
        assert_eq!(order.get().await.unwrap(), Order::Pending);
        app.advance(Duration::from_secs(1000)).await;
        assert_eq!(order.get().await.unwrap(), Order::ShippingFailed);

        app.stop(0).await;
        app.restart_with(0, Shop::new).await.unwrap();
        let shop = app.node(0);
        assert_eq!(shop.orders.of(1).ship_again().await.unwrap(), Ok(()));
        assert_eq!(settled(shop, 1).await.unwrap(), Order::Accepted);
    });
}

/// `TREEWARDEN_SEEDS=100 cargo test` tries more faults. With three nodes, they include partitions.
#[test]
fn each_item_is_sold_once_despite_crashes_and_disk_faults() {
    Simulation::new().seeds(3).run(async || {
        let mut app = TestCluster::start(1, Shop::new).await.unwrap();
        app.node(0).stock.of("tea").add(15).await.unwrap();
        let client = app.client();
        let customers = async {
            for order in 0..20_u64 {
                loop {
                    tokio::time::sleep(Duration::from_secs(1)).await;
                    let shop = client.node().await;
                    if shop.orders.of(order).place("tea".into(), 1).await.is_ok() {
                        break;
                    }
                }
            }
        };
        tokio::join!(customers, app.random_faults(Duration::from_secs(60)));

        let mut sold = 0;
        for order in 0..20 {
            sold += u32::from(settled(app.node(0), order).await.unwrap() == Order::Accepted);
        }
        assert_eq!(sold, 15);
    });
}
