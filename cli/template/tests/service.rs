//! Tests of the service's behavior.

use std::{sync::mpsc, time::Duration};

use axum::{
    Router,
    body::{Body, to_bytes},
    http::{Request, StatusCode, header::RETRY_AFTER},
    response::Response,
};
use tower::ServiceExt;
use treewarden::{
    config::{Config, Sources},
    operate::Operate,
    prelude::*,
};

use my_service::{NAME, Settings, http, stock::StockMsg, tree};

/// Starts the service with these settings, on ports that the system chooses.
async fn start(settings: &str) -> (Tree, ActorRef<StockMsg>, Router) {
    let ports = "listen = '127.0.0.1:0'\noperate = '127.0.0.1:0'\nnotice = '0s'\n";
    let sources = Sources::new().text(format!("{ports}{settings}"));
    let system = System::new("test");
    let tree = tree(&sources.read().unwrap(), &system);
    let tree = tree.start(&system).await.unwrap();
    let stock: ActorRef<StockMsg> = tree.actor("stock").unwrap();
    (tree, stock.clone(), http::routes(stock))
}

async fn ask(routes: &Router, method: &str, path: &str) -> Response {
    let request = Request::builder().method(method).uri(path);
    let request = request.body(Body::empty()).unwrap();
    routes.clone().oneshot(request).await.unwrap()
}

async fn text(response: Response) -> String {
    let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
    String::from_utf8(body.into()).unwrap()
}

#[tokio::test]
async fn what_is_sold_is_gone_also_after_a_crash() {
    let (tree, stock, routes) = start("").await;
    for left in [2, 1, 0] {
        let sold = ask(&routes, "POST", "/orders/pot").await;
        assert_eq!(sold.status(), StatusCode::CREATED);
        assert_eq!(text(sold).await, format!("{{\"left\":{left}}}"));
    }
    stock.kill();
    let sold_out = ask(&routes, "POST", "/orders/pot").await;
    assert_eq!(sold_out.status(), StatusCode::CONFLICT);
    let unknown = ask(&routes, "POST", "/orders/car").await;
    assert_eq!(unknown.status(), StatusCode::NOT_FOUND);
    let list = text(ask(&routes, "GET", "/stock").await).await;
    assert_eq!(list, r#"{"cup":20,"pot":0,"tea":100}"#);
    let report = tree.shutdown().await;
    assert!(report.is_clean(), "{report}");
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_finds_it_full_is_told_when_to_come_back() {
    let settings = format!("[tree.'/{NAME}/stock']\nmailbox = 1");
    let (_tree, stock, routes) = start(&settings).await;
    // One message keeps the actor busy, and another one waits.
    let (go_on, held) = mpsc::channel::<()>();
    let holds = Reply::from_fn(move |_| {
        let _ = held.recv();
    });
    stock.tell(StockMsg::Amounts(holds)).await.unwrap();
    while stock
        .try_tell(StockMsg::Amounts(Reply::from_fn(drop)))
        .is_err()
    {
        tokio::task::yield_now().await;
    }
    let refused = ask(&routes, "GET", "/stock").await;
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(refused.headers()[RETRY_AFTER], "1");
    drop(go_on);
}

#[tokio::test]
async fn the_file_of_settings_fits() {
    let file = include_str!("../settings.toml");
    let config: Config<Settings> = Sources::new().text(file).read().unwrap();
    assert_eq!(config.notice, Duration::from_secs(5));
    let tree = tree(&config, &System::new("test"));
    let shown = config.show(&tree).unwrap();
    assert!(shown.contains("mailbox = 1024"), "{shown}");
}

#[tokio::test]
async fn audit_has_no_findings() {
    let ports = "listen = '127.0.0.1:0'\noperate = '127.0.0.1:0'";
    let system = System::new("test");
    let tree = tree(&Sources::new().text(ports).read().unwrap(), &system);
    let _tree = tree.start(&system).await.unwrap();
    let findings = Operate::attach(&system).audit().await.findings;
    assert!(findings.is_empty(), "{findings:#?}");
}
