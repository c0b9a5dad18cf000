//! Checks the packages and features that each command builds.
//!
//! Cargo downloads the dependencies of the whole workspace to answer these questions. A plain
//! `cargo test` therefore leaves this program out, and `.ci/run` enables its feature.

use std::collections::BTreeSet;
use std::process::Command;

/// Returns the lines of `cargo tree`, which has each package of a build with its features.
fn tree(arguments: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--locked", "--prefix=none", "--format={p} [{f}]"])
        .args(arguments)
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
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
        "-prooms",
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
    let test_only = ["simulation", "skewed-clocks", "etcd"];
    for (package, unused) in [
        ("hello", "treewarden-operate"),
        ("basics", "treewarden-cluster"),
        ("adopting", "treewarden-cluster"),
        ("service", "treewarden-persistence"),
        ("chat", "treewarden-app"),
        ("chat", "treewarden-consensus"),
        ("game", "treewarden-consensus"),
        ("wordcount", "treewarden-consensus"),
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
