//! The README's programs start, and do what it says.

use treewarden_test_support::http::{request, status};
use treewarden_test_support::run::Run;
use treewarden_test_support::{built, free_port, temp_dir, until_blocking};

#[test]
fn hello_counts_on_after_a_crash() {
    let output = Run::start(&built("examples/hello"), [""; 0]).finish();
    assert!(output.status.success());
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "3 in incarnation 2\n"
    );
}

/// Waits for a successful response, and returns its body.
fn fetch(port: u16, method_and_path: &str) -> String {
    let mut response = String::new();
    until_blocking(method_and_path, || {
        response = request(("127.0.0.1", port), method_and_path).unwrap_or_default();
        status(&response) == Some(200)
    });
    response.split_once("\r\n\r\n").unwrap().1.to_owned()
}

#[cfg(target_os = "linux")]
#[test]
fn cluster_of_three_counts_through_each_node() {
    let dir = temp_dir();
    let port = free_port().to_string();
    let command = built("treewarden");
    let counter = built("examples/counter");
    // Unoptimized nodes on a busy machine would keep losing sessions of the default length.
    let arguments = ["TREEWARDEN__SESSION=30s", &command, "dev", "--nodes", "3"];
    let place = ["--port", &port, "--dir", dir.path().to_str().unwrap()];
    let mut dev = Run::start("env", [&arguments[..], &place, &["--", &counter]].concat());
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

#[cfg(target_os = "linux")]
#[test]
fn auction_serves_its_page() {
    let dir = temp_dir();
    let port = free_port();
    let command = [
        format!("TREEWARDEN__DATA_DIR={}", dir.path().display()),
        format!("TREEWARDEN__LISTEN=127.0.0.1:{port}"),
        "TREEWARDEN__OPERATE=127.0.0.1:0".to_owned(),
        built("examples/auction"),
    ];
    let _auction = Run::start("env", command);
    assert!(fetch(port, "GET /").contains("id=\"lots\""));
}

#[test]
fn service_starts_and_serves() {
    let mut service = Run::start(&built("examples/service"), ["127.0.0.1:0"]);
    let line = service.line_with("serving on http://");
    let port = line.trim().rsplit(':').next().unwrap().parse().unwrap();
    assert!(!fetch(port, "GET /products").is_empty());
}
