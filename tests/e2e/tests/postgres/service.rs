//! The stores of a service own their schema, and go back in time together.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use treewarden_base::lease::Token;
use treewarden_persistence::backup::StoreFiles;
use treewarden_persistence::storage::cluster_table::{Request, Verb};
use treewarden_persistence::storage::{Postgres, PostgresService};
use treewarden_persistence::{AppendError, Expected, NewEvent, OpenError, Store, StoreOptions};
use treewarden_test_support::until_async;

use super::proxy::{Cut, Proxy};
use super::server::Server;

/// One process of a cluster. Unlike an app, it checks the database only when a test asks.
struct Node {
    url: String,
    schema: &'static str,
    service: PostgresService,
}

impl Node {
    fn of(url: String, schema: &'static str, (cluster, id, key): (&str, &str, &str)) -> Self {
        let first = Postgres::at(&url).schema(schema).store("ranges/0");
        let service = PostgresService::new(&first, "shop", Some(cluster)).unwrap();
        service.identify(id.into(), vec![key.into()]);
        Self {
            url,
            schema,
            service,
        }
    }

    fn new(server: &Server, schema: &'static str) -> Self {
        Self::of(server.url(), schema, ("production", "id", "key"))
    }

    fn storage(&self, range: u16) -> Postgres {
        let storage = Postgres::at(&self.url).schema(self.schema);
        self.service
            .attach(storage.store(format!("ranges/{range}")))
    }

    async fn open_with(&self, range: u16, token: u64) -> Result<Store, OpenError> {
        // Only the test writes.
        let options = StoreOptions::new().seal_after(Duration::from_secs(600));
        options.token(Token(token)).open(self.storage(range)).await
    }

    async fn open(&self, range: u16) -> Store {
        self.open_with(range, 5).await.unwrap()
    }

    async fn refusal(&self) -> String {
        self.open_with(0, 9).await.unwrap_err().to_string()
    }

    /// Sends a request to the table of the replicas, and returns the revision unless it is refused.
    async fn request(&self, verb: Verb, revision: Option<u64>) -> Result<Option<u64>, String> {
        let request = Request {
            verb,
            name: "entry".into(),
            revision,
            ttl: Duration::from_secs(600),
            ..Request::default()
        };
        let replies = self.service.exchange(vec![request], 0).await;
        let replies = replies.map_err(|error| error.to_string())?;
        Ok(replies[0].first().map(|entry| entry.revision))
    }

    /// Returns the numbers of replacements and of rollbacks.
    fn counts(&self) -> (u64, u64) {
        let status = self.service.status();
        (status.replacements, status.rollbacks)
    }
}

async fn write(store: &Store) -> Result<u64, AppendError> {
    let events = [NewEvent::new("paid", 1, b"")];
    Ok(store
        .journal("a")
        .append(Expected::Any, &events)
        .await?
        .sequence)
}

#[tokio::test]
async fn rollback_revokes_even_stores_that_lost_nothing_but_a_restart_does_not() {
    let Some(server) = Server::start() else {
        return;
    };
    let a = Node::new(&server, "shop");
    let b = Node::new(&server, "shop");
    let losing = a.open(0).await;
    let intact = b.open(1).await;
    server.crash();
    server.resume();
    let written = tokio::try_join!(write(&losing), write(&intact));
    assert_eq!(written.unwrap(), (1, 1));
    assert_eq!((a.counts(), b.counts()), ((0, 0), (0, 0)));

    server.take_copy();
    write(&losing).await.unwrap();
    server.fail_over_to_copy();
    write(&intact).await.unwrap_err();
    until_async("the check", async || a.service.check().await.is_ok()).await;
    assert!(losing.has_failed() && losing.is_outdated());
    assert_eq!((a.counts(), b.counts()), ((1, 1), (1, 0)));

    // This server looks as if it had only restarted.
    let losing = a.open(0).await;
    let intact = b.open(1).await;
    server.take_copy();
    assert_eq!(write(&losing).await.unwrap(), 2);
    server.revert_to_copy();
    let reopened = a.open(0).await;
    write(&intact).await.unwrap_err();
    assert_ne!(reopened.history(), losing.history());
    assert_ne!(reopened.timeline(), losing.timeline());
    assert_eq!(b.open(1).await.timeline(), reopened.timeline());
    assert_eq!((a.counts(), b.counts()), ((2, 2), (2, 0)));
}

#[tokio::test]
async fn node_that_lost_nothing_does_not_write_to_a_restored_snapshot() {
    let Some(server) = Server::start() else {
        return;
    };
    let a = Node::new(&server, "shop");
    let b = Node::new(&server, "shop");
    let losing = a.open(0).await;
    let intact = b.open(1).await;
    server.take_copy();
    write(&losing).await.unwrap();
    server.revert_to_copy();
    // The node that could find the loss never connects.
    write(&intact).await.unwrap_err();
    let reopened = b.open(1).await;
    assert_ne!(reopened.timeline(), intact.timeline());
    assert_eq!(write(&reopened).await.unwrap(), 1);
}

#[tokio::test]
async fn new_node_ends_an_unconfirmed_timeline_without_an_alert() {
    let Some(server) = Server::start() else {
        return;
    };
    let before = Node::new(&server, "shop").open(0).await;
    let timeline = before.timeline();
    before.close().await.unwrap();
    server.crash();
    server.resume();
    let node = Node::new(&server, "shop");
    until_async("the check", async || node.service.check().await.is_ok()).await;
    assert_ne!(node.open(0).await.timeline(), timeline);
    assert_eq!(node.counts(), (0, 0));
}

#[tokio::test]
async fn node_that_starts_on_a_promoted_server_keeps_tokens_until_it_is_accepted() {
    let Some(server) = Server::start() else {
        return;
    };
    Node::new(&server, "shop")
        .open(0)
        .await
        .close()
        .await
        .unwrap();
    server.take_copy();
    server.fail_over_to_copy();
    let node = Node::new(&server, "shop");
    until_async("the check", async || node.service.check().await.is_ok()).await;
    let token = || StoreFiles::on(node.storage(0)).last_token().unwrap();
    assert_eq!((token(), node.counts()), (Some(Token(5)), (1, 0)));
    node.service.accept_promotion().await.unwrap();
    assert_eq!(token(), None);
}

#[tokio::test]
async fn former_primary_is_refused_after_a_failover() {
    let Some(server) = Server::start() else {
        return;
    };
    let node = Node::new(&server, "shop");
    node.open(0).await.close().await.unwrap();
    let copy = server.directory().join("copy");
    let former = server.directory().join("former");
    server.take_copy();
    std::fs::rename(&copy, &former).unwrap();
    server.take_copy();
    server.fail_over_to_copy();
    until_async("the check", async || node.service.check().await.is_ok()).await;
    std::fs::rename(former, copy).unwrap();
    server.revert_to_copy();
    let error = async || node.service.check().await.unwrap_err().to_string();
    until_async("the refusal", async || {
        error().await.contains("former primary")
    })
    .await;
}

#[tokio::test]
async fn rows_that_vanish_on_a_running_server_start_a_new_timeline() {
    let Some(server) = Server::shared() else {
        return;
    };
    let node = Node::new(server, "vanishing");
    let losing = node.open(0).await;
    let intact = node.open(1).await;
    write(&losing).await.unwrap();
    server.sql("DELETE FROM vanishing.chunk WHERE at = (SELECT max(at) FROM vanishing.chunk)");
    write(&losing).await.unwrap_err();
    intact.confirm_timeline().await.unwrap_err();
    assert_eq!(node.counts(), (1, 1));
}

#[tokio::test]
async fn schema_refuses_other_clusters_until_an_explicit_takeover() {
    let Some(server) = Server::shared() else {
        return;
    };
    let node = |identity| Node::of(server.url(), "owned", identity);
    let owner = Node::new(server, "owned");
    let store = owner.open(0).await;
    let staging = node(("staging", "2", "key"));
    let namesake = node(("production", "3", "other"));
    for other in [&staging, &namesake] {
        let refusal = other.refusal().await;
        assert!(
            refusal.contains("belongs to app \"shop\" in cluster \"production\""),
            "{refusal}"
        );
    }
    node(("production", "id", "rotated")).open(1).await;
    assert_eq!(write(&store).await.unwrap(), 1);

    let schema = Postgres::at(server.url()).schema("owned");
    schema.take_over_blocking("shop", Some("staging")).unwrap();
    assert!(owner.refusal().await.contains("in cluster \"staging\""));
    write(&store).await.unwrap_err();
    let with_lower_token = staging.open_with(0, 1).await.unwrap();
    assert_eq!(write(&with_lower_token).await.unwrap(), 2);
    assert_eq!(
        schema.store_names().await.unwrap(),
        ["ranges/0", "ranges/1"]
    );
}

#[tokio::test]
async fn cluster_that_lost_its_raft_store_inherits_only_from_a_stopped_owner() {
    let Some(server) = Server::shared() else {
        return;
    };
    let [running, stopped] = ["of_running", "of_stopped"].map(|schema| Node::new(server, schema));
    let stores = [running.open(0).await, stopped.open(0).await];
    let rebuilt = |schema| Node::of(server.url(), schema, ("production", "new", "key"));
    let clone = rebuilt("of_running");
    let heir = rebuilt("of_stopped");
    let contend = async || {
        assert!(clone.refusal().await.contains("another Raft store"));
        running.service.check().await.unwrap();
    };
    until_async("the heir has the schema", async || {
        contend().await;
        heir.service.check().await.is_ok()
    })
    .await;
    contend().await;
    write(&stores[0]).await.unwrap();
    write(&stores[1]).await.unwrap_err();
}

#[tokio::test]
async fn schema_without_an_owner_is_adopted_without_disturbing_its_writers() {
    let Some(server) = Server::shared() else {
        return;
    };
    let earlier = Postgres::at(server.url())
        .schema("adopted")
        .store("ranges/1");
    let earlier = Store::open(earlier).await.unwrap();
    let node = Node::new(server, "adopted");
    node.open(0).await;
    write(&earlier).await.unwrap();
    assert_eq!(write(&node.open(1).await).await.unwrap(), 2);
    assert_eq!(node.counts(), (0, 0));
}

#[tokio::test]
async fn restart_starts_a_timeline_if_the_server_hides_its_identity() {
    let Some(server) = Server::start() else {
        return;
    };
    server.sql("CREATE ROLE limited LOGIN; REVOKE ALL ON FUNCTION pg_control_system FROM PUBLIC");
    server.sql(&Postgres::schema_sql("shop", Some("limited")).unwrap());
    let url = server.url().replace("app@", "limited@");
    let node = Node::of(url, "shop", ("production", "id", "key"));
    let store = node.open(0).await;
    write(&store).await.unwrap();
    server.crash();
    server.resume();
    write(&store).await.unwrap_err();
    assert_eq!(write(&node.open(0).await).await.unwrap(), 2);
    assert_eq!(node.counts(), (1, 0));
}

#[tokio::test]
async fn sessions_that_round_floats_differently_agree_on_the_server() {
    let Some(server) = Server::shared() else {
        return;
    };
    let node = |digits: i8| {
        let url = format!("{}&options=-cextra_float_digits%3D{digits}", server.url());
        Node::of(url, "digits", ("production", "id", "key"))
    };
    let nodes = [3, 0, -15].map(node);
    let mut stores = Vec::new();
    for (range, node) in (0..).zip(&nodes) {
        stores.push(node.open(range).await);
    }
    for (node, store) in nodes.iter().zip(&stores) {
        node.service.check().await.unwrap();
        assert_eq!(write(store).await.unwrap(), 1);
        assert_eq!(node.counts(), (0, 0));
    }
}

#[tokio::test]
async fn check_revokes_an_idle_store_that_is_deleted_or_outdated() {
    let Some(server) = Server::shared() else {
        return;
    };
    let node = Node::new(server, "reverted");
    let stores = [node.open(0).await, node.open(1).await, node.open(2).await];
    server.sql(
        "DELETE FROM reverted.log WHERE name = 'ranges/0';
         UPDATE reverted.log SET epoch = epoch - 1 WHERE name = 'ranges/1'",
    );
    node.service.check().await.unwrap();
    assert_eq!(stores.map(|store| store.has_failed()), [true, true, false]);
}

async fn replica_behind(proxy: &Proxy, server: &Server, schema: &'static str) -> Node {
    let url = server.trusted_url_at(proxy.port);
    let node = Node::of(url, schema, ("postgres", "id", "key"));
    node.service.open_cluster_table(&node.url).await.unwrap();
    node
}

#[tokio::test]
async fn no_renewal_fails_when_its_connection_dies() {
    let Some(server) = Server::start() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let node = replica_behind(&proxy, &server, "shop").await;
    let token = node.request(Verb::Acquire, None).await.unwrap();
    assert!(token.is_some());

    // The renewals need no new connection, whether theirs is silent or closed.
    proxy.is_refusing.store(true, Relaxed);
    proxy.cut(Cut::Silent);
    for _ in 0..3 {
        assert_eq!(node.request(Verb::Acquire, token).await, Ok(token));
    }
    assert_eq!(proxy.broken.load(Relaxed), 1);

    let unconnected = replica_behind(&proxy, &server, "shop").await;
    assert_eq!(unconnected.request(Verb::Acquire, token).await, Ok(token));
}

#[tokio::test]
async fn renewals_share_one_attempt_to_connect_while_it_hangs() {
    const RENEWALS: u64 = 6;
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let node = replica_behind(&proxy, server, "hanging_connect").await;

    // A renewal that opened a connection would wait for it before it used one of the stores.
    proxy.is_ignoring.store(true, Relaxed);
    let token = node.request(Verb::Acquire, None).await.unwrap();
    for _ in 0..RENEWALS {
        assert_eq!(node.request(Verb::Acquire, token).await, Ok(token));
    }
    let attempts = proxy.ignored.load(Relaxed);
    assert!((1..RENEWALS / 2).contains(&attempts), "{attempts} attempts");
}

#[tokio::test]
async fn refusal_of_a_repeated_write_is_not_reported_as_a_conflict() {
    let Some(server) = Server::shared() else {
        return;
    };
    let proxy = Proxy::to(server.port);
    let node = replica_behind(&proxy, server, "repeated_write").await;
    node.request(Verb::Write, None).await.unwrap().unwrap();

    proxy.cut(Cut::Silent);
    let error = node.request(Verb::Write, None).await.unwrap_err();
    assert!(error.contains("outcome is unknown"), "{error}");
}
