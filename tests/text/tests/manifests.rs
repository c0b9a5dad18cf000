//! Checks the versions and features that the manifests select.

use std::collections::BTreeSet;
use std::process::Command;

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
    let page = include_str!("../../../docs/reference/compatibility.md");
    let mut releases = 0;
    for entry in std::fs::read_dir(root().join("tests/released")).unwrap() {
        let entry = entry.unwrap();
        if !entry.path().join("programs").is_dir() {
            continue;
        }
        let released = entry.file_name().into_string().unwrap();
        let commit = read(entry.path().join("commit"));
        let row = format!("| {released} | `{}` | ", commit.trim());
        assert!(page.contains(&row), "compatibility.md lacks {row}");
        assert!(
            numbers(env!("CARGO_PKG_VERSION")) > numbers(&released),
            "{released}"
        );
        releases += 1;
    }
    assert!(releases >= 5);
}

/// Returns the lines of `cargo tree`, which has each package of a build with its features.
fn tree(arguments: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--prefix=none", "--format={p} [{f}]"])
        .args(arguments)
        .current_dir(root())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines
        .map(|line| line.trim_end_matches(" (*)").to_owned())
        .collect()
}

/// Returns the arguments with which `cargo test-rest` selects its packages.
fn rest() -> Vec<&'static str> {
    let config = include_str!("../../../.cargo/config.toml");
    let alias = config.split_once("test-rest = [").unwrap().1;
    let arguments = alias.split(']').next().unwrap().split('"');
    arguments.filter(|text| text.starts_with("--")).collect()
}

#[test]
fn each_package_is_tested_by_one_command() {
    let roots = |selection: &[&str]| -> BTreeSet<String> {
        let lines = tree(&[selection, &["--depth=0"]].concat());
        let names = lines.iter().map(|line| package_of(line));
        names.map(str::to_owned).collect()
    };
    let end_to_end = [
        "-ptreewarden-tests",
        "-ptreewarden-gamedays",
        "-ptreewarden-growth",
    ];
    let mut tested: Vec<_> = [&[][..], &rest(), &end_to_end]
        .into_iter()
        .flat_map(roots)
        .collect();
    tested.sort();
    assert_eq!(
        tested,
        roots(&["--workspace"]).into_iter().collect::<Vec<_>>()
    );
}

/// Returns the name of the package in a line of [`tree`].
fn package_of(line: &str) -> &str {
    line.split(' ').next().unwrap()
}

#[test]
fn cargo_test_builds_nothing_of_the_durable_layer() {
    let durable = ["app", "consensus", "entities", "persistence", "postgres"];
    let built = tree(&[]);
    for name in durable.map(|name| format!("treewarden-{name}")) {
        assert!(built.iter().all(|line| package_of(line) != name), "{name}");
    }
}

/// No other command runs the tests of these crates, so a test behind a missing feature would never
/// run.
#[test]
fn cargo_test_enables_all_features_of_the_crates_that_it_tests() {
    let roots = tree(&["--depth=0"]);
    let tested: BTreeSet<_> = roots.iter().map(|line| package_of(line)).collect();
    let built = tree(&[]);
    let whole = tree(&["--workspace"]);
    let missing: Vec<_> = whole
        .difference(&built)
        .filter(|line| tested.contains(package_of(line)))
        .collect();
    assert!(
        missing.is_empty(),
        "add these features to tests/plain/Cargo.toml: {missing:#?}"
    );
}

#[test]
fn other_test_commands_share_one_build() {
    let whole = tree(&["--workspace"]);
    for selection in [vec!["-ptreewarden-app-tests"], rest()] {
        let part = tree(&selection);
        let differing: Vec<_> = part.difference(&whole).collect();
        assert!(
            differing.is_empty(),
            "other tests enable more features of these; add those to tests/book/Cargo.toml: {differing:#?}"
        );
    }
}

#[test]
fn demonstrations_build_only_what_they_use() {
    let test_only = ["simulation", "skewed-clocks", "etcd", "wordcount"];
    for (package, unused) in [
        ("hello", "treewarden-operate"),
        ("basics", "treewarden-cluster"),
        ("service", "treewarden-persistence"),
        ("chat", "treewarden-app"),
        ("chat", "treewarden-consensus"),
        ("game", "treewarden-consensus"),
        ("auction", "treewarden-consensus"),
        ("counter", "object_store"),
    ] {
        for line in tree(&["--edges=no-dev", "--package", package]) {
            // The directory of the checkout can contain any word.
            let name = package_of(&line);
            let features = line.rsplit('[').next().unwrap();
            let is_used = |word: &&str| name.contains(word) || features.contains(word);
            assert!(
                name != unused && !test_only.iter().any(is_used),
                "{package} builds {line}"
            );
        }
    }
}

#[test]
fn tests_do_not_instrument_tokio() {
    let tested = tree(&["--workspace"]);
    let tokio: Vec<_> = tested
        .iter()
        .filter(|line| line.starts_with("tokio v"))
        .collect();
    assert!(
        !tokio.is_empty() && tokio.iter().all(|line| !line.contains("tracing")),
        "{tokio:?}"
    );
}
