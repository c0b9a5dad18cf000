//! The program prints what the README says.

use treewarden_test_support::run::Run;

#[test]
fn hello_counts_on_after_a_crash() {
    let output = Run::start(env!("CARGO_BIN_EXE_hello_actor"), [""; 0]).finish();
    assert!(output.status.success());
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "3 in incarnation 2\n"
    );
}
