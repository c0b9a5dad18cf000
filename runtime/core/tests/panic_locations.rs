//! The panic hook belongs to the whole process, so it is tested in a process of its own.

use std::{env, thread};

use treewarden_runtime::ExitReason;
use treewarden_test_support::{in_own_process, this_test};

use crate::common::{Msg, Puppet, soon, system};

/// Says to this program that it is the child that crashes.
const CRASH: &str = "TREEWARDEN_TEST_CRASH";

#[tokio::test(start_paused = true)]
async fn the_place_of_a_panic_is_known_if_it_was_asked_for() {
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
async fn a_crash_is_reported_once_with_the_frames_of_the_actor_and_other_panics_as_ever() {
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
        as_ever.contains("panicked at") && as_ever.contains("tokio::"),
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
