//! Reads the Kubernetes manifest.

use yaml_rust2::{Yaml, YamlLoader};

use super::read;

pub(crate) fn manifests() -> Vec<Yaml> {
    YamlLoader::load_from_str(&read("ops/operate/deploy/kubernetes.yaml")).expect("it is YAML")
}

pub(crate) fn of_kind<'a>(manifests: &'a [Yaml], kind: &str) -> &'a Yaml {
    let found = manifests
        .iter()
        .find(|manifest| manifest["kind"].as_str() == Some(kind));
    found.unwrap_or_else(|| panic!("there is no {kind}"))
}
