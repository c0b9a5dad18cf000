//! The example `assistant` under random faults. `operations::assistant` tests its page.

#[path = "../src"]
mod example {
    pub(crate) mod chat;
    pub(crate) mod model;
    pub(crate) mod service;
    pub(crate) mod tenant;
    pub(crate) mod user;
}

use std::time::Duration;

use futures_util::future::join_all;
use tokio::time::sleep;
use treewarden::app::prelude::*;
use treewarden::testkit::{Simulation, TestClient, TestCluster};

use self::example::chat::{Chat, ChatKey, Event};
use self::example::service::{Refused, Service, build};
use self::example::user::{Status, UserKey};

const SECOND: Duration = Duration::from_secs(1);

/// Repeats a request on any node until it succeeds, because the chosen node itself can fail.
async fn on<F: IntoFuture<Output = Result<T, E>>, T, E>(
    client: &TestClient<Service>,
    request: impl Fn(Service) -> F,
) -> T {
    loop {
        match tokio::time::timeout(10 * SECOND, request(client.node().await)).await {
            Ok(Ok(reply)) => return reply,
            _ => sleep(SECOND / 2).await,
        }
    }
}

fn keys(tenant: &str, user: u64) -> (UserKey, ChatKey) {
    let tenant = tenant.to_owned();
    let chat = 1;
    (
        UserKey {
            tenant: tenant.clone(),
            user,
        },
        ChatKey { tenant, user, chat },
    )
}

/// Registers with a contested login. The winner then has a refund approved.
async fn visit(client: &TestClient<Service>, tenant: &str, id: u64) -> Option<u64> {
    let (user, chat) = &keys(tenant, id);
    on(client, |s| s.tenants.of(tenant).set_quota(1000)).await;
    on(client, |s| {
        s.users
            .of(user)
            .register("Admin".into(), format!("{id}@example.com"))
    })
    .await;
    let registered = on(client, |s| {
        s.users
            .of(user)
            .wait_until(|user| user.status != Status::Claiming)
    });
    if registered.await.status == Status::Rejected {
        return None;
    }
    on(client, |s| s.users.of(user).open_chat(chat.clone()))
        .await
        .unwrap();
    let until = async |state: Chat| {
        on(client, |s| {
            s.chats.of(chat).wait_until(|chat| *chat == state)
        })
        .await
    };
    until(Chat::Idle).await;
    on(client, |s| {
        s.chats
            .of(chat)
            .ask("refund 7".into())
            .idempotency_key("ask")
    })
    .await
    .unwrap();
    until(Chat::Approving("refund 7".into())).await;
    on(client, |s| {
        s.chats
            .of(chat)
            .approve("admin".into())
            .idempotency_key("approve")
    })
    .await
    .unwrap();
    until(Chat::Idle).await;
    let page = on(client, |s| s.chats.of(chat).events_before(None, 1)).await;
    assert_eq!(page.events, [(6, Event::Answered("done: refund 7".into()))]);
    on(client, |s| {
        s.tenants
            .of(tenant)
            .wait_until(|tenant| tenant.running.is_empty())
    })
    .await;
    Some(id)
}

async fn serve_bill_and_erase(client: &TestClient<Service>) {
    let visits = [("a", 1), ("a", 2), ("a/1", 1)].map(|(tenant, id)| visit(client, tenant, id));
    let winners: Vec<_> = join_all(visits).await.into_iter().flatten().collect();
    assert_eq!(winners.len(), 2);

    on(client, |s| s.office.bill().idempotency_key("bill")).await;
    let office = on(client, |s| {
        s.office.wait_until(|office| !office.billings.is_empty())
    })
    .await;
    assert_eq!(office.revenue, 2 * 2003);
    assert_eq!(
        on(client, |s| s.tenants.of("a").get()).await.invoices,
        [2003]
    );

    let (user, chat) = &keys("a", winners[0]);
    on(client, |s| s.tenants.of("a").backfill("de")).await;
    on(client, |s| {
        s.users.of(user).wait_until(|user| user.locale.is_some())
    })
    .await;
    let status = async || {
        on(client, |s| s.users.of(user).wait_until(|_| true))
            .await
            .status
    };
    while status().await != Status::Missing {
        let _ = on(client, |s| s.users.of(user).erase()).await;
        sleep(SECOND).await;
    }
    assert_eq!(
        on(client, |s| s.chats.of(chat).ask("hello".into())).await,
        Err(Refused::NotFound)
    );
}

#[test]
fn tenants_are_served_billed_and_erased_under_random_faults() {
    for nodes in [1, 3] {
        Simulation::new().ranges(&[8]).run(async || {
            let mut cluster = TestCluster::start(nodes, build).await.unwrap();
            let client = cluster.client();
            tokio::join!(
                serve_bill_and_erase(&client),
                cluster.random_faults(20 * SECOND)
            );
            let service = cluster.node(0);
            assert_eq!(
                service.chats.keys(None, 10).await.unwrap().keys,
                ["a%2F1/1/1"]
            );
            let others = service.by_login.prefix("a/1").await.unwrap().rows;
            assert!(others.len() == 1 && others[0].1.locale.is_none());
        });
    }
}

#[test]
fn turn_stops_at_a_cancellation_and_at_the_quota() {
    Simulation::new().ranges(&[8]).run(async || {
        let app = TestCluster::start(1, build).await.unwrap();
        let chat = app.node(0).chats.of(keys("a", 1).1);
        let tenant = app.node(0).tenants.of("a");
        chat.open().await.unwrap();
        for (quota, reason) in [(99, "quota"), (100, "cancelled"), (100, "cancelled")] {
            tenant.set_quota(quota).await.unwrap();
            chat.ask("word ".repeat(50)).await.unwrap().unwrap();
            sleep(SECOND).await;
            chat.cancel().await.unwrap();
            chat.wait_until(|chat| *chat == Chat::Idle).await.unwrap();
            let last = chat
                .events_before(None, 1)
                .await
                .unwrap()
                .events
                .remove(0)
                .1;
            assert!(
                matches!(&last, Event::Stopped(it) if it.contains(reason)),
                "{last:?}"
            );
        }
    });
}
