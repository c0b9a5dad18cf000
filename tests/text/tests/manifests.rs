//! Checks the versions that the manifests select.

use crate::manual::{read, root};

/// Returns the name and version of each pre-release in the lock file.
fn locked_prereleases() -> impl Iterator<Item = (&'static str, &'static str)> {
    let packages = include_str!("../../../Cargo.lock").split("[[package]]");
    packages.skip(1).filter_map(|package| {
        let mut quoted = package.split('"').skip(1).step_by(2);
        let name = quoted.next().unwrap();
        let version = quoted.next().unwrap();
        let without_build = version.split('+').next().unwrap();
        without_build.contains('-').then_some((name, version))
    })
}

/// Users build their programs without our lock file. Cargo treats `1.0.0` as compatible with
/// `1.0.0-alpha`, although their APIs may differ.
#[test]
fn no_dependency_is_a_prerelease() {
    assert_eq!(locked_prereleases().collect::<Vec<_>>(), []);
}

#[test]
fn version_is_above_that_of_every_recorded_release() {
    let numbers = |version: &str| -> Vec<u32> {
        let parts = version.split('.');
        parts.map(|part| part.parse().unwrap()).collect()
    };
    let page = include_str!("../../released/README.md");
    let mut releases = 0;
    for entry in std::fs::read_dir(root().join("tests/released")).unwrap() {
        let entry = entry.unwrap();
        if !entry.path().is_dir() {
            continue;
        }
        let released = entry.file_name().into_string().unwrap();
        let commit = read(entry.path().join("commit"));
        let row = format!("| {released} | `{}` | ", commit.trim());
        assert!(page.contains(&row), "tests/released/README.md lacks {row}");
        assert!(
            numbers(env!("CARGO_PKG_VERSION")) > numbers(&released),
            "{released}"
        );
        releases += 1;
    }
    assert!(releases >= 8);
}
