//! The helpers of `treewarden-test-support` fail when they should, so other tests can rely on them.

use treewarden_test_support::{in_own_process, skip, this_test, until};

#[test]
#[should_panic(expected = "did not pass in its own process")]
fn a_failure_in_an_isolated_test_fails_the_test() {
    if in_own_process() {
        std::process::exit(1);
    }
}

#[test]
fn a_skip_is_visible_and_fails_where_skips_are_forbidden() {
    const CHILD: &str = "TREEWARDEN_TEST_SKIPS";
    if std::env::var_os(CHILD).is_some() {
        return skip("a mainframe");
    }
    let mut child = this_test();
    let allowed = child
        .env(CHILD, "1")
        .env_remove("TREEWARDEN_NO_SKIPS")
        .output()
        .unwrap();
    assert!(allowed.status.success());
    assert!(String::from_utf8_lossy(&allowed.stderr).contains("it needs a mainframe"));
    let forbidden = child.env("TREEWARDEN_NO_SKIPS", "1").output().unwrap();
    assert!(!forbidden.status.success());
}

#[tokio::test(start_paused = true)]
#[should_panic(expected = "timed out waiting for: the impossible")]
async fn a_condition_that_never_holds_fails_the_test() {
    until("the impossible", || false).await;
}
