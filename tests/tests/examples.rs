//! The short examples, run as a user runs them.

use std::{net::TcpStream, thread};

use treewarden_certs::{self as certs, Plan};
use treewarden_test_support::built;
use treewarden_test_support::run::Run;
use treewarden_test_support::{temp_dir, until_blocking};

use treewarden_test_support::http::request;

#[test]
fn macro_example_restarts_its_actor() {
    let output = Run::start(&built("examples/macro"), [""; 0]).finish();
    assert!(output.status.success());
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "incarnation 1 begins at 0\nincarnation 2 begins at 0\n3 in incarnation 2\n"
    );
}

#[test]
fn placed_actors_outlive_the_death_and_the_leave_of_their_nodes() {
    let output = Run::start(&built("examples/placement"), [""; 0]).finish();
    assert!(output.status.success());
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "hello from a, hello from c\n\
         a is gone: hello from b, hello from c\n\
         c is drained, 0 left there: hello from b, hello from d\n"
    );
}

#[test]
fn a_crash_in_the_tree_of_a_web_service_costs_no_request() {
    let mut app = Run::start(&built("examples/embed"), ["127.0.0.1:0"]);
    let line = app.line_with("serving on http://");
    let address = line.trim().rsplit('/').next().unwrap();
    assert!(request(address, "GET /").unwrap().ends_with("visit 1\n"));
    assert!(request(address, "POST /crash").unwrap().contains("202"));
    // The counter was restarted, but the service kept running.
    assert!(request(address, "GET /").unwrap().ends_with("visit 1\n"));
    let tree = request(address, "GET /tree").unwrap();
    assert!(tree.contains("1 restart,"), "{tree}");
}

#[test]
fn sigterm_drains_a_web_service_before_its_tree_stops() {
    let mut app = Run::start(&built("examples/embed"), ["127.0.0.1:0"]);
    let line = app.line_with("serving on http://");
    let address = line.trim().rsplit('/').next().unwrap().to_string();
    let slow = {
        let address = address.clone();
        thread::spawn(move || request(&address, "GET /slow"))
    };
    app.line_with("a slow request begins");
    app.signal("TERM");
    app.line_with("no new requests");
    until_blocking("it takes no new connections", || {
        TcpStream::connect(&address).is_err()
    });
    let answer = slow.join().unwrap().unwrap();
    assert!(answer.ends_with("visit 1\n"), "{answer}");
    let output = app.finish();
    assert!(output.status.success());
    let text = String::from_utf8_lossy(&output.stdout);
    let places: Vec<_> = [
        "all requests are answered",
        "1 visits",
        "the tree ended (shutdown)",
    ]
    .iter()
    .map(|line| {
        text.find(line)
            .unwrap_or_else(|| panic!("{line} in {text}"))
    })
    .collect();
    assert!(places.is_sorted(), "{text}");
}

/// Starts a node on a free port. Returns the process, its address, and the command that it prints
/// for starting the next node.
fn node(arguments: &[&str]) -> (Run, String, String) {
    let all = ["--listen", "127.0.0.1:0"].iter().chain(arguments);
    let mut node = Run::start(&built("examples/node"), all);
    let line = node.line_with(" listens on ");
    let address = line.split([' ', ';']).nth(3).unwrap().to_string();
    let command = node.line_with("cargo run -p treewarden-examples --example node");
    (node, address, command)
}

#[test]
fn two_nodes_that_are_started_by_hand_greet_each_other_and_see_each_other_go() {
    let (mut first, address, command) = node(&["--name", "first"]);
    assert!(command.contains(&format!("--seed {address}")), "{command}");
    let (mut second, ..) = node(&["--name", "second", "--seed", &address]);
    first.line_with("hello first, this is second");
    second.line_with("hello second, this is first");
    second.line_with("greeter [actor] running");
    second.signal("TERM");
    assert!(second.finish().status.success());
    first.line_with(" left");

    let (mut third, ..) = node(&["--name", "third", "--seed", &address]);
    first.line_with("hello first, this is third");
    third.signal("KILL");
    third.wait();
    first.line_with(" is unreachable");
    first.signal("INT");
    assert!(first.finish().status.success());
}

#[test]
fn nodes_with_certificates_greet_each_other_and_the_oldest_calls_the_roll() {
    let scratch = temp_dir();
    let dir = scratch.path().join("certs");
    let plan = Plan {
        dir: dir.clone(),
        cluster: None,
        nodes: vec!["a".into(), "b".into()],
        days: 365,
    };
    certs::write(&plan).unwrap();
    let dir = dir.to_str().unwrap();
    let (mut first, address, _) = node(&["--certs", dir, "--name", "a"]);
    let (mut second, ..) = node(&["--certs", dir, "--name", "b", "--seed", &address]);
    second.line_with("hello b, this is a");
    first.line_with("roll call: a, b");
}

#[test]
fn a_node_that_cannot_be_started_says_why_in_one_line() {
    let (_running, address, _) = node(&[]);
    let check = |arguments: &[&str], expected: &str| {
        let output = Run::start(&built("examples/node"), arguments).finish();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(errors.contains(expected), "{errors}");
        assert_eq!(errors.lines().count(), 1, "{errors}");
    };
    check(&["--listen", &address], "is in use");
    check(&["--listen", "somewhere"], "somewhere");
    check(&["--listen", "0.0.0.0:0"], "not on loopback");
    check(&["--name", "", "--listen", "127.0.0.1:0"], "name");
    check(&["--unknown"], "--unknown");
    check(&["--certs", "nowhere"], "nowhere");
}

#[test]
fn overload_serves_every_checkout_at_ten_times_the_load() {
    let output = Run::start(&built("examples/overload"), [""; 0]).finish();
    assert!(output.status.success());
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(
        printed.contains("Critical: 500 served, 0 refused at once, 0 shed, 0 too late"),
        "{printed}"
    );
}
