//! The short examples, run as a user runs them.

use treewarden_test_support::built;
use treewarden_test_support::run::Run;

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
fn overload_serves_every_checkout_at_ten_times_the_load() {
    let output = Run::start(&built("examples/overload"), [""; 0]).finish();
    assert!(output.status.success());
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(
        printed.contains("Critical: 500 served, 0 refused at once, 0 shed, 0 too late"),
        "{printed}"
    );
}
