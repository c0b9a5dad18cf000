//! The program starts, and serves its page.
#![cfg(target_os = "linux")]

use treewarden_test_support::http::fetch;
use treewarden_test_support::run::Run;
use treewarden_test_support::{free_port, temp_dir};

#[test]
fn auction_serves_its_page() {
    let dir = temp_dir();
    let port = free_port();
    let command = [
        format!("TREEWARDEN__DATA_DIR={}", dir.path().display()),
        format!("TREEWARDEN__LISTEN=127.0.0.1:{port}"),
        "TREEWARDEN__OPERATE=127.0.0.1:0".to_owned(),
        env!("CARGO_BIN_EXE_auction_server").to_owned(),
    ];
    let _auction = Run::start("env", command);
    assert!(fetch(port, "GET /").contains("id=\"lots\""));
}
