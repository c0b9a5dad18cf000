//! The panic hook is global to the process, so these tests run in a dedicated process.

use std::{env, thread};

use treewarden_runtime::{Actor, Context, ExitReason, Failure};
use treewarden_test_support::{in_own_process, this_test};

use crate::common::{Msg, Puppet, soon, system};

/// The environment variable that tells the child process where to panic.
const CRASH: &str = "TREEWARDEN_TEST_CRASH";

#[tokio::test(start_paused = true)]
async fn panic_location_is_recorded_when_enabled() {
    if !in_own_process() {
        return;
    }
    treewarden_runtime::record_panic_locations();
    let actor = system().spawn(Puppet::default());
    actor.try_tell(Msg::PanicWith("here")).unwrap();
    let ExitReason::Panicked(panic) = soon(actor.closed()).await else {
        panic!("it panicked");
    };
    assert_eq!(panic.message(), "here");
    assert!(panic.location().unwrap().contains("common/mod.rs:"));
}

#[tokio::test]
async fn panic_of_blocking_work_has_its_location() {
    struct Blocker;
    impl Actor for Blocker {
        type Msg = ();
        type Error = Failure;

        async fn handle(&mut self, (): (), cx: &mut Context<Self>) -> Result<(), Failure> {
            cx.pipe_blocking(|| panic!("here"), |()| ()).await;
            Ok(())
        }
    }

    if !in_own_process() {
        return;
    }
    treewarden_runtime::record_panic_locations();
    let actor = system().spawn(Blocker);
    actor.try_tell(()).unwrap();
    let exit = soon(actor.closed()).await.to_string();
    assert!(exit.contains("panic_locations.rs:"), "{exit}");
}

#[tokio::test]
async fn actor_panic_is_reported_once_and_others_are_unchanged() {
    if let Ok(what) = env::var(CRASH) {
        return crash_in(&what).await;
    }
    let crash = |what: &str, backtrace: &str| {
        let output = this_test()
            .envs([(CRASH, what), ("RUST_BACKTRACE", backtrace)])
            .output();
        String::from_utf8(output.expect("it runs").stderr).expect("it writes text")
    };
    let report = crash("actor", "1");
    assert_eq!(report.matches("boom").count(), 1, "{report}");
    assert!(report.starts_with("/#"), "its path: {report}");
    assert!(report.contains("common/mod.rs:"), "{report}");
    assert!(
        !report.contains("tokio::") && report.lines().count() < 20,
        "{report}"
    );

    let as_ever = crash("actor", "full");
    assert!(
        as_ever.contains("panicked at") && as_ever.contains("::runtime::task::"),
        "{as_ever}"
    );
    let elsewhere = crash("thread", "1");
    assert!(
        elsewhere.contains("panicked at") && elsewhere.contains("boom"),
        "{elsewhere}"
    );
}

async fn crash_in(what: &str) {
    treewarden_runtime::record_panic_locations();
    if what == "thread" {
        let ended = thread::spawn(|| panic!("boom")).join();
        assert!(ended.is_err());
        return;
    }
    let actor = system().spawn(Puppet::default());
    actor.try_tell(Msg::PanicWith("boom")).unwrap();
    soon(actor.closed()).await;
}
