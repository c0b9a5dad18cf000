//! What a manifest of Kubernetes says of the process that is audited: how long it has to end, and when its probes kill it.
//!
//! Of a file with several workloads, the first counts whose probes ask what a service on Treewarden answers.

use std::path::Path;

use treewarden_base::text;
use yaml_rust2::{Yaml, YamlLoader};

/// What Kubernetes does when the manifest says nothing, in seconds and attempts.
const GRACE: i64 = 30;
const PERIOD: i64 = 10;
const FAILURES: i64 = 3;

/// As a query for the service, which judges it with the rest.
pub(super) fn query(file: &Path) -> Result<String, String> {
    let named = |why: String| format!("{}: {why}", file.display());
    let text = text::read(file).map_err(|error| named(format!("it cannot be read: {error}")))?;
    of_text(&text).map_err(named)
}

fn of_text(text: &str) -> Result<String, String> {
    let documents = YamlLoader::load_from_str(text).map_err(|error| {
        let (line, what) = (error.marker().line(), error.info());
        format!("line {line}: {what}")
    })?;
    let pods = documents.iter().filter_map(pod);
    let found = pods.flat_map(|pod| {
        let containers = pod["containers"].as_vec().into_iter().flatten();
        containers.map(move |container| (pod, container))
    });
    let (pod, container) = found
        .into_iter()
        .find(|(_, container)| is_ours(container))
        .ok_or(
            "no container in it has a probe for /livez, /startupz or /readyz; pass the file with this service's workload",
        )?;
    let (liveness, readiness) = (&container["livenessProbe"], &container["readinessProbe"]);
    let number = |value: &Yaml, usual: i64| value.as_i64().unwrap_or(usual);
    let patience = |probe: &Yaml| {
        number(&probe["periodSeconds"], PERIOD) * number(&probe["failureThreshold"], FAILURES)
    };
    let grace = number(&pod["terminationGracePeriodSeconds"], GRACE);
    let mut query = format!("?grace={grace}");
    if !liveness.is_badvalue() {
        query += &format!("&killed_after={}", patience(liveness));
        let is_unready = path(liveness) == Some("/readyz");
        query += &format!("&killed_unready={is_unready}");
    }
    if !readiness.is_badvalue() {
        query += &format!("&left_alone_after={}", patience(readiness));
    }
    Ok(query)
}

/// The specification of the pods of a workload, or of a pod.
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
    fn the_workload_with_our_probes_counts_and_what_it_leaves_out_is_as_in_kubernetes() {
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
    fn what_is_no_manifest_of_ours_is_told_with_its_line() {
        for (text, why) in [
            ("a: [", "line 2"),
            ("", "no container in it"),
            ("spec: {containers: []}", "no container in it"),
        ] {
            let error = of_text(text).expect_err(text);
            assert!(error.contains(why), "{error}");
        }
    }
}
