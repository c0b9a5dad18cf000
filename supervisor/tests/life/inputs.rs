//! Checks that each public operation and setting is an input of the model, or is listed here.

use std::fs;
use std::path::Path;

/// The files that define supervisors, children, trees and pools.
const API: &str = "spec/child.rs spec/supervisor.rs child/mod.rs siblings/mod.rs spawn/mod.rs \
    spawn/server.rs tree/mod.rs tree/plan.rs tree/start.rs tree/token.rs pool/mod.rs \
    pool/partition.rs pool/autoscale.rs policy/need.rs policy/recycle.rs";

/// Functions that the model does not call, with the reason.
const LEFT_OUT: &[(&str, &str)] = &[
    (
        "blocking process process_memory handler_budget",
        "threads and processes do not run in virtual time",
    ),
    (
        "ractor",
        "it needs a build of its own; see `tests/ractor.rs`",
    ),
    ("custom", "the supervisor treats it like the built-in kinds"),
    ("keeping", "it is `actor` with a factory that `kept` tests"),
    (
        "instance start_actor",
        "they add a temporary `actor_or_ignore`",
    ),
    ("launch", "`start` calls it"),
    (
        "launch_owned",
        "it differs from `launch` only beside other roots; see `tests/shutdown.rs`",
    ),
    ("cancellation_token", "`spawned_with_token` calls it"),
    ("memory", "the machine treats it like `messages`"),
    ("id path root_path key spec", "they only return a field"),
    (
        "without_default_drain always_drain",
        "they only choose when `drain` applies; see `tests/defaults.rs`",
    ),
    ("with_spec", "only for the tests of the machine"),
];

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn every_public_function_is_an_input_or_has_a_reason() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let files = fs::read_dir(root.join("tests/life")).unwrap();
    let model: String = files.map(|file| read(&file.unwrap().path())).collect();
    let is_left_out = |name| {
        LEFT_OUT
            .iter()
            .any(|(names, _)| names.split(' ').any(|other| other == name))
    };

    let mut missing = Vec::new();
    let sources: Vec<_> = API
        .split(' ')
        .map(|file| read(&root.join("src").join(file)))
        .collect();
    for line in sources.iter().flat_map(|source| source.lines()) {
        let line = line.trim_start();
        let Some(signature) = line
            .strip_prefix("pub fn ")
            .or(line.strip_prefix("pub async fn "))
        else {
            continue;
        };
        let name = signature.split(['(', '<']).next().unwrap();
        let calls = [
            format!(".{name}("),
            format!("::{name}("),
            format!(".{name}::<"),
        ];
        if !calls.iter().any(|call| model.contains(call)) && !is_left_out(name) {
            missing.push(name);
        }
    }
    assert!(missing.is_empty(), "add these to the model: {missing:?}");
}
