//! The delivery of alerts to a webhook.

use std::{
    sync::{Arc, Mutex},
    time::{Duration, SystemTime},
};

use axum::{Json, Router, extract::State, http::StatusCode, routing::post};
use serde_json::Value;
use tokio::net::TcpListener;
use treewarden_operate::alerts::{Evaluator, Needs, Notice, Webhook, WebhookCounts, rules};
use treewarden_test_support::until_some;

/// The received alerts, and the statuses to respond with in order. The last status repeats.
#[derive(Clone)]
struct Pager(Arc<Mutex<(Vec<Value>, Vec<u16>)>>);

async fn pager(answers: &[u16]) -> (String, Pager) {
    async fn take(State(pager): State<Pager>, Json(alert): Json<Value>) -> StatusCode {
        let mut pager = pager.0.lock().unwrap();
        pager.0.push(alert);
        let answer = match pager.1.len() {
            1 => pager.1[0],
            _ => pager.1.remove(0),
        };
        StatusCode::from_u16(answer).unwrap()
    }
    let pager = Pager(Arc::new(Mutex::new((Vec::new(), answers.to_vec()))));
    let router = Router::new()
        .route("/hook", post(take))
        .with_state(pager.clone());
    let port = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}/hook", port.local_addr().unwrap());
    tokio::spawn(axum::serve(port, router).into_future());
    (address, pager)
}

/// Returns the notifications of an alert that fires and then resolves.
pub(crate) fn notices() -> Vec<Notice> {
    let mut evaluator = Evaluator::new(rules(), Needs::Node);
    let steps = [0, 0, 0, 1, 1].into_iter().chain([1; 30]);
    let notices = steps.enumerate().flat_map(|(step, gave_up)| {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(step as u64 * 15);
        let group = r#"{group="/app/\"x\""}"#;
        evaluator.read(
            now,
            None,
            &format!("treewarden_escalations_total{group} {gave_up}\n"),
        );
        evaluator.evaluate(now)
    });
    notices.collect()
}

async fn settled(webhook: &Webhook, alerts: u64) -> WebhookCounts {
    until_some("all alerts are sent or dropped", async || {
        Some(webhook.counts()).filter(|counts| counts.sent + counts.dropped == alerts)
    })
    .await
}

#[tokio::test]
async fn firing_and_resolved_alerts_are_sent_and_retried() {
    let (address, pager) = pager(&[503, 200]).await;
    let webhook = Webhook::start("shop", &address).unwrap();
    notices()
        .into_iter()
        .for_each(|notice| webhook.send(notice));
    let counts = settled(&webhook, 2).await;
    assert_eq!((counts.sent, counts.repeated, counts.dropped), (2, 1, 0));
    let received = pager.0.lock().unwrap().0.clone();
    assert_eq!(received.len(), 3);
    assert_eq!(received[0], received[1]);
    let begins = &received[0]["alerts"][0];
    let ends = &received[2]["alerts"][0];
    assert_eq!(
        (&begins["status"], &ends["status"]),
        (&"firing".into(), &"resolved".into())
    );
    assert_eq!(begins["fingerprint"], ends["fingerprint"]);
    assert_eq!(begins["labels"]["alertname"], "GaveUp");
    assert_eq!(begins["labels"]["severity"], "page");
    assert_eq!(begins["labels"]["group"], "/app/\"x\"");
    assert!(
        begins["annotations"]["runbook_url"]
            .as_str()
            .unwrap()
            .ends_with("RUNBOOK.md#gaveup")
    );
    assert_eq!(begins["startsAt"], "1970-01-01T00:00:45.000Z");
    assert_eq!(begins["startsAt"], ends["startsAt"]);
}

#[tokio::test]
async fn rejected_alert_is_counted_and_the_next_one_is_sent() {
    let (address, _pager) = pager(&[400, 200]).await;
    let webhook = Webhook::start("shop", &address).unwrap();
    notices()
        .into_iter()
        .for_each(|notice| webhook.send(notice));
    let counts = settled(&webhook, 2).await;
    assert_eq!((counts.sent, counts.repeated, counts.dropped), (1, 0, 1));
}

#[test]
fn invalid_url_is_rejected_with_a_remedy() {
    for wrong in ["pager", "ftp://127.0.0.1/", "", "http://"] {
        let error = Webhook::start("shop", wrong).unwrap_err().to_string();
        assert!(
            error.contains("https://pager.internal/hooks/shop"),
            "{error}"
        );
    }
}
