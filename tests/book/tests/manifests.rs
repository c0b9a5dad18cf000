//! Checks the versions and features that the manifests select.

use std::collections::BTreeSet;
use std::process::Command;

use treewarden_test_support::repository;

/// Returns the name and version of each pre-release in the lock file.
fn locked_prereleases() -> impl Iterator<Item = (&'static str, &'static str)> {
    let packages = include_str!("../../../Cargo.lock").split("[[package]]");
    packages.skip(1).filter_map(|package| {
        let mut quoted = package.split('"').skip(1).step_by(2);
        let (name, version) = (quoted.next().unwrap(), quoted.next().unwrap());
        let without_build = version.split('+').next().unwrap();
        without_build.contains('-').then_some((name, version))
    })
}

/// Users build their programs without our lock file. Cargo treats `1.0.0` as compatible with
/// `1.0.0-alpha`, although their APIs may differ.
#[test]
fn no_dependency_is_a_prerelease() {
    assert_eq!(Vec::from_iter(locked_prereleases()), []);
}

/// Returns each package of the default members' build with its features, for these kinds of
/// dependencies.
fn features(edges: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--prefix=none", "--format={p} [{f}]"])
        .args(["--edges", edges])
        .current_dir(repository())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().map(|line| line.trim_end_matches(" (*)"));
    lines.map(str::to_owned).collect()
}

#[test]
fn build_and_tests_share_their_features() {
    let (built, tested) = (features("no-dev"), features("normal,build,dev"));
    let differing = built.difference(&tested).collect::<Vec<_>>();
    assert!(
        differing.is_empty(),
        "the tests enable more features of these; add those to tests/book/Cargo.toml: {differing:#?}"
    );
}

#[test]
fn tests_do_not_instrument_tokio() {
    let tested = features("normal,build,dev");
    let tokio: Vec<_> = tested
        .iter()
        .filter(|it| it.starts_with("tokio v"))
        .collect();
    assert!(
        !tokio.is_empty() && tokio.iter().all(|it| !it.contains("tracing")),
        "{tokio:?}"
    );
}
