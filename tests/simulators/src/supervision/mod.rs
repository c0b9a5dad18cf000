//! Runs the same scripts against three implementations: OTP's supervisor, our state machine, and
//! our complete supervisor on tokio.
//!
//! Each implementation turns a [script] into a *trace*. After `step N`, a trace lists the starts
//! and exits of children in order, and the replies to calls. If the supervisor is idle, it also
//! lists the children and their counts. The three traces can be compared line by line.
//!
//! - [`otp`] runs OTP, with the driver in `tests/simulators/otp/tw_driver.erl`.
//! - [`machine`] runs the state machine in virtual time.
//! - [`stage`] runs the complete supervisor on tokio in paused time.
//!
//! # Deliberate differences from OTP 25
//!
//! - In OTP, a shutdown waits for a start or stop in progress. Here it interrupts a start. Scripts
//!   never shut down while a start hangs.
//! - In OTP, a `simple_one_for_one` child that declines its restart is kept without a process. Here
//!   it is removed, as in later OTP versions. Dynamic children in scripts never decline.
//! - In OTP, `which_children` lists the latest child first. Here it uses start order, so OTP's list
//!   is reversed.
//! - In OTP, an escalation exits with `shutdown`. Here it is a failure by default, so scripts
//!   choose `Escalation::Shutdown`.
//! - In OTP, a `simple_one_for_one` child that is terminated while restarting is permanently
//!   missing from `active`. Here the count is correct. `active` is not compared for dynamic scripts
//!   in which that can happen.
//! - In OTP, killing a supervisor immediately kills the children that do not trap exits, in no
//!   order. Here it kills all children and waits for them. Scripts never kill the supervisor.
//! - OTP measures time in whole seconds. Here it is exact by default, so scripts choose
//!   `Resolution::WholeSeconds`.

pub mod generate;
pub mod machine;
pub mod otp;
pub mod stage;
pub mod suite;

pub use treewarden_test_script as script;

/// The last line of a trace whose implementation cannot run the rest of the script. Later steps are
/// not compared.
pub const CUT: &str = "(cut)";

/// Describes the first step in which two traces of a script differ, and includes both traces.
/// Returns `None` if they agree.
#[must_use]
pub fn difference(script: &str, ours: (&str, &str), theirs: (&str, &str)) -> Option<String> {
    let unordered = script.starts_with("supervisor dynamic");
    let can_miscount = unordered && script.contains("hang") && script.contains("terminate");
    let comparable = |trace: &str| match (unordered, can_miscount) {
        (true, true) => without_active(&in_any_order(trace)),
        (true, false) => in_any_order(trace),
        (false, _) => trace.to_owned(),
    };
    let name_a = ours.0;
    let a = comparable(ours.1);
    let name_b = theirs.0;
    let b = comparable(theirs.1);
    let mut step = "step 0";
    for (line_a, line_b) in a.lines().chain(["(end)"]).zip(b.lines().chain(["(end)"])) {
        if line_a == CUT || line_b == CUT {
            return None;
        }
        if line_a != line_b {
            return Some(format!(
                "{script}\nin {step}: {name_a} has {line_a:?}, {name_b} {line_b:?}\n--- {name_a}\n{a}--- {name_b}\n{b}"
            ));
        }
        if line_a.starts_with("step") {
            step = line_a;
        }
    }
    None
}

/// Sorts consecutive exits. Dynamic children stop concurrently, so their order is meaningless.
fn in_any_order(trace: &str) -> String {
    let mut lines: Vec<_> = trace.lines().collect();
    for downs in lines.chunk_by_mut(|a, b| a.starts_with("down") && b.starts_with("down")) {
        downs.sort_unstable();
    }
    lines.into_iter().flat_map(|line| [line, "\n"]).collect()
}

/// Returns the trace with the `active` count masked.
fn without_active(trace: &str) -> String {
    let line = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        ["counts", specs, _, supervisors, workers] => {
            format!("counts {specs} _ {supervisors} {workers}\n")
        }
        _ => format!("{line}\n"),
    };
    trace.lines().map(line).collect()
}
