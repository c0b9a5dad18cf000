//! Reads the grace period and the probe settings of the audited process from a Kubernetes manifest.
//!
//! If a file has several workloads, the first one whose probes use Treewarden's endpoints is used.

use std::path::Path;

use treewarden_base::text;
use yaml_rust2::{Yaml, YamlLoader};

/// The defaults of Kubernetes: `GRACE` and `PERIOD` in seconds, and `FAILURES` in attempts.
const GRACE: i64 = 30;
const PERIOD: i64 = 10;
const FAILURES: i64 = 3;

/// Returns the manifest's settings as a query string, which the service includes in its audit.
pub(super) fn query(file: &Path) -> Result<String, String> {
    let named = |why: String| format!("{}: {why}", file.display());
    let text = text::read(file).map_err(|error| named(format!("it cannot be read: {error}")))?;
    of_text(&text).map_err(named)
}

/// Returns the query string for a manifest. Its times are in seconds.
///
/// `grace` is the time to shut down. `killed_after` and `left_alone_after` are how long the
/// liveness and the readiness probe may fail before the process is killed or gets no more requests.
/// `killed_unready` means that the process is killed just for not being ready.
fn of_text(text: &str) -> Result<String, String> {
    let documents = YamlLoader::load_from_str(text).map_err(|error| {
        let line = error.marker().line();
        let what = error.info();
        format!("line {line}: {what}")
    })?;

    let pods = documents.iter().filter_map(pod);
    let containers_with_pods = pods.flat_map(|pod| {
        let containers = pod["containers"].as_vec().into_iter().flatten();
        containers.map(move |container| (pod, container))
    });
    let (pod, container) = containers_with_pods
        .into_iter()
        .find(|(_, container)| is_ours(container))
        .ok_or(
            "no container in it has a probe for /livez, /startupz or /readyz; pass the file with this service's workload",
        )?;

    let liveness = &container["livenessProbe"];
    let readiness = &container["readinessProbe"];
    let number = |value: &Yaml, usual: i64| value.as_i64().unwrap_or(usual);
    let seconds_to_fail = |probe: &Yaml| {
        number(&probe["periodSeconds"], PERIOD) * number(&probe["failureThreshold"], FAILURES)
    };

    let grace = number(&pod["terminationGracePeriodSeconds"], GRACE);
    let mut query = format!("?grace={grace}");
    // A probe is a mapping. Kubernetes treats `null` like a missing key.
    if liveness.is_hash() {
        query += &format!("&killed_after={}", seconds_to_fail(liveness));
        let kills_when_unready = path(liveness) == Some("/readyz");
        query += &format!("&killed_unready={kills_when_unready}");
    }
    if readiness.is_hash() {
        query += &format!("&left_alone_after={}", seconds_to_fail(readiness));
    }
    Ok(query)
}

/// Returns the pod specification of a workload or a pod.
fn pod(document: &Yaml) -> Option<&Yaml> {
    let spec = &document["spec"];
    let of_template = &spec["template"]["spec"];
    let of_job = &spec["jobTemplate"]["spec"]["template"]["spec"];
    [of_template, of_job, spec]
        .into_iter()
        .find(|spec| spec["containers"].is_array())
}

fn path(probe: &Yaml) -> Option<&str> {
    probe["httpGet"]["path"].as_str()
}

fn is_ours(container: &Yaml) -> bool {
    let probes = ["livenessProbe", "startupProbe", "readinessProbe"];
    let mut paths = probes.iter().filter_map(|probe| path(&container[*probe]));
    paths.any(|path| ["/livez", "/startupz", "/readyz"].contains(&path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workload_with_our_probes_is_used_with_kubernetes_defaults() {
        let manifest = "\
kind: Service
spec: {ports: [{port: 80}]}
---
kind: Deployment
spec: {template: {spec: {containers: [{name: proxy, livenessProbe: {tcpSocket: {port: 1}}}]}}}
---
kind: StatefulSet
spec:
  template:
    spec:
      terminationGracePeriodSeconds: 60
      containers:
        - name: shop
          livenessProbe: {httpGet: {path: /livez, port: 1}, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 1}, periodSeconds: 5, failureThreshold: 2}
";
        let expected = "?grace=60&killed_after=60&killed_unready=false&left_alone_after=10";
        assert_eq!(of_text(manifest).as_deref(), Ok(expected));
        let pod = "spec: {containers: [{livenessProbe: {httpGet: {path: /readyz}}}]}";
        let expected = "?grace=30&killed_after=30&killed_unready=true";
        assert_eq!(of_text(pod).as_deref(), Ok(expected));
    }

    #[test]
    fn invalid_manifest_is_reported_with_its_line() {
        for (text, why) in [
            ("a: [", "line 2"),
            ("", "no container in it"),
            ("spec: {containers: []}", "no container in it"),
        ] {
            let error = of_text(text).expect_err(text);
            assert!(error.contains(why), "{error}");
        }
    }

    #[test]
    fn null_probe_is_treated_like_a_missing_probe() {
        let query = |probes: &str| of_text(&format!("spec: {{containers: [{{{probes}}}]}}"));
        let no_liveness = query("livenessProbe: null, readinessProbe: {httpGet: {path: /readyz}}");
        assert_eq!(no_liveness.as_deref(), Ok("?grace=30&left_alone_after=30"));
        let no_readiness =
            query("readinessProbe: null, startupProbe: {httpGet: {path: /startupz}}");
        assert_eq!(no_readiness.as_deref(), Ok("?grace=30"));
    }
}
