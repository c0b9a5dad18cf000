//! Checks the files in `ops/operate/deploy` and `ops/operate/dashboards` without Kubernetes and
//! Grafana. `.ci/steps/kubernetes-and-consul` validates the manifest with a real server.

use std::{collections::BTreeSet, time::Duration};

use serde_json::Value;
use treewarden_operate::edge::Edge;

use crate::common::manifest::{manifests, of_kind};
use crate::common::read;

#[test]
fn objects_of_the_kubernetes_manifest_fit_together() {
    let manifests = manifests();
    let set = &of_kind(&manifests, "StatefulSet")["spec"];
    let labels = &set["template"]["metadata"]["labels"];
    assert_eq!(&set["selector"]["matchLabels"], labels);
    assert_eq!(
        &of_kind(&manifests, "PodDisruptionBudget")["spec"]["selector"]["matchLabels"],
        labels
    );
    let nodes = manifests
        .iter()
        .find(|manifest| manifest["metadata"]["name"] == set["serviceName"]);
    let nodes = &nodes.expect("the set names its service")["spec"];
    // Without these settings, startup deadlocks: a node could be discovered only once it is ready,
    // and it is ready only once it has discovered its peers.
    assert_eq!(nodes["clusterIP"].as_str(), Some("None"));
    assert_eq!(nodes["publishNotReadyAddresses"].as_bool(), Some(true));
    assert_eq!(set["podManagementPolicy"].as_str(), Some("Parallel"));
}

#[test]
fn pod_grace_period_covers_shutdown_and_probes_are_valid() {
    let manifests = manifests();
    let pod = &of_kind(&manifests, "StatefulSet")["spec"]["template"]["spec"];
    let grace = pod["terminationGracePeriodSeconds"]
        .as_i64()
        .expect("it is a number");
    // The stop timeouts of the last requests, sharding with its entities, volumes, consensus, the
    // node and the probes.
    let takes = Edge::new().leaves_within() + Duration::from_secs(10 + 16 + 10 + 5 + 30 + 5);
    assert!(
        Duration::from_secs(grace as u64) > takes,
        "{grace} s, and it takes {takes:?}"
    );
    let container = &pod["containers"][0];
    let ports = container["ports"].as_vec().expect("it has ports");
    let ports: BTreeSet<_> = ports
        .iter()
        .filter_map(|port| port["name"].as_str())
        .collect();
    let mut patience = Vec::new();
    for (probe, route) in [
        ("startupProbe", "/startupz"),
        ("readinessProbe", "/readyz"),
        ("livenessProbe", "/livez"),
    ] {
        let probe = &container[probe];
        assert_eq!(probe["httpGet"]["path"].as_str(), Some(route));
        assert!(ports.contains(probe["httpGet"]["port"].as_str().expect("it names a port")));
        patience.push(
            probe["periodSeconds"].as_i64().unwrap() * probe["failureThreshold"].as_i64().unwrap(),
        );
    }
    // The liveness probe tolerates failures much longer than the readiness probe does.
    assert!(patience[2] >= 3 * patience[1], "{patience:?}");
}

#[test]
fn each_grafana_row_is_a_question_with_a_few_panels() {
    let board: Value =
        serde_json::from_str(&read("ops/operate/dashboards/treewarden.json")).expect("it is JSON");
    let panels = board["panels"].as_array().expect("it has panels");
    let of = |panel: &Value, name: &str| panel[name].as_str().unwrap_or_default().to_owned();
    let rows: Vec<_> = panels
        .iter()
        .filter(|panel| panel["type"] == "row")
        .collect();
    assert!(rows.iter().all(|row| of(row, "title").ends_with('?')));
    assert!(
        panels.len() - rows.len() <= 2 * rows.len(),
        "too many panels"
    );
    let ids: BTreeSet<_> = panels.iter().map(|panel| panel["id"].as_i64()).collect();
    assert_eq!(ids.len(), panels.len());
    for panel in panels.iter().filter(|panel| panel["type"] != "row") {
        assert!(
            !of(panel, "description").is_empty()
                && !panel["targets"].as_array().unwrap().is_empty(),
            "{panel}"
        );
    }
}
