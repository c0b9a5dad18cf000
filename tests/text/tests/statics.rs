//! Checks that the statics of the libraries cannot make a simulation depend on other tests.
//!
//! A simulation treats a locked `Mutex` as held by one of its own threads, and lets virtual time
//! pass. A static that draws a seed takes a random number only from the first run that uses it. Both
//! kinds must therefore be a `PerProcess`.

use std::fs;
use std::path::Path;

use crate::manual::{crates, read, root};

/// The statics that a simulated process never uses, and one that is a task-local.
const EXEMPT: [&str; 7] = [
    "app/src/tables/quarantine/abort.rs: SLOTS",
    "app/src/tables/quarantine/growth.rs: IS_STARTED",
    "state/persistence/src/pool/lane.rs: LANES",
    "state/persistence/src/pool/timer.rs: TIMERS",
    "state/postgres/src/error.rs: LOGGED",
    "supervisor/src/run/mod.rs: BEGUN",
    "supervisor/src/run/signal.rs: FIRST",
];

/// Returns the names of the statics in `code` that have a mutex or a seed, and are not per process.
fn shared_statics(code: &str) -> Vec<&str> {
    let definitions = code.split("static ").skip(1);
    let shared = definitions.filter_map(|definition| {
        let (name, rest) = definition.split_once(':')?;
        let statement = rest.split(";\n").next()?;

        // The word also ends a lifetime, and occurs in comments.
        let is_static = name.chars().all(|c| c.is_ascii_uppercase() || c == '_');
        let has_state = statement.contains("Mutex") || statement.contains("fresh_seed");
        (is_static && has_state && !statement.contains("PerProcess")).then_some(name)
    });
    shared.collect()
}

fn search(directory: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(root().join(directory)).unwrap() {
        let path = directory.join(entry.unwrap().file_name());
        if root().join(&path).is_dir() {
            search(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let file = path.display().to_string().replace('\\', "/");
            let code = read(root().join(&path));
            let described = |name| format!("{file}: {name}");
            found.extend(shared_statics(&code).into_iter().map(described));
        }
    }
}

#[test]
fn statics_with_a_mutex_or_a_seed_are_per_process() {
    let mut found = Vec::new();
    for directory in crates() {
        search(&Path::new(&directory).join("src"), &mut found);
    }
    found.sort();
    assert_eq!(found, EXEMPT);
}
