//! Pushing metrics to an OTLP collector.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{Json, Router, extract::State, http::HeaderMap, routing::post};
use opentelemetry_proto::tonic::{
    collector::metrics::v1::ExportMetricsServiceRequest,
    metrics::v1::{metric::Data, number_data_point::Value},
};
use treewarden_operate::{
    Operate, Outcome,
    metrics::{Push, PushError},
};
use treewarden_runtime::System;
use treewarden_supervisor::Supervisor;
use treewarden_test_support::until_async;

type Received = Arc<Mutex<Vec<ExportMetricsServiceRequest>>>;

async fn take(
    State(received): State<Received>,
    head: HeaderMap,
    Json(request): Json<ExportMetricsServiceRequest>,
) {
    assert_eq!(head["x-token"], "secret");
    received.lock().unwrap().push(request);
}

#[tokio::test]
async fn pushed_metrics_match_the_prometheus_scrape() {
    let received = Received::default();
    let collector = Router::new()
        .route("/v1/metrics", post(take))
        .with_state(received.clone());
    let port = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}/", port.local_addr().unwrap());
    tokio::spawn(axum::serve(port, collector).into_future());

    let system = System::new("shop");
    let operate = Operate::attach(&system);
    operate
        .requests("shop")
        .record(Outcome::Error, Duration::from_millis(20));
    let _tree = Supervisor::one_for_one("app").start(&system).await.unwrap();
    let push = Push::new("shop")
        .node("a")
        .endpoint(endpoint)
        .header("x-token", "secret");
    let pushing = tokio::spawn(async move { operate.push_metrics(push).await });
    until_async("it is sent", async || !received.lock().unwrap().is_empty()).await;
    pushing.abort();
    let received = received.lock().unwrap();
    let resource = &received.first().expect("it was sent").resource_metrics[0];
    let attributes = &resource.resource.as_ref().unwrap().attributes;
    assert_eq!(attributes.len(), 2);
    let metrics = resource.scope_metrics[0].metrics.iter();
    let metrics: BTreeMap<_, _> = metrics.map(|metric| (&*metric.name, metric)).collect();
    let Some(Data::Sum(restarts)) = &metrics["treewarden.restarts"].data else {
        panic!("a counter is a sum");
    };
    assert!(restarts.is_monotonic && restarts.data_points[0].value == Some(Value::AsDouble(0.0)));
    assert!(restarts.data_points[0].start_time_unix_nano > 0);
    let lag = metrics["treewarden.runtime_lag"];
    assert!(matches!(lag.data, Some(Data::Gauge(_))) && lag.unit == "s");
    let Some(Data::Histogram(took)) = &metrics["treewarden.request"].data else {
        panic!("there is a histogram");
    };
    let took = &took.data_points[0];
    assert_eq!(
        (
            took.count,
            took.bucket_counts[2],
            took.explicit_bounds.len()
        ),
        (1, 1, 10)
    );
}

#[tokio::test]
async fn invalid_endpoint_is_rejected_immediately() {
    let operate = Operate::attach(&System::new("shop"));
    let pushed = operate
        .push_metrics(Push::new("shop").endpoint("collector:4318"))
        .await;
    let Err(error @ PushError::Endpoint(_)) = pushed else {
        panic!("it is no address");
    };
    assert!(error.to_string().contains("http://collector.internal:4318"));
}
