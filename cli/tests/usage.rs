//! The command line itself: help, suggestions, generated files and secrets in errors.

use std::fs;

use treewarden_test_support::{TempDir, temp_dir};

use crate::common::{self, path_in, said};

fn run_in(directory: &TempDir, args: &[&str]) -> (String, Option<i32>) {
    let output = common::command().args(args).current_dir(directory).output();
    said(&output.expect("the command starts"))
}

fn run(args: &[&str]) -> (String, Option<i32>) {
    run_in(&temp_dir(), args)
}

/// Returns the first line of a command's help.
fn summary(words: &[&str]) -> String {
    let (help, code) = run(&[words, &["--help"]].concat());
    assert_eq!(code, Some(0), "{help}");
    help.lines().next().unwrap().trim_end().to_owned()
}

/// Appends a section for each command, with a list of its subcommands.
fn document(program: &clap::Command, page: &mut String) {
    for command in program.get_subcommands() {
        let name = command.get_name();
        *page += &format!("\n## treewarden {name}\n\n{}.\n", summary(&[name]));
        if command.has_subcommands() {
            page.push('\n');
        }
        for subcommand in command.get_subcommands() {
            let verb = subcommand.get_name();
            *page += &format!("- `{verb}`: {}.\n", summary(&[name, verb]));
        }
    }
}

#[test]
fn the_reference_page_lists_every_command() {
    const MARKER: &str = "<!-- The rest of this page is generated; see CONTRIBUTING.md. -->\n";
    treewarden_cli::definition().debug_assert();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/cli.md");
    let page = fs::read_to_string(path).unwrap();
    let (introduction, _) = page.split_once(MARKER).expect("the page has the marker");
    let mut expected = format!("{introduction}{MARKER}");
    document(&treewarden_cli::definition(), &mut expected);
    if std::env::var_os("TREEWARDEN_UPDATE_DOCS").is_some() {
        return fs::write(path, expected).unwrap();
    }
    assert!(
        page == expected,
        "docs/reference/cli.md is out of date; run this test with TREEWARDEN_UPDATE_DOCS=1"
    );
}

#[test]
fn a_typo_gets_a_short_suggestion() {
    for (args, suggestion) in [
        (&["stroe"][..], "'store'"),
        (&["store", "bakup"], "'backup'"),
        (&["top", "--onse"], "'--once'"),
    ] {
        let (text, code) = run(args);
        assert!(
            text.contains(suggestion) && text.lines().count() < 10,
            "{text}"
        );
        assert_eq!(code, Some(2));
    }
    let (text, code) = run(&[]);
    assert!(
        text.contains("missing subcommand") && code == Some(2),
        "{text}"
    );
}

#[test]
fn the_version_completions_and_man_pages_are_generated() {
    let version = format!("treewarden {}\n", env!("CARGO_PKG_VERSION"));
    assert_eq!(run(&["--version"]), (version, Some(0)));
    for shell in ["bash", "zsh", "fish"] {
        let (script, code) = run(&["completions", shell]);
        assert!(script.contains("scratch") && code == Some(0), "{shell}");
    }
    assert!(run(&["man"]).0.contains(".TH treewarden 1"));
    let directory = temp_dir();
    assert_eq!(run_in(&directory, &["man", "--dir", "man1"]).1, Some(0));
    let page = fs::read_to_string(path_in(&directory, "man1/treewarden-store-drill.1"));
    assert!(page.unwrap().contains("scratch"));
}

#[test]
fn options_may_repeat_precede_the_verb_and_start_with_a_hyphen() {
    for (args, reached) in [
        (
            &["store", "--json", "--json", "info", "none"][..],
            "none: No such file",
        ),
        (
            &[
                "store",
                "dump",
                "none",
                "--journal",
                "-a",
                "--limit=1",
                "--limit=2",
            ],
            "none: No such file",
        ),
        (
            &["voters", "--dir", "x", "--dir", "-y", "status"],
            "no voter runs",
        ),
        (
            &["voters", "--i-lost-the-majority", "recover", "--dir", "."],
            "no voter that has ever voted",
        ),
        (
            &["chaos", "--fast", "2", "check", "none", "--times", "1"],
            "none: No such file",
        ),
    ] {
        let (text, _) = run(args);
        assert!(text.contains(reached), "{args:?}: {text}");
    }
}

#[test]
fn no_error_shows_the_password_of_a_url() {
    for url in [
        "https://app:s3cret@127.0.0.1:1/",
        "postgres://app:s3cret,\"s3cret/@s3cret@127.0.0.1:1/shop",
        "postgres://127.0.0.1:1/shop?password=s3cret",
    ] {
        for args in [
            &[url][..],
            &["top", "--once", url],
            &["audit", "--at", url],
            &["act", "--at", url],
            &["entities", "a", "b", url],
            &["chaos", "stop", "--at", url],
            &["chaos", "check", url],
            &["check", url],
            &["member", "--seed", url],
            &["voters", "status", "--dir", url],
            &["store", url],
            &["store", "backup", "data", url],
            &["store", "restore", "a", "b", "--to", url],
        ] {
            let (text, code) = run(args);
            assert!(!text.contains("s3cret"), "{args:?}: {text}");
            assert_eq!(code, Some(2), "{args:?}: {text}");
        }
    }
}
