//! Runs a scenario at two sizes under valgrind, and compares the instructions of each function.
//!
//! Counts of polls or allocations miss a plain scan, and times depend on the machine. The total
//! number of instructions would reveal a scan only at large sizes, because the other work for a
//! member takes far longer than one step of the scan. The count of a single function reveals it at
//! a small size, and also names the cause.

use std::collections::HashMap;
use std::process::Command;

use tokio::runtime::Builder;

const SMALL: u64 = 200;
const LARGE: u64 = 4 * SMALL;

/// Linear work grows by a factor of 4, sorting by about 5, and quadratic work by 16. A scan
/// that has a bound, such as the number of shards, can reach 11 before it levels off.
const GROWTH_MAX: u64 = 12;

/// A function with fewer instructions cannot have visited even every tenth pair of members. It may
/// grow faster because it first runs at some size, for example when a table is full.
const INSTRUCTIONS_MIN: u64 = LARGE * LARGE / 2;

/// The variable that makes a test run its scenario at this size, instead of measuring it.
const SIZE: &str = "TREEWARDEN_POPULATION";

/// Defines a test for each of these scenarios, which are functions `async fn(size: usize)`.
macro_rules! linear {
    ($($scenario:ident),* $(,)?) => {
        mod is_linear {
            $(#[test]
            fn $scenario() {
                let test = concat!(module_path!(), "::", stringify!($scenario));
                let functions = crate::meter::superlinear_functions(test, super::$scenario);
                assert!(functions.is_empty(), "these grow too fast:\n{}", functions.join("\n"));
            })*
        }
    };
}
pub(crate) use linear;

/// Returns a line for each function whose cost grows too fast. `test` is the caller's full path.
pub(crate) fn superlinear_functions(test: &str, scenario: impl AsyncFn(usize)) -> Vec<String> {
    if let Ok(size) = std::env::var(SIZE) {
        let mut runtime = Builder::new_current_thread();
        let runtime = runtime.enable_all().start_paused(true).build().unwrap();
        runtime.block_on(scenario(size.parse().expect("the size is a number")));
        return Vec::new();
    }
    if treewarden_test_support::program("valgrind", "valgrind").is_none() {
        return Vec::new();
    }

    let small = instructions_by_function(test, SMALL);
    let mut large: Vec<_> = instructions_by_function(test, LARGE).into_iter().collect();
    large.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let lines = large.into_iter().filter_map(|(function, after)| {
        let before = small.get(&function).copied().unwrap_or(0);
        let is_superlinear = after >= INSTRUCTIONS_MIN && after > GROWTH_MAX * before;
        is_superlinear.then(|| format!("{before:>10} -> {after:>10} instructions in {function}"))
    });
    lines.collect()
}

/// Runs a test of this program under cachegrind, with a population of `size`.
fn instructions_by_function(test: &str, size: u64) -> HashMap<String, u64> {
    let (_crate, test) = test.split_once("::").unwrap();
    let profile = tempfile::NamedTempFile::new().unwrap();
    let output = Command::new("valgrind")
        .args(["--quiet", "--tool=cachegrind", "--cache-sim=no"])
        .arg(format!(
            "--cachegrind-out-file={}",
            profile.path().display()
        ))
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", test])
        .env(SIZE, size.to_string())
        .env("RUST_BACKTRACE", "0")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(text.contains("ok. 1 passed"), "with {size} members: {text}");

    // A line `fn=NAME` is followed by a line `NUMBER COUNT` for each line of its source.
    let mut counts = HashMap::new();
    let mut function = "";
    let profile = std::fs::read_to_string(profile.path()).unwrap();
    for line in profile.lines() {
        if let Some(name) = line.strip_prefix("fn=") {
            function = name;
        } else if line.starts_with(|first: char| first.is_ascii_digit()) {
            let count: u64 = line.split(' ').nth(1).unwrap().parse().unwrap();
            *counts.entry(function.to_owned()).or_default() += count;
        }
    }
    counts
}

#[test]
fn scan_for_each_member_is_detected() {
    let test = concat!(module_path!(), "::scan_for_each_member_is_detected");
    let functions = superlinear_functions(test, async |size| {
        let members: Vec<_> = (0..size).collect();
        for wanted in 0..size {
            assert!(members.iter().any(|member| *member + 1 > wanted));
        }
    });
    let is_measured = std::env::var_os(SIZE).is_none()
        && treewarden_test_support::program("valgrind", "valgrind").is_some();
    assert_eq!(!functions.is_empty(), is_measured);
}
