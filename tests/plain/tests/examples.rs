//! Each short program of `examples/` prints the output that its header shows.
//!
//! The programs are modules here, because a binary for each would compile the generic code again.

use std::{cell::RefCell, sync::mpsc, thread, time::Duration};

use treewarden::prelude::Failure;

thread_local! {
    /// The lines that the program has printed. Each program runs on one thread.
    static PRINTED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Replaces the standard macro in the modules below.
macro_rules! println {
    ($($argument:tt)*) => {
        crate::examples::record(format!($($argument)*))
    };
}

#[path = "../../../examples/backpressure.rs"]
mod backpressure;
#[path = "../../../examples/bulkheads.rs"]
mod bulkheads;
#[path = "../../../examples/embedding.rs"]
mod embedding;
#[path = "../../../examples/gossip.rs"]
mod gossip;
#[path = "../../../examples/one_for_all.rs"]
mod one_for_all;
#[path = "../../../examples/one_for_one.rs"]
mod one_for_one;

fn record(line: String) {
    PRINTED.with_borrow_mut(|printed| printed.push(line));
}

/// Runs a program, and compares its output with the lines after the command in its header.
#[track_caller]
fn check(name: &str, main: fn() -> Result<(), Failure>) {
    let path = format!("{}/../../examples/{name}.rs", env!("CARGO_MANIFEST_DIR"));
    let source = std::fs::read_to_string(path).unwrap();
    let command = format!("$ cargo run -p basics --example {name}");
    let header = source.lines().filter_map(|line| line.strip_prefix("//! "));
    let after_command = header
        .skip_while(|line| !line.starts_with(&command))
        .skip(1);
    let shown: Vec<_> = after_command.take_while(|line| *line != "```").collect();
    assert!(!shown.is_empty(), "the header shows no output");

    let (finished, outcome) = mpsc::channel();
    thread::spawn(move || finished.send(main().map(|()| PRINTED.take())).is_ok());
    let outcome = outcome.recv_timeout(Duration::from_secs(120));
    assert_eq!(outcome.expect("the program exits").unwrap(), shown);
}

#[test]
fn one_for_one_leaves_the_sibling_running() {
    check("one_for_one", one_for_one::main);
}

#[test]
fn one_for_all_restarts_the_index_with_its_log() {
    check("one_for_all", one_for_all::main);
}

#[test]
fn backpressure_makes_the_sender_wait() {
    check("backpressure", backpressure::main);
}

#[test]
fn bulkhead_keeps_connections_for_payments() {
    check("bulkheads", bulkheads::main);
}

#[test]
fn embedded_tree_restarts_a_plain_loop() {
    check("embedding", embedding::main);
}

#[test]
fn gossip_finds_members_and_detects_a_crash() {
    check("gossip", gossip::main);
}
