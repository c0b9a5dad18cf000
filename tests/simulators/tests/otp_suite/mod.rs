//! The cases of OTP's own suite for its supervisor (`supervisor_SUITE`), under their names.
//!
//! Cases that can be scripted are in `tests/simulators/otp/suite.txt`, each script with its expected trace.
//! The state machine, running supervisors and, if Erlang is installed, OTP itself
//! ([`otp_itself_agrees`]) must all produce that trace. The file marks the cases that are not run
//! against OTP. The ignored test `bless` rewrites the traces from the state machine.
//!
//! What needs more than a script is in the modules: `specifications`, `scale`, `subtrees`.
//!
//! # Cases without a counterpart
//!
//! - `sup_start_ignore_init`, `sup_start_error_return`: a supervisor has no `init` function that
//!   could decline or return an invalid value.
//! - `extra_return`, `simple_one_for_one_extra`: a start returns only the child.
//! - `child_unlink`: a child has no link to remove.
//! - `count_children_allocator_test`: there are no allocators to choose from.
//! - `simple_global_supervisor`: names are local to a system.

mod scale;
mod specifications;
mod subtrees;

use std::fmt::Write as _;

use treewarden_test_simulators::supervision::suite::{cases, path as suite};
use treewarden_test_simulators::supervision::{difference, machine, stage};

fn check(name: &str) {
    let case = cases()
        .into_iter()
        .find(|case| case.name == name)
        .unwrap_or_else(|| panic!("no case {name}"));
    assert!(!case.scripts.is_empty(), "{name} has no script");
    for (script, expected) in &case.scripts {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .build();
        let shell = runtime.expect("a runtime").block_on(stage::trace(script));
        for (world, trace) in [
            ("the machine", machine::trace(script)),
            ("the shell", shell),
        ] {
            if let Some(difference) = difference(script, (world, &trace), ("the suite", expected)) {
                panic!("{difference}");
            }
        }
    }
}

macro_rules! cases {
    ($($name:ident)*) => {
        $(
            #[test]
            fn $name() {
                check(stringify!($name));
            }
        )*

        #[test]
        fn every_case_of_the_file_is_a_test() {
            let tests = [$(stringify!($name)),*];
            for case in cases() {
                assert!(tests.contains(&&*case.name), "{} is not a test", case.name);
            }
        }
    };
}

cases! {
    sup_start_normal
    sup_start_ignore_child
    sup_start_ignore_temporary_child
    sup_start_ignore_temporary_child_start_child
    sup_start_ignore_temporary_child_start_child_simple
    sup_start_ignore_permanent_child_start_child_simple
    sup_start_fail
    sup_start_restart_child_returns_error
    sup_start_child_returns_error
    sup_stop_infinity
    sup_stop_timeout
    sup_stop_timeout_dynamic
    sup_stop_brutal_kill
    sup_stop_brutal_kill_dynamic
    sup_stop_race
    sup_stop_non_shutdown_exit_dynamic
    sup_stop_manual_timeout
    child_adm
    child_adm_simple
    permanent_normal
    permanent_shutdown
    permanent_abnormal
    transient_normal
    transient_shutdown
    transient_abnormal
    temporary_normal
    temporary_shutdown
    temporary_abnormal
    temporary_bystander
    multiple_restarts
    one_for_one
    one_for_one_escalation
    one_for_all
    one_for_all_escalation
    rest_for_one
    rest_for_one_escalation
    simple_one_for_one
    simple_one_for_one_escalation
    one_for_all_other_child_fails_restart
    rest_for_one_other_child_fails_restart
    simple_one_for_one_shutdown
    simple_one_for_one_restart_ignore
    count_children
    count_restarting_children
    hanging_restart_loop
    hanging_restart_loop_rest_for_one
    hanging_restart_loop_simple
    order_of_children
    do_not_save_child_specs_for_temporary_children
    simple_one_for_one_corruption
    significant_any_transient
    significant_any_transient_abnormal_is_restarted
    significant_any_temporary
    significant_any_bystander
    significant_all_waits_for_the_last
    significant_all_bystander
    significant_all_restarting_counts_as_there
    significant_terminate_child_does_not_shut_down
    significant_terminated_sibling_does_not_hold_all_up
    significant_one_for_all_victims_do_not_shut_down
    significant_rest_for_one_victims_do_not_shut_down
    significant_simple_any
    significant_simple_all
    significant_faulty_specs
}

/// Rewrites the expected traces from the state machine.
#[test]
#[ignore = "it rewrites otp/suite.txt"]
fn bless() {
    let mut file = String::new();
    for line in std::fs::read_to_string(suite())
        .expect("the suite is there")
        .lines()
    {
        if line.starts_with("  ") {
            continue;
        }
        writeln!(file, "{line}").expect("writing to a string");
        if let Some(script) = line.strip_prefix("> ") {
            for line in machine::trace(script).lines() {
                writeln!(file, "  {line}").expect("writing to a string");
            }
        }
    }
    std::fs::write(suite(), file).expect("the suite can be written");
}
