//! The program starts, and serves its products.

use treewarden_test_support::http::fetch;
use treewarden_test_support::run::Run;

#[test]
fn service_starts_and_serves() {
    let mut service = Run::start(env!("CARGO_BIN_EXE_order_server"), ["127.0.0.1:0"]);
    let line = service.line_with("serving on http://");
    let port = line.trim().rsplit(':').next().unwrap().parse().unwrap();
    assert!(!fetch(port, "GET /products").is_empty());
}
