//! Runs the pods of `deploy/kubernetes.yaml` as processes on loopback.
//!
//! The environment, the mounts, the user and the probes all come from the manifest. Only paths and
//! addresses are substituted.

mod kubelet;

use kubelet::{Kubelet, Pod};
use treewarden_test_support::built;
use treewarden_test_support::until_async;

const KEYS: [&str; 4] = ["tea", "cups", "milk", "sugar"];

async fn wait_until_ready(pod: &Pod) {
    let is_ready = async || pod.probe("readinessProbe").await.status == 200;
    until_async("the pod is ready", is_ready).await;
}

/// Returns all totals. A request may time out on a loaded machine, so it is retried.
async fn totals(pod: &Pod) -> Vec<u64> {
    let mut totals = Vec::new();
    for key in KEYS {
        until_async("the counter responds", async || {
            let answer = pod.request("GET", key).await;
            totals.extend(answer.body.parse::<u64>());
            answer.status == 200
        })
        .await;
    }
    totals
}

/// Increments each counter at least once, and returns the acknowledged totals.
async fn increment_all(pod: &Pod) -> Vec<u64> {
    for key in KEYS {
        let is_acknowledged = async || pod.request("POST", key).await.status == 200;
        until_async("the write is acknowledged", is_acknowledged).await;
    }
    totals(pod).await
}

#[tokio::test]
async fn pod_without_peers_starts_and_is_live_but_not_ready() {
    let mut kubelet = Kubelet::new();
    let pod = kubelet.start(0).await;
    assert_eq!(pod.probe("livenessProbe").await.status, 200);
    let ready = pod.probe("readinessProbe").await;
    assert_eq!(ready.status, 503);
    assert!(ready.body.contains("consensus"), "{}", ready.body);
    assert_eq!(pod.audit().await["findings"], serde_json::json!([]));
    assert!(!pod.log().contains(treewarden_base::text::SECRET_IS_OPEN));
}

#[tokio::test]
#[ignore = "three nodes need about a minute and a core: run .ci/steps/kubernetes-and-consul pods"]
async fn three_pods_keep_their_data_through_a_rolling_update() {
    let mut kubelet = Kubelet::new();
    let mut pods = Vec::new();
    for ordinal in 0..3 {
        pods.push(kubelet.start(ordinal).await);
    }
    for pod in &pods {
        wait_until_ready(pod).await;
    }

    // A rolling update gives each pod a new address and its old volume.
    let mut written = increment_all(&pods[0]).await;
    for ordinal in (0..3).rev() {
        pods[ordinal].terminate().await;
        pods[ordinal] = kubelet.start(ordinal).await;
        wait_until_ready(&pods[ordinal]).await;
        assert_eq!(totals(&pods[ordinal]).await, written);
        written = increment_all(&pods[ordinal]).await;
    }
    assert!(written.iter().all(|total| *total >= 4), "{written:?}");

    // A pod that lost its volume stays unready, which halts an update. The others still serve.
    pods[2].kill();
    kubelet.delete_claim(2);
    pods[2] = kubelet.start(2).await;
    until_async("the pod notices that its disk is gone", async || {
        pods[2].log().contains("voters replace")
    })
    .await;
    let ready = pods[2].probe("readinessProbe").await;
    assert_eq!(ready.status, 503, "{}", ready.body);
    assert_eq!(totals(&pods[0]).await, written);

    // The documented repair makes it ready again.
    let dir = kubelet.volume("data", 0).join("consensus");
    until_async("the voter is replaced", async || {
        let mut command = std::process::Command::new(built("treewarden"));
        command
            .args(["voters", "replace", "shop-2", "--dir"])
            .arg(&dir);
        let replace = move || command.status().expect("it starts").success();
        let replaced = tokio::task::spawn_blocking(replace).await;
        replaced.expect("it does not panic") || pods[2].probe("readinessProbe").await.status == 200
    })
    .await;
    wait_until_ready(&pods[2]).await;
    assert_eq!(totals(&pods[2]).await, written);
}
