//! The program counts on a cluster of three, as the README says.
#![cfg(target_os = "linux")]

use treewarden_test_support::http::fetch;
use treewarden_test_support::run::Run;
use treewarden_test_support::{built, free_port, temp_dir};

#[test]
fn cluster_of_three_counts_through_each_node() {
    let dir = temp_dir();
    let port = free_port().to_string();
    let command = built("treewarden");
    let counter = env!("CARGO_BIN_EXE_counter_node");
    // Unoptimized nodes on a busy machine would keep losing sessions of the default length.
    let arguments = ["TREEWARDEN__SESSION=30s", &command, "dev", "--nodes", "3"];
    let place = ["--port", &port, "--dir", dir.path().to_str().unwrap()];
    let mut dev = Run::start("env", [&arguments[..], &place, &["--", counter]].concat());
    let ports = [(); 3].map(|()| {
        let row = dev.line_with(" starting  ");
        let port = row.split([' ', ':']).find_map(|word| word.parse().ok());
        port.expect(&row)
    });
    dev.line_with("all 3 nodes are ready");
    let totals = ports.map(|port| fetch(port, "POST /counters/alice"));
    assert_eq!(totals, ["1", "2", "3"]);
    dev.signal("INT");
    dev.finish();
}
