//! Tests of the service's behavior, with several nodes in one process.

use std::{sync::Arc, time::Duration};

use axum::{
    body::{Body, to_bytes},
    http::{Request, StatusCode},
};
use tower::ServiceExt;
use treewarden::{
    cluster::{Node, NodeConfig},
    prelude::*,
};

use my_cluster_service::{NAME, Settings, http, tree};

struct Service {
    node: Arc<Node>,
    tree: Tree,
}

impl Service {
    /// Starts a node on free ports of loopback. Without a seed, it starts a cluster.
    async fn start(name: &str, seed: Option<&Service>) -> Self {
        let config = NodeConfig::new(NAME, name)
            .key(treewarden::cluster::node::Key::from_bytes([7; 32]))
            .plaintext_links_on_loopback()
            .seeds(seed.map(|seed| seed.node.local_addr()));
        let system = System::new(name);
        let node = Arc::new(Node::start(&system, config).await.unwrap());

        let settings = Settings {
            listen: ([127, 0, 0, 1], 0).into(),
            operate: ([127, 0, 0, 1], 0).into(),
            log: "info".into(),
        };
        let tree = tree(&settings, &node).start(&system).await.unwrap();
        Self { node, tree }
    }

    async fn request(&self, method: &str, path: &str) -> String {
        let request = Request::builder().method(method).uri(path);
        let request = request.body(Body::empty()).unwrap();
        let routes = http::routes(self.node.groups().keyed("room"));
        let response = routes.oneshot(request).await.unwrap();

        assert_eq!(response.status(), StatusCode::OK);
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        String::from_utf8(body.into()).unwrap()
    }

    async fn stop(self) {
        let report = self.tree.shutdown().await;
        assert!(report.is_clean(), "{report}");
        self.node.retire(Duration::from_secs(10)).await;
    }
}

#[tokio::test]
async fn room_keeps_its_players() {
    let service = Service::start("a", None).await;
    service.request("PUT", "/rooms/lobby/ann").await;
    service.request("PUT", "/rooms/attic/bob").await;
    assert_eq!(service.request("GET", "/rooms/lobby").await, r#"["ann"]"#);
    service.stop().await;
}

#[tokio::test]
async fn rooms_continue_on_another_node() {
    let first = Service::start("a", None).await;
    let second = Service::start("b", Some(&first)).await;
    let join_rooms = async |service: &Service| {
        for room in 0..20 {
            let path = format!("/rooms/{room}/ann");
            assert_eq!(service.request("PUT", &path).await, r#"["ann"]"#);
        }
    };

    join_rooms(&second).await;
    first.stop().await;
    join_rooms(&second).await;
    second.stop().await;
}
