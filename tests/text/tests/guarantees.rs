//! Every promise in tests/guarantees names a test, and every test that it names exists.

use std::{fs, path::Path};

/// Returns a page's test references (`file::name` or `module::..::name`), each with the directories
/// that its section lists.
fn promised_tests(page: &str) -> Vec<(Vec<String>, String)> {
    let mut folders: Vec<String> = Vec::new();
    let mut found = Vec::new();
    for line in page.lines() {
        if line.starts_with("Tests in: ") {
            folders = code_spans(line);
        } else if line.starts_with('|') {
            for span in code_spans(line.rsplit('|').nth(1).unwrap_or("")) {
                found.push((folders.clone(), span));
            }
        }
    }
    found
}

fn code_spans(text: &str) -> Vec<String> {
    text.split('`')
        .skip(1)
        .step_by(2)
        .map(str::to_owned)
        .collect()
}

/// Whether `folder/file.rs`, or a file anywhere below `folder/file/`, has the test.
fn has_test(folder: &str, test: &str) -> bool {
    let Some((file, name)) = test.split_once("::") else {
        return false;
    };
    let name = name.rsplit("::").next().unwrap_or(name);
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let file = root.join(folder).join(file);
    let mut source = fs::read_to_string(file.with_extension("rs")).unwrap_or_default();
    read_all(&file, &mut source);
    source.contains(&format!("fn {name}("))
}

fn read_all(folder: &Path, into: &mut String) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            read_all(&path, into);
        } else {
            *into += &fs::read_to_string(path).unwrap_or_default();
        }
    }
}

#[test]
fn every_promise_names_a_test_that_exists() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/guarantees");
    let mut pages = String::new();
    read_all(&dir, &mut pages);
    let promised = promised_tests(&pages);
    assert!(promised.len() > 20, "the page was read: {}", promised.len());
    let missing: Vec<_> = promised
        .into_iter()
        .filter(|(folders, test)| !folders.iter().any(|folder| has_test(folder, test)))
        .collect();
    assert!(missing.is_empty(), "no such tests: {missing:#?}");
}

/// Returns the test files of a crate that neither `all.rs` nor its manifest includes.
fn forgotten_tests(manifest: &Path) -> Vec<String> {
    let text = fs::read_to_string(manifest).unwrap_or_default();
    if !text.contains("autotests = false") {
        return Vec::new();
    }
    let tests = manifest.with_file_name("tests");
    let all = fs::read_to_string(tests.join("all.rs")).unwrap();
    let names = fs::read_dir(&tests)
        .unwrap()
        .flatten()
        .map(|entry| entry.path());
    // A directory without tests is a helper, which any file may declare.
    let has_tests = |dir: &Path| {
        let mut source = String::new();
        read_all(dir, &mut source);
        source.contains("#[test]") || source.contains("#[tokio::test")
    };
    let is_test = |path: &std::path::PathBuf| {
        path.extension().is_some_and(|is| is == "rs")
            || ["main.rs", "mod.rs"]
                .iter()
                .any(|root| path.join(root).exists())
                && has_tests(path)
    };
    let names = names.filter(is_test);
    let names = names.map(|path| path.file_stem().unwrap().to_str().unwrap().to_owned());
    let has = |name: &str| {
        all.contains(&format!("mod {name};"))
            || name == "all"
            || text.contains(&format!("name = \"{name}\""))
    };
    let forgotten = names.filter(|name| !has(name));
    forgotten
        .map(|name| format!("{}/{name}", tests.display()))
        .collect()
}

#[test]
fn every_file_of_tests_is_run() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let workspace = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let members = workspace.split_once("members = [").unwrap().1;
    let members = members.split(']').next().unwrap().split('"');
    let members: Vec<_> = members.skip(1).step_by(2).collect();
    assert!(members.len() > 10, "the members were read: {members:?}");
    let manifests = members
        .iter()
        .map(|member| root.join(member).join("Cargo.toml"));
    let forgotten: Vec<_> = manifests.flat_map(|path| forgotten_tests(&path)).collect();
    assert!(
        forgotten.is_empty(),
        "neither in all.rs nor in Cargo.toml: {forgotten:#?}"
    );
}

#[test]
fn only_end_to_end_tests_can_be_skipped() {
    let root = crate::manual::root();
    let workspace = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let members = workspace.split_once("members = [").unwrap().1;
    let members = members
        .split(']')
        .next()
        .unwrap()
        .split('"')
        .skip(1)
        .step_by(2);
    // The test of `loyalty` needs a feature, so it is in no tier that needs only Rust.
    let exempt = [
        "examples/gamedays",
        "examples/rooms",
        "examples/loyalty",
        "tests/book",
        "tests/e2e",
        "tests/growth",
        "tests/support",
        // This check names what it searches for.
        "tests/text",
    ];
    for member in members.filter(|member| !exempt.contains(member)) {
        let mut source = String::new();
        read_all(&root.join(member).join("src"), &mut source);
        read_all(&root.join(member).join("tests"), &mut source);
        if member == "tests/app" {
            source += &fs::read_to_string(root.join("tests/app/quick.rs")).unwrap();
            read_all(&root.join("tests/app/fixtures"), &mut source);
            read_all(&root.join("tests/app/full"), &mut source);
        }

        for statement in source.split("treewarden_test_support::").skip(1) {
            let path = statement.split([';', '(']).next().unwrap();
            let mut names = path.split(|c: char| !c.is_alphanumeric() && c != '_');
            let needs =
                names.find(|name| ["skip", "program", "postgres", "browser"].contains(name));
            assert_eq!(
                needs, None,
                "move this test of {member} to the end-to-end tests"
            );
        }
    }
}
