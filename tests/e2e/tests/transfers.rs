//! Nodes as real processes with durable state, using the accounts of the example `transfers`.

use std::process::Command;
use std::time::Duration;

use transfers::nodes::{self, Nodes};
use transfers::{Outcome, account, node};
use treewarden_test_support::{TempDir, soak, temp_dir, until_blocking};

/// Holds the arguments of a node, whose process is this test binary.
const NODE: &str = "TREEWARDEN_TEST_NODE";
const ACCOUNTS: u64 = 30;
/// Unoptimized nodes on a busy machine would keep losing sessions of the default length.
const SESSION: Duration = Duration::from_secs(10);

fn program(args: &[String]) -> Outcome<Command> {
    let mut program = Command::new(std::env::current_exe()?);
    program.args([
        "--exact",
        "transfers::a_node_of_another_test",
        "--nocapture",
    ]);
    program.env(NODE, args.join("\n"));
    Ok(program)
}

#[test]
fn a_node_of_another_test() {
    // Without the variable, the test harness has started it, and it does nothing.
    if let Ok(args) = std::env::var(NODE) {
        let args: Vec<String> = args.lines().map(str::to_owned).collect();
        node::run(&args, Some(SESSION)).unwrap();
    }
}

/// Starts the first `count` nodes, and the transfers.
fn start(dir: &TempDir, count: usize) -> Nodes {
    let mut nodes = Nodes::new(program, dir.path(), ACCOUNTS).unwrap();
    for name in &nodes::NAMES[..count] {
        nodes.start(name).unwrap();
    }
    assert_eq!(
        nodes.total().unwrap(),
        (ACCOUNTS * account::INITIAL_BALANCE, 0)
    );
    nodes.start_transfers(soak(15, 50)).unwrap();
    until_blocking("a confirmed transfer", || {
        nodes.check_receipts().unwrap() > 0
    });
    nodes
}

#[test]
fn no_confirmed_transfer_is_lost_and_no_money_made_whatever_fails_at_once() {
    let dir = temp_dir();
    let mut nodes = start(&dir, 5);
    if soak(false, true) {
        // The node `a` is a voter, and may be the leader.
        nodes.kill("a").unwrap();
        nodes.drain("d").unwrap();
        nodes.wait_for_all().unwrap();
        println!("callers waited {} ms at most", nodes.slowest().unwrap());
        nodes.start("a").unwrap();
        nodes.start("d").unwrap();
        nodes.wait_for_all().unwrap();
        nodes.start_transfers(50).unwrap();
    }
    // Two voters are left, so the paused node resumes with ranges that other nodes have taken over.
    nodes
        .storm(["d", "e", "c"], Duration::from_secs(1))
        .unwrap();
    nodes.wait_for_all().unwrap();
    nodes.wait_for_replicas().unwrap();
    nodes.black_out().unwrap();
    nodes.stop_transfers().unwrap();
    let (total, transfers) = nodes.total().unwrap();
    assert!((1..=transfers).contains(&(nodes.check_receipts().unwrap() as u64)));
    assert_eq!(total, ACCOUNTS * account::INITIAL_BALANCE);
}
