//! The tests of the services that `treewarden new` writes.

#[path = "../../../cli/template/cluster/tests/service.rs"]
mod cluster;
#[path = "../../../cli/template/durable/tests/service.rs"]
mod durable;
#[path = "../../../cli/template/tests/service.rs"]
mod plain;

use axum::body::Body;
use axum::http::Request;
use my_durable_service::http::readiness;
use tower::ServiceExt;
use treewarden::prelude::Failure;
use treewarden::testkit::TestCluster;

#[tokio::test]
async fn service_port_has_readiness_but_no_metrics() -> Result<(), Failure> {
    let cluster = TestCluster::start(1, |app| Ok(readiness(app))).await?;
    for (path, status) in [("/readyz", 200), ("/metrics", 404)] {
        let request = Request::get(path).body(Body::empty())?;
        let response = cluster.node(0).clone().oneshot(request).await?;
        assert_eq!(response.status(), status, "{path}");
    }
    Ok(())
}
